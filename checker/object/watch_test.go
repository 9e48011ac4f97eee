package object

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/excerpt"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/kinds"
)

// watchEvent is an event as a client reports it.
type watchEvent struct {
	Key      string          `json:"key,omitempty"`
	Revision *int64          `json:"revision,omitempty"`
	Value    json.RawMessage `json:"value,omitempty"`
	Progress *int64          `json:"progress,omitempty"`
}

type watchRequest struct {
	After  int64  `json:"after"`
	Prefix string `json:"prefix,omitempty"`
}

// randomWatches returns a history of a store with sparse revisions. The store errs at each chance
// with the probability 1/errs, or never if errs is 0.
func randomWatches(r *rand.Rand, errs int) []histories.Op {
	wrong := func() bool { return errs > 0 && r.IntN(errs) == 0 }
	keys, deletes, prefixes := []string{"k0", "k1", "x"}[:max(1, r.IntN(4))], r.IntN(2) == 0, r.IntN(2) == 0
	var log []watchEvent
	revision, written := int64(0), 0
	commit := func(key string, value json.RawMessage) int64 {
		if revision += 1 + r.Int64N(3); wrong() {
			revision -= 1 + r.Int64N(4)
		}
		log = append(log, watchEvent{Key: key, Revision: new(revision), Value: value})
		return revision
	}
	invoke := func() (string, json.RawMessage) { // until the end, the name of a call includes its key
		key, after := keys[r.IntN(len(keys))], r.Int64N(max(revision, 0)+2)
		switch n := r.IntN(12); {
		case n < 2:
			return "read " + key, nil
		case n < 4 && deletes:
			return "delete " + key, checkertest.Raw("null")
		case n < 7:
			written++
			return "write " + key, checkertest.Raw("%d", written)
		case n < 9 && prefixes:
			return "watch", histories.Encode(watchRequest{after, "k"})
		}
		return "watch " + key, histories.Encode(watchRequest{After: after})
	}
	ops := checkertest.Clients(r, 4+r.IntN(24), invoke, func(f string, value json.RawMessage) (json.RawMessage, bool) {
		f, key, _ := strings.Cut(f, " ")
		log := slices.DeleteFunc(slices.Clone(log), func(e watchEvent) bool { return !strings.HasPrefix(e.Key, cmp.Or(key, "k")) })
		if f == "read" {
			n := len(log)
			if wrong() {
				n = r.IntN(n + 1)
			}
			if n == 0 {
				return nil, true
			}
			return log[n-1].Value, true
		}
		if f != "watch" {
			if wrong() {
				commit(key, value)
			}
			if r.IntN(8) == 0 {
				return nil, false
			}
			return checkertest.Raw("%d", commit(key, value)), true
		}
		var asked watchRequest
		json.Unmarshal(value, &asked)
		events, complete := []watchEvent{}, true
		for _, e := range log {
			if *e.Revision <= asked.After && !wrong() || wrong() {
				continue
			}
			if r.IntN(8) == 0 {
				complete = false
				break
			}
			if wrong() {
				e.Value = checkertest.Raw("%d", r.IntN(30))
			}
			if events = append(events, e); wrong() {
				events = append(events, e)
			}
		}
		if now := revision; complete && r.IntN(2) == 0 || wrong() {
			events = append(events, watchEvent{Progress: &now})
		}
		if n := len(events); n > 1 && wrong() {
			events[n-1], events[n-2] = events[n-2], events[n-1]
		}
		return histories.Encode(events), true
	})
	for i, op := range ops {
		if f, key, hasKey := strings.Cut(op.F, " "); hasKey {
			ops[i].F, ops[i].Key = f, histories.Encode(key)
		}
	}
	return ops
}

// A shownChange is a change in the result of an op.
type shownChange struct {
	key, value string
	revision   int64
	op         int
	begin      int // the invocation that caused it; -1: some delete of unknown outcome
}

func keyOfCall(h histories.History, c histories.Span) string {
	return strings.Trim(string(h.Key(c.Begin)), `"`)
}

