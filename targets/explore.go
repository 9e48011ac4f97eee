package targets

import (
	"fmt"
	"slices"
	"strings"

	gen "github.com/torture-harness/torture/generators"
)

// Exploration is what torture explore must know about a target, besides Workload.Menu. The
// zero value is safe for nodes that are plain data, if no guarantee depends on time.
type Exploration struct {
	// Refused says why the target cannot be explored; "": it can.
	Refused string
	// Unordered names records, such as "apply", for which only the order within their own node
	// matters. No anomaly may require that one of them comes before or after an op of another
	// node. An anomaly may require that one of them is still missing. Each name saves states.
	Unordered []string
	// CommonClock has the settings of flags with which a guarantee depends on time. All nodes
	// then share one exact clock. An empty setting stands for all flags.
	CommonClock []map[string]string
	// FixedDraws names random decisions, as in node.Env.Rand, that only spread timers. They
	// get one value instead of several. The name entropy stands for crypto/rand. A search that
	// meets one is not exhaustive.
	FixedDraws []string
	// Opaque has the parts of nodes that do not count as state, each with the reason. A key is a
	// type, such as sync.Mutex, or the path of a field. An opaque function counts by its code.
	Opaque map[string]string
	// Limits say in a sentence each what an exploration does not cover. Those that hold for
	// all targets are left out.
	Limits []string
}

// Clocked reports whether a guarantee depends on time, if the flags have these values.
func (e Exploration) Clocked(flags map[string]string) bool {
	return slices.ContainsFunc(e.CommonClock, func(when map[string]string) bool { return Holds(when, flags) })
}

// A Menu returns the operations that a client may request of a node in an exploration. Each
// entry multiplies the states, so a few operations on one key are best. unique is a number
// that no other request of the run has, for values that are written once. Target.Route does not
// apply: for a node that clients do not ask, the menu must be empty. See Menu.At.
type Menu func(p Params, node string, unique int) []gen.Op

// At returns m without operations for nodes of other roles than the given ones.
func (m Menu) At(roles ...string) Menu {
	if m == nil {
		return nil
	}
	return func(p Params, node string, unique int) []gen.Op {
		if !slices.ContainsFunc(roles, func(role string) bool { return p.Cast.Is(node, role) }) {
			return nil
		}
		return m(p, node, unique)
	}
}

// Map returns m with each operation changed by f.
func (m Menu) Map(f func(Params, gen.Op) gen.Op) Menu {
	if m == nil {
		return nil
	}
	return func(p Params, node string, unique int) (all []gen.Op) {
		for _, op := range m(p, node, unique) {
			all = append(all, f(p, op))
		}
		return all
	}
}

// Scope has the bounds within which an exploration finds a planted bug. They replace the
// defaults of torture explore.
type Scope struct {
	Nodes    int               `json:"nodes,omitempty"`    // 0: the default
	Ops      *int              `json:"ops,omitempty"`      // nil: the default
	Faults   *int              `json:"faults,omitempty"`   // nil: the default; a search without crashes goes deeper
	Workload string            `json:"workload,omitempty"` // "": that of the bug
	Flags    map[string]string `json:"flags,omitempty"`    // they replace those of the bug
	Beyond   string            `json:"beyond,omitempty"`   // why a minute of exploring does not find the bug; "": it does
}

// Explorable returns nil if a workload of t can be explored, and otherwise an error with
// the reason. An empty name stands for any workload.
func (t Target) Explorable(workload string) error {
	offered := t.ExplorableWorkloads()
	switch {
	case t.System != nil:
		return fmt.Errorf("%s cannot be explored: its nodes are processes in containers, whose states cannot be stored and compared", t.Name)
	case t.Exploration.Refused != "":
		return fmt.Errorf("%s cannot be explored: %s", t.Name, t.Exploration.Refused)
	case len(offered) == 0:
		return fmt.Errorf("%s cannot be explored: no workload lists the operations to choose from. Set Workload.Menu", t.Name)
	case workload != "" && !slices.Contains(offered, workload):
		return fmt.Errorf("workload %s of %s cannot be explored: it has no Menu of operations. Use %s", workload, t.Name, strings.Join(offered, " or "))
	}
	return nil
}

// ExplorableWorkloads returns the names of the workloads that have a Menu.
func (t Target) ExplorableWorkloads() (names []string) {
	for _, w := range t.Workloads {
		if w.Menu != nil {
			names = append(names, w.Name)
		}
	}
	return names
}
