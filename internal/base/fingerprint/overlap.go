package fingerprint

import (
	"cmp"
	"slices"
	"unsafe"
)

// A span is the memory to which a pointer or slice refers, up to its capacity.
type span struct {
	from, size uintptr
	index      int // in the order of the encoding, which does not depend on addresses
	leader     int // index of the first span of those that overlap this one; -1: none does
	offset     uintptr
}

func (h *Hasher) cover(p unsafe.Pointer, size uintptr) {
	if h.Strict && size > 0 {
		h.spans = append(h.spans, span{from: uintptr(p), size: size, index: len(h.spans), leader: -1})
	}
}

// overlaps encodes which spans share memory, and where. A write through one of them changes the
// others, so equal contents do not make two values behave alike.
func (h *Hasher) overlaps() {
	all := h.spans
	slices.SortFunc(all, func(a, b span) int { return cmp.Or(cmp.Compare(a.from, b.from), cmp.Compare(a.index, b.index)) })
	for first, end := 0, uintptr(0); first < len(all); {
		leader, next := &all[first], first+1
		for end = leader.from + leader.size; next < len(all) && all[next].from < end; next++ {
			s := &all[next]
			end, s.leader, s.offset, leader.leader = max(end, s.from+s.size), leader.index, s.from-leader.from, leader.index
		}
		first = next
	}
	all = slices.DeleteFunc(all, func(s span) bool { return s.leader < 0 })
	slices.SortFunc(all, func(a, b span) int { return cmp.Compare(a.index, b.index) })
	for _, s := range all {
		for _, n := range []uintptr{uintptr(s.index), uintptr(s.leader), s.offset, s.size} {
			h.number(uint64(n))
		}
	}
}
