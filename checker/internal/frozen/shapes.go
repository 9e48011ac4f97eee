package frozen

import (
	"slices"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/jsontext"
)

// Elements returns the Shape of collections. The operation write adds its argument. The operations
// reads return a list of elements, or a single one.
func Elements(h histories.History, write string, reads ...string) Shape {
	return Shape{
		Writes: func(s histories.Span) bool { return h.F(s.Begin) == write },
		Written: func(s histories.Span, yield func(object, value []byte)) {
			if element := argument(h, s); element != nil {
				yield(nil, element)
			}
		},
		Shown: func(s histories.Span, yield func(object, value []byte)) {
			if slices.Contains(reads, h.F(s.Begin)) {
				yield(nil, h.Value(s.End))
				jsontext.Elements(h.Value(s.End), func(e []byte) { yield(nil, e) })
			}
		},
	}
}

// argument returns the value of a write. Some clients choose it after the invocation.
func argument(h histories.History, s histories.Span) []byte {
	if h.Value(s.Begin) == nil && s.Outcome == histories.OK {
		return h.Value(s.End)
	}
	return h.Value(s.Begin)
}
