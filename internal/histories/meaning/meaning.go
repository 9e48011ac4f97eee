// Package meaning has the terms in which a checker declares the operations of clients: which of them write, which
// read, and which values they carry. The declarations are in internal/checker/kinds.
package meaning

import (
	"slices"
	"strings"
)

// A Set has the operations that one checker expects.
type Set struct {
	Ops    []Operation
	Traits Trait
	// Number is a field with a whole number that the checker reads, such as version.
	Number string
	// Loss describes inserted elements that are missing. With the zero Words, explanations call them elements.
	Loss Words
}

// An Operation says what the calls with one name do.
//
// Reads and Inserts hold for the name in every history, since code that sees a single op does not know its checker.
type Operation struct {
	Name string
	Role Role
	// Reads means that a call returns the state of its object, and changes nothing.
	Reads bool
	// Inserts means that the argument is an element of the object, and that reads must return it from then on.
	Inserts bool
	// Takes means that a call removes the element that it returns, and changes nothing if it returns null.
	Takes bool
	// Asks and Answers are the forms of its arguments and results. They serve to recognize a history file.
	Asks, Answers Form
}

// A Role says what an operation does with the values of an object.
type Role uint8

// The roles.
const (
	Plain      Role = iota // its values are not those of the object, or the checker verifies their shapes
	Writes                 // its argument is a value
	Swaps                  // its argument is [old, new]
	ReturnsOne             // its answer is a value
	ReturnsAll             // its answer is a list of values
	ReturnsAny             // its answer is a value or a list of them
	Transacts              // its micro-operations write and return values
)

// A Form is a class of JSON values.
type Form uint8

// The forms.
const (
	AnyForm Form = iota
	Scalar       // a number, a string or a boolean
	List
	Object
)

// Trait is a set of properties of a checker.
type Trait uint32

// The traits.
const (
	Matches          Trait = 1 << iota // a value that was read must equal one that was written
	Collects                           // the object holds many values
	IgnoresUnwritten                   // the checker skips a value that nobody wrote, so a wrong shape hides anomalies
	LateValues                         // the checker accepts a written value that only the completion has
	JudgesFinals                       // reads of the final phase have a stricter rule than others
	JudgesAnyName                      // the checker does not look at the names of operations
	OthersWrite                        // the checker takes other operations for writes
	Locks                              // the operations are those of a lock, and may have fencing tokens
	Owned                              // only the holder releases the lock
	HasSessions                        // the checker takes each process for a session
	Distinguishes                      // the answers must differ from each other
	KeepsAccounts                      // the operations are those of a bank
	NullIsEmpty                        // a balance of null is that of a deleted account
	SuggestsItsInit                    // the checker itself suggests an initial value
	JudgesRecords                      // the checker is for torture's own nodes, but accepts a history of clients alone
	Deferred                           // inserts take effect in the background, so a final one that is read proves that the system still works
	JoinsKeys                          // the checker judges all registers together, by the order within each session
)

// Words are the parts of a sentence such as "3 of 90 acknowledged elements are missing in the end".
type Words struct {
	Noun         string // in the plural
	One, Several string // the fate of one and of several
}

// Observes reports whether the operation serves to show values of the object.
func (o Operation) Observes() bool {
	return o.Role == ReturnsOne || o.Role == ReturnsAll || o.Role == ReturnsAny || o.Reads
}

// Is reports whether s has one of the traits t.
func (s Set) Is(t Trait) bool { return s.Traits&t != 0 }

// With returns s with further traits.
func (s Set) With(t Trait) Set {
	s.Traits |= t
	return s
}

// Has reports whether s has an operation with this name.
func (s Set) Has(name string) bool { return s.Named(name).Name != "" }

// Named returns the operation with this name, or the zero Operation.
func (s Set) Named(name string) Operation {
	if i := slices.IndexFunc(s.Ops, func(o Operation) bool { return o.Name == name }); i >= 0 {
		return s.Ops[i]
	}
	return Operation{}
}

// Reader returns the name of the first operation that Reads. Without one, it returns the usual name, "read".
func (s Set) Reader() string {
	if i := slices.IndexFunc(s.Ops, func(o Operation) bool { return o.Reads }); i >= 0 {
		return s.Ops[i].Name
	}
	return "read"
}

// Names returns the names of the operations, separated by commas.
func (s Set) Names() string {
	var names []string
	for _, o := range s.Ops {
		names = append(names, o.Name)
	}
	return strings.Join(names, ", ")
}
