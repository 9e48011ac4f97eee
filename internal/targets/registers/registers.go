// Package registers has the parts of the workload register that depend on its consistency model:
// the operations of sessions, and the checker of what these sessions saw.
//
// A session is a process. It ends at an operation of unknown outcome, as does the client of a real
// system. A final read is a session of its own, since any process may perform it at any node.
package registers

import (
	"context"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/object"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/kinds"
)

// Linearizable is the strongest of Models, and the only one that judges each key by itself.
const Linearizable = "linearizable"

// Models returns the values of --model for the workload register.
func Models() []string { return append([]string{Linearizable}, object.KeyValueModels()...) }

// Offered reports whether a workload with these models is one of registers. The name of a model
// does not tell: transactions have a model causal too.
func Offered(models []string) bool { return slices.Contains(models, Linearizable) }

// OfSessions reports whether model, which is one of Models or "", constrains the order of each
// session instead of real time.
func OfSessions(model string) bool { return model != "" && model != Linearizable }

// Checker returns the checker of a model for which OfSessions is true.
func Checker(model string) checker.Checker {
	c := object.KeyValue(object.KeyValueOptions{Model: model})
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		plain, leftOut := Plain(h)
		r := c.Check(ctx, plain)
		if leftOut > 0 {
			r.Unchecked = append(r.Unchecked, LeftOut)
		}
		return r
	})
}

// checkerOf returns the name of the checker of model, which is one of Models.
func checkerOf(model string) string {
	if OfSessions(model) {
		return "key-value"
	}
	return Linearizable
}

// Forbids reports whether the checker of model reports this kind of anomaly.
func Forbids(model, kind string) bool { return slices.Contains(kinds.Names(checkerOf(model)), kind) }

// Judges reports whether the checker of model is c or one of its parts. It finds their names in the
// result of an empty history.
func Judges(c checker.Checker, model string) bool {
	var has func(checker.Result) bool
	has = func(r checker.Result) bool { return r.Checker == checkerOf(model) || slices.ContainsFunc(r.Parts, has) }
	return has(checker.Safe("", c).Check(context.Background(), histories.History{}))
}
