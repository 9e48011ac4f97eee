package primary

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// values compares every answer with the log position that it names. A read must return
// the value that the log gives up to this position, and an update must be the entry
// there. It also compares the entries of the log with the requests of clients.
func (p *check) values() {
	if !p.terms.hasEffects {
		p.Skipped("agreement of responses with the log: no append record has the field does")
		return
	}
	if p.terms.overwritten {
		p.Skipped("agreement of responses with the log: a primary put two entries at one position")
		return
	}
	p.Looked("agreement of responses with the log")
	p.requests = map[effect]*request{}
	unknown := 0
	for c := range p.h.Spans() {
		for _, d := range requestedEffects(p.h.F(c.Begin), p.h.Key(c.Begin), p.h.Value(c.Begin)) {
			w := p.requests[d]
			if w == nil {
				w = &request{}
				p.requests[d] = w
			}
			if w.wanted++; c.Outcome == histories.Fail {
				w.wanted--
				w.refused = append(w.refused, c.End)
			}
		}
		if r := p.answeredIn(c); r != nil {
			r.calls = append(r.calls, c)
		} else if c.Outcome == histories.OK {
			if _, _, placed := p.position(c.End); placed {
				unknown++
			}
		}
	}
	if unknown > 0 {
		p.Skipped(fmt.Sprintf("agreement of %d responses with the log: they do not name its term", unknown))
	}
	p.state.keys = map[string]*keyState{}
	for _, r := range p.terms.all {
		if r.parent == nil {
			p.judge(r)
		}
	}
}

// judge compares the answers of term r with its log. Then it does the same for each term
// whose log continues that of r. The term that keeps the most entries of r comes first,
// so that no entry is replayed twice.
func (p *check) judge(r *termLog) {
	if r.parent == nil {
		p.state.cut(0)
	} else {
		p.state.cut(r.first - 1)
	}
	p.state.replay(r.entries)
	if p.state.complete < p.state.last {
		p.Skipped(fmt.Sprintf("answers after log position %d: no primary recorded the next entry", p.state.complete))
	}
	for _, c := range r.calls {
		f := p.h.F(c.Begin)
		switch {
		case c.Outcome == histories.OK && f == "read":
			p.wrongValue(c.End)
		case c.Outcome == histories.OK:
			p.wrongOutcome(f, c.Begin, c.End)
		case c.Outcome == histories.Fail && f == "cas" && p.h.Error(c.End) == "mismatch":
			p.wrongMismatch(r, c.Begin, c.End)
		}
	}
	p.phantomWrites(r)
	slices.SortStableFunc(r.children, func(a, b *termLog) int { return cmp.Compare(b.first, a.first) })
	for _, next := range r.children {
		p.judge(next)
	}
}

// request counts how often clients asked for one write or append, and how often the log
// has it. If the log has it more often, it has a write that no client requested.
type request struct {
	wanted, done int   // requests that did not fail, and log entries so far
	by           int   // record of the last of these entries
	refused      []int // completions of requests that failed
}

// phantomWrites reports entries in the log of term r that no client requested, or whose
// request was refused. It also reports entries that the log has more often than clients
// requested them.
func (p *check) phantomWrites(r *termLog) {
	for idx := r.first; idx <= p.state.complete; idx++ {
		e := p.state.entries.Get(idx)
		for _, d := range e.does {
			w := p.requests[d]
			if w != nil {
				before := w.by
				if w.done, w.by = w.done+1, e.by-1; w.done <= w.wanted {
					continue
				}
				if w.wanted > 0 && len(w.refused) == 0 {
					p.Addf("applied-twice", []int{before, e.by - 1}, "op %d: log entry %d is %s, like that of op %d. Clients asked for this %d×", e.by-1, idx, d, before, w.wanted)
				}
			}
			switch {
			case w != nil && len(w.refused) > 0:
				p.Addf("phantom-write", []int{e.by - 1, w.refused[0]}, "op %d: log entry %d (%s) was refused in op %d", e.by-1, idx, d, w.refused[0])
			case w != nil:
				p.Addf("phantom-write", []int{e.by - 1}, "op %d: log entry %d (%s) is one too many: clients asked for this %d×", e.by-1, idx, d, w.wanted)
			default:
				p.Addf("phantom-write", []int{e.by - 1}, "op %d: log entry %d (%s) was requested by no client", e.by-1, idx, d)
			}
		}
	}
}