// naiveChanges returns the changes in h that a call explains, and notes the anomalies of the others.
// spare has, by key, the number of deletes of unknown outcome that no change needs.
func naiveChanges(h histories.History, found map[string]bool) (known []shownChange, spare map[string]int) {
	var watched []shownChange
	calls, spare := slices.Collect(h.Spans()), map[string]int{}
	for _, c := range calls {
		switch f := h.F(c.Begin); {
		case f == "delete" && c.Outcome == histories.Info:
			spare[keyOfCall(h, c)]++
		case f == "read", c.Outcome != histories.OK:
		case f == "watch":
			events, _ := histories.Decode[[]watchEvent](h.At(c.End))
			for _, e := range events {
				if e.Revision != nil {
					watched = append(watched, shownChange{e.Key, string(e.Value), *e.Revision, c.End, -1})
				}
			}
		default:
			revision, _ := histories.Decode[int64](h.At(c.End))
			known = append(known, shownChange{keyOfCall(h, c), jsontext.Text(h.Value(c.Begin)), revision, c.End, c.Begin})
		}
	}
	slices.SortStableFunc(watched, func(a, b shownChange) int { return a.op - b.op })
	for _, s := range watched {
		later := 0 // deletes of unknown outcome that began too late for s
		var write *histories.Span
		for _, c := range calls {
			switch f := h.F(c.Begin); {
			case keyOfCall(h, c) != s.key:
			case f == "delete" && c.Outcome == histories.Info && c.Begin > s.op:
				later++
			case f == "write" && string(h.Value(c.Begin)) == s.value && c.Begin < s.op:
				write = &c
			}
		}
		same := slices.IndexFunc(known, func(k shownChange) bool { return k.key == s.key && k.value == s.value && k.revision == s.revision })
		switch {
		case write != nil && write.Outcome == histories.Fail:
			found["revived"] = true
			continue
		case write != nil:
			s.begin = write.Begin
		case same >= 0 && known[same].begin < s.op:
			s.begin = known[same].begin
		case same < 0 && s.value == "null" && spare[s.key] > later:
			spare[s.key]--
		default:
			found["unexpected"] = true
			continue
		}
		known = append(known, s)
	}
	return known, spare
}

// naiveWatch returns the kinds of anomalies in h, by comparing everything with everything.
func naiveWatch(h histories.History) []string {
	found, shared := map[string]bool{}, false
	note := func(kind string, holds bool) {
		if holds {
			found[kind] = true
		}
	}
	for c := range h.Spans() {
		shared = shared || strings.Contains(string(h.Value(c.Begin)), "prefix")
	}
	known, spare := naiveChanges(h, found)
	for _, a := range known {
		for _, b := range known {
			if shared || a.key == b.key {
				note("version-conflict", a.revision == b.revision && (a.begin != b.begin || a.key != b.key))
				note("applied-twice", a.revision != b.revision && a.begin == b.begin && a.begin >= 0)
				note("version-order", a.op < b.begin && a.revision > b.revision)
			}
		}
	}
	for c := range h.Spans() {
		if h.F(c.Begin) != "read" || c.Outcome != histories.OK || !h.Final(c.Begin) {
			continue
		}
		key, value := keyOfCall(h, c), jsontext.Text(h.Value(c.End))
		ofKey := slices.DeleteFunc(slices.Clone(known), func(s shownChange) bool { return s.key != key })
		hasRevision := slices.ContainsFunc(ofKey, func(s shownChange) bool { return s.value == value })
		if value == "null" {
			hasRevision = spare[key] == 0
		}
		for _, a := range ofKey {
			asNew := slices.ContainsFunc(ofKey, func(s shownChange) bool { return s.value == value && s.revision >= a.revision })
			note("lost-write", a.op < c.Begin && hasRevision && !asNew)
		}
	}
	for c := range h.Spans() {
		if h.F(c.Begin) != "watch" || c.Outcome != histories.OK {
			continue
		}
		asked, _ := histories.Decode[watchRequest](h.At(c.Begin))
		events, _ := histories.Decode[[]watchEvent](h.At(c.End))
		has := func(events []watchEvent, is func(revision int64) bool) bool {
			return slices.ContainsFunc(events, func(e watchEvent) bool { return e.Revision != nil && is(*e.Revision) })
		}
		judge := func(r int64, events []watchEvent, passed string) {
			later := has(events, func(other int64) bool { return other > r })
			note(passed, later)
			note("early-progress", !later && slices.ContainsFunc(events, func(e watchEvent) bool { return e.Progress != nil && *e.Progress >= r }))
		}
		for i, e := range events {
			switch {
			case e.Revision == nil:
			case *e.Revision <= asked.After || has(events[:i], func(r int64) bool { return r == *e.Revision }):
				found["repeated-change"] = true
			default:
				judge(*e.Revision, events[:i], "reordered-change")
			}
		}
		for _, s := range known {
			covered := strings.HasPrefix(s.key, cmp.Or(asked.Prefix, keyOfCall(h, c)))
			if covered && s.revision > asked.After && !has(events, func(r int64) bool { return r == s.revision }) {
				judge(s.revision, events, "skipped-change")
			}
		}
	}
	return slices.Sorted(maps.Keys(found))
}

