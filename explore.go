package torture

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/run/explore"
	"github.com/torture-harness/torture/targets"
)

// ExploreOptions bound the search of Explore. The zero value stands for 3 nodes, 2 operations and
// 1 crash, for up to a minute.
type ExploreOptions struct {
	Nodes  int    // 0: 3, or the smallest cluster of the target
	Ops    int    // operations of clients, besides the final ones; 0: 2; None: only the final ones, which is vacuous and fails
	Faults int    // crashes; 0: 1; None: no node crashes. Faults of the network have no limit
	Aim    string // nodes or declared roles that may crash, such as "n1,n3"; "": all
	// Horizon is for nodes that read their clocks: each tick up to this time is tried, and none after
	// it. With 0, time leaps over quiet ticks. Either way, a search with clocks is not exhaustive.
	Horizon time.Duration

	For   time.Duration // time limit; 0: 1 minute, or 5 seconds with -short
	Depth int           // number of events after which the search ends, the same on each machine; the test fails if time ends it before. 0: no limit
	// Exhaustive fails the test unless the search covers all executions within the bounds.
	Exhaustive bool

	Workload  string            // name of the workload; "": the one that reveals Bug, or else the first
	Flags     map[string]string // flags of the target; the others have their defaults
	Bug       string            // name of a deliberate defect of the target, to switch on; "": none
	Forbidden []string          // anomalies that fail the test although the target permits them
	Store     string            // folder for the run with a violation; "": runs, next to the test
}

// None stands for zero in fields of ExploreOptions whose zero value selects a default.
const None = -1

// Explore tries all executions of a small cluster of a target: every order of deliveries and timers,
// every loss and duplicate, and crashes between any two effects. The test fails at the first
// violation of a guarantee. The message has its transcript and the directory of its run. The search
// ends before the test's deadline.
//
// The test also fails if the search stayed shallower than o asks for. That is so if time or memory
// ends it before Depth, or before an execution has room for all operations and crashes.
//
// The workload needs a Menu. Explore replaces crypto/rand.Reader while a node handles an event, so
// the test must not run in parallel with others that use it.
func Explore(t testing.TB, target targets.Target, o ExploreOptions) {
	t.Helper()
	search := o.search(t, target)
	r, err := explore.Run(t.Context(), target, search)
	if err != nil {
		t.Error(err)
		return
	}
	text := target.Name + " is " + strings.Join(r.Lines(), "\n")
	switch {
	case r.Verdict == checker.Invalid:
		t.Errorf("%s\n%s", text, keep(t, r, cmp.Or(o.Store, "runs")))
	case r.Stopped && (o.Depth > 0 || r.Depth < search.Ops+search.Faults || r.Healed == 0):
		t.Errorf("%s\nthe search stayed shallower than the test asks for: raise For and the test's timeout, or lower Depth and the bounds", text)
	case r.Verdict == checker.Valid, r.Verdict == checker.Unknown && !o.Exhaustive && !r.Undecided:
		t.Log(text)
	default:
		t.Error(text)
	}
}

// search returns the search that o describes.
func (o ExploreOptions) search(t testing.TB, target targets.Target) explore.Options {
	s := explore.Defaults(target, o.Bug, o.Flags)
	bound := func(given, usual int) int {
		if given == None {
			return 0
		}
		return cmp.Or(given, usual)
	}
	s.Bounds = explore.Bounds{Nodes: cmp.Or(o.Nodes, s.Nodes), Ops: bound(o.Ops, s.Ops), Faults: bound(o.Faults, s.Faults), Aim: o.Aim, Horizon: o.Horizon}
	if testing.Short() {
		s.For = 5 * time.Second
	}
	s.For, s.Depth, s.Workload, s.Forbidden = cmp.Or(o.For, s.For), o.Depth, cmp.Or(o.Workload, s.Workload), o.Forbidden
	if left, ok := timeLeft(t); ok && s.For > 0 {
		s.For = max(min(s.For, left*3/4), time.Millisecond)
	}
	return s
}

// keep stores the run of a violation in a folder, and returns a line that says where it is.
func keep(t testing.TB, r *explore.Result, store string) string {
	folder, err := filepath.Abs(store)
	if err != nil {
		return fmt.Sprintf("the run is not kept: %v", err)
	}
	o, err := (&conduct.Conductor{Store: folder, Args: os.Args[1:]}).Do(t.Context(), r.Trial, nil)
	if err != nil {
		return fmt.Sprintf("the run is not kept: %v", err)
	}
	return "run: " + o.Run
}
