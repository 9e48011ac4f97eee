package workload

import (
	"bytes"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// held is the error of an acquire while another hold lasts.
const held = "held"

// numberingAccess returns the accessFunc of a workload whose operation f draws the next token, id or
// revision of its key. That number repeats if an earlier draw is lost, so f also counts as a read.
func numberingAccess(f string) accessFunc {
	return func(op histories.Op) access {
		if op.F != f {
			return access{}
		}
		key := []string{string(op.Key)}
		return access{reads: key, writes: key}
	}
}

func (e *evidence) doubleGrants() (bool, string) {
	granted := keySet{}
	for i := range e.ops(0, e.h.Len(), histories.OK, histories.Fail) {
		if e.h.Type(i) == histories.OK {
			granted.add(e.accessAt(i).writes)
		} else if e.h.Error(i) == held && granted[string(e.h.Key(i))] {
			return true, ""
		}
	}
	return false, `let the client answer "held" for such a lock`
}

// foreignReleases needs an answered release with an old token, within a second of a later grant.
// Some release must succeed, since a system that refuses them all has checked no holder.
func (e *evidence) foreignReleases() (bool, string) {
	h, grants := e.h, map[int]int{} // the completion of the current hold's acquire, by key
	for i := range e.ops(0, h.Len(), histories.OK, histories.Fail, histories.Info) {
		grant, isHeld := grants[h.KeyID(i)]
		answered := h.Type(i) == histories.OK || h.Error(i) == "not-holder"
		switch {
		case h.F(i) == "acquire" && answered:
			grants[h.KeyID(i)] = i
		case h.F(i) != "release" || !isHeld || h.Pair(i) < grant:
		case bytes.Equal(h.Value(h.Pair(i)), h.Value(grant)):
			delete(grants, h.KeyID(i))
		case answered && h.Time(i) < h.Time(grant).Add(time.Second):
			return e.anyOp(0, h.Len(), histories.OK, func(i int) bool { return h.F(i) == "release" }), "no release succeeded"
		}
	}
	return false, longer
}

// adaptToRandomIDs withdraws the claims about lost state if the run has ids, unless these are seen to come from a
// counter: two of them are consecutive numbers. Random ids and timestamps stay unique without state.
func adaptToRandomIDs(e *evidence) {
	seen := map[int64]bool{}
	counted := e.anyOp(0, e.h.Len(), histories.OK, func(i int) bool {
		id, isNumber := jsontext.Integer(e.h.Value(i))
		if !isNumber {
			return false
		}
		seen[id] = true
		return seen[id-1] || seen[id+1]
	})
	if !counted && !e.refuted && e.anySuccess(0, e.h.Len()) {
		e.traits.allows, e.traits.stricter = allSymptoms, guarantee{workload: "set"}
	}
}

// discountBlurredReads keeps the reads of blurred counters from counting. A counter is
// blurred once its adds of unknown outcome could make up for the acknowledged adds of a second.
func discountBlurredReads(e *evidence) {
	h := e.h
	acknowledged, unknown, blurredFrom := map[string]float64{}, map[string]float64{}, map[string]int{}
	seconds := max(1, e.TimeLimit.Seconds())
	for _, outcome := range []histories.Type{histories.OK, histories.Info} {
		for call := range h.Spans() {
			if call.Outcome != outcome || h.F(call.Begin) != "add" {
				continue
			}
			key := string(h.Key(call.Begin))
			amount, _ := jsontext.Integer(h.Value(call.Begin))
			if outcome == histories.OK {
				acknowledged[key] += float64(amount)
				seconds = max(seconds, h.Time(call.End).Duration().Seconds())
				continue
			}
			unknown[key] += float64(amount)
			if _, blurred := blurredFrom[key]; !blurred && unknown[key] >= acknowledged[key]/seconds {
				blurredFrom[key] = call.Begin
			}
		}
	}
	e.traits.access = func(op histories.Op) access {
		a := objectAccess(op)
		if from, blurred := blurredFrom[string(op.Key)]; blurred && op.Index > from {
			a.reads = nil
		}
		return a
	}
}

// lossyResumption needs a watch that returned changes after the same client's watch had broken.
func (e *evidence) lossyResumption() (bool, string) {
	type stream struct{ client, key int }
	h, opened, broken := e.h, map[stream]bool{}, map[stream]bool{}
	for call := range h.Spans() {
		if h.F(call.Begin) != "watch" {
			continue
		}
		s := stream{int(h.Process(call.Begin)) % e.Clients, h.KeyID(call.Begin)}
		switch {
		case call.Outcome == histories.Fail && h.Error(call.End) == "compacted": // the changes in between are excused
			opened[s], broken[s] = false, false
		case call.Outcome != histories.OK:
			broken[s] = opened[s]
		case broken[s] && bytes.Contains(h.Value(call.End), []byte(`"revision"`)):
			return true, ""
		default:
			opened[s] = true
		}
	}
	return false, "--nemesis kill"
}

func (e *evidence) earlyProgress() (bool, string) {
	progress := func(i int) bool { return e.h.F(i) == "watch" && bytes.Contains(e.h.Value(i), []byte(`"progress"`)) }
	return e.anyOp(0, e.h.Len(), histories.OK, progress), "if the system has progress events: let the client return them"
}
