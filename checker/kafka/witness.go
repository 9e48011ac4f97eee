package kafka

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/histories"
)

// witness has the calls that prove an anomaly, and those of their messages that matter.
// Both may have repetitions.
type witness struct{ calls, messages []int32 }

// witness returns the witness that consists of these items.
func (a *analysis) witness(items ...int32) witness {
	w := witness{make([]int32, 0, 2*len(items)+2), make([]int32, 0, len(items)+1)}
	for _, i := range items {
		a.add(&w, i)
	}
	return w
}

// add adds item i to a witness, with the sender of its message. A send of unknown outcome
// also brings the poll that proves its commit. So does the poll that counts for a message.
func (a *analysis) add(w *witness, i int32) {
	it := a.items[i]
	w.calls, w.messages = append(w.calls, it.call), append(w.messages, it.message)
	if send := a.messages[it.message].send; send != none {
		w.calls = append(w.calls, a.items[send].call)
	}
	if it.send || i == a.messages[it.message].poll {
		a.addProof(w, it.call)
	}
}

// addProof adds the poll that proves the commit of call n to a witness, if the call needs one.
func (a *analysis) addProof(w *witness, n int32) {
	if proof := a.calls[n].proof; proof != none {
		a.add(w, proof)
	}
}

// tell returns a clause about item i: op 3 polled "a" at offset 7.
func (a *analysis) tell(i int32) string {
	it, verb := a.items[i], "polled"
	if it.send {
		verb = "sent"
	}
	clause := fmt.Sprintf("op %d %s %.80s", a.calls[it.call].op, verb, a.messages[it.message].value)
	if p := a.placed(i); p != none {
		clause += fmt.Sprintf(" at offset %d", a.items[p].offset)
	}
	return clause
}

// cases are the anomalies of one kind. Sentences and excerpts are costly, so they are made
// only for those that the Result will have.
type cases struct {
	count int
	kept  []found // those whose last op comes first, in that order
}

// found is an anomaly without its sentence.
type found struct {
	witness
	end      int32
	describe func() checker.Anomaly
}

// report notes an anomaly of the key k. why returns its sentence.
func (a *analysis) report(kind string, k int32, w witness, why func() string) {
	a.note(kind, w, func() checker.Anomaly {
		return checker.Anomaly{Key: a.keys[k].name, Why: display.Object(a.keys[k].name) + why()}
	})
}

// note notes an anomaly. describe returns its key and its sentences.
func (a *analysis) note(kind string, w witness, describe func() checker.Anomaly) {
	if a.cases[kind] == nil {
		a.cases[kind] = &cases{}
	}
	c, f := a.cases[kind], found{witness: w, describe: describe}
	for _, n := range w.calls {
		f.end = max(f.end, a.calls[n].op)
	}
	c.count++
	at, _ := slices.BinarySearchFunc(c.kept, f.end+1, func(f found, end int32) int { return cmp.Compare(f.end, end) })
	if at < a.most {
		c.kept = slices.Insert(c.kept[:min(len(c.kept), a.most-1)], at, f)
	}
}

// result returns the verdict with the anomalies that were reported.
func (a *analysis) result() checker.Result {
	for _, kind := range slices.Sorted(maps.Keys(a.cases)) {
		c := a.cases[kind]
		for _, f := range c.kept {
			anomaly := f.describe()
			anomaly.Kind = kind
			a.Add(a.proven(anomaly, a.withRewindEnds(a.withPolls(f.witness))))
		}
		a.Omit(kind, c.count-len(c.kept))
	}
	return a.Result()
}

// withPolls returns the witness with a successful poll of each of its messages that has one.
// Otherwise these messages would look unseen or lost.
func (a *analysis) withPolls(w witness) witness {
	polled := map[int32]bool{}
	for _, n := range slices.Compact(slices.Sorted(slices.Values(w.calls))) {
		c := &a.calls[n]
		for _, it := range a.itemsOf(c) {
			if !it.send && c.outcome == histories.OK {
				polled[it.message] = true
			}
		}
	}
	for _, m := range w.messages {
		if poll := a.messages[m].poll; poll != none && !polled[m] {
			a.add(&w, poll)
		}
	}
	return w
}

