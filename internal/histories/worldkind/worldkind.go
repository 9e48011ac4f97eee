// Package worldkind declares what each of torture's worlds can do. Other code asks these traits, and
// never tests for the name of a world.
package worldkind

import (
	"slices"
	"time"

	"github.com/torture-harness/torture/histories/store"
)

// Traits describe one kind of world. A world has only the abilities that its row names.
type Traits struct {
	Name  string // in flags and run.json
	Title string // in sentences, after "in"
	Where string // in a bug report, after the number of nodes

	// Selectable means that --world takes the name.
	Selectable bool

	// InProcess means that the nodes run inside torture's process. They write no logs or other files.
	InProcess bool
	// Spawns means that torture starts each node as a process of its own. A hunt then has a child
	// process for each seed, fits the faults to the machine, and shrinks its finds at the end.
	Spawns bool
	// External means that the nodes run without torture, which can neither observe nor disturb them.
	External bool
	// NeedsEngine means that the nodes need a Docker Engine, which decides the possible faults.
	NeedsEngine bool
	// RunsImages means that the world can start a real system from its images.
	RunsImages bool

	// Repeatable means that a manifest and its schedule decide the whole history.
	Repeatable bool
	// Stepwise means that the manifest lists each step of a run, so the seed has no effect.
	Stepwise bool
	// VirtualTime means that time passes only between events, so a busy machine delays no node.
	VirtualTime bool
	// SkewedClocks means that the clocks of the nodes differ even without a fault.
	SkewedClocks bool

	// CrashPoints means that a fault can end a node between two given effects.
	CrashPoints bool
	// SlowsDisks means that the world can delay the syncs of a real system.
	SlowsDisks bool
	// Cost limits the throughput of the nodes in a benchmark.
	Cost Cost
}

// A Cost has the settings by which a world limits the throughput of nodes. A world does not support
// those that are 0.
type Cost struct {
	Service, Sync time.Duration // of one event and of one sync, in virtual time
	CPUs          float64       // cores for each container
}

// simulatedCost is the cost of simulated nodes, whose throughput would be unlimited without one.
var simulatedCost = Cost{Service: 100 * time.Microsecond, Sync: time.Millisecond}

var (
	// Simulator is the world of the package sim.
	Simulator = Traits{
		Name: "sim", Title: "the simulator", Where: "in a simulator", Selectable: true,
		InProcess: true, Repeatable: true, VirtualTime: true, SkewedClocks: true, CrashPoints: true, Cost: simulatedCost,
	}
	// Containers is the world of the package docker.
	Containers = Traits{
		Name: "docker", Title: "containers", Where: "in containers on one machine", Selectable: true,
		Spawns: true, NeedsEngine: true, RunsImages: true, SlowsDisks: true,
		Cost: Cost{CPUs: 0.1}, // a whole cluster must fit one machine
	}
	// Running is the world of the nodes that --at names.
	Running = Traits{
		Name: "external", Title: "a running cluster", Where: "that the test did not start",
		External: true,
	}
	// Exploration is the world of the runs that the model checker has found.
	Exploration = Traits{
		Name: "explore", Title: "an exploration", Where: "in a model checker",
		InProcess: true, Repeatable: true, Stepwise: true, VirtualTime: true, CrashPoints: true, Cost: simulatedCost,
	}
)

// All has torture's worlds, in the order in which messages list them.
var All = []Traits{Simulator, Containers, Running, Exploration}

// Named returns the traits of the world with a name. An unknown name, such as that of a user's world, has none.
func Named(name string) Traits {
	return first(func(w Traits) bool { return w.Name == name })
}

// Of returns the traits of the world of the run m. The simulator is not repeatable while a program runs in real time.
func Of(m store.Manifest) Traits {
	w := Named(m.World)
	w.Repeatable = w.Repeatable && (m.Program == nil || m.Program.RealTime == "")
	return w
}

// ForImages returns the world in which a real system runs by default.
func ForImages() Traits {
	return first(func(w Traits) bool { return w.RunsImages })
}

func first(fits func(Traits) bool) Traits {
	if i := slices.IndexFunc(All, fits); i >= 0 {
		return All[i]
	}
	return Traits{}
}

// SeedDecides reports whether the seed and the flags of a run decide its history. The same command
// then repeats the run on every machine.
func (w Traits) SeedDecides() bool { return w.Repeatable && !w.Stepwise }
