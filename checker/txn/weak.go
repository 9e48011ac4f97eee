package txn

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/cycles"
	"github.com/torture-harness/torture/checker/internal/graph"
	start "github.com/torture-harness/torture/checker/internal/initial"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/kinds"
)

// Patterns of a read that contradicts its own transaction, as Plume names them (Liu et al.,
// OOPSLA 2024). RWRegister calls them all internal.
const (
	notMyOwnWrite     = "NotMyOwnWrite"
	notMyLastWrite    = "NotMyLastWrite"
	nonRepeatableRead = "NonRepeatableRead"
)

// plumeNames are Plume's names of the anomalies that violate every level.
var plumeNames = map[string]string{
	"garbage-read": "ThinAirRead", "G1a": "AbortedRead", "future-read": "FutureRead", "G1b": "IntermediateRead",
	"G1c": "CyclicCO", "G1c-process": "CyclicCO",
}

// WeakIsolationOptions chooses the level of WeakIsolation.
type WeakIsolationOptions struct {
	// Level is RC for read committed, RA for read atomic, or CC or TCC for transactional causal
	// consistency, the default.
	Level string `json:"level"`
	// Budget is that of Options.
	Budget int `json:"budget"`
}

// WeakIsolation returns an exact checker of the weak isolation levels of Biswas and Enea (OOPSLA
// 2019), for the transactions of RWRegister. It needs no order of the values. In each level
// commits follow the order of each process, so that read committed is stronger than Adya's.
// If o is invalid, the verdict is Unknown.
func WeakIsolation(o WeakIsolationOptions) checker.Checker {
	return orUnknown(newWeakIsolation(weakFlags{WeakIsolationOptions: o}))
}

// weakFlags are the options of the checker weak-isolation, as --option names them.
type weakFlags struct {
	WeakIsolationOptions
	start.Option
}

func newWeakIsolation(o weakFlags) (checker.Checker, error) {
	a, name := axiom{"CC-violation", causalPast, cycles.ProcessLevel}, "transactional causal consistency"
	switch o.Level {
	case "RC":
		a.kind, a.visible, name = "RC-violation", readEarlier, "read committed as Biswas and Enea define it (read-committed-be)"
	case "RA":
		a.kind, a.visible, name = "RA-violation", readAtAll, "read atomicity"
	case "CC", "TCC", "":
	default:
		return nil, fmt.Errorf("level %q is unknown: want RC, RA or TCC", o.Level)
	}
	rename := func(kind string) string { return cmp.Or(plumeNames[kind], kind) }
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		d := declareWeakIsolation()
		f := checker.Find(d)
		f.Looked(name)
		c := newCheck(ctx, d, Options{Budget: max(o.Budget, 0), init: o.Init}, goal{lattice: elle(), prohibited: set{a.kind: true}})
		c.followsSpread = true
		if err := c.prepare(h, false); err != nil {
			return f.Unknown(err)
		}
		var flows graph.Builder
		flows.Reset(len(c.txns))
		c.addReads(&flows, c.txns)
		c.reportCycles(cycles.Find(ctx, &flows, c.txns, cycles.Options{Level: cycles.ProcessLevel}))
		c.violations(a, nil, &c.cases)
		return c.result(f, slices.DeleteFunc(c.cases.kinds, func(kind string) bool {
			return !slices.Contains(d.Kinds, rename(kind)) || kind == nonRepeatableRead && a.visible == readEarlier
		}), rename)
	}), nil
}

func declareWeakIsolation() checker.Declaration {
	return checker.Declaration{
		Name:    "weak-isolation",
		Doc:     "read committed, read atomic or causal transactions on registers, as Biswas and Enea define them",
		Kinds:   kinds.Names("weak-isolation"),
		New:     checker.BindChecked(newWeakIsolation),
		Options: map[string]string{"level": "RC, RA or TCC (default)", "init": initialValues, "budget": "how often the search may pass over the history (default 256)"},
		Example: "--option level=RA",
	}
}
