package linear

import (
	"fmt"
	"slices"

	"github.com/torture-harness/torture/internal/checker/fact"
)

// cells describes an object that consists of cells, such as one register, a map of registers, or
// the elements of a set. A cell holds a value until a call writes another.
type cells[C any] struct {
	// accesses appends what c does with cells. A call of unknown outcome finds a value only if
	// it needs that to take effect.
	accesses func(to []access, c C) []access
	initial  func(cell string) string
	// says returns a verb phrase for a call that wrote or found a value, such as "wrote 3".
	says func(cell, value string, wrote bool) string
}

// access is what one call does with one cell. Values are "" if there are none.
type access struct{ cell, found, left string }

// use is an access with numbers for its texts, or -1. Different cells have different values.
type use struct{ call, cell, found, left int32 }

// shown returns the only value that the cell had during u, or -1 if it had two.
func (u use) shown() int32 {
	if u.found >= 0 && u.left >= 0 {
		return -1
	}
	return max(u.found, u.left)
}

// cellValue is a value of a cell, with the uses that matter for it, or noCall.
type cellValue struct {
	cell, text string
	initial    bool
	writers    int
	first      int32 // writer that began first
	finder     int32 // use that found it, and ended first
	last       int32 // of the writers that have begun, the one that may take effect last
}

// cellHistory is the state of cells.replaced.
type cellHistory[C any] struct {
	cells[C]
	part   []span[C]
	uses   []use   // in the order of their calls
	ended  []int32 // uses of known outcome, in the order of their ends
	values []cellValue
	count  int // number of cells
}

// replaced returns the proof that a call found a value which its cell cannot have held, or nil. It
// takes n log n time, whether or not values repeat. There are two such proofs:
//
//   - The call ended before any write of the value began.
//   - Another call shows another value. It ended before the first call began. It began after the
//     end of all writes of the value that had begun when the first call ended.
//
// A write of unknown outcome has no end, unless it is the only one of its value and a call found that.
func (k cells[C]) replaced(part []span[C]) *witness {
	c := cellHistory[C]{cells: k, part: part}
	c.index()
	source := c.sources()
	// For each cell: the ended use that began last, and the last of those that show something else.
	latest := slices.Repeat([][2]int32{{noCall, noCall}}, c.count)
	best, ended := int32(noCall), c.ended
	for i, u := range c.uses {
		r := &part[u.call]
		if u.found < 0 {
			continue
		}
		for ; len(ended) > 0 && c.span(ended[0]).end < r.begin; ended = ended[1:] {
			c.rank(&latest[c.uses[ended[0]].cell], ended[0])
		}
		other := latest[u.cell][0]
		if other != noCall && c.uses[other].shown() == u.found {
			other = latest[u.cell][1]
		}
		early := source[i] == noCall && !c.values[u.found].initial
		if (early || other != noCall && c.separates(other, source[i], int32(i))) && (best == noCall || r.end < c.span(best).end) {
			best = int32(i)
		}
	}
	if best == noCall {
		return nil
	}
	w := c.prove(best, source[best])
	w.facts.Add(fact.Unplaced.Is(c.span(best).op()))
	return w
}

func (c *cellHistory[C]) span(u int32) *span[C] { return &c.part[c.uses[u].call] }

// index fills c.uses, c.ended and c.values.
func (c *cellHistory[C]) index() {
	names, texts := newNumbering(1), newNumbering(16)
	number := func(cell, text string) int32 {
		if text == "" {
			return -1
		}
		name := text
		if cell != "" {
			name = cell + "\n" + text
		}
		v := texts.number(name)
		if int(v) == len(c.values) {
			c.values = append(c.values, cellValue{cell: cell, text: text, initial: text == c.initial(cell), first: noCall, finder: noCall, last: noCall})
		}
		return v
	}
	c.uses = make([]use, 0, len(c.part))
	var all []access
	for i := range c.part {
		all = c.accesses(all[:0], c.part[i].call)
		for _, a := range all {
			if a.left == a.found { // the value was there before, so another call wrote it
				a.left = ""
			}
			if c.part[i].open() {
				a.found = ""
			}
			if a.found != "" || a.left != "" {
				c.uses = append(c.uses, use{int32(i), names.number(a.cell), number(a.cell, a.found), number(a.cell, a.left)})
			}
		}
	}
	c.count = len(names.texts)
	c.ended = sortedBy(len(c.uses), func(u int) (int, bool) { s := c.span(int32(u)); return s.end, !s.open() })
	for i, u := range slices.Backward(c.uses) {
		if u.left >= 0 {
			c.values[u.left].writers++
			c.values[u.left].first = int32(i)
		}
	}
	for _, i := range slices.Backward(c.ended) {
		if v := c.uses[i].found; v >= 0 {
			c.values[v].finder = i
		}
	}
}

// done returns the use at whose end the write w had taken effect: w, or one that found its value.
func (c *cellHistory[C]) done(w int32) int32 {
	if v := c.values[c.uses[w].left]; v.writers == 1 && !v.initial && v.finder != noCall && c.span(w).open() {
		return v.finder
	}
	return w
}

// sources returns, for each use that found a value, the write of it that may be the latest before
// that use. It is noCall if no such write had begun when the use ended.
func (c *cellHistory[C]) sources() []int32 {
	source, next := make([]int32, len(c.uses)), int32(0)
	for _, r := range c.ended {
		for ; int(next) < len(c.uses) && c.span(next).begin < c.span(r).end; next++ {
			if left := c.uses[next].left; left >= 0 {
				if v := &c.values[left]; v.last == noCall || c.span(next).end > c.span(v.last).end {
					v.last = next
				}
			}
		}
		if v := c.uses[r].found; v >= 0 {
			source[r] = c.values[v].last
		}
	}
	return source
}

