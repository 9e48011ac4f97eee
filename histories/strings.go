package histories

import "strings"

func (b *Builder) string(id uint32) string {
	if id == 0 {
		return ""
	}
	return b.c.strings[id]
}

// intern returns the index of s in columns.strings, and adds s there if necessary. The
// index of "" is 0.
func (b *Builder) intern(s string) uint32 {
	if s == "" {
		return 0
	}
	id, ok := b.strings[s]
	if !ok {
		id = b.newString(strings.Clone(s))
	}
	return id
}

func (b *Builder) internBytes(s []byte) uint32 {
	if len(s) == 0 {
		return 0
	}
	recent := &b.recent[(len(s)+int(s[0])+3*int(s[len(s)-1]))%len(b.recent)]
	if b.string(*recent) == string(s) {
		return *recent
	}
	id, ok := b.strings[string(s)]
	if !ok {
		id = b.newString(string(s))
	}
	*recent = id
	return id
}

func (b *Builder) newString(s string) uint32 {
	if b.strings == nil {
		b.strings = map[string]uint32{}
		b.c.strings = append(b.c.strings, "")
	}
	id := uint32(len(b.c.strings))
	b.c.strings = append(b.c.strings, s)
	b.strings[s] = id
	return id
}