// position returns the log position in a client's answer, which is the op with index end.
// The result by is the name of the answer's field that has it: "at", or else "idx". ok is
// false if the answer has neither.
func (p *check) position(end int) (idx uint64, by string, ok bool) {
	for _, name := range []string{"at", "idx"} {
		if n, ok := records.Optional(p.Findings, end, name, p.h.Ext(end, name)); ok && n >= 0 {
			return uint64(n), name, true
		}
	}
	return 0, "", false
}

// wrongValue reports a read that returned another value than the log gives up to the
// position in the answer. The answer is the op with index end.
func (p *check) wrongValue(end int) {
	at, by, ok := p.position(end)
	if !ok {
		return
	}
	p.judged++
	key, value := jsontext.Text(p.h.Key(end)), p.h.Value(end)
	k, e := p.state.key(key), p.state.entries.Get(at)
	switch {
	case at > p.state.last || at > 0 && e.by-1 > end:
		p.Addf("wrong-value", []int{end}, "op %d: %s read%s at log position %d, which the primary had not reached", end, p.h.Node(end), keyPhrase(" key ", key), at)
	case at > p.state.complete:
	case !k.matches(value, at):
		want := k.register(at)
		if countUpTo(k.elements, at) > 0 {
			want = k.list(at, nil)
		}
		ops := []int{end}
		if last := k.version(at); last > 0 {
			ops = append(ops, p.state.entries.Get(last).by-1)
		}
		p.twiceInList(end, value, k, at, nil)
		p.Addf("wrong-value", ops, "op %d: %s read %.100s%s. According to the primary's log up to position %d, the value is %.100s", end, p.h.Node(end), jsontext.Text(value), keyPhrase(" from key ", key), at, want)
	case by == "at":
		if idx, ok := records.Optional(p.Findings, end, "idx", p.h.Ext(end, "idx")); ok && uint64(idx) != k.version(at) {
			p.Addf("wrong-value", []int{end}, "op %d: %s read%s and named log entry %d as its last write. Up to position %d that is entry %d", end, p.h.Node(end), keyPhrase(" key ", key), idx, at, k.version(at))
		}
	}
}

// twiceInList reports an element that the node appended to a list twice: read value has it
// more often than the log up to position at and own, the elements that the reading
// transaction appended itself. The answer is the op with index end.
func (p *check) twiceInList(end int, value []byte, k *keyState, at uint64, own []string) {
	logged := map[string]int{}
	for _, v := range k.elements[:countUpTo(k.elements, at)] {
		logged[v.value]++
	}
	for _, v := range own {
		logged[v]++
	}
	read := map[string]int{}
	jsontext.Elements(value, func(e []byte) {
		v := jsontext.Text(e)
		if read[v]++; logged[v] > 0 && read[v] == logged[v]+1 {
			p.Addf("applied-twice", []int{end}, "op %d: %s read element %.100s of a list %d×. The log up to position %d has it %d×", end, p.h.Node(end), v, read[v], at, logged[v])
		}
	})
}

