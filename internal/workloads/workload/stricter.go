package workload

import (
	"context"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/classic"
	"github.com/torture-harness/torture/checker/linear"
	"github.com/torture-harness/torture/checker/object"
	"github.com/torture-harness/torture/checker/txn"
	"github.com/torture-harness/torture/internal/workloads/registers"
)

// A guarantee is what a result may advise in place of the run's own: another workload, or another model.
type guarantee struct{ workload, model string }

// notKept takes the place of the advice of a guarantee that the history violates. A run with that guarantee
// would be invalid even if the system is correct.
const notKept = "only a stricter guarantee forbids this, and this history violates it"

// advise returns other flags followed by the flag of g, or notKept.
func (e *evidence) advise(other string, g guarantee) string {
	switch {
	case e.violates(g):
		return notKept
	case g.workload != "":
		return other + "--workload " + g.workload
	}
	return other + "--model " + g.model
}

// violates reports whether the history is invalid under g. Only the result of a user's system has advice, so the
// history of a target is not checked again.
func (e *evidence) violates(g guarantee) bool {
	violated, known := e.violated[g]
	if c := g.checkerFor(e.Workload); !known && c != nil && e.Target == "" {
		violated = checker.Safe("", c).Check(context.Background(), e.h).Verdict == checker.Invalid
		e.violated[g] = violated
	}
	return violated
}

// checkerFor returns the checker of g for a history of a workload, or nil if g is about other operations.
func (g guarantee) checkerFor(workload string) checker.Checker {
	once := true
	exactlyOnce := classic.TotalQueue(classic.TotalQueueOptions{ExactlyOnce: &once, Destructive: true})
	switch {
	case workload == "eventual-set":
		return object.SetFull(object.SetFullOptions{Linearizable: true})
	case workload == "append", workload == "list-append":
		return txn.ListAppend(txn.Options{Model: g.model})
	case workload == "rw-register", workload == "long-fork":
		return txn.RWRegister(txn.Options{Model: g.model})
	case workload == "register" && g.model == registers.Linearizable:
		return linear.Linearizable(linear.Register(linear.RegisterOptions{}), linear.Options{})
	case workload == "register":
		return registers.Checker(g.model)
	case g.model == "exactly-once":
		return exactlyOnce
	case g.model == "fifo":
		return checker.All("queue", exactlyOnce, linear.Linearizable(linear.Queue(), linear.Options{}))
	}
	return nil
}
