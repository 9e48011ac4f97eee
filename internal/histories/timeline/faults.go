package timeline

import (
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/histories/faultkind"
)

// A Fault is an injected fault with its periods of ops.
type Fault struct {
	histories.Interval
	Targets []string // names of the victims
	Failed  bool     // the injection certainly had no effect

	Possibly  Period[int] // in which the fault may have been in force
	Certainly Period[int] // in which it was in force; empty if its injection was not verified before its heal began
}

// Traits returns the effects of the fault's kind.
func (f Fault) Traits() faultkind.Traits { return faultkind.Of(f.Kind) }

// Param returns the parameter of the fault with that name as JSON, or nil.
func (f Fault) Param(name string) []byte {
	return jsontext.Field(jsontext.Field(f.Value, "params"), name)
}

// Drifts reports whether the fault makes the clocks of its victims run too fast or too slowly.
func (f Fault) Drifts() bool { return f.Traits().Skews && text(f.Param("shape")) == "drift" }

// readFaults reads the faults, given the indices of all ops of nemeses.
func (t *Timeline) readFaults(nemesis []int) {
	named := t.h.Intervals()
	for _, i := range nemesis {
		switch {
		case len(named) > 0 && named[0].Inject == i:
			t.Faults, named = append(t.Faults, t.fault(named[0])), named[1:]
		case t.h.F(i) == histories.Inject && t.h.Type(i) == histories.Invoke:
			t.unnamed = append(t.unnamed, t.fault(histories.Interval{Inject: i, InForce: -1, Cure: -1, Over: -1}))
		}
	}
	if len(t.Faults) == 0 {
		t.foreign = foreignFaults(t.h, nemesis)
	}
}

// fault returns v with its periods. It is the only definition of when a fault begins and ends.
func (t *Timeline) fault(v histories.Interval) Fault {
	done := t.h.Pair(v.Inject)
	f := Fault{Interval: v, Failed: done >= 0 && t.h.Type(done) == histories.Fail}
	jsontext.Elements(jsontext.Field(v.Value, "targets"), func(name []byte) { f.Targets = append(f.Targets, text(name)) })
	// A heal record during the injection may have been written before the world learned of the fault.
	f.Possibly = Period[int]{v.Inject, next(t.heals, max(v.Inject, done))}
	switch {
	case f.Failed:
		f.Possibly.To = done
	case v.CuredWell:
		f.Possibly.To = min(f.Possibly.To, v.Over)
	}
	f.Certainly = Period[int]{histories.Never, -1}
	if v.Verified {
		f.Certainly = Period[int]{v.InForce, min(f.Possibly.To, orNever(v.Cure))}
	}
	return f
}

// orNever returns the index i, or histories.Never if i is negative.
func orNever(i int) int {
	if i < 0 {
		return histories.Never
	}
	return i
}

// text returns the JSON string raw without its quotes, and any other JSON value as it is.
func text(raw []byte) string {
	if len(raw) > 0 && raw[0] == '"' {
		return string(jsontext.Unquote(raw))
	}
	return string(raw)
}

// jepsenHeals are the beginnings of the names by which the nemeses of Jepsen end a fault.
var jepsenHeals = []string{"stop", "heal", "resume", "restart", "reset"}

// foreignFaults returns the periods from any op of a nemesis to the next one that ends a fault.
func foreignFaults(h histories.History, nemesis []int) (faults Periods[int]) {
	for _, i := range nemesis {
		ends := slices.ContainsFunc(jepsenHeals, func(name string) bool { return strings.HasPrefix(h.F(i), name) })
		switch inForce := faults.Contains(i); {
		case inForce && ends:
			faults[len(faults)-1].To = i
		case !inForce && !ends:
			faults = append(faults, Period[int]{i, histories.Never})
		}
	}
	return faults
}

// Faults is a list of faults, in the order of their injection.
type Faults []Fault

// Where returns the faults for which keep is true.
func (all Faults) Where(keep func(Fault) bool) (kept Faults) {
	for _, f := range all {
		if keep(f) {
			kept = append(kept, f)
		}
	}
	return kept
}

// OfKind returns the faults of these kinds.
func (all Faults) OfKind(kinds ...string) Faults {
	return all.Where(func(f Fault) bool { return slices.Contains(kinds, f.Kind) })
}

// On returns the faults that have the node among their targets.
func (all Faults) On(node string) Faults {
	return all.Where(func(f Fault) bool { return slices.Contains(f.Targets, node) })
}

// Possibly returns the ops at which some of the faults may have been in force.
func (all Faults) Possibly() Periods[int] {
	return all.union(func(f Fault) Period[int] { return f.Possibly })
}

func (all Faults) union(of func(Fault) Period[int]) Periods[int] {
	periods := make([]Period[int], len(all))
	for k, f := range all {
		periods[k] = of(f)
	}
	return Union(periods)
}

// Faulty returns the ops at which any fault may have been in force. Unlike Faults, it includes the faults
// of other tools, whose periods it infers from the names that Jepsen's nemeses use.
func (t *Timeline) Faulty() Periods[int] {
	if len(t.Faults) == 0 && (t.unnamed == nil || t.heals == nil) { // another tool's injection has no id either, and its nemesis ends it
		return t.foreign
	}
	return Union(t.Faults.Possibly(), t.unnamed.Possibly())
}

// asynchrony is nemesis.Asynchrony, the only fault of an explored run. It stands for the kinds in asynchronous.
const asynchrony = "asynchrony"

var asynchronous = []string{"partition", "loss", "delay", "reorder", "duplicate"}

// First returns the index of the op from which a fault of one of these kinds may have been in force.
// That is the length of the history if there is none. Without kinds, any fault counts.
//
// A crash of such a kind counts too, since a crash of a series or of an explored run has no injection
// of its own. An explored run may have faults of the network from its first op on.
func (t *Timeline) First(kinds ...string) int {
	wanted := func(kind string) bool { return len(kinds) == 0 || slices.Contains(kinds, kind) }
	first := t.h.Len()
	for _, f := range slices.Concat(t.Faults, t.unnamed) {
		if wanted(f.Kind) || f.Kind == asynchrony && slices.ContainsFunc(asynchronous, wanted) {
			first = min(first, f.Inject)
		}
	}
	for _, c := range t.Crashes {
		if wanted(c.Kind) && faultkind.Of(c.Kind).Ends {
			first = min(first, c.From)
		}
	}
	return first
}

// Healed reports whether all faults have healed by the end of the history, and returns the index of the op
// since which that is so. That op is usually a heal record. The index is -1 if there was no fault.
// If some fault has not healed, the index is that of the last heal record, or -1.
//
// Faults of the kinds in except may stay in force. The index is then not before their injections,
// since the system needs time to adapt to each.
//
// The faults of other tools do not count, since their ends are only inferred.
func (t *Timeline) Healed(except ...string) (op int, ok bool) {
	record := -1
	if len(t.heals) > 0 {
		record = t.heals[len(t.heals)-1]
	}
	op = record
	for _, f := range slices.Concat(t.Faults, t.unnamed) {
		switch {
		case f.Possibly.To != histories.Never:
			op = max(op, f.Possibly.To)
		case slices.Contains(except, f.Kind):
			op = max(op, f.Inject, f.InForce)
		default:
			return record, false
		}
	}
	return op, true
}