// wrongOutcome reports an update that succeeded although the log has no entry for it, or
// a different one. It also reports an update that could not succeed in the state before
// it. f is the operation, such as "cas".
func (p *check) wrongOutcome(f string, begin, end int) {
	idx, by, ok := p.position(end)
	if !ok || !slices.Contains([]string{"write", "cas", "add", "txn"}, f) {
		return
	}
	p.judged++
	want := requestedEffects(f, p.h.Key(begin), p.h.Value(begin))
	before := idx // the state that the update saw
	if by == "idx" {
		e := p.state.entries.Get(idx)
		before--
		switch {
		case e.by-1 > end:
			p.Addf("early-ack", []int{end, e.by - 1}, "op %d: log entry %d was acknowledged before the primary appended it (op %d)", end, idx, e.by-1)
			return
		case idx == 0 || e.by == 0:
			p.Addf("wrong-outcome", []int{end}, "op %d: log entry %d was acknowledged, but no primary recorded it", end, idx)
			return
		case !jsontext.Null(p.h.Ext(end, "op")) && p.ops.Of(p.h.Ext(end, "op")) != e.op:
			p.Addf("wrong-outcome", []int{end, e.by - 1}, "op %d: write %s was acknowledged as log entry %d, but that position holds entry %s (op %d)", end, display.Name(string(p.h.Ext(end, "op"))), idx, p.ops.Name(e.op), e.by-1)
			return
		case !slices.Equal(want, e.does):
			p.Addf("wrong-outcome", []int{end, e.by - 1}, "op %d: the client asked for %s, but log entry %d is %s (op %d)", end, describe(want), idx, describe(e.does), e.by-1)
			return
		}
	} else if len(want) > 0 || idx > p.state.last {
		p.Addf("wrong-outcome", []int{end}, "op %d: the client asked for %s. The answer names log position %d of %d, but no entry", end, describe(want), idx, p.state.last)
		return
	}
	if before > p.state.complete {
		return
	}
	switch f {
	case "cas":
		part, _ := jsontext.Parts(p.h.Value(begin))
		key := jsontext.Text(p.h.Key(begin))
		if held := p.state.key(key).register(before); held != jsontext.Text(part[0]) {
			p.Addf("wrong-outcome", []int{end}, "op %d: cas from %s to %s%s succeeded. After log entry %d the value was %s", end, jsontext.Text(part[0]), jsontext.Text(part[1]), keyPhrase(" in key ", key), before, held)
		}
	case "txn":
		own := map[string][]string{}
		jsontext.Elements(p.h.Value(end), func(m []byte) {
			part, _ := jsontext.Parts(m)
			key := jsontext.Text(part[1])
			if string(part[0]) == `"append"` {
				own[key] = append(own[key], jsontext.Text(part[2]))
			} else if k := p.state.key(key); !k.matchesList(part[2], before, own[key]) {
				p.twiceInList(end, part[2], k, before, own[key])
				p.Addf("wrong-value", []int{end}, "op %d: the transaction read %.100s%s. The log up to position %d and its own appends give %.100s", end, jsontext.Text(part[2]), keyPhrase(" from key ", key), before, k.list(before, own[key]))
			}
		})
	}
}

// describe returns the effects in words, such as "write 5 to key x and append 1 to key y".
func describe(does []effect) string {
	if len(does) == 0 {
		return "no write"
	}
	var all []string
	for _, d := range does {
		all = append(all, d.String())
	}
	return strings.Join(all, " and ")
}

// wrongMismatch reports a cas that failed in term r although the key held the expected value
// all the time. It looks at each log position that the cas can have seen: from the last one
// that an answer had shown before it began, to the last one that was recorded when it ended.
// A primary begins its term with the log that it found.
func (p *check) wrongMismatch(r *termLog, begin, end int) {
	low, high := records.Before(p.shown, begin), records.Before(p.recorded, end)
	if len(p.terms.all) > 1 {
		low, high = max(r.first-1, records.Before(r.shown, begin)), max(r.first-1, records.Before(r.recorded, end))
	}
	if low > high || high > p.state.complete {
		return
	}
	p.judged++
	part, _ := jsontext.Parts(p.h.Value(begin))
	key, old := jsontext.Text(p.h.Key(begin)), jsontext.Text(part[0])
	k := p.state.key(key)
	for n := countUpTo(k.values, low); n <= countUpTo(k.values, high); n++ {
		if n == 0 && old != "null" || n > 0 && k.values[n-1].value != old {
			return
		}
	}
	p.Addf("wrong-outcome", []int{end}, "op %d: cas failed with a mismatch, but the value%s was %s throughout, from log entry %d to %d", end, keyPhrase(" of key ", key), old, low, high)
}
