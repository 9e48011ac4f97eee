package run

import (
	"context"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/kinds"
	"github.com/torture-harness/torture/internal/registers"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/targets"
)

// permitted returns c with those anomalies permitted that the target permits under the trial's
// flags. Where a permit requires a kind of fault, it covers only anomalies after the first such
// fault.
func (tr *Trial) permitted(c checker.Checker) checker.Checker {
	permits := tr.permits()
	if len(permits) == 0 {
		return c
	}
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		since := map[string]int{} // of an anomaly, the op from which on it is permitted
		for _, p := range permits {
			if !targets.Holds(p.When, tr.Manifest.Flags) {
				continue
			}
			from := firstOf(h, p.Under)
			if had, ok := since[p.Anomaly]; !ok || from < had {
				since[p.Anomaly] = from
			}
		}
		return checker.Permit(c, func(a checker.Anomaly) bool {
			return slices.ContainsFunc([]string{a.Kind, kinds.Former(a.Kind, a.Facts)}, func(kind string) bool {
				from, ok := since[kind]
				return ok && len(a.Ops) > 0 && slices.Max(a.Ops) >= from
			})
		}).Check(ctx, h)
	})
}

// permits returns the target's permits, adapted to the trial's model of registers. It removes those
// that would excuse a violation of the model. For a model of sessions it adds one for stale reads:
// the model allows them, but the checkers of the target's own invariants would report them.
func (tr *Trial) permits() []targets.Permit {
	model := tr.Manifest.Model
	if !holdsRegistersTo(tr.Workload, model) {
		return tr.Target.Permits
	}
	all := slices.DeleteFunc(slices.Clone(tr.Target.Permits), func(p targets.Permit) bool { return registers.Forbids(model, p.Anomaly) })
	if registers.OfSessions(model) {
		all = append(all, targets.Permit{Anomaly: "stale-read"})
	}
	return all
}

// firstOf returns the index of the first injection of a fault of these kinds. It is
// h.Len() if there is none, and 0 if kinds is empty.
func firstOf(h histories.History, kinds []nemesis.Kind) int {
	if len(kinds) == 0 {
		return 0
	}
	for i := range h.Len() {
		begins := func(k nemesis.Kind) bool {
			return h.F(i) == histories.Inject && h.Process(i) == k.Process() || crashedBy(h, i, k) || beginsExplored(h, i, k)
		}
		if f := h.F(i); (f == histories.Inject || f == histories.CrashRecord) && slices.ContainsFunc(kinds, begins) {
			return i
		}
	}
	return h.Len()
}

// crashedBy reports whether op i records a crash of kind k. A crash of a series, or of an explored
// run, has no injection of its own.
func crashedBy(h histories.History, i int, k nemesis.Kind) bool {
	if h.F(i) != histories.CrashRecord {
		return false
	}
	crash, _ := histories.Decode[histories.Crash](h.At(i))
	return crash.Kind == string(k)
}
