package damage

import (
	"bytes"
	"cmp"
	"math/rand/v2"
	"slices"

	"github.com/torture-harness/torture/internal/histories/corruption"
)

const (
	// A block is a page. In a file with less than smallFile bytes of data it is a sector, so that the
	// file has several.
	sectorSize, smallFile = 512, 4 * pageSize
)

// A change is damage that has not been done yet.
type change struct {
	corruption.Damage
	content []byte // replaces the bytes from Damage.Byte on; nil for a truncation
}

// plan returns a change of f as o asks for it. ok is false if f allows none of that shape. versions
// are earlier contents of f, the latest first.
func (f file) plan(o Order, versions []*entry, r *rand.Rand) (c change, ok bool) {
	c.Damage = corruption.Damage{Shape: o.Shape, File: f.name, Size: f.size}
	length := int64(pageSize)
	if len(f.data)*pageSize <= smallFile {
		length = sectorSize
	}
	length = cmp.Or(o.Length, length)
	switch o.Shape {
	case corruption.Flip:
		c.Byte, c.Bit = f.chooseByte(o.Byte, r), *cmp.Or(o.Bit, new(r.IntN(8)))
		c.content = []byte{f.read(c.Byte, 1)[0] ^ 1<<c.Bit}
		return c, true
	case corruption.Truncate:
		c.Byte = f.chooseByte(o.Byte, r)
		return c, true
	case corruption.Older:
		for _, at := range f.blocks(length, o.Byte, r) {
			if slices.ContainsFunc(versions, func(v *entry) bool { return c.replace(f, at, v.read(at, length)) }) {
				return c, true
			}
		}
	case corruption.Misplace:
		sources := newFile(f.name, f.entry, nil).blocks(length, o.Source, r)
		for _, at := range f.blocks(length, o.Byte, r) {
			for _, c.Source = range sources {
				if c.replace(f, at, f.read(c.Source, length)) {
					return c, true
				}
			}
		}
	}
	return c, false
}

// replace makes c put block at an offset of f, without extending f. It reports whether that changes f.
func (c *change) replace(f file, at int64, block []byte) bool {
	now := f.read(at, min(int64(len(block)), f.size-at))
	if bytes.HasPrefix(block, now) {
		return false
	}
	first := 0
	for now[first] == block[first] {
		first++
	}
	c.Byte, c.Length, c.content = at+int64(first), int64(len(block)), block[first:len(now)]
	return true
}

// chooseByte returns the wanted offset if f has it, and else that of a random byte with data.
func (f file) chooseByte(wanted *int64, r *rand.Rand) int64 {
	if wanted != nil && *wanted < f.size {
		return *wanted
	}
	offsets := f.dataIn(f.data[r.IntN(len(f.data))])
	return offsets[r.IntN(len(offsets))]
}

// blocksMax limits the pages in which blocks looks.
const blocksMax = 256

// blocks returns the offsets of blocks with data in random order. If f has the wanted offset, its
// block comes first.
func (f file) blocks(length int64, wanted *int64, r *rand.Rand) (all []int64) {
	for _, i := range r.Perm(len(f.data))[:min(len(f.data), blocksMax)] {
		for _, at := range f.dataIn(f.data[i]) {
			if at -= at % length; len(all) == 0 || all[len(all)-1] != at {
				all = append(all, at)
			}
		}
	}
	r.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	if wanted != nil && *wanted < f.size {
		all = slices.Insert(all, 0, *wanted-*wanted%length)
	}
	return all
}