// rank adds the use u to the two of a cell that began last and show different values.
func (c *cellHistory[C]) rank(top *[2]int32, u int32) {
	later := func(than int32) bool { return than == noCall || c.span(u).begin > c.span(than).begin }
	differs := top[0] != noCall && c.uses[u].shown() != c.uses[top[0]].shown()
	switch {
	case later(top[0]) && differs:
		top[0], top[1] = u, top[0]
	case later(top[0]):
		top[0] = u
	case differs && later(top[1]):
		top[1] = u
	}
}

// separates reports whether the use x surely came after the write w, and before the use r. If w is
// noCall, it stands for the initial value.
func (c *cellHistory[C]) separates(x, w, r int32) bool {
	return c.span(x).end < c.span(r).begin && (w == noCall || c.span(x).begin > c.span(c.done(w)).end)
}

// prove returns the witness that the use r cannot have found its value. w is its source.
func (c *cellHistory[C]) prove(r, w int32) *witness {
	found := c.uses[r].found
	v, call := c.values[found], func(u int32) int { return int(c.uses[u].call) }
	why := caller(*c.span(r)) + " " + c.says(v.cell, v.text, false)
	switch {
	case w != noCall || v.initial:
	case v.first == noCall:
		return violation(why+", but no other call left that value behind", call(r)).found
	default:
		return violation(fmt.Sprintf("%s, but ended before op %d began, the first call that %s", why, c.span(v.first).op(), c.says(v.cell, v.text, true)), call(r), call(v.first)).found
	}
	// A plain write makes the shortest proof, since it needs no other call. A late one makes a narrow drawing.
	x, merit := int32(noCall), -1
	for _, u := range c.ended {
		if o := c.uses[u]; o.cell == c.uses[r].cell && o.shown() != found && c.separates(u, w, r) {
			m := 0
			if o.left >= 0 && o.left != found {
				if m = 1; o.found < 0 {
					m = 2
				}
			}
			if m >= merit {
				x, merit = u, m
			}
		}
	}
	other := c.uses[x].found
	if merit > 0 {
		other = c.uses[x].left
	}
	between := caller(*c.span(x)) + " " + c.says(v.cell, c.values[other].text, merit > 0)
	tail := fmt.Sprintf("before op %d began, and no call can have undone that", c.span(r).op())
	if w == noCall {
		return violation(fmt.Sprintf("%s, as at the beginning, but %s %s", why, between, tail), call(x), call(r)).found
	}
	done := c.done(w)
	return violation(fmt.Sprintf("%s, but %s after op %d %s and %s", why, between, c.span(done).op(), c.says(v.cell, v.text, done == w), tail),
		call(w), call(done), call(x), call(r)).found
}

// registerCells describes a register as one cell.
func registerCells(initial string) cells[RegisterCall] {
	return cells[RegisterCall]{
		accesses: func(to []access, c RegisterCall) []access {
			var a access
			if v, finds := c.finds(); finds {
				a.found = v
			}
			if !c.reads() {
				a.left = c.val
			}
			return append(to, a)
		},
		initial: func(string) string { return initial },
		says: func(_, value string, wrote bool) string {
			if wrote {
				return "wrote " + value
			}
			return "found " + value
		},
	}
}

// multiCells describes a map of registers. Other transactions see only the last write of a
// transaction to a key. Only a read that comes first shows the value that the key had before.
func multiCells(initial func(key string) string) cells[MultiCall] {
	return cells[MultiCall]{
		accesses: func(to []access, c MultiCall) []access {
			places := map[string]int{} // in to
			for _, m := range c.mops {
				at, again := places[m.key]
				if !again {
					at, places[m.key], to = len(to), len(to), append(to, access{cell: m.key})
				}
				if m.write {
					to[at].left = m.value
				} else if !again && !c.unknown {
					to[at].found = m.value
				}
			}
			return to
		},
		initial: initial,
		says: func(key, value string, wrote bool) string {
			if wrote {
				return "wrote " + value + " to " + key
			}
			return "found " + value + " in " + key
		},
	}
}

// setCells describes the set of the calls in part, with a cell for each element. A read of the
// whole set also finds that all other elements are absent. That is left out if it would take
// quadratic time.
func setCells(part []span[SetCall], init []string) cells[SetCall] {
	const present, absent = "present", "absent"
	elements, reads, size := slices.Clone(init), 0, 0
	for _, s := range part {
		if size += len(s.call.value); s.call.f == "read" {
			reads++
		} else if s.call.f == "add" {
			elements = append(elements, s.call.value)
		}
	}
	if slices.Sort(elements); reads > 0 {
		if elements = slices.Compact(elements); len(elements) > (1<<20+4*size)/reads {
			elements = nil
		}
	}
	is := func(there bool) string {
		if there {
			return present
		}
		return absent
	}
	return cells[SetCall]{
		accesses: func(to []access, c SetCall) []access {
			if c.f == "read" {
				has := slices.Collect(eachLine(c.value))
				for _, e := range has {
					to = append(to, access{cell: e, found: present})
				}
				for _, e := range elements {
					if _, there := slices.BinarySearch(has, e); !there {
						to = append(to, access{cell: e, found: absent})
					}
				}
				return to
			}
			a := access{cell: c.value}
			if c.result != "" {
				a.found = is(c.found())
			}
			if c.f != "contains" {
				a.left = is(c.f == "add")
			}
			return append(to, a)
		},
		initial: func(e string) string { _, there := slices.BinarySearch(init, e); return is(there) },
		says: func(e, value string, wrote bool) string {
			switch {
			case wrote && value == present:
				return "added " + e
			case wrote:
				return "removed " + e
			case value == present:
				return "found " + e
			}
			return "did not find " + e
		},
	}
}
