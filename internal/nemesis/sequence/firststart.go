package sequence

import (
	"fmt"
	"slices"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/crashpoint"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
)

const firstStart = "crash-in-first-start"

// inRecovery is the sequence of the later rounds of firstStart.
const inRecovery = "crash-in-recovery"

// WithoutFirstStart returns what remains of the named sequence if no first start may be crashed.
func WithoutFirstStart(name string) string {
	if name == firstStart {
		return inRecovery
	}
	return name
}

// triesMax is the greatest number of tries in a run.
const triesMax = 64

// tries is the progress of the faults that erase all nodes, and crash them in their first start. Each such fault is a try.
type tries struct {
	triesMade   int
	triedPoints []string
	triesOver   bool // a try has been refused, has no evidence, or has had the point of an earlier one
	triesAhead  int  // in the script of a replay
}

// crashInFirstStart makes all tries in its first round, for up to two thirds of the time limit. The later rounds are those of
// crashInRecovery. They count only if the first round does.
// The tries end when a crash point has its second turn, or when the cluster does not serve within its boot time.
func crashInFirstStart(b *builder) {
	if b.round > 1 {
		if b.completed == 0 {
			b.do((*runner).doubt)
		}
		crashInRecovery(b)
		return
	}
	over := func(r *runner) bool {
		spent := (r.ctx.Time - r.Start).Duration()
		nextEnd := spent + spent/time.Duration(max(1, r.triesMade))
		return r.triesOver || len(r.faults)+len(r.failed()) > 0 || r.triesMade > 0 && nextEnd > (r.TimeLimit-r.Pace.Quiet)*2/3
	}
	try := fault{Fault: nemesis.Fault{Kind: nemesis.Kill, Params: nemesis.Params{Trigger: during(crashpoint.FirstStart, 0)}}, role: everyone}
	for range triesMax {
		b.unless(over, func() {
			b.add(injection(try))
			b.healAll()
			b.do((*runner).complete) // the round may be cut short, since the clients need the remaining time
		})
	}
	b.sleep(warmUp, warmUp)
}

// noteTry handles ev, the completion of the injection of f. It releases f, since a script has no cure for a try that was refused in
// the original run.
func (r *runner) noteTry(f *fault, ev gen.Op) {
	f.Release(ev.Time)
	r.triesMade++
	r.triesAhead--
	e, _ := histories.Decode[nemesis.Evidence](ev)
	r.triesOver = !e.Verified || e.Point != nil && slices.Contains(r.triedPoints, e.Point.String())
	if e.Point != nil {
		r.triedPoints = including(r.triedPoints, e.Point.String())
	}
}

// erasing reports whether the clients must wait for a try.
func (r *runner) erasing() bool {
	return r.triesAhead > 0 || slices.ContainsFunc(r.faults, func(f fault) bool { return f.Erases() && !r.givenUp(f) })
}

// CheckSystem returns an error if the sequence must repeat the first start of the system, and erasing the nodes would not suffice for that.
func (c Config) CheckSystem() error {
	has := func(match func(system.Node) bool) bool { return slices.ContainsFunc(c.System.Nodes, match) }
	var obstacle string
	switch {
	case c.Name != firstStart:
		return nil
	case len(c.System.Jobs) > 0:
		obstacle = "jobs"
	case len(c.System.Bystanders) > 0:
		obstacle = "bystanders"
	case has(func(n system.Node) bool { return len(n.Shared) > 0 }):
		obstacle = "shared volumes"
	case has(func(n system.Node) bool { return len(n.After) > 0 }):
		obstacle = "nodes that wait for others (depends_on)"
	default:
		return nil
	}
	return fmt.Errorf("--sequence %s cannot repeat the first start of a system with %s: use %s", firstStart, obstacle, inRecovery)
}
