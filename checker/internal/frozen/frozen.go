// Package frozen finds the stores and replicas that have stopped showing writes.
//
// A checker that permits stale reads finds no anomaly in such a history, since nothing changes
// that could be wrong. Its verdict must be Vacuous. A replica that lags is not frozen, as long as
// it shows some write of the history's last quarter.
package frozen

import (
	"fmt"
	"slices"

	"github.com/torture-harness/torture/histories"
)

// Shape says how the calls of a workload write and show values.
type Shape struct {
	// Writes reports whether a call is a write. Written yields its values, each with its object
	// within the call's key. Neither gets failed calls.
	Writes  func(histories.Span) bool
	Written func(s histories.Span, yield func(object, value []byte))
	// Shown yields the values that a successful call has read. It yields nil for an object
	// without values, and nothing if the call is no read.
	Shown func(s histories.Span, yield func(object, value []byte))
	// Anonymous means that a value does not tell its write, as with a balance. A read then shows a
	// write if it has a new value for its object.
	Anonymous bool
	// Shared means that a value goes to one reader only, as in a queue. Single readers are then not
	// judged.
	Shared bool
}

const (
	// missedMin is the number of writes that a reader must miss. Fewer are no evidence against lag.
	missedMin = 10
	// windowEnough is a number of writes among which a frozen reader misses enough. If the last
	// quarter has fewer, longer ends of the history are tried too.
	windowEnough = 200
)

// Cause returns a sentence about a reader of h that shows none of the late writes, or "" if there
// is none. The readers are the store as a whole, and each node. If calls name no node, each client
// counts as one. A node's own writes say nothing about replication, and are left out.
func Cause(h histories.History, shape Shape) string {
	var acknowledged []int
	for s := range h.Spans() {
		if s.Outcome == histories.OK && shape.Writes(s) {
			acknowledged = append(acknowledged, s.End)
		}
	}
	slices.Sort(acknowledged)
	for _, quarters := range []int{1, 2, 4} {
		late := acknowledged[len(acknowledged)-len(acknowledged)*quarters/4:]
		if len(late) < missedMin {
			continue
		}
		w := window{h: h, Shape: shape, from: late[0], ending: late[len(late)*3/4]}
		if cause := w.cause(); cause != "" || len(late) >= windowEnough {
			return cause
		}
	}
	return ""
}

// A window is the end of a history.
type window struct {
	Shape
	h      histories.History
	from   int // its first op
	ending int // first op of its last quarter

	writer       map[value]place  // of each value that may have been written in the window
	acknowledged map[object][]int // completions of the writes in the window, ascending
}

type object struct {
	key  int
	name string
}

type value struct {
	object
	text string
}

// A place is a node, or a client whose calls name none.
type place struct {
	node   string
	client histories.Process
}

// everywhere is the place of the store as a whole, and of a value with several writers.
var everywhere = place{client: histories.World}

func (w *window) placeOf(op int) place {
	if node := w.h.Node(op); node != "" {
		return place{node: node}
	}
	return place{client: w.h.Process(op)}
}

// A reader has the reads at one place.
type reader struct {
	place
	advanced bool              // a read has shown a write of the window
	missed   map[int]bool      // completions of writes that were the latest of their object when a read began
	last     int               // completion of the last such read
	first    map[object]string // with Anonymous: the first value of each object
}

// isForeign reports whether a write at p must be replicated to reach r.
func (r *reader) isForeign(p place) bool { return r.place == everywhere || r.place != p }

func (w *window) cause() string {
	w.collectWrites()
	var readers []*reader
	byPlace := map[place]*reader{}
	readAt := func(p place, s histories.Span) {
		r := byPlace[p]
		if r == nil {
			r = &reader{place: p, missed: map[int]bool{}, first: map[object]string{}}
			byPlace[p], readers = r, append(readers, r)
		}
		if !r.advanced {
			w.read(r, s)
		}
	}
	for s := range w.h.Spans() {
		if s.Outcome != histories.OK || s.End < w.from {
			continue
		}
		readAt(everywhere, s)
		if !w.Shared {
			readAt(w.placeOf(s.Begin), s)
		}
	}
	for _, r := range readers {
		if !r.advanced && len(r.missed) >= missedMin && r.last >= w.ending {
			return w.describe(r)
		}
	}
	return ""
}

func (w *window) collectWrites() {
	w.writer, w.acknowledged = map[value]place{}, map[object][]int{}
	for s := range w.h.Spans() {
		isLate := s.Begin >= w.from || s.Outcome == histories.OK && s.End >= w.from
		if !isLate || s.Outcome == histories.Fail || !w.Writes(s) {
			continue
		}
		w.Written(s, func(name, text []byte) {
			v, at := value{object{w.h.KeyID(s.Begin), string(name)}, string(text)}, w.placeOf(s.Begin)
			if other, again := w.writer[v]; again && other != at {
				at = everywhere
			}
			w.writer[v] = at
			if s.Outcome == histories.OK {
				w.acknowledged[v.object] = append(w.acknowledged[v.object], s.End)
			}
		})
	}
	for _, ends := range w.acknowledged {
		slices.Sort(ends)
	}
}

func (w *window) read(r *reader, s histories.Span) {
	w.Shown(s, func(name, text []byte) {
		v := value{object{w.h.KeyID(s.Begin), string(name)}, string(text)}
		if r.advanced || w.isNew(r, v) {
			r.advanced = true
			return
		}
		ends := w.acknowledged[v.object]
		if n, _ := slices.BinarySearch(ends, s.Begin); n > 0 && r.isForeign(w.placeOf(ends[n-1])) {
			r.missed[ends[n-1]], r.last = true, s.End
		}
	})
}

// isNew reports whether v shows r a write of the window.
func (w *window) isNew(r *reader, v value) bool {
	if !w.Anonymous {
		at, written := w.writer[v]
		return written && r.isForeign(at)
	}
	first, known := r.first[v.object]
	if !known {
		r.first[v.object] = v.text
	}
	return known && first != v.text
}

func (w *window) describe(r *reader) string {
	evidence := fmt.Sprintf("from op %d on, although the reads up to op %d followed at least %d acknowledged ones", w.from, r.last, len(r.missed))
	switch {
	case r.place == everywhere:
		return fmt.Sprintf("no read shows any write %s: the store drops writes, or is frozen", evidence)
	case r.node != "":
		return fmt.Sprintf("no read at %s shows a write of another node %s: that node is frozen, or replication has stopped", r.node, evidence)
	}
	return fmt.Sprintf("no read of process %s shows a write of another one %s: its node is frozen, or replication has stopped", r.client, evidence)
}
