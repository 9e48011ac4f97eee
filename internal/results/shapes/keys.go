package shapes

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/histories/meaning"
)

// doubtTuples returns why the pairs in a register may be [key value] tuples, or "". Their first
// elements must look like keys: they are text, or several values share one.
func (j *judgement) doubtTuples() string {
	writes := j.of("write")
	if j.NoTuples || j.split || j.result.Verdict != checker.Invalid || !j.w.Is(meaning.Matches) || writes.asked != list || writes.keyed {
		return ""
	}
	valueOf, likeKeys := map[string]string{}, false
	for _, call := range writes.sample {
		part, n := jsontext.Parts(j.h.Value(call.Begin))
		if n != 2 {
			return ""
		}
		before, seen := valueOf[string(part[0])]
		likeKeys = likeKeys || kindOf(part[0]) == text || seen && before != string(part[1])
		valueOf[string(part[0])] = string(part[1])
	}
	if !likeKeys || j.tryOn(j.Choice, nil, true).Verdict != checker.Valid {
		return ""
	}
	return j.offer(j.show(writes.sample[0].Begin)+" may have a key and a value. If it does, the history is valid: then add --independent",
		"otherwise add --independent=false")
}

// initOfKeys finds an initial value with a member for each key, which linearizable takes for the
// value of every key.
func (j *judgement) initOfKeys() misfit {
	init, _ := OptionOf(j.Choice.Options, "init")
	if j.Choice.Checker != "linearizable" || j.w.Ops[0].Role == meaning.Transacts || j.result.Verdict != checker.Invalid || kindOf([]byte(init)) != object {
		return misfit{}
	}
	ops := j.result.Anomalies[0].Ops
	if len(ops) == 0 || j.h.Key(ops[0]) == nil || !namesMember(j.h.Key(ops[0]), []byte(jsontext.Text([]byte(init)))) {
		return misfit{}
	}
	return misfit{why: fmt.Sprintf("the option init has a member for the key %s, but linearizable gives all keys the same initial value: begin the history with a write to each key instead", abridged(j.h.Key(ops[0])))}
}

// listsOfKeys finds a micro-operation whose key is a list of the keys of others.
func (j *judgement) listsOfKeys() misfit {
	if j.w.Ops[0].Role != meaning.Transacts || j.result.Verdict != checker.Invalid {
		return misfit{}
	}
	keys, listed := map[string]bool{}, []sighting(nil)
	for _, call := range j.withAnomalies(j.of("txn")) {
		jsontext.Elements(j.h.Value(call.End), func(mop []byte) {
			part, _ := jsontext.Parts(mop)
			keys[string(part[1])] = true
			jsontext.Elements(part[1], func(key []byte) { listed = append(listed, sighting{call.End, key}) })
		})
	}
	if i := slices.IndexFunc(listed, func(s sighting) bool { return keys[string(s.value)] }); i >= 0 {
		return misfit{why: j.show(listed[i].op) + " has a list of keys in the place of a key: want one micro-operation for each"}
	}
	return misfit{}
}

// withoutKeys finds calls without a key that are not about an object of their own.
func (j *judgement) withoutKeys() misfit {
	var keyed, keyless []meaning.Operation
	for _, o := range j.w.Ops {
		if j.of(o.Name).keyed {
			keyed = append(keyed, o)
		}
		if j.of(o.Name).keyless >= 0 {
			keyless = append(keyless, o)
		}
	}
	changes := func(o meaning.Operation) bool { return !o.Observes() }
	onlyReads := !slices.ContainsFunc(keyless, changes) && slices.ContainsFunc(keyed, changes)
	oneSided := len(keyless) == 1 && slices.ContainsFunc(keyed, func(o meaning.Operation) bool { return o != keyless[0] })
	if i := slices.IndexFunc(keyless, func(o meaning.Operation) bool { return !slices.Contains(keyed, o) }); i >= 0 && len(keyed) > 0 {
		keyless[0], oneSided = keyless[i], true
	}
	if len(keyless) == 0 || !onlyReads && (!oneSided || j.result.Verdict != checker.Invalid || j.w.Is(meaning.KeepsAccounts)) {
		return misfit{}
	}
	return misfit{why: fmt.Sprintf("%s has no key, but calls of %s have one: the checker cannot tell its object", j.show(j.of(keyless[0].Name).keyless), keyed[0].Name)}
}

// retypedKeys finds an anomaly of a key that only reads have, while other calls have that key in
// another type, such as 7 for "7".
func (j *judgement) retypedKeys() misfit {
	if j.result.Verdict != checker.Invalid || len(j.result.Anomalies[0].Ops) == 0 {
		return misfit{}
	}
	op := j.result.Anomalies[0].Ops[0]
	key, twin := j.h.Key(op), -1
	for call := range j.h.Spans() {
		updates := slices.ContainsFunc(j.w.Ops, func(o meaning.Operation) bool { return o.Name == j.h.F(call.Begin) && !o.Observes() })
		switch other := j.h.Key(call.Begin); {
		case !updates:
		case bytes.Equal(other, key):
			return misfit{}
		case bytes.Equal(bytes.Trim(other, `":`), bytes.Trim(key, `":`)):
			twin = call.Begin
		}
	}
	if twin < 0 {
		return misfit{}
	}
	return misfit{why: fmt.Sprintf("op %d has the key %s, but op %d has %s: want the same type in the keys of reads and writes", op, abridged(key), twin, abridged(j.h.Key(twin)))}
}
