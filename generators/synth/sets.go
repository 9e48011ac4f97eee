package synth

import (
	"fmt"
	"slices"

	"github.com/torture-harness/torture/histories"
)

// A set is a linearizable set. The result of add and remove is true if they changed it.
type set struct {
	*driver
	has map[int]bool
}

func (s *set) next(*client) *call {
	return s.call([]string{"add", "remove", "contains"}[s.rand.IntN(3)], 1+s.rand.IntN(s.Values))
}

func (s *set) call(f string, v int) *call {
	return atomic(f, number(v), func(c *call) {
		result := s.has[v]
		switch f {
		case "add":
			s.has[v], result = true, !result
		case "remove":
			delete(s.has, v)
		}
		c.result = fmt.Appendf(c.result, "[%d,%t]", v, result)
	})
}

// plant uses an element of its own, so no call of unknown outcome explains the anomaly.
func (s *set) plant(anomaly string) {
	v := s.Values + 1
	lie := func(f string, result bool) {
		s.alone(&call{f: f, arg: number(v), result: fmt.Appendf(nil, "[%d,%t]", v, result)})
	}
	switch anomaly {
	case "stale-read":
		s.alone(s.call("add", v))
		lie("contains", false)
		s.alone(s.call("contains", v))
	case "lost-write":
		lie("add", true)
		s.alone(s.call("contains", v))
	case "garbage":
		lie("contains", true)
	}
}

// growSetReads is the expected number of reads of a growSet. It is constant because each
// read returns the whole set.
const growSetReads = 20

// A growSet is a linearizable set to which clients add distinct elements.
type growSet struct {
	*driver
	text   []byte // the elements, with commas
	issued int
}

func (s *growSet) next(*client) *call {
	if s.rand.IntN(max(10, s.Calls/growSetReads)) == 0 {
		return s.read()
	}
	return s.add()
}

func (s *growSet) add() *call {
	s.issued++
	v := s.issued
	return atomic("add", number(v), func(*call) { s.text = appendElement(s.text, v) })
}

func (s *growSet) read() *call {
	return atomic("read", nil, func(c *call) { c.result = bracketed(s.text) })
}

func bracketed(elements []byte) []byte { return slices.Concat([]byte("["), elements, []byte("]")) }

func (s *growSet) plant(anomaly string) {
	switch anomaly {
	case "stale-read":
		before := bracketed(s.text)
		s.alone(s.add())
		s.alone(&call{f: "read", result: before})
	case "lost-write":
		s.pretend(histories.OK, s.add())
	case "garbage":
		s.issued++
		s.text = appendElement(s.text, s.issued)
	}
}

func (s *growSet) finish() {
	c := s.read()
	c.final = true
	s.alone(c)
}