func TestWatchAgreesWithItsDefinition(t *testing.T) {
	seen := map[string]int{}
	checkertest.Random(t, 6000, func(t *testing.T, r *rand.Rand) {
		errs := []int{0, 10, 40, 100}[r.IntN(4)]
		ops := randomWatches(r, errs)
		checkertest.Finish(ops, r.IntN(len(ops)))
		h := checkertest.History(t, ops)
		result := Watch().Check(t.Context(), h)
		want := naiveWatch(h)
		if got := checkertest.Kinds(result); !slices.Equal(got, want) || result.Verdict == checker.Unknown && !strings.Contains(result.Why, "the final watches") || errs == 0 && len(got) > 0 {
			t.Fatalf("%v %s: got %q, want %q%s", result.Verdict, result.Why, got, want, checkertest.Show(h))
		}
		seen[result.Verdict.String()]++
		cutter := excerpt.New(Watch(), h, result)
		for _, a := range result.Anomalies {
			seen[a.Kind]++
			checkertest.CheckAnomaly(t, result, a, h)
			if _, err := cutter.Cut(t.Context(), checker.Anomaly{Kind: a.Kind, Excerpt: a.Excerpt}); err != nil {
				t.Fatalf("the excerpt of %s %v does not show it alone: %v%s", a.Kind, a.Ops, a.Excerpt, checkertest.Show(h))
			}
		}
	})
	for _, name := range append(kinds.Names("watch"), "valid", "vacuous") {
		if checkertest.Many() && seen[name] < 30 {
			t.Errorf("%s occurred only %d times", name, seen[name])
		}
	}
}

// watchCalls returns a history of calls such as `write 7 → 13`, one after the other. A prefix
// such as n1! makes a call final at that node. A result that begins with a letter is an error.
func watchCalls(t *testing.T, calls string) histories.History {
	var ops []histories.Op
	for call := range strings.SplitSeq(calls, "; ") {
		op := histories.Op{Type: histories.Invoke}
		if node, rest, final := strings.Cut(call, "!"); final {
			op.Node, op.Final, call = node, true, rest
		}
		w := strings.Fields(call)
		if op.F, op.Value = w[0], []byte(w[1]); op.F == "watch" {
			op.Value = fmt.Appendf(nil, `{"after":%s}`, w[1])
		}
		done := op
		if w[3][0] >= 'a' && w[3][0] <= 'z' {
			done.Type, done.Error = histories.Fail, w[3]
		} else {
			done.Type, done.Value = histories.OK, []byte(w[3])
		}
		ops = append(ops, op, done)
	}
	return checkertest.History(t, ops)
}

func TestWatchVerdicts(t *testing.T) {
	const writes, both = `write 1 → 5; write 2 → 7; `, `[{"revision":5,"value":1},{"revision":7,"value":2}]`
	const watched = writes + `watch 0 → ` + both + `; `
	for calls, want := range map[string]string{
		writes + `watch 0 → ` + both:                            "valid",
		writes + `watch 0 → []`:                                 "vacuous: no watch returned a change",
		writes + `watch 0 → [{"revision":5,"value":1}]`:         "vacuous: no watch returned the last acknowledged write, which has revision 7 (op 3)",
		watched + `n1!watch 7 → []; n2!watch 0 → ` + both:       "valid",
		watched + `n1!watch 7 → []; n2!watch 5 → []`:            "unknown: the final watches at n2 ended at revision 5 (op 9), and lack 1 change: the last acknowledged write has revision 7",
		watched + `n1!watch 7 → []; n1!watch 5 → unreachable`:   "unknown: the final watches at n1 ended at revision 5",
		watched + `n1!watch 7 → []; n1!watch 5 → compacted`:     "valid",
		writes + `n1!watch 0 → []`:                              "unknown: the final watches at n1 ended at revision 0 (op 5), and lack 2 changes",
		watched + `n1!watch 7 → []; write 3 → 9`:                "vacuous: the final watches at n1 ended at revision 7",
		watched + `n1!watch 5 → not-leader`:                     "valid",
		watched + `watch 7 → [{"progress":6}]`:                  "valid",
		`write 1 → full; ` + writes + `watch 0 → ` + both:       "valid",
		watched + `write 2 → 9`:                                 "unknown: op 6 writes 2, as op 2 did",
		`write 1 → 1.5`:                                         "unknown: op 1 (write): value 1.5: want a whole number",
		`watch "x" → []`:                                        "unknown: op 0 (watch)",
		`watch 0 → 7`:                                           "unknown: op 1 (watch): value 7: want a list of events",
		`watch 0 → [{"revision":5}]`:                            "unknown: op 1 (watch)",
		`watch 0 → [[5,1]]`:                                     "unknown: op 1 (watch)",
		`watch 0 → [{"revision":"5","value":1},{"progress":5}]`: "unknown: op 1 (watch)",
	} {
		r := Watch().Check(t.Context(), watchCalls(t, calls))
		if got := r.Verdict.String() + ": " + r.Why; !strings.HasPrefix(got, want) {
			t.Errorf("%s: %s, want %s", calls, got, want)
		}
	}
}

