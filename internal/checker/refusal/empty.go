package refusal

import (
	"bytes"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// addWithheld adds the dequeues and polls of the load that return nothing of a key although a message waits: one that was
// sent after the key's latest delivery. Delivery may always lag, so the message must have waited twice as long as any
// before the first fault.
func addWithheld(h histories.History, found map[int]bool) {
	type feed struct {
		delivered int            // the latest completion that has, or may have, returned a message; 0: none
		waiting   histories.Time // the acknowledgement of the first message since then; 0: none
	}
	feeds, faults, usual := map[string]feed{}, timeline.Of(h).Faults, histories.Time(0)
	for i := range h.Len() {
		begin, f := h.Pair(i), h.F(i)
		if len(faults) == 0 || !h.Process(i).Client() || begin < 0 || begin > i || h.Final(begin) {
			continue
		}
		eachStep(h, i, func(step, key string, empty bool) {
			switch state, ok := feeds[key], h.Type(i) == histories.OK; {
			case step == "enqueue" || step == "send":
				if ok && state.waiting == 0 && 0 < state.delivered && state.delivered < begin {
					feeds[key] = feed{state.delivered, h.Time(i)}
				}
			case !kinds.Takes(step) && step != "poll":
			case ok && !empty, h.Type(i) == histories.Info && kinds.Takes(step):
				feeds[key] = feed{delivered: i}
			case !ok || state.waiting == 0:
			case i < faults[0].Inject:
				usual = max(usual, h.Time(begin)-state.waiting)
			case f != "txn" && h.Time(begin)-state.waiting > 2*usual:
				found[i] = true
			}
		})
	}
}

// eachStep calls yield for the completion i of an operation on one key, or for each of its steps.
func eachStep(h histories.History, i int, yield func(f, key string, empty bool)) {
	if !bytes.HasPrefix(h.Value(i), []byte(`[["`)) || kinds.Takes(h.F(i)) {
		yield(h.F(i), string(h.Key(i)), jsontext.Null(h.Value(i)))
		return
	}
	jsontext.Elements(h.Value(i), func(step []byte) {
		if part, n := jsontext.Parts(step); n == len(part) {
			yield(string(bytes.Trim(part[0], `"`)), string(part[1]), string(part[2]) == "[]" || jsontext.Null(part[2]))
		}
	})
}
