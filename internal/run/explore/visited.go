package explore

// A state is a state of the cluster, with the history that has led to it. It has no pointers,
// so that the garbage collector skips the states.
type state struct {
	machines [NodesMax]uint32
	inboxes  [NodesMax]uint32
	trace
	calls, crashes uint8
	parent         uint32 // index of the state before; opened if there is none
	by             uint32 // id of the outcome that has led here; 0: only time has passed
}

// opened is the parent of the first states.
const opened = ^uint32(0)

// same reports whether t and o are the same state, however they were reached.
func (t *state) same(o *state) bool { return t.alike(o) && t.inboxes == o.inboxes }

// alike reports whether t and o differ at most in the messages that were sent.
func (t *state) alike(o *state) bool { return t.hash == o.hash && t.machines == o.machines }

// tag returns a hash that is equal for states that are alike.
func (t *state) tag() uint32 {
	m := &t.machines
	return uint32(mix(mix(mix(t.hash^pair(m[0], m[1]))^pair(m[2], m[3]))^pair(m[4], m[5])) >> 32)
}

// visited holds the states of a search in the order in which it has found them.
type visited struct {
	chunks []*[chunkSize]state
	len    uint32
	slots  []slot // a hash table with linear probing; its length is a power of two
}

const chunkSize = 1 << 12

type slot struct {
	tag   uint32
	state uint32 // 1 + its index; 0: the slot is free
}

func (v *visited) at(i uint32) *state { return &v.chunks[i/chunkSize][i%chunkSize] }

// visit adds t to the visited states, unless one of them subsumes it. A state subsumes those that
// are alike and have only some of its messages: it can do everything that they can. first
// reports whether no state was alike before.
//
// t takes the place of a state that it subsumes, if that is from the present level too.
func (s *search) visit(t *state) (added, first bool) {
	v := &s.visited
	if 3*int(v.len) >= 2*len(v.slots) {
		v.grow()
	}
	tag, mask, first := t.tag(), uint32(len(v.slots)-1), true
	var subsumed *slot
	i := tag & mask
	for ; v.slots[i].state != 0; i = (i + 1) & mask {
		if v.slots[i].tag != tag {
			continue
		}
		known := v.at(v.slots[i].state - 1)
		if !known.alike(t) {
			continue
		}
		if first = false; s.subsumes(known, t) {
			return false, false
		}
		if s.subsumes(t, known) && (subsumed == nil || subsumed.state < v.slots[i].state) {
			subsumed = &v.slots[i]
		}
	}
	if subsumed != nil && subsumed.state > s.level {
		*v.at(subsumed.state - 1) = *t
		return false, false
	}
	if v.len%chunkSize == 0 {
		v.chunks = append(v.chunks, new([chunkSize]state))
	}
	*v.at(v.len) = *t
	if v.len++; subsumed == nil {
		subsumed = &v.slots[i]
	}
	*subsumed = slot{tag, v.len}
	return true, first
}

// subsumes reports whether a has all messages of b. The states must be alike.
func (s *search) subsumes(a, b *state) bool {
	for n := range s.ids {
		if a.inboxes[n] != b.inboxes[n] && (s.without&subsuming != 0 || !s.inboxes[a.inboxes[n]].includes(s.inboxes[b.inboxes[n]])) {
			return false
		}
	}
	return true
}

func (v *visited) grow() {
	old := v.slots
	v.slots = make([]slot, max(1<<10, 2*len(old)))
	mask := uint32(len(v.slots) - 1)
	for _, e := range old {
		if e.state != 0 {
			i := e.tag & mask
			for v.slots[i].state != 0 {
				i = (i + 1) & mask
			}
			v.slots[i] = e
		}
	}
}
