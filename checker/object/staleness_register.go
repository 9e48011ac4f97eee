package object

import (
	"cmp"
	"fmt"
	"slices"
	"sort"

	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// register has the reads and the written values of one key.
type register struct {
	key       string
	versioned bool // answers name versions, which give the order of values
	values    []registerValue
	byValue   map[string]int32 // position of each value in values, by its version or else by its text
	reads     []registerRead
}

// registerValue is a value of a register, with the times of its write and its reads. If
// answers name versions, it is one version.
type registerValue struct {
	text    string
	version int64
	written bool // a write of the value was found
	twice   bool // the value was written more than once
	begin   int  // invocation of its write, or -1
	known   int  // first completion of its write or of a read that returned it, or histories.Never
	last    int  // latest invocation of its write or of a read that returned it
}

type registerRead struct {
	begin, end int
	value      int32 // position in register.values
}

// of returns the position of a value in r.values, and adds it if it is new. name
// identifies the value: its version, or else its text.
func (r *register) of(name, text string, version int64) int32 {
	i, known := r.byValue[name]
	if !known {
		i = int32(len(r.values))
		r.byValue[name] = i
		r.values = append(r.values, registerValue{text: text, version: version, begin: -1, known: histories.Never, last: -1})
	}
	return i
}

// read collects the calls of each register.
func (s *staleness) read() error {
	versioned := map[int]bool{}
	for c := range s.h.Spans() {
		if _, ok := s.version(c); ok {
			versioned[s.h.KeyID(c.Begin)] = true
		}
	}
	registers := map[int]*register{}
	for c := range s.h.Spans() {
		f, key := s.h.F(c.Begin), s.h.KeyID(c.Begin)
		if f != "read" && f != "write" && f != "cas" || c.Outcome == histories.Fail || f == "read" && c.Outcome != histories.OK {
			continue
		}
		r := registers[key]
		if r == nil {
			r = &register{key: string(s.h.Key(c.Begin)), versioned: versioned[key], byValue: map[string]int32{}}
			first := jsontext.Text(s.init.Of(s.h.Key(c.Begin)))
			r.values = []registerValue{{text: first, version: nothing, written: true, begin: -1, known: -1, last: -1}}
			registers[key] = r
			s.registers = append(s.registers, r)
		}
		if err := s.take(r, f, c); err != nil {
			return err
		}
	}
	return nil
}

// version returns the version that the completion of a call names. The result is false
// if there is none.
func (s *staleness) version(c histories.Span) (int64, bool) {
	if c.Outcome != histories.OK {
		return 0, false
	}
	raw := s.h.Ext(c.End, "version")
	if jsontext.Null(raw) {
		raw = s.h.Ext(c.End, "idx")
	}
	return records.Optional(s.Findings, c.End, "version", raw)
}

// take adds a call to r.
func (s *staleness) take(r *register, f string, c histories.Span) error {
	text := ""
	switch f {
	case "read":
		text = jsontext.Text(s.h.Value(c.End))
	case "write":
		text = jsontext.Text(s.h.Value(c.Begin))
	case "cas":
		part, n := jsontext.Parts(s.h.Value(c.Begin))
		if n != 2 {
			return fmt.Errorf("op %d (cas): value %.80s: want [old, new]", c.Begin, s.h.Value(c.Begin))
		}
		text = jsontext.Text(part[1])
	}
	i, version, named := int32(0), int64(0), false
	isInitial := text == r.values[0].text
	if r.versioned {
		if version, named = s.version(c); !named && !isInitial {
			return nil // its version is unknown
		}
	}
	if !isInitial || named {
		name := text
		if named {
			name = fmt.Sprint(version)
		}
		i = r.of(name, text, version)
	}
	v := &r.values[i]
	if f != "read" {
		v.twice = v.twice || v.written
		v.written, v.begin = true, c.Begin
	} else {
		r.reads = append(r.reads, registerRead{c.Begin, c.End, i})
	}
	if v.last = max(v.last, c.Begin); c.Outcome == histories.OK {
		v.known = min(v.known, c.End)
	}
	return nil
}

// dropAmbiguous removes the reads of r whose value was not written exactly once: it is unknown
// which write they returned. If answers name versions, it removes none.
func (s *staleness) dropAmbiguous(r *register) {
	r.reads = slices.DeleteFunc(r.reads, func(read registerRead) bool {
		v := r.values[read.value]
		if r.versioned || v.written && !v.twice {
			return false
		}
		why := "which nobody wrote: if that is the initial value, pass it as the option init"
		if v.twice {
			s.twice++
			why = "which was written more than once: give each answer the field version"
		} else {
			s.unwritten++
		}
		if s.doubt == "" {
			s.doubt = fmt.Sprintf("op %d may exceed the bounds. It read %.80s, %s", read.end, v.text, why)
		}
		return true
	})
}

// inOrder returns the staleness of each read, if the writes took effect in the order
// that the method order returns.
func (r *register) inOrder() []lag {
	order := r.order()
	place := make([]int, len(r.values))
	expires := make([]int, len(order)+1) // of each place, the first op that shows a later value
	expires[len(order)] = histories.Never
	for k := len(order) - 1; k >= 0; k-- {
		place[order[k]] = k
		expires[k] = min(expires[k+1], r.values[order[k]].known)
	}
	known := slices.Clone(order)
	slices.SortFunc(known, func(a, b int32) int { return cmp.Compare(r.values[a].known, r.values[b].known) })
	newest := slices.Clone(known) // of those known up to each
	for k := 1; k < len(newest); k++ {
		if place[newest[k-1]] > place[newest[k]] {
			newest[k] = newest[k-1]
		}
	}
	all := make([]lag, len(r.reads))
	for i, read := range r.reads {
		all[i] = lag{1, -1, -1}
		k := sort.Search(len(known), func(k int) bool { return r.values[known[k]].known >= read.begin })
		if k == 0 {
			continue
		}
		if n, at := newest[k-1], place[read.value]; place[n] > at {
			all[i] = lag{1 + place[n] - at, expires[at+1], r.values[n].known}
		}
	}
	return all
}

// order returns the values of r that became known, oldest first, as positions in
// r.values. They are sorted by version if answers name versions. Otherwise they are
// sorted by the begin of their zones, as Gibbons and Korach define them: when the value
// became known, or when its last call began if that was earlier.
func (r *register) order() (order []int32) {
	for i, v := range r.values {
		if v.known < histories.Never && (r.versioned || v.written && !v.twice) {
			order = append(order, int32(i))
		}
	}
	slices.SortStableFunc(order, func(a, b int32) int {
		v, w := r.values[a], r.values[b]
		if r.versioned {
			return cmp.Compare(v.version, w.version)
		}
		return cmp.Or(cmp.Compare(min(v.known, v.last), min(w.known, w.last)), cmp.Compare(v.known, w.known))
	})
	return order
}

// atLeast returns the least possible staleness of each read, for any order of the
// writes. It counts only values that are certainly newer: their write began after the
// value read was known.
func (r *register) atLeast() []lag {
	var written []int32 // by the begin of the write
	for i, v := range r.values {
		if v.written && !v.twice && v.known < histories.Never {
			written = append(written, int32(i))
		}
	}
	slices.SortFunc(written, func(a, b int32) int { return cmp.Compare(r.values[a].begin, r.values[b].begin) })
	first := make([]int, len(written)+1) // of each place, the op by which that or a later one was known
	first[len(written)] = histories.Never
	for k := len(written) - 1; k >= 0; k-- {
		first[k] = min(first[k+1], r.values[written[k]].known)
	}
	known := make([]int, len(written)) // places in written
	for k := range known {
		known[k] = k
	}
	slices.SortFunc(known, func(a, b int) int { return cmp.Compare(r.values[written[a]].known, r.values[written[b]].known) })

	reads := make([]int, len(r.reads)) // by their begins
	for i := range reads {
		reads[i] = i
	}
	slices.SortFunc(reads, func(a, b int) int { return cmp.Compare(r.reads[a].begin, r.reads[b].begin) })
	all := make([]lag, len(r.reads))
	counts, done, newest := make(fenwick, len(written)), 0, -1
	for _, i := range reads {
		read := r.reads[i]
		for ; done < len(known) && r.values[written[known[done]]].known < read.begin; done++ {
			counts.add(known[done])
			newest = max(newest, known[done])
		}
		after := sort.Search(len(written), func(k int) bool { return r.values[written[k]].begin > r.values[read.value].known })
		all[i] = lag{1, -1, -1}
		if n := done - counts.below(after); n > 0 {
			all[i] = lag{1 + n, first[after], r.values[written[newest]].known}
		}
	}
	return all
}

// fenwick is a Fenwick tree ("A New Data Structure for Cumulative Frequency Tables",
// Software: Practice and Experience, 1994). It counts items at positions from 0 on.
type fenwick []int

// add adds an item at a position.
func (f fenwick) add(place int) {
	for k := place + 1; k <= len(f); k += k & -k {
		f[k-1]++
	}
}

// below returns the number of items at lower positions.
func (f fenwick) below(place int) (n int) {
	for k := place; k > 0; k -= k & -k {
		n += f[k-1]
	}
	return n
}
