package histories

import (
	"bytes"
	"encoding/json"
	"hash/maphash"
)

// A table numbers texts from 1, in the order of their first appearance. Unlike a map, it needs
// no allocation for each text. The zero table is empty.
type table struct {
	texts []json.RawMessage // by number; the first is nil
	slots []slot            // open addressing; at most half are used
}

type slot struct{ hash, number uint32 }

var tableSeed = maphash.MakeSeed()

// number returns the number of text. It copies a new text to the memory of b.
func (t *table) number(b *Builder, text []byte) uint32 {
	if 2*len(t.texts) >= len(t.slots) {
		t.grow()
	}
	hash, mask := uint32(maphash.Bytes(tableSeed, text)), uint32(len(t.slots)-1)
	for i := hash; ; i++ {
		s := &t.slots[i&mask]
		if s.number == 0 {
			*s = slot{hash, uint32(len(t.texts))}
			t.texts = append(t.texts, b.c.bytes(b.arena.put(&b.c, text)))
			return s.number
		}
		if s.hash == hash && bytes.Equal(t.texts[s.number], text) {
			return s.number
		}
	}
}

func (t *table) grow() {
	old := t.slots
	t.slots = make([]slot, max(2*len(old), 16))
	t.texts = withRoom(t.texts, len(t.slots)/2)
	t.texts = t.texts[:max(len(t.texts), 1)]
	mask := uint32(len(t.slots) - 1)
	for _, s := range old {
		if s.number == 0 {
			continue
		}
		i := s.hash
		for t.slots[i&mask].number != 0 {
			i++
		}
		t.slots[i&mask] = s
	}
}
