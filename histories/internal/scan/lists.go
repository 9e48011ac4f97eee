package scan

import (
	"encoding/binary"
	"math/bits"
	"sort"
	"sync"
)

// Lists remembers the list that was last read under each key, as text of the file and as
// JSON. The reads of a key in transactions mostly repeat each other's elements, and comparing
// text is much faster than parsing it.
//
// To convert a list, call Begin, then Element for each further element, then End. The result
// never depends on what Lists remembers. The zero Lists is ready to use.
type Lists struct {
	slots       []*list // by the hash of a key
	size        int     // bytes of text that the slots have taken
	hit, missed int     // elements that were known, and elements of unknown lists, since the last resize
	slot        **list  // of the list that is being converted
	known       int     // number of its elements that Begin recognised
	further     []ends  // its other elements
}

// list holds the elements of a list, without the opening bracket. text includes the byte
// after the last element.
type list struct {
	text, json []byte
	ends       []ends
}

// ends are the indices after an element in the text and in the JSON of its list.
type ends struct{ text, json uint32 }

// A ListPool gives each processor a Lists of its own. The zero ListPool is ready to use.
type ListPool struct{ pool sync.Pool }

// Get returns a Lists for the caller's use, until Put.
func (p *ListPool) Get() *Lists {
	if c, ok := p.pool.Get().(*Lists); ok {
		return c
	}
	return new(Lists)
}

// Put returns c to the pool.
func (p *ListPool) Put(c *Lists) { p.pool.Put(c) }

const (
	slotsMin = 61
	slotsMax = 3000    // number of slots from which they no longer grow
	listMin  = 32      // length of the shortest text that is worth remembering
	listsMax = 4 << 20 // bytes of text at which all other lists are forgotten
)

// Begin begins a list that was read under key. text is the rest of the file after the list's
// opening bracket. Its first n bytes are elements that are known, and json is their JSON, with
// commas between them. json is valid until End.
func (c *Lists) Begin(key, text []byte) (n int, json []byte) {
	if c.slots == nil {
		c.slots = make([]*list, slotsMin)
	}
	var hash uint32
	for _, b := range key {
		hash = 10*hash + uint32(b) // consecutive numbers get consecutive slots
	}
	c.slot, c.known, c.further = &c.slots[hash%uint32(len(c.slots))], 0, c.further[:0]
	l := *c.slot
	if l == nil {
		return 0, nil
	}
	// An element is known if the byte after it is the same too: 12 begins like 1.
	same := uint32(commonPrefix(l.text, text))
	c.known = len(l.ends)
	for tries := 0; c.known > 0 && l.ends[c.known-1].text >= same; tries++ {
		if c.known--; tries == 4 {
			c.known = sort.Search(c.known, func(i int) bool { return l.ends[i].text >= same })
		}
	}
	if c.known == 0 {
		return 0, nil
	}
	last := l.ends[c.known-1]
	return int(last.text), l.json[:last.json]
}

// Element notes an element that ends at the given indices in the list's text and JSON.
func (c *Lists) Element(text, json int) {
	c.further = append(c.further, ends{uint32(text), uint32(json)})
}

// End ends a valid list. text is that of Begin, and json has all elements.
func (c *Lists) End(text, json []byte) {
	if c.hit += c.known; len(c.further) < 2 { // the list is a prefix of the one that is known, or nearly
		return
	}
	length := int(c.further[len(c.further)-1].text) + 1
	if length < listMin || c.known < len(c.further) && c.resize() {
		return
	}
	l := *c.slot
	if l == nil {
		l = new(list)
	}
	var kept ends
	if c.known > 0 {
		kept = l.ends[c.known-1]
	}
	before := cap(l.text)
	l.text = append(l.text[:kept.text], text[kept.text:length]...)
	l.json = append(l.json[:kept.json], json[kept.json:]...)
	l.ends = append(l.ends[:c.known], c.further...)
	if c.size += cap(l.text) - before; c.size > listsMax+4*cap(l.text) {
		clear(c.slots)
		c.size = cap(l.text)
	}
	*c.slot = l
}

// resize counts a list that was mostly unknown. If that happens often, more keys are in use than
// there are slots. Then resize begins again with more slots, and returns true. Few slots are
// better while they suffice, because new keys reuse the memory of retired ones.
func (c *Lists) resize() bool {
	const sample = 1 << 16
	if c.missed += len(c.further); c.missed < sample*len(c.slots)/slotsMin {
		return false
	}
	crowded := c.missed > c.hit/8 && len(c.slots) < slotsMax
	if c.hit, c.missed = 0, 0; crowded {
		c.slots, c.size = make([]*list, 8*len(c.slots)+3), 0
	}
	return crowded
}

// commonPrefix returns the number of bytes with which both a and b begin.
func commonPrefix(a, b []byte) int {
	const stride = 128
	i, n := 0, min(len(a), len(b))
	for i+stride <= n && string(a[i:i+stride]) == string(b[i:i+stride]) {
		i += stride
	}
	for ; i+8 <= n; i += 8 {
		if x := binary.LittleEndian.Uint64(a[i:]) ^ binary.LittleEndian.Uint64(b[i:]); x != 0 {
			return i + bits.TrailingZeros64(x)/8
		}
	}
	for i < n && a[i] == b[i] {
		i++
	}
	return i
}
