package linear

import "fmt"

// registerIndex numbers the values of a register's calls. The initial value has the number 0.
type registerIndex struct {
	found   []int32 // for each call: the value that it read or expected
	wrote   []int32 // for each update: the value that it wrote
	writers []uint8 // for each value: how many updates wrote it, at most 2; the initial value counts as written
	writer  []int32 // for each value: the first update that wrote it, or origin
}

// indexRegister returns the registerIndex of the calls on a register with an initial value.
func indexRegister(part []span[RegisterCall], initial string) registerIndex {
	return indexCalls(len(part), func(i int) *RegisterCall { return &part[i].call }, initial)
}

// indexCalls numbers the values that n calls find or write, and notes the writers of each value.
// call returns the call with a given index. The initial value gets the number 0.
func indexCalls(n int, call func(i int) *RegisterCall, initial string) registerIndex {
	updates := 1
	for i := range n {
		if !call(i).reads() {
			updates++
		}
	}
	numbers := make([]int32, 2*n+updates)
	x := registerIndex{found: numbers[:n], wrote: numbers[n : 2*n], writer: numbers[2*n:][:0], writers: make([]uint8, 0, updates)}
	texts := newNumbering(updates)
	number := func(text string) int32 {
		v := texts.number(text)
		if int(v) == len(x.writer) {
			x.writer, x.writers = append(x.writer, origin), append(x.writers, 0)
		}
		return v
	}
	number(initial)
	x.writers[0] = 1
	for i := range n {
		c := call(i)
		switch c.kind {
		case registerRead:
			x.found[i] = number(c.val)
		case registerCAS, registerMismatch:
			x.found[i] = number(c.old)
		}
		if !c.reads() {
			v := number(c.val)
			if x.writers[v] == 0 {
				x.writer[v] = int32(i)
			}
			x.wrote[i], x.writers[v] = v, min(x.writers[v]+1, 2)
		}
	}
	return x
}

// mismatches looks for a cas that failed although its expected value was certainly current. That
// is so if the value was written once, and was there both before and after the cas.
func (c *chainer) mismatches() {
	// For each value: 1 + the call that first showed it at its end, and the last that found it at its begin.
	since, until := make([]int32, len(c.x.writers)), make([]int32, len(c.x.writers))
	shows := func(i int, v int32) {
		if since[v] == 0 || c.part[i].end < c.part[since[v]-1].end {
			since[v] = int32(i + 1)
		}
	}
	for i := range c.part {
		s, v := &c.part[i], c.x.found[i]
		if s.open() || s.call.kind == registerMismatch {
			continue
		}
		if s.call.kind == registerRead {
			shows(i, v)
		} else {
			shows(i, c.x.wrote[i])
		}
		if s.call.kind != registerWrite && (until[v] == 0 || s.begin > c.part[until[v]-1].begin) {
			until[v] = int32(i + 1)
		}
	}
	since[0] = origin + 1
	for i := range c.part {
		s, v := &c.part[i], c.x.found[i]
		before, after := since[v]-1, until[v]-1
		if s.call.kind != registerMismatch || c.x.writers[v] != 1 || after < 0 || c.part[after].begin < s.end {
			continue
		}
		var was string
		switch {
		case v == 0:
			was = "that is the initial value"
		case before != origin && c.part[before].end < s.begin:
			was = c.describe(before) + " before it began"
		default:
			continue
		}
		c.fail(fmt.Sprintf("op %d (process %s) failed to replace %s, but %s, and %s after it ended: the value was current in between",
			s.op(), s.process, s.call.old, was, c.describe(after)), before, int32(i), after)
		return
	}
}
