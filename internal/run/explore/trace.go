package explore

import (
	"hash/maphash"
	"maps"
	"slices"

	"github.com/torture-harness/torture/histories"
)

// A trace identifies a history, up to the order of ops that no checker compares. It is a
// Mazurkiewicz trace, in which two ops of different nodes commute in these cases only:
//
//   - Both are invocations, or both are answers. Real time orders a call only after the answers
//     that precede its invocation.
//   - One is a record that the target lists in Exploration.Unordered.
//   - One is a completion with an unknown outcome, which shows nothing by its position.
//
// The hash has a term for each op, with the numbers of earlier ops that it does not commute with.
// So all histories of one trace have the same sum.
type trace struct {
	hash     uint64
	own      [NodesMax]uint16 // number of ops of each node
	invoked  uint8
	answered uint8
	recorded uint16 // number of ordered records
}

// A mark is what a trace needs to know of an entry.
type mark struct {
	hash  uint64
	node  uint8
	class class
}

// A class determines with which ops of other nodes an op commutes.
type class uint8

const (
	unordered class = iota
	invocation
	answer
	ordered // a record that commutes with no invocation, answer or other ordered record
)

func (t *trace) extend(marks []mark) {
	for _, m := range marks {
		t.own[m.node]++
		place := uint64(t.own[m.node])
		invoked, answered, recorded := uint64(t.invoked)<<16, uint64(t.answered)<<24, uint64(t.recorded)<<32
		switch m.class {
		case invocation:
			place, t.invoked = place|answered|recorded, t.invoked+1
		case answer:
			place, t.answered = place|invoked|recorded, t.answered+1
		case ordered:
			place, t.recorded = place|invoked|answered|recorded, t.recorded+1
		}
		t.hash += mix(m.hash + place*golden)
	}
}

func (s *search) marksOf(entries []entry) []mark {
	marks := make([]mark, len(entries))
	for i := range entries {
		e := &entries[i]
		c := classOf(e, s.Target.Exploration.Unordered)
		s.scratch = e.encode(s.scratch[:0], c == ordered && s.common) // a lease's record counts with its time
		if s.without&commuting != 0 {
			c = ordered
		}
		marks[i] = mark{hashOf(s.scratch), uint8(e.node), c}
	}
	return marks
}

// classOf returns the class of e, if the named records are unordered.
func classOf(e *entry, names []string) class {
	switch {
	case e.call == 0 && !slices.Contains(names, e.op.F):
		return ordered
	case e.op.Type == histories.Info:
		return unordered
	case e.op.Type == histories.Invoke:
		return invocation
	}
	return answer
}

// encode appends e to b, with its time if timed is set.
func (e *entry) encode(b []byte, timed bool) []byte {
	op := &e.op
	b = numbers(b, e.node, e.call, int(op.Type), int(op.Time)*bit(timed), len(op.Ext))
	b = text(text(text(text(b, op.F), op.Key), op.Value), op.Error)
	if len(op.Ext) == 0 {
		return b
	}
	for _, name := range slices.Sorted(maps.Keys(op.Ext)) {
		b = text(text(b, name), op.Ext[name])
	}
	return b
}

// seed is that of hashOf. Hashes are only compared for equality, so no result depends on it.
var seed = maphash.MakeSeed()

func hashOf(b []byte) uint64 { return maphash.Bytes(seed, b) }

// golden is 2⁶⁴ divided by the golden ratio. Its multiples spread evenly.
const golden = 0x9e3779b97f4a7c15

// mix is the finalizer of SplitMix64: each bit of x changes half of the result's bits.
func mix(x uint64) uint64 {
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}