func TestRefusalExcusesOnlyTheFinalWatchThatItContinues(t *testing.T) {
	const watched = `write 1 → 5; write 2 → 7; watch 0 → [{"revision":5,"value":1},{"revision":7,"value":2}]; `
	for _, c := range []struct {
		calls, verdict string
		skips          bool
	}{
		{`n1!watch 5 → unreachable; n1!watch 5 → compacted`, "valid", true},
		{`n1!watch 5 → unreachable; n1!watch 5 → not-leader`, "valid", false},
		{`n1!watch 0 → [{"revision":5,"value":1}]; n1!watch 5 → compacted`, "valid", true},
		{`n1!watch 5 → []; n1!watch 5 → compacted`, "unknown", false},
		{`n1!watch 5 → []; n1!watch 5 → unreachable; n1!watch 5 → compacted`, "unknown", false},
		{`n1!watch 5 → unreachable; n1!watch 0 → compacted`, "unknown", false},
		{`n1!watch 5 → unreachable; n2!watch 5 → compacted`, "unknown", true},
		{`n1!watch 5 → compacted; n1!watch 5 → []`, "unknown", false},
	} {
		r := Watch().Check(t.Context(), watchCalls(t, watched+c.calls))
		skips := strings.Contains(strings.Join(r.Unchecked, "\n"), "refused as compacted")
		if r.Verdict.String() != c.verdict || skips != c.skips {
			t.Errorf("%s: %s (%s), skipped %q; want %+v", c.calls, r.Verdict, r.Why, r.Unchecked, c)
		}
	}
}

func TestWatchVerdictsWithDeletesAndCompactions(t *testing.T) {
	const begun, deleted = `write 1 → 5; watch 0 → [{"revision":5,"value":1}]; `, `watch 5 → [{"revision":7,"value":null}]`
	overtaken := func(compaction string) string {
		calls := begun
		for r := 10; r < 60; r += 10 {
			calls += fmt.Sprintf("write %d → %[1]d; compact-before %d → %s; watch %[1]d → compacted; ", r, r+2, compaction)
		}
		return calls + `n1!watch 40 → [{"revision":50,"value":50}]`
	}
	for _, c := range [][2]string{
		{begun + `delete null → 7; ` + deleted, "valid"},
		{begun + `delete null → "done"; ` + deleted, "valid"},
		{begun + `delete null → absent; ` + deleted, "invalid"},
		{begun + `delete null → 7`, "vacuous: no watch returned the last acknowledged write"},
		{begun + `delete null → 7; compact-before 7 → 7`, "vacuous: no watch returned the last acknowledged write"},
		{begun + `delete null → 7; compact-before 8 → 8`, "valid"},
		{overtaken("0"), "valid"},
		{overtaken("unreachable"), "unknown: no watch returned a change from op"},
		{`compact-before "x" → 0`, "unknown: op 0 (compact-before)"},
		{`watch 0,"prefix":7 → []`, "unknown: op 0 (watch)"},
		{`watch 0,"prefix":"k" → [{"revision":5,"value":1}]`, "unknown: op 1 (watch)"},
		{begun + `watch 0,"prefix":"k" → [{"key":"kube","revision":6,"value":1}]`, "valid"},
	} {
		r := Watch().Check(t.Context(), watchCalls(t, c[0]))
		if got := r.Verdict.String() + ": " + r.Why; !strings.HasPrefix(got, c[1]) {
			t.Errorf("%s: %s, want %s", c[0], got, c[1])
		}
	}
}
