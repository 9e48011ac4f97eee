package spread

import (
	"slices"

	"github.com/torture-harness/torture/checker/internal/initial"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// Shape says how the calls of a workload write and read values. It is for checkers that do not
// themselves link each read to its write.
type Shape struct {
	// Written yields the values that a call of any outcome writes, and Read those that a successful
	// call has read. Each comes with the name of its object within the call's key.
	Written, Read func(s histories.Span, yield func(object, value []byte))
	// Collects means that an object keeps all its values, and that Read yields their list.
	Collects bool
	// Complete means that Written knows all values, so that any other is initial or invented.
	Complete bool
	// BeginsEmpty means that objects have no initial values.
	BeginsEmpty bool

	init initial.Values
}

// From returns the shape with the initial values that the user has named.
func (shape Shape) From(init initial.Values) Shape {
	shape.init = init
	return shape
}

// Collections returns the Shape of sets. The operation add adds its argument. The operations reads
// return a list of elements, or a single one.
func Collections(h histories.History, add string, reads ...string) Shape {
	return Shape{
		Collects: true, Complete: true, Read: results(h, reads...),
		Written: func(s histories.Span, yield func(object, value []byte)) {
			if h.F(s.Begin) == add {
				yield(nil, Argument(h, s))
			}
		},
	}
}

// Registers returns the Shape of the operations write, cas and read.
func Registers(h histories.History) Shape {
	complete := true
	for s := range h.Spans() {
		f := h.F(s.Begin)
		complete = complete && (f == "read" || f == "write" || f == "cas")
	}
	return Shape{
		Complete: complete, Read: results(h, "read"),
		Written: func(s histories.Span, yield func(object, value []byte)) {
			switch h.F(s.Begin) {
			case "write":
				yield(nil, Argument(h, s))
			case "cas":
				part, _ := jsontext.Parts(Argument(h, s))
				yield(nil, part[1])
			case "delete":
				yield(nil, nil)
			}
		},
	}
}

func results(h histories.History, reads ...string) func(histories.Span, func(object, value []byte)) {
	return func(s histories.Span, yield func(object, value []byte)) {
		if slices.Contains(reads, h.F(s.Begin)) {
			yield(nil, h.Value(s.End))
		}
	}
}

// Argument returns the value of an update. Some clients choose it after the invocation.
func Argument(h histories.History, s histories.Span) []byte {
	if h.Value(s.Begin) == nil && s.Outcome == histories.OK {
		return h.Value(s.End)
	}
	return h.Value(s.Begin)
}
