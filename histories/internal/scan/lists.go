package scan

import (
	"encoding/binary"
	"math/bits"
	"sort"
)

// Lists remembers the list that was last read under each key, as text of the file and as
// JSON. The reads of a key in transactions mostly repeat each other's elements, and comparing
// text is much faster than parsing it.
//
// To convert a list, call Begin, then Element for each further element, then End. The result
// never depends on what Lists remembers. The zero Lists is ready to use.
type Lists struct {
	slots   []*list // by the hash of a key
	size    int     // bytes of text that the slots have taken
	slot    **list  // of the list that is being converted
	known   int     // number of its elements that Begin recognised
	further []ends  // its other elements
}

// list holds the elements of a list, without the opening bracket. text includes the byte
// after the last element.
type list struct {
	text, json []byte
	ends       []ends
}

// ends are the indices after an element in the text and in the JSON of its list.
type ends struct{ text, json uint32 }

const (
	listSlots = 1 << 10
	listMin   = 32      // length of the shortest text that is worth remembering
	listsMax  = 1 << 20 // bytes of text at which all other lists are forgotten
)

// Begin begins a list that was read under key. text is the rest of the file after the list's
// opening bracket. Its first n bytes are elements that are known, and json is their JSON, with
// commas between them. json is valid until End.
func (c *Lists) Begin(key, text []byte) (n int, json []byte) {
	if c.slots == nil {
		c.slots = make([]*list, listSlots)
	}
	var hash uint
	for _, b := range key {
		hash = 11*hash + uint(b)
	}
	c.slot, c.known, c.further = &c.slots[hash%listSlots], 0, c.further[:0]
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
	if len(c.further) < 2 { // the list is a prefix of the one that is known, or nearly
		return
	}
	length := int(c.further[len(c.further)-1].text) + 1
	if length < listMin {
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
