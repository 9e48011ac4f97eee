package workload

import (
	"slices"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/timeline"
	"github.com/torture-harness/torture/internal/histories/variant"
)

// A Run is a history with its result, and the settings that give both their meaning.
type Run struct {
	Target     string // empty for a user's system
	Workload   string
	Model      string
	Variants   []string
	Nodes      []string
	Leader     string // the role of a leader; empty if none is known
	Leaderless bool   // the system is an application whose services are too small to elect a leader
	Clients    int
	TimeLimit  time.Duration
	External   bool // the system was already running, so it has no fault but that of a drill
	Lenient    bool // the target permits some anomalies, so a wrong result may pass

	History histories.History
	Result  checker.Result
}

// Claims say which common defects a run has put to the test.
type Claims struct {
	Exposed []string // IDs of the defects that had a chance to show
	Finds   []string // their names
	Misses  []string // names of the others, each with advice for the next run
}

// Claims returns the claims that the history supports. A run that is neither valid nor invalid has
// exposed nothing, since its checkers may have missed what the history shows.
func (r Run) Claims() (c Claims) {
	e := newEvidence(r)
	for _, d := range particular {
		if e.traits.Shows(d.id) {
			c.add(e, d)
		}
	}
	if e.traits.beyond != "" {
		c.Misses = append(c.Misses, e.traits.beyond)
	}
	if r.External {
		missed := "all defects that need a fault"
		if len(timeline.Of(r.History).Faults) > 0 {
			missed = "all defects that need another fault than that of the drill"
		}
		c.Misses = append(c.Misses, missed+" (--compose in place of --at)")
		return c
	}
	for _, d := range general {
		c.add(e, d)
	}
	if len(r.Nodes) > 1 && r.Leader == "" && !r.Leaderless {
		c.Misses = append(c.Misses, "if the system has a leader, defects that show while the leader is partitioned (tell torture how to identify the leader, with x-torture.leader in the compose file; then pass --nemesis partition --aim leader)")
	}
	if len(r.Nodes) > 1 && e.traits.oneKey && !slices.Contains(r.Variants, variant.SeveralSets) {
		c.Misses = append(c.Misses, "if the system is sharded, defects in shards that got no requests (the workload "+r.Workload+" uses a single key)")
	}
	return c
}

// Overlooks reports whether the checker of r would not notice the defect d, whichever faults occur.
// It ignores the history and the result of r.
func (r Run) Overlooks(d Defect) bool {
	r.History, r.Result = histories.History{}, checker.Result{}
	e := newEvidence(r)
	d.row().rule(e)
	return e.overlooked
}

// add applies the rule of the defect d.
func (c *Claims) add(e *evidence, d row) {
	name := d.name
	if e.Leader != "" && d.atLeader != "" && !e.traits.converges { // a leader may acknowledge lone writes if they arrive later
		name = d.atLeader
	}
	exposed, advice := d.rule(e)
	judged := e.Result.Verdict == checker.Valid || e.Result.Verdict == checker.Invalid
	if exposed && !judged {
		exposed, advice = false, "a run with a verdict"
	}
	if exposed {
		c.Exposed = append(c.Exposed, string(d.id))
	}
	relevant := d.under == nil || len(e.verifiedIf(d.under)) > 0
	feasible := advice != "" && !(e.External && d.needsFault)
	switch {
	case d.summary:
	case exposed:
		c.Finds = append(c.Finds, name)
	case relevant && feasible:
		c.Misses = append(c.Misses, name+" ("+advice+")")
	}
}
