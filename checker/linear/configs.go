package linear

import "slices"

// config is a configuration of the breadth-first search: a possible state of the object, and
// the calls that have taken effect. Calls that have ended are no part of it. Its words are
//
//	the number of the state
//	a bit for each slot of updates
//	a bit for each slot of reads
//	for each slot of optional calls, how many of them took effect
//	the sum of these counts
type config []uint32

// layout has the offsets of the parts of a config.
type layout struct{ reads, counts, sum int }

func newLayout(updates, reads, optional int) layout {
	l := layout{reads: 1 + (updates+31)/32}
	l.counts = l.reads + (reads+31)/32
	l.sum = l.counts + optional
	return l
}

func (c config) has(bit int32) bool { return c[bit/32]&(1<<(bit%32)) != 0 }
func (c config) set(bit int32)      { c[bit/32] |= 1 << (bit % 32) }
func (c config) unset(bit int32)    { c[bit/32] &^= 1 << (bit % 32) }

// covers reports whether every future of b is one of a. Both have the same state and updates.
// Then a must have all reads that b has, and no optional call that b has not.
func (l layout) covers(a, b config) bool {
	if a[l.sum] > b[l.sum] {
		return false
	}
	for i := l.reads; i < l.counts; i++ {
		if b[i]&^a[i] != 0 {
			return false
		}
	}
	for i := l.counts; i < l.sum; i++ {
		if a[i] > b[i] {
			return false
		}
	}
	return true
}

// configSet is a set of configurations of which none covers another.
type configSet struct {
	layout
	meter *meter
	// width limits the configurations that differ only in optional calls; 0: no limit. Those
	// with the fewest stay, and narrowed records that another one was dropped.
	width    int
	narrowed bool

	words []uint32
	other []int32 // for each configuration: 1 + the next of its bucket, or dropped
	table []int32 // for each hash of state and updates: 1 + the first configuration
}

const dropped = -1

// len returns the number of configurations, including dropped ones.
func (s *configSet) len() int { return len(s.other) }

// at returns configuration i, or nil if it was dropped.
func (s *configSet) at(i int) config {
	if s.other[i] == dropped {
		return nil
	}
	return s.words[i*(s.sum+1):][:s.sum+1]
}

func (s *configSet) bytes() int { return 4 * (cap(s.words) + cap(s.other) + cap(s.table)) }

// reset empties the set, which will have about n configurations.
func (s *configSet) reset(n int) {
	s.words, s.other = s.words[:0], s.other[:0]
	s.resize(n)
}

func (s *configSet) resize(n int) {
	size := 8
	for size < 4*n {
		size *= 2
	}
	s.table = slices.Grow(s.table[:0], size)[:size]
	clear(s.table)
}

func (s *configSet) bucket(c config) *int32 {
	var h uint64
	for _, w := range c[:s.reads] {
		h = (h>>32 ^ h ^ uint64(w)) * 0x9e3779b97f4a7c15
	}
	return &s.table[int(h>>32)&(len(s.table)-1)]
}

// add adds a copy of c, unless another configuration covers it. It drops those that c covers.
func (s *configSet) add(c config) {
	cost := 1 + 4*len(c)/bytesPerStep
	s.meter.steps += 1 + cost
	first := s.bucket(c)
	alike, worst := 0, (*int32)(nil)
	for link := first; *link > 0; {
		i := int(*link - 1)
		o := s.at(i)
		s.meter.steps += cost
		if slices.Equal(o[:s.reads], c[:s.reads]) {
			if s.covers(o, c) {
				return
			}
			if s.covers(c, o) {
				*link, s.other[i] = s.other[i], dropped
				continue
			}
			if s.width > 0 && slices.Equal(o[s.reads:s.counts], c[s.reads:s.counts]) {
				if alike++; worst == nil || o[s.sum] > s.at(int(*worst - 1))[s.sum] {
					worst = link
				}
			}
		}
		link = &s.other[i]
	}
	if s.width > 0 && alike >= s.width {
		s.narrowed = true
		i := int(*worst - 1)
		if s.at(i)[s.sum] <= c[s.sum] {
			return
		}
		*worst, s.other[i] = s.other[i], dropped
	}
	s.meter.visited++
	s.words, s.other = append(s.words, c...), append(s.other, *first)
	*first = int32(len(s.other))
	if len(s.other) > len(s.table)/2 {
		s.resize(len(s.other))
		for i := range s.other {
			if o := s.at(i); o != nil {
				first := s.bucket(o)
				s.other[i], *first = *first, int32(i+1)
			}
		}
	}
}
