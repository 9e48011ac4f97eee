package run

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/histories/worldkind"
	"github.com/torture-harness/torture/internal/sim"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

// Place is a kind of world, with the defaults of runs in it.
type Place struct {
	Name  string // in flags and run.json: "sim"
	Title string // in sentences: "the simulator"
	// Exact declares the abilities of a simulation: time is virtual, the whole world is inside
	// this process, and runs with the same seed are identical to the byte. Callers ask for the
	// ability that they need, by Repeatable or InProcess.
	Exact bool
	// External declares that the nodes run without torture, at the addresses in Trial.System. It
	// can neither observe nor disturb them, and they keep the data of earlier runs.
	External bool
	Kinds    []nemesis.Kind // of faults that this world supports

	// Defaults for a manifest that leaves them open.
	Timeout, Interval time.Duration
	TimeLimit         func(kinds []string) time.Duration

	// Ready describes the environment that runs would use, such as a Docker Engine, or
	// returns why there is none. If it is nil, the world needs nothing.
	Ready func(context.Context) (what string, err error)
	// Resolve gets the images of Trial.System before the run begins, and returns the completed
	// declaration. It may be nil.
	Resolve func(ctx context.Context, tr *Trial, say func(string)) (system.System, error)
	// Launch starts the trial's cluster.
	Launch func(context.Context, *Trial, Setting) (World, error)
	// Play takes the place of Launch and Loop in a world that needs no generator, since the
	// manifest has all its steps. It passes each op to record. It is nil for other worlds.
	Play func(ctx context.Context, tr *Trial, record func(histories.Op) error) error

	paced bool // the simulator waits for programs that run in real time
}

// Setting is what a world needs from its caller.
type Setting struct {
	Dir string       // the run's directory
	Log *zap.Logger  // never nil
	Say func(string) // shows progress to the user; never nil
	// Terse keeps from Say the routine steps that the result tells too.
	Terse bool
	// Program is the command with which the user started torture. Commands that torture
	// prints begin with it.
	Program string
}

// Simulator returns the simulator, which needs no environment.
func Simulator() Place {
	w := worldkind.Simulator
	return Place{
		Name: w.Name, Title: w.Title, Exact: w.Repeatable, Kinds: sim.Kinds(),
		Timeout: time.Second, Interval: 1500 * time.Millisecond, TimeLimit: simulated,
		Launch: func(ctx context.Context, tr *Trial, s Setting) (World, error) { return tr.simulation(ctx, s.Dir) },
	}
}

// Faults returns the kinds of faults that both p and t support.
func (p Place) Faults(t targets.Target) (kinds []nemesis.Kind) {
	offered := t.Offered()
	for _, k := range p.Kinds {
		if slices.Contains(offered, k) {
			kinds = append(kinds, k)
		}
	}
	return kinds
}

// Promised returns the kinds of faults under which a run with manifest m still has
// guarantees to check. If the target promises nothing for its registers, m.Model takes the place of
// a promise, and applies under all kinds. Kinds that are not in t.Faults are left out: a user asks
// for them by name.
func (p Place) Promised(t targets.Target, m store.Manifest) []nemesis.Kind {
	kinds := slices.DeleteFunc(p.Faults(t), func(k nemesis.Kind) bool { return !slices.Contains(t.Faults, k) })
	workload, flags := t.WorkloadOf(m.Workload, m.Bug), t.FlagsOf(m.Bug, m.Flags)
	i := slices.Index(t.WorkloadNames(), workload)
	if i >= 0 && holdsRegistersTo(t.Workloads[i], m.Model) && len(t.Guarantees(workload, flags, nil)) == 0 {
		return kinds
	}
	return t.Promised(workload, flags, kinds)
}

// simulated returns the default duration of a simulated run with these kinds of faults.
// Each kind needs its share; one that disables nodes needs more, since it may have to
// wait for the budget.
func simulated(kinds []string) time.Duration {
	d := 20 * time.Second
	for _, k := range kinds {
		if d += 2 * time.Second; nemesis.Kind(k).Disabling() {
			d += 3 * time.Second
		}
	}
	return d
}

// placeOf returns the place with a name; "" is the simulator.
func placeOf(world string, places []Place) (Place, error) {
	var names []string
	for _, p := range append([]Place{Simulator()}, places...) {
		if world == "" || world == p.Name {
			return p, nil
		}
		names = append(names, p.Name)
	}
	return Place{}, fmt.Errorf("world %q is unknown: want %s", world, strings.Join(names, " or "))
}
