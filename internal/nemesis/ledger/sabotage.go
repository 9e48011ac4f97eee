package ledger

import (
	"maps"
	"slices"
	"strings"

	"github.com/torture-harness/torture/nemesis"
)

// Sabotage is an error that a test builds into the simulator or the containers: faults
// are acknowledged, but not enacted as requested. The evidence must reveal the error.
// Unknown values have no effect.
type Sabotage string

const (
	Idle      Sabotage = "idle"      // for tests: injected faults have no effect
	Elsewhere Sabotage = "elsewhere" // for tests: each fault strikes the node after its target
	OneWay    Sabotage = "one-way"   // for tests: faults of links, such as delay, act in one direction instead of both, or in the opposite one
	Endless   Sabotage = "endless"   // for tests: faults stay in force after their cure
)

// Enacted returns the faults that should affect the cluster now. These are the active
// faults, unless a test sets l.Sabotage to have faults carried out wrongly.
func (l *Ledger) Enacted() (all []nemesis.Fault) {
	faults := l.Active
	if l.Sabotage == Endless {
		cured := slices.SortedFunc(maps.Values(l.cured), func(a, b nemesis.Fault) int { return strings.Compare(a.ID, b.ID) })
		faults = append(cured, faults...)
	}
	for _, f := range faults {
		all = append(all, l.instead(f)...)
	}
	return all
}

// Struck returns the nodes that f affects. These are its targets, unless a test sets
// l.Sabotage to have faults carried out wrongly.
func (l *Ledger) Struck(f nemesis.Fault) (nodes []string) {
	for _, done := range l.instead(f) {
		nodes = append(nodes, done.Targets...)
	}
	return nodes
}

// instead returns the faults that are carried out when f is requested. That is f alone,
// unless a test sets l.Sabotage to have faults carried out wrongly.
func (l *Ledger) instead(f nemesis.Fault) []nemesis.Fault {
	switch l.Sabotage {
	case Idle:
		return nil
	case Elsewhere:
		return []nemesis.Fault{f.Renamed(func(n string) string { return l.nodes[(slices.Index(l.nodes, n)+1)%len(l.nodes)] })}
	case OneWay:
		if links := oneWay(f, l.nodes); links != nil {
			return links
		}
	}
	return []nemesis.Fault{f}
}

// oneWay returns faults that resemble f, a fault of links, but act in the wrong
// directions. Tests use them to see whether the harness notices. Between two nodes where
// f acts in both directions, the result acts in one. Where f acts in one direction, the
// result acts in the other.
func oneWay(f nemesis.Fault, nodes []string) (all []nemesis.Fault) {
	for i, a := range nodes {
		for _, b := range nodes[i+1:] {
			from, to := a, b
			if !f.ActsOn(b, a) {
				from, to = b, a
			}
			if !f.ActsOn(to, from) {
				continue
			}
			one := f
			one.Targets, one.Params.Links = nil, nil
			if f.Kind == nemesis.Partition {
				one.Params.Drop = map[string][]string{to: {from}}
			} else {
				one.Params.From, one.Params.To = from, to
			}
			all = append(all, one)
		}
	}
	return all
}
