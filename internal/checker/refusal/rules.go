package refusal

import (
	"cmp"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// Absent judges the deletes that failed with absent. Another delete since the last write explains that.
func Absent(h histories.History) string {
	anyWrite := func(_, _ int) bool { return true }
	return judgeAfterUndo(h, "delete", "absent", "write", anyWrite, "their keys had been written since the last delete")
}

// Lock judges the refusals of locks whose leases last at least for lease. A possible holder explains held.
// A release or an expired lease explains not-holder. If lease is 0, a hold may expire at any time. The holder
// of a reentrant lock may keep it after a release.
func Lock(h histories.History, lease time.Duration, reentrant bool) string {
	byHolder := func(acquire, release int) bool { return !reentrant && h.Process(acquire) == h.Process(release) }
	return cmp.Or(
		judgeAfterUndo(h, "acquire", "held", "release", byHolder, "the last holders had released their locks"),
		Judge(h, "not-holder", "their processes had acquired the locks, and the leases had not expired", byHolders(h, lease)),
	)
}

// byHolders returns the calls of processes that certainly held the lock of the call's key.
func byHolders(h histories.History, lease time.Duration) (calls []histories.Span) {
	type holder struct {
		process histories.Process
		key     int
	}
	expiry := map[holder]histories.Time{}
	for c := range h.Spans() {
		by, f := holder{h.Process(c.Begin), h.KeyID(c.Begin)}, h.F(c.Begin)
		switch {
		case f == "acquire" && c.Outcome == histories.OK:
			expiry[by] = h.Time(c.Begin).Add(lease)
		case f != "acquire" && c.End != histories.Never && h.Time(c.End) < expiry[by]:
			calls = append(calls, c)
		}
		if f == "release" {
			delete(expiry, by)
		}
	}
	return calls
}

// Aborted judges the transactions on logs that failed with aborted. The step abort explains that, and
// so does a conflict with a concurrent transaction. One with an unknown outcome may have stayed open, so it
// explains one later refusal.
func Aborted(h histories.History) string {
	var occasions []histories.Span
	unknown, next := 0, 0 // transactions before the op next that have an unknown outcome, and explain no refusal yet
	for _, c := range uncontended(h, "txn") {
		for ; next < c.Begin; next++ {
			if h.F(next) == "txn" && h.Type(next) == histories.Info {
				unknown++
			}
		}
		asks := false
		jsontext.Elements(h.Value(c.Begin), func(step []byte) { asks = string(step) == `["abort"]` })
		switch {
		case asks:
		case Is(h, c, "aborted") && unknown > 0:
			unknown--
		default:
			occasions = append(occasions, c)
		}
	}
	return Judge(h, "aborted", "they asked for no abort, and no other transaction was open", occasions)
}

// uncontended returns the calls of f that overlap no other call of f with the same key.
func uncontended(h histories.History, f string) (calls []histories.Span) {
	open, begun := map[int]int{}, map[int]int{} // by key: the number of open calls, and the invocation of one that is alone
	for i := range h.Len() {
		if h.F(i) != f || !h.Process(i).Client() {
			continue
		}
		switch pair := h.Pair(i); {
		case h.Type(i) == histories.Invoke:
			key := h.KeyID(i)
			if open[key]++; open[key] == 1 {
				begun[key] = i
			} else {
				begun[key] = -1
			}
		case pair >= 0:
			if open[h.KeyID(pair)]--; begun[h.KeyID(pair)] == pair {
				calls = append(calls, histories.Span{Begin: pair, End: i, Outcome: h.Type(i)})
			}
		}
	}
	return calls
}

// judgeAfterUndo judges an operation f whose effect makes further calls of f on its key fail with the error
// refusal, until a call of undo succeeds. undoes reports whether such a call undoes a call of f, given
// their completions.
//
// A call of f with an unknown outcome may take effect at any later time, so it explains one more refusal.
// A refused call may have taken effect in a hidden first attempt. So the refusals up to the next undo
// count as one.
func judgeAfterUndo(h histories.History, f, refusal, undo string, undoes func(done, undone int) bool, although string) string {
	type state struct {
		done    int // the completion of the latest call of f that may have taken effect; 0: there is none
		undone  int // the completion of the call that has undone it; 0: there is none
		unknown int // calls of unknown outcome that explain no refusal yet
	}
	alone := map[int]bool{}
	for _, c := range uncontended(h, f) {
		alone[c.End] = true
	}
	var occasions []histories.Span
	states := make([]state, len(h.Keys())+1) // by KeyID + 1
	for i := range h.Len() {
		c := histories.Span{Begin: h.Pair(i), End: i, Outcome: h.Type(i)}
		if c.Outcome == histories.Invoke || c.Begin < 0 || !h.Process(i).Client() {
			continue
		}
		s := &states[h.KeyID(c.Begin)+1]
		if h.F(i) == undo && c.Outcome == histories.OK && s.undone == 0 && c.Begin > s.done && undoes(s.done, i) {
			s.undone = i
		}
		isUndone := s.undone > 0 && s.undone < c.Begin
		if h.F(i) != f || c.Outcome == histories.Fail && !(isUndone && Is(h, c, refusal)) {
			continue
		}
		switch {
		case c.Outcome == histories.Info:
			s.unknown++
		case !isUndone || !alone[i]:
		case c.Outcome == histories.Fail && s.unknown > 0:
			s.unknown--
		default:
			occasions = append(occasions, c)
		}
		s.done, s.undone = i, 0
	}
	return Judge(h, refusal, although, occasions)
}
