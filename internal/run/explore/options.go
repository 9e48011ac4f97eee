package explore

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/resources"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/targets"
)

// Bounds limit the executions that a search covers.
type Bounds struct {
	Nodes  int `json:"nodes"`
	Ops    int `json:"ops"`    // operations of clients, besides the final ones
	Faults int `json:"faults"` // crashes; faults of the network have no limit
	// Aim has the nodes and declared roles that may crash, such as "coordinator" or "n1,n3"; "": all.
	Aim string `json:"aim,omitempty"`
	// Horizon is the time after which no timer of a node with a clock fires. Each tick until then
	// is an event. With 0, time has no end, and leaps over quiet ticks.
	Horizon time.Duration `json:"horizon,omitempty"`
}

// Options describe a search. Defaults returns those with which to begin.
type Options struct {
	Bounds
	Workload, Bug string
	Flags         map[string]string

	Forbidden []string // kinds of anomalies that count as violations although the target permits them
	Until     []string // kinds of anomalies that end the search; another is reported only if none of them shows; nil: all

	Depth    int           // number of events after which the search ends; 0: no limit
	For      time.Duration // real time after which it ends; 0: no limit
	Memory   int64         // bytes of memory, roughly, beyond which it ends; 0: no limit
	Workers  int           // number of goroutines; it does not change the result
	Progress func(Progress)

	// Only tests set these.
	without   reduction
	neverHeal bool
	patience  time.Duration // replaces stuckAfter
	observe   func(job, histories.History, checker.Result) (ignore bool)
}

// Limits of Bounds. The values of a node's calls would repeat beyond OpsMax.
const (
	OpsMax    = 9
	FaultsMax = 9
)

// Defaults returns the options for a target with a planted bug, or with "" for a correct one.
// flags are those that the user has set. The defaults are 3 nodes or the smallest cluster,
// 2 operations, 1 crash and 1 minute. A bug may declare others in its field Explored.
func Defaults(t targets.Target, bug string, flags map[string]string) Options {
	b, _ := t.Bug(bug)
	scope := b.Explored
	o := Options{
		Workload: t.WorkloadOf(scope.Workload, bug), Bug: bug, Flags: map[string]string{},
		For: time.Minute, Memory: 8 << 30, Workers: resources.Processors(),
	}
	maps.Copy(o.Flags, scope.Flags)
	maps.Copy(o.Flags, flags)
	all := t.FlagsOf(bug, o.Flags)
	least, most := t.With(all).Sizes()
	o.Bounds = Bounds{
		Nodes:  cmp.Or(most, max(cmp.Or(scope.Nodes, 3), least)),
		Ops:    *cmp.Or(scope.Ops, new(2)),
		Faults: *cmp.Or(scope.Faults, new(bit(survives(t, o.Workload, all, nemesis.Kill)))),
	}
	return o
}

// survives reports whether the guarantees of t hold under a kind of fault. So do those of a
// target that declares none.
func survives(t targets.Target, workload string, flags map[string]string, k nemesis.Kind) bool {
	return len(t.Guarantees(workload, flags, nil)) == 0 || len(t.Promised(workload, flags, []nemesis.Kind{k})) > 0
}

// Check returns an error if t cannot be explored with o.
func (o Options) Check(t targets.Target) error {
	_, err := o.trial(t)
	return err
}

// trial returns the trial of a search, or all that is wrong with o.
func (o Options) trial(t targets.Target) (*run.Trial, error) {
	if err := t.Explorable(""); err != nil {
		return nil, err
	}
	var errs []error
	within := func(name string, got, low, high int) {
		if got < low || got > high {
			errs = append(errs, fmt.Errorf("%s %d: want %d to %d", name, got, low, high))
		}
	}
	within("nodes", o.Nodes, 1, NodesMax)
	within("ops", o.Ops, 0, OpsMax)
	within("faults", o.Faults, 0, FaultsMax)
	within("workers", o.Workers, 1, 1024)
	if o.Depth < 0 || o.For < 0 || o.Horizon < 0 || o.Memory < 0 {
		errs = append(errs, errors.New("depth, horizon, time and memory must not be negative"))
	}
	for _, kind := range slices.Concat(o.Forbidden, o.Until) {
		if !slices.ContainsFunc(slices.Concat(targets.Catalogue{}.Checkers(), t.Checkers), func(d checker.Declaration) bool { return slices.Contains(d.Kinds, kind) }) {
			errs = append(errs, fmt.Errorf("no checker reports the anomaly %q. Correct the name: the permits and bugs of %s have examples", kind, t.Name))
		}
	}
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}
	m := store.Manifest{World: Place().Name, Workload: o.Workload, Bug: o.Bug, Flags: o.Flags, Nodes: o.Nodes, Explored: &store.Explored{Forbidden: o.Forbidden}}
	tr, err := run.NewTrial(t, m, nil, Place())
	if err != nil {
		return nil, err
	}
	for name := range strings.SplitSeq(o.Aim, ",") {
		if o.Aim != "" && !slices.Contains(tr.Nodes, name) && !slices.Contains(tr.Cast.Roles(), name) {
			return nil, fmt.Errorf("aim %q: want nodes or declared roles, such as %s or %s", name, tr.Nodes[0], tr.Cast[0].Role)
		}
	}
	return tr, t.Explorable(tr.Workload.Name)
}

// aims reports whether a node may crash.
func (b Bounds) aims(p targets.Part) bool {
	names := strings.Split(b.Aim, ",")
	return b.Aim == "" || slices.Contains(names, p.Node) || slices.Contains(names, p.Role)
}
