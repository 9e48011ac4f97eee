package linear

import (
	"fmt"
	"slices"
	"sort"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// written appends the values that a call of a part may have written.
func (m Model[S, C]) written(to []string, c C) []string {
	if m.Reads != nil && m.Reads(c) {
		return to
	}
	return m.values.writes(to, c)
}

// unwritten returns the proof that a call found a value which nobody wrote, or nil.
func (m Model[S, C]) unwritten(part []span[C]) *witness {
	known := newNumbering(len(part)/2 + len(m.values.initial))
	for _, v := range m.values.initial {
		known.number(v)
	}
	var all []string
	for i := range part {
		all = m.written(all[:0], part[i].call)
		for _, v := range all {
			known.number(v)
		}
	}
	n := len(known.texts)
	for i := range part {
		if part[i].open() {
			continue
		}
		all = m.values.finds(all[:0], part[i].call)
		for _, v := range all {
			if int(known.number(v)) == n {
				found := v
				if m.values.found != nil {
					found = m.values.found(v)
				}
				w := &witness{spans: []int{i}, missing: v, why: fmt.Sprintf("%s found %s, but nobody wrote %s", caller(part[i]), found, v)}
				w.facts.Add(fact.Unwritten.Is(fact.Text(v)))
				return w
			}
		}
	}
	return nil
}

// failedWrites finds failed calls that tried to write a value which was found although nobody
// else wrote it. It returns a call for the index of each judgement that has
// one: the last that began before the value was found.
func (m Model[S, C]) failedWrites(h histories.History, keys []string, all []judgement[C]) map[int]*histories.Span {
	wanted := map[string][]int{} // judgements by key
	for i := range all {
		if all[i].found != nil && all[i].found.missing != "" {
			wanted[keys[i]] = append(wanted[keys[i]], i)
		}
	}
	if len(wanted) == 0 || m.values == nil {
		return nil
	}
	failed := map[int]*histories.Span{}
	decode := m.decoder(h)
	for at := range h.Spans() {
		if at.Outcome != histories.Fail {
			continue
		}
		asking := wanted[string(h.Key(at.Begin))]
		if m.Part != nil {
			asking = wanted[m.Part(h.At(at.Begin))]
		}
		for _, i := range asking {
			if c, err := decode(at); err == nil && at.Begin < all[i].last && slices.Contains(m.values.writes(nil, c), all[i].found.missing) {
				failed[i] = &histories.Span{Begin: at.Begin, End: at.End, Outcome: at.Outcome}
			}
		}
	}
	return failed
}

// writerIndex has the calls of a part that write each value, in the order of their invocations.
type writerIndex struct {
	values numbering
	last   []int32 // for each value: 1 + its last place in calls
	calls  []int32
	before []int32 // for each place in calls: 1 + the previous one of the same value
}

func (m Model[S, C]) indexWriters(part []span[C]) *writerIndex {
	x := &writerIndex{values: newNumbering(len(part) / 2)}
	var all []string
	for i := range part {
		all = m.written(all[:0], part[i].call)
		for _, text := range all {
			v := x.number(text)
			x.calls, x.before = append(x.calls, int32(i)), append(x.before, x.last[v])
			x.last[v] = int32(len(x.calls))
		}
	}
	return x
}

func (x *writerIndex) number(text string) int32 {
	v := x.values.number(text)
	if int(v) == len(x.last) {
		x.last = append(x.last, 0)
	}
	return v
}

// writer returns the last of the first n calls that writes a value, or else the first call that
// does, or -1.
func (x *writerIndex) writer(text string, n int) int {
	call := -1
	for at := x.last[x.number(text)]; at > 0 && (call < 0 || call >= n); at = x.before[at-1] {
		call = int(x.calls[at-1])
	}
	return call
}

// withWriters returns calls, which are indices in part, and a writer for each value that they find.
// That goes for the writers too, up to depth in a line; from there they count as plain writes.
func (m Model[S, C]) withWriters(part []span[C], x *writerIndex, calls []int, depth int) (all, plain []int) {
	has := map[string]bool{}
	mark := func(values []string) {
		for _, v := range values {
			has[v] = true
		}
	}
	mark(m.values.initial)
	for _, i := range calls {
		mark(m.written(nil, part[i].call))
	}
	all = slices.Clone(calls)
	for from := 0; from < len(all); depth-- {
		round := all[from:]
		from = len(all)
		for _, i := range round {
			if part[i].open() && m.values.plain == nil {
				continue
			}
			began := sort.Search(len(part), func(k int) bool { return part[k].begin > part[i].end })
			for _, v := range m.values.finds(nil, part[i].call) {
				if has[v] {
					continue
				}
				if depth < 0 && m.values.plain != nil && !m.Reads(part[i].call) {
					plain = append(plain, i)
				} else if w := x.writer(v, began); w >= 0 {
					all = append(all, w)
					mark(m.written(nil, part[w].call))
				}
			}
		}
	}
	slices.Sort(all)
	return all, plain
}
