package partition

import (
	"cmp"
	"slices"
	"sort"

	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// keys identifies each key that clients name by a small number, and has the insertions
// and deletions of that key.
type keys struct {
	number.Dictionary
	names  []keyName
	lives  []keyLife
	sorted []int32 // indices in names, sorted by key
}

// keyLife is when a key was inserted and when it was deleted.
type keyLife struct{ inserted, deleted changes }

// changes are the insertions of a key, or its deletions. One that succeeded took effect between
// its invocation and its completion. One of unknown outcome took effect at any time after its
// invocation, or never.
type changes struct {
	done     []change // changes that succeeded, in the order of their completions
	possible []change // changes that did not fail, in the order of their invocations
}

// change is an element of the sorted lists in the type changes: a key's insertions, or
// its deletions. It also has the call up to there that began or ended last, so that a
// query needs no other element.
type change struct {
	// index of the op by which the list is sorted: the completion in changes.done, the
	// invocation in changes.possible
	at int
	// of all calls up to this element, the one that began last (in changes.done) or ended
	// last (in changes.possible)
	span histories.Span
}

// add adds a change that did not fail. Changes must be added in the order of their invocations.
func (c *changes) add(s histories.Span) {
	if s.Outcome == histories.OK {
		c.done = append(c.done, change{s.End, s})
	} else {
		s.End = histories.Never
	}
	if n := len(c.possible); n > 0 && c.possible[n-1].span.End > s.End {
		c.possible = append(c.possible, change{s.Begin, c.possible[n-1].span})
	} else {
		c.possible = append(c.possible, change{s.Begin, s})
	}
}

// sort sorts the successful insertions or deletions by their completions, after all were
// added. For each it also notes which one up to there began last.
func (c *changes) sort() {
	slices.SortFunc(c.done, func(a, b change) int { return cmp.Compare(a.at, b.at) })
	for k := 1; k < len(c.done); k++ {
		if before := c.done[k-1].span; before.Begin > c.done[k].span.Begin {
			c.done[k].span = before
		}
	}
}

// never stands for an insertion or deletion that does not exist. Its indices precede
// those of all ops.
var never = histories.Span{Begin: -1, End: -1}

// lastBefore returns the change that began last among those that had succeeded before op i.
func (c *changes) lastBefore(i int) histories.Span { return spanBefore(c.done, i) }

// lastUntil returns the change that ended last among those that began before op i.
func (c *changes) lastUntil(i int) histories.Span { return spanBefore(c.possible, i) }

// spanBefore finds the last element before op i in a sorted list, and returns its field
// span. If there is none, it returns the variable never, which precedes all ops.
func spanBefore(all []change, i int) histories.Span {
	k := sort.Search(len(all), func(k int) bool { return all[k].at >= i })
	if k == 0 {
		return never
	}
	return all[k-1].span
}

// first returns the index of the op that invoked the key's first insertion. If no
// insertion can have succeeded, the result is histories.Never, which is greater than all
// indices.
func (l *keyLife) first() int {
	if len(l.inserted.possible) == 0 {
		return histories.Never
	}
	return l.inserted.possible[0].at
}

// since returns the index of the op after which the key certainly existed, without a
// break until the op with index end. It is the completion of an insertion. If the key may
// have been missing at index end, the result is greater than end.
func (l *keyLife) since(end int) int {
	all, gone := l.inserted.done, l.deleted.lastUntil(end).End
	k := sort.Search(len(all), func(k int) bool { return all[k].span.Begin > gone })
	if k == len(all) {
		return histories.Never
	}
	return all[k].at
}

// seen notes that a scan returned the key. If the outcome of the insertion is unknown, the scan proves
// that the key existed, and counts as its insertion. Otherwise, a key whose insertion timed out could
// be lost without an anomaly.
func (l *keyLife) seen(scan histories.Span) {
	if l.deleted.lastUntil(scan.End).End < scan.Begin && l.since(scan.End) > scan.End {
		l.inserted.done = append(l.inserted.done, change{scan.End, scan})
		l.inserted.sort()
	}
}

// alwaysThere reports whether the key certainly existed from op begin to op end.
func (l *keyLife) alwaysThere(begin, end int) bool { return l.since(end) < begin }

// maybeThere reports whether the key may have existed at some time between op begin and op end.
func (l *keyLife) maybeThere(begin, end int) bool {
	return l.inserted.lastUntil(end).End > l.deleted.lastBefore(begin).Begin
}

// of returns the number of a key, which is given as JSON. A new key gets the next number.
func (k *keys) of(raw []byte) int32 {
	n := k.Of(raw)
	if int(n) == len(k.lives) {
		k.lives = append(k.lives, keyLife{})
		k.names = append(k.names, nameOf(raw))
	}
	return n
}

// change adds a client's call c to the history of the key with number n. The call
// inserted the key or, if deleted is true, deleted it.
func (k *keys) change(n int32, deleted bool, c histories.Span) {
	if l := &k.lives[n]; deleted {
		l.deleted.add(c)
	} else {
		l.inserted.add(c)
	}
}

// keyName is a key in a form that can be compared. Numbers precede texts.
type keyName struct {
	n    int64
	text string // empty for a number
}

func nameOf(raw []byte) keyName {
	if n, ok := jsontext.Integer(raw); ok {
		return keyName{n: n}
	}
	return keyName{text: string(raw)}
}

func (k keyName) compare(o keyName) int {
	return cmp.Or(cmp.Compare(k.text, o.text), cmp.Compare(k.n, o.n))
}

// sort sorts the keys and their changes, after all were added.
func (k *keys) sort() {
	for n := range k.lives {
		k.lives[n].inserted.sort()
		k.lives[n].deleted.sort()
		k.sorted = append(k.sorted, int32(n))
	}
	slices.SortFunc(k.sorted, func(a, b int32) int { return k.names[a].compare(k.names[b]) })
}

// keyRange is the range [from, to) of keys.
type keyRange struct {
	from, to  keyName
	unbounded [2]bool // whether from and to are missing
}

func rangeOf(from, to []byte) keyRange {
	return keyRange{nameOf(from), nameOf(to), [2]bool{jsontext.Null(from), jsontext.Null(to)}}
}

func (r keyRange) has(k keyName) bool {
	return (r.unbounded[0] || r.from.compare(k) <= 0) && (r.unbounded[1] || k.compare(r.to) < 0)
}

// within returns the keys in the range r in ascending order. Each is given by its number
// in k.
func (k *keys) within(r keyRange) []int32 {
	from, to := 0, len(k.sorted)
	if !r.unbounded[0] {
		from = sort.Search(to, func(i int) bool { return k.names[k.sorted[i]].compare(r.from) >= 0 })
	}
	if !r.unbounded[1] {
		to = sort.Search(to, func(i int) bool { return k.names[k.sorted[i]].compare(r.to) >= 0 })
	}
	return k.sorted[from:max(from, to)]
}
