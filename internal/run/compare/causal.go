package compare

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	regs "github.com/torture-harness/torture/internal/targets/registers"
)

// causal answers whether the registers of h are causally consistent, with convergence. Each
// process is a session. The answer has no Check if there are siblings or deletes, which the
// checker of files does not read.
func causal(ctx context.Context, h histories.History) Answer {
	s := shapeOf(h)
	if !s.ofRegisters() {
		return Answer{Holds: Absent, Why: "there are no registers: clients use " + cmp.Or(strings.Join(s.ops, ", "), "nothing")}
	}
	a := Answer{Of: registers}
	if !s.siblings && !slices.Contains(s.ops, "delete") {
		a.Check = []string{"--checker", "key-value", "--model", Causal}
	}
	return a.judged(ctx, regs.Checker(Causal), h)
}

// judged returns a with the result of c on h.
func (a Answer) judged(ctx context.Context, c checker.Checker, h histories.History) Answer {
	r := c.Check(ctx, h)
	a.Files = r.Files
	for range h.Spans() {
		a.Ops++
	}
	switch r.Verdict {
	case checker.Valid:
		a.Holds = Yes
	case checker.Invalid:
		a.Holds, a.Why, a.Drawing = No, r.Anomalies[0].Why, r.Anomalies[0].File
	default:
		a.Holds, a.Why = Unknown, r.Why
	}
	return a
}
