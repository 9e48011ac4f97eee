package run

import (
	"encoding/json"
	"slices"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/catchup"
	"github.com/torture-harness/torture/internal/nemesis/sequence"
	"github.com/torture-harness/torture/nemesis"
)

// scheduledFields returns those further fields of an invocation that its replay needs. Without its mark, a provisional
// read would count as overdue.
func scheduledFields(op histories.Op) map[string]json.RawMessage {
	kept := histories.Op{Ext: sequence.Ext(op)}
	for _, mark := range []string{catchup.Overdue, catchup.Arriving} {
		if value := op.Ext[mark]; value != nil {
			kept = catchup.With(kept, mark, string(value) == "true")
		}
	}
	return kept.Ext
}

// Schedule returns the invocations of a history, for a replay. If a fault crashed a
// node at a chosen point, its operation also names the crash point, so that the replay crashes
// the node there.
func Schedule(h histories.History) []histories.Op {
	var ops []histories.Op
	deaths := map[string]map[string][]nemesis.Place{} // by fault, and by node
	for i, op := range h.All() {
		switch {
		case nemesis.Cause(op) != "":
		case op.Type == histories.Invoke:
			op.Ext, op.Lamport = scheduledFields(op), 0
			ops = append(ops, pinPoint(h, i, op))
		case op.F == histories.CrashRecord && !op.Process.Client():
			d, err := histories.Decode[histories.Crash](op)
			var at *nemesis.Place
			if err != nil || json.Unmarshal(d.At, &at) != nil || at == nil {
				continue // of a world that does not choose
			}
			if deaths[d.Fault] == nil {
				deaths[d.Fault] = map[string][]nemesis.Place{}
			}
			node := op.Process.String()
			deaths[d.Fault][node] = append(deaths[d.Fault][node], *at)
		}
	}
	for i, op := range ops {
		if op.F != histories.Inject || !op.Process.Nemesis() {
			continue
		}
		if f, err := nemesis.Decode(op); err == nil && f.Params.At == nil && deaths[f.ID] != nil {
			f.Params.At = deaths[f.ID]
			ops[i].Value = histories.Encode(f)
		}
	}
	pinDamage(ops, h)
	return ops
}

// WithoutPlaces returns script without crash points and series of crashes, for containers. A
// container dies once, at the time of the fault.
func WithoutPlaces(script []histories.Op) []histories.Op {
	script = slices.Clone(script)
	for i, op := range script {
		if op.F != histories.Inject || !op.Process.Nemesis() {
			continue
		}
		if f, err := nemesis.Decode(op); err == nil && (f.Params.At != nil || f.Params.Then != nil) {
			f.Params.At, f.Params.Then = nil, nil
			script[i].Value = histories.Encode(f)
		}
	}
	return script
}

// faultIDs returns the IDs of the faults that script injects.
func faultIDs(script []histories.Op) (ids []string) {
	for _, op := range script {
		if op.F == histories.Inject && op.Process.Nemesis() {
			ids = append(ids, faultID(op))
		}
	}
	return ids
}

// withoutFaults returns script without the injections and cures of the faults with these
// IDs.
func withoutFaults(script []histories.Op, ids []string) []histories.Op {
	return slices.DeleteFunc(slices.Clone(script), func(op histories.Op) bool {
		return op.Process.Nemesis() && slices.Contains(ids, faultID(op))
	})
}

func faultID(op histories.Op) string {
	f, err := histories.Decode[nemesis.Fault](op)
	if err != nil {
		return ""
	}
	return f.ID
}
