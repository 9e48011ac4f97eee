package workload

import (
	"context"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/classic"
	"github.com/torture-harness/torture/checker/linear"
	"github.com/torture-harness/torture/checker/object"
	"github.com/torture-harness/torture/checker/txn"
	"github.com/torture-harness/torture/internal/targets/registers"
)

// A guarantee is what a result may advise in place of the run's own: another workload, or another model.
type guarantee struct{ workload, model string }

// notKept takes the place of the advice of a guarantee that the history violates. A run with that guarantee
// would be invalid even if the system is correct.
const notKept = "this run's guarantee allows this; no stricter one is suggested, since this history would violate it"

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
	if known || e.checkerOf == nil || e.Target != "" {
		return violated
	}
	if c := e.checkerOf(g.model); c != nil {
		violated = checker.Safe("", c).Check(context.Background(), e.h).Verdict == checker.Invalid
		e.violated[g] = violated
	}
	return violated
}

// The following functions are the values of Traits.checkerOf.

func linearizableSet(string) checker.Checker {
	return object.SetFull(object.SetFullOptions{Linearizable: true})
}

func listChecker(model string) checker.Checker { return txn.ListAppend(txn.Options{Model: model}) }

func rwRegisterChecker(model string) checker.Checker {
	return txn.RWRegister(txn.Options{Model: model})
}

func registerChecker(model string) checker.Checker {
	if model == registers.Linearizable {
		return linear.Linearizable(linear.Register(linear.RegisterOptions{}), linear.Options{})
	}
	return registers.Checker(model)
}

func queueChecker(model string) checker.Checker {
	exactlyOnce := classic.TotalQueue(classic.TotalQueueOptions{ExactlyOnce: new(true), Destructive: true})
	switch model {
	case "exactly-once":
		return exactlyOnce
	case "fifo":
		return checker.All("queue", exactlyOnce, linear.Linearizable(linear.Queue(), linear.Options{}))
	}
	return nil
}
