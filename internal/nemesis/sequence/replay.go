package sequence

import (
	"cmp"
	"slices"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/nemesis/follow"
	"github.com/torture-harness/torture/internal/nemesis/heal"
	"github.com/torture-harness/torture/nemesis"
)

// replayed relates a replay to its original run.
type replayed struct {
	behind time.Duration // by which waits have delayed the script
	names  follow.Names
}

// replayOvertime is the longest time by which waits prolong a replay.
const replayOvertime = 90 * time.Second

// Recorded reports whether script has only injections and cures of a sequence.
func Recorded(script []histories.Op) bool {
	return len(script) > 0 && !slices.ContainsFunc(script, func(op histories.Op) bool { return Ext(op) == nil })
}

// Replay is like Generator, but repeats a Recorded script, which nemesis.CheckScript has accepted. Each
// line waits for the completions and for the leader that it had in the original run. That delays the
// later lines and the end of the load, so faults overlap only as they did there.
func (c Config) Replay(script []histories.Op, work gen.Generator) gen.Generator {
	script = slices.Clone(script)
	slices.SortStableFunc(script, func(a, b histories.Op) int { return cmp.Compare(a.Time, b.Time) })
	r := &runner{Config: &c, replicas: c.findReplicas(), coverage: c.newCoverage(), work: work, end: c.Start.Add(c.TimeLimit + replayOvertime), filling: true}
	r.next = func(r *runner) []step {
		r.finish()
		return nil
	}
	processes, previous := nemesis.ScriptProcesses(script), c.Start
	workEnd, end := c.Start.Add(c.TimeLimit-c.Pace.Quiet), c.Start.Add(c.TimeLimit)
	b := &builder{}
	stopAt := func(t histories.Time, stop func(*runner)) {
		b.add(until(func(r *runner) bool { return r.reached(t.Add(r.behind)) }))
		b.do(stop)
	}
	stopClients := func(r *runner) { r.work = nil }
	for _, op := range script {
		if op.Time > end {
			break
		}
		if op.Time > workEnd {
			stopAt(workEnd, stopClients)
		}
		b.repeat(op, (op.Time - previous).Duration(), processes)
		if f, _ := nemesis.Decode(op); op.F == histories.Inject && f.Erases() {
			r.triesAhead++
		}
		previous = op.Time
	}
	stopAt(workEnd, stopClients)
	stopAt(end, func(r *runner) { r.end = r.ctx.Time })
	r.steps = b.steps
	return r
}

// repeat adds the steps for one line of a script. gap is the time since the line before it.
// A heal waits up to 1 s for enough operations under its kind of fault, if the original run had enough by then.
func (b *builder) repeat(op histories.Op, gap time.Duration, processes []histories.Process) {
	recorded, _ := nemesis.Decode(op)
	n, _ := noteOf(op)
	awaited := func(f fault) bool {
		needsThisCure := op.F == histories.Cure && f.Attempts > 1
		return f.pending() && !slices.Contains(n.Pending, f.ID) && !needsThisCure
	}
	stuck := func(r *runner) bool {
		return slices.ContainsFunc(r.faults, func(f fault) bool { return r.givenUp(f) || f.Attempts > heal.AttemptsMax })
	}
	due, inCompaction := op.Time, op.F == histories.Inject && n.InCompaction > 0
	if inCompaction { // the original began its wait before the compaction
		due = due.Add(-min(gap, time.Second))
	}
	b.add(until(func(r *runner) bool {
		return r.reached(due.Add(r.behind)) && (!slices.ContainsFunc(r.faults, awaited) || stuck(r))
	}))
	b.require(func(r *runner) bool { return !stuck(r) })
	if op.F == histories.Cure && n.Covered { // the original may have had just enough operations for a verdict
		b.await(time.Second, func(r *runner) bool { return r.covered(recorded.Kind) })
	}
	b.await(max(gap, patience), func(r *runner) bool { return n.Leader == "" || r.blind() || r.leader() != "" })
	if inCompaction {
		b.awaitCompaction(n.InCompaction)
	}
	b.add(func(r *runner) status {
		r.behind, r.round = (r.ctx.Time - op.Time).Duration(), n.Round
		if op.F != histories.Inject {
			r.release(func(f fault) bool { return f.ID == recorded.ID })
			return done
		}
		r.follow(n.Leader)
		f := fault{Fault: recorded.Renamed(r.names.Of), hush: n.Hush, inCompaction: n.InCompaction, process: op.Process}
		if !slices.Contains(processes, f.process) {
			f.process = f.Kind.Process()
		}
		return r.inject(f)
	})
}

// follow lets the present leader stand for the recorded one. Only disabling faults and damage hold nodes
// to their names, since a round may keep a delay in force under several leaders.
func (r *runner) follow(recorded string) {
	var disabling []nemesis.Fault
	for _, f := range r.faults {
		if f.Kind.Disabling() {
			disabling = append(disabling, f.Fault)
		}
	}
	if !r.blind() {
		r.names = r.names.Following(r.Nodes, []string{recorded}, []string{r.leader()}, disabling, r.damaged)
	}
}
