package refusal

import (
	"bytes"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/idempotent"
)

// Groundless returns the completions of the refusals that the data does not justify: held for a lock that its last
// holder had released, key-in-use for the first attempt of a request, and aborted for a transaction that asked for no
// abort. A retry or a conflict may explain each of them, so they are no anomalies. But their requests were not served.
// The same holds for dequeues and polls that return nothing although a message waits.
func Groundless(h histories.History) map[int]bool {
	type lock struct {
		holder    histories.Process
		holds     int // of the holder, since a lock may be reentrant
		acquiring int // calls in flight that may succeed
		freed     int // the completion of the release since which it is free; 0: it may be held
	}
	found, locks, attempted := map[int]bool{}, make([]lock, len(h.Keys())+1), map[[2]string]bool{} // locks is by KeyID + 1
	for i := range h.Len() {
		if !h.Process(i).Client() || h.Pair(i) < 0 {
			continue
		}
		c := histories.Span{Begin: min(i, h.Pair(i)), End: max(i, h.Pair(i))}
		c.Outcome = h.Type(c.End)
		switch f, l, begins := h.F(i), &locks[h.KeyID(c.Begin)+1], i == c.Begin; {
		case f == idempotent.Submit && begins:
			request := [2]string{string(h.Key(i)), string(h.Value(i))}
			found[c.End], attempted[request] = !attempted[request] && Is(h, c, string(idempotent.KeyInUse)), true
		case f == "txn" && Is(h, c, "aborted"):
			found[c.End] = !bytes.Contains(h.Value(c.Begin), []byte(`["abort"]`))
		case f == "acquire" && c.Outcome == histories.Fail:
			found[c.End] = Is(h, c, "held") && l.acquiring == 0 && 0 < l.freed && l.freed < c.Begin
		case f == "acquire" && begins:
			l.acquiring++
		case f == "acquire" && h.Process(i) == l.holder:
			l.acquiring, l.holds, l.freed = l.acquiring-1, l.holds+1, 0
		case f == "acquire":
			*l = lock{holder: h.Process(i), holds: 1, acquiring: l.acquiring - 1}
		case f == "release" && !begins && c.Outcome == histories.OK && h.Process(i) == l.holder:
			if l.holds--; l.holds == 0 {
				l.freed = i
			}
		}
	}
	addWithheld(h, found)
	return found
}
