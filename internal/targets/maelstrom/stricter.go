package maelstrom

import (
	"context"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/linear"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/misconduct"
)

// Stricter returns a sentence that says why Maelstrom would not report an anomaly of a run of the workload.
// It returns "" if Maelstrom has the same rule.
func Stricter(workload string, h histories.History, a checker.Anomaly) string {
	const would, may = "Maelstrom would not report this, since ", "Maelstrom may not report this, since "
	final := slices.ContainsFunc(a.Ops, func(i int) bool { return 0 <= i && i < h.Len() && h.Final(i) })
	sets, traits := workload == broadcast || workload == gSet, kinds.TraitsOf(a.Kind)
	switch {
	case a.Kind == "message-storm":
		return would + "it has no limit on messages. It would run until its nodes fall behind."
	case a.Kind == misconduct.Reply:
		return may + "it only logs such a reply, and counts the outcome of the operation as unknown."
	case a.Kind == misconduct.Loop:
		return may + "it only lets the node's requests time out."
	case sets && (a.Kind == "duplicated" || traits.Repeats):
		return would + "it overlooks a number that a read returns twice."
	case sets && (a.Kind == "revived" || a.Kind == "unexpected"):
		return would + "it looks only for numbers that reads lack."
	case sets && fact.LostAtNode.In(a.Facts):
		return may + "it sees a loss at one node only if that node answers the last read."
	case (workload == gCounter || workload == pnCounter) && a.Kind == "out-of-bounds" && !final:
		return would + "it judges only the final reads of a counter."
	case workload == linKV && slices.Contains(kinds.Names("linearizable"), a.Kind) && needsErrors(h):
		return would + "it ignores operations that end with the error 20 or 22. For torture, these errors tell the value of the key."
	case workload == rwRegister && traits.Unwritten:
		return would + "it accepts a read of a value that no transaction wrote."
	case a.Kind == missingAtNode:
		return may + "it is content if any one node returns a message."
	case a.Kind == uncommittedOffset:
		return may + "it does not check the offsets that " + listOffsets + " returns."
	case slices.Contains(kinds.Names("recovery"), a.Kind):
		return would + "it does not demand that every node answers again after the faults."
	case final && (workload == linKV || workload == listAppend || workload == rwRegister):
		return may + "it does not read the keys again at the end of a run."
	}
	return ""
}

// needsErrors reports whether the registers of h are linearizable without what the errors 20 and 22 tell.
func needsErrors(h histories.History) bool {
	rest, err := without(h, func(s histories.Span) bool {
		return s.Outcome == histories.OK && h.F(s.Begin) == "read" && jsontext.Null(h.Value(s.End))
	})
	judge := linear.Linearizable(linear.Register(linear.RegisterOptions{}), linear.Options{})
	return err == nil && judge.Check(context.Background(), rest).Verdict == checker.Valid
}