// withRewindEnds returns the witness with the call that ended each of its rewinds, if the witness has a
// later call of that consumer. Otherwise the later call would look like a part of the rewind.
func (a *analysis) withRewindEnds(w witness) witness {
	calls := slices.Compact(slices.Sorted(slices.Values(w.calls)))
	lastOf := map[int32]int32{} // by client
	for _, n := range calls {
		lastOf[a.calls[n].client] = n
	}
	for _, n := range calls {
		rewind := &a.calls[n]
		if !rewind.seeks {
			continue
		}
		for later := n + 1; later < lastOf[rewind.client]; later++ {
			if c := &a.calls[later]; c.client == rewind.client && c.verb != transact && c.outcome != histories.Fail {
				w.calls = append(w.calls, later)
				break
			}
		}
	}
	return w
}

// proven returns the anomaly with the ops and the excerpt of its witness. The excerpt has only
// the witness's messages: without their senders, the others would be garbage.
func (a *analysis) proven(anomaly checker.Anomaly, w witness) checker.Anomaly {
	keep := map[int32]bool{}
	for _, m := range w.messages {
		keep[m] = true
	}
	for _, n := range slices.Compact(slices.Sorted(slices.Values(w.calls))) {
		c := &a.calls[n]
		anomaly.Ops = append(anomaly.Ops, int(c.op))
		for _, i := range slices.Compact([]int32{c.begin, c.op}) {
			op := a.h.At(int(i))
			if c.verb == transact {
				op.Value = a.trimmed(c, keep, op.Type == histories.Invoke)
			}
			anomaly.Excerpt = append(anomaly.Excerpt, op)
		}
	}
	slices.Sort(anomaly.Ops)
	slices.SortFunc(anomaly.Excerpt, func(x, y histories.Op) int { return cmp.Compare(x.Index, y.Index) })
	return anomaly
}

// trimmed returns the value of a call's invocation or completion with only the messages in keep.
func (a *analysis) trimmed(c *call, keep map[int32]bool, invocation bool) []byte {
	var kept []item
	for _, it := range a.itemsOf(c) {
		if keep[it.message] {
			kept = append(kept, it)
		}
	}
	var mops, pairs []string
	for n, it := range kept {
		k, value, offset := a.keys[it.key], a.messages[it.message].value, "null"
		if it.offset != none {
			offset = strconv.FormatInt(it.offset, 10)
		}
		pair := "[" + offset + "," + value + "]"
		switch {
		case it.send && (invocation || it.offset == none) && value[0] != '[':
			mops = append(mops, fmt.Sprintf(`["send",%s,%s]`, k.text, value))
		case it.send:
			mops = append(mops, fmt.Sprintf(`["send",%s,%s]`, k.text, pair))
		case n+1 < len(kept) && !kept[n+1].send && kept[n+1].key == it.key && kept[n+1].fetch == it.fetch:
			pairs = append(pairs, pair)
		case it.fetch != 0 && invocation:
			mops = append(mops, fmt.Sprintf(`["poll",%s,%d]`, k.text, a.fetchOf(it).from))
		case it.fetch != 0:
			mops, pairs = append(mops, fmt.Sprintf(`["poll",%s,[%s]]`, k.text, strings.Join(append(pairs, pair), ","))), nil
		case invocation:
			mops = append(mops, `["poll"]`)
		default:
			mops, pairs = append(mops, fmt.Sprintf(`["poll",{"%s":[%s]}]`, k.member, strings.Join(append(pairs, pair), ","))), nil
		}
	}
	switch {
	case len(mops) > 0 || !c.polls:
	case invocation || c.blank:
		mops = append(mops, `["poll"]`)
	default:
		mops = append(mops, `["poll",{}]`)
	}
	return []byte("[" + strings.Join(mops, ",") + "]")
}
