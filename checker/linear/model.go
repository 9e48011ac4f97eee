package linear

import (
	"context"
	"encoding/json"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/spread"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/checker/kinds"
)

// Model is a sequential specification of an object: the results that its operations may
// have if they are called one after another. S is the type of the object's state. C is
// the type of a call with decoded values, so that the search does not decode them again.
type Model[S comparable, C any] struct {
	Name string // name of the model in reports
	Init S      // the initial state

	// Decode converts a call from the history. If it returns an error, the verdict is
	// Unknown.
	Decode func(histories.Call) (C, error)

	// Step returns the state after call c in state s. It returns false if c cannot have
	// the result that it had. A call of type Info has no result, so any result is
	// possible.
	Step func(s S, c C) (S, bool)

	// Part returns the name of the object that a call is about, given its invocation. If
	// Part is nil, each key is an object.
	Part func(histories.Op) string

	// Reads reports whether c never changes the state. The search is faster for such
	// calls, and ignores them if their outcome is unknown. If Reads is nil, any call may
	// change the state.
	Reads func(c C) bool

	// Observes reports whether a failed call still reveals something about the state,
	// for example a compare-and-set that found another value. If Observes is nil, failed
	// calls are ignored.
	Observes func(histories.Call) bool

	// Describe returns a text for a call: "write 3", "read → 3".
	Describe func(c C) string

	// DescribeState returns a text for a state.
	DescribeState func(s S) string

	// Size returns the number of bytes that a state occupies. The search charges them to its
	// budget. If Size is nil, they are estimated by reflection.
	Size func(s S) int

	// Equal reports whether two states are the same. If it is nil, the search compares and
	// hashes states as a map does with its keys. A model whose states are pointers needs it.
	Equal func(a, b S) bool

	// Hash returns a number that is the same for states that are Equal. If it is nil, the
	// search compares a state with all others that the same calls lead to.
	Hash func(s S) uint64

	// queries are the calls without whose answers a history shows too little.
	queries spread.Queries

	// stalled returns a finding if the store has stopped working in a way that the model
	// allows. It may be nil.
	stalled func(histories.History) spread.Finding

	// readings returns the models for a history whose results can be read in several ways. The first one under
	// which the history is not invalid gives the result, or else the last one. It may be nil.
	readings func(m Model[S, C], h histories.History) []Model[S, C]

	// note tells the findings how the model reads the results. It may be nil.
	note func(*checker.Findings)

	// withInit returns the model with another initial state, given as JSON.
	withInit func(init json.RawMessage) (Model[S, C], error)

	// guessInit returns an initial value, as JSON, with which the given calls may be
	// linearizable. It returns nil if it has no guess.
	guessInit func(part []span[C]) json.RawMessage

	// reduce simplifies the calls of a plan in a way that changes no verdict.
	reduce func(p *plan[S, C])

	// quick does what Decode does, but faster.
	quick *quickDecoder[C]

	// partition divides the calls on a key further, into independent objects.
	partition func(part []span[C]) ([][]span[C], error)

	// withContext returns a Step that may give up when ctx ends.
	withContext func(ctx context.Context) func(S, C) (S, bool)

	// repeats returns the updates that may have taken effect twice. If it is nil, no such
	// update is looked for.
	repeats func(part []span[C]) []repeat

	// values says which values calls write and find. If it is nil, the checker does not look
	// for values that nobody wrote.
	values *values[C]

	// replay returns a Step that changes a state of its own in place, beginning with Init. If it is
	// not nil, it verifies linearizations, so that no step copies a large state.
	replay func() func(c C) bool

	// fast decides with a polynomial algorithm whether the given calls are linearizable.
	// fits is false if the algorithm does not apply to them; then the search decides. Every
	// value that a call of known outcome finds has a writer, if the model has values.
	//
	// The calls are in the order of their invocations, with one exception. To tell a stale
	// read from other violations, fast is asked again with the begin of reads moved to -1.
	fast func(part []span[C]) (d decision, fits bool)

	// evident returns the proof of a violation that needs no search, or nil. It is asked if fast
	// does not apply, about calls in the same order. It need not find every violation.
	evident func(part []span[C]) *witness
}

// values describes a model in which a call can only find a value that the object initially
// held, or that some call wrote. Values are text for sentences, usually JSON.
//
// The checker uses it in two ways. Before any algorithm runs, it reports a value that nobody
// wrote, or only a failed call. And it adds the writers of values to the witness of a search.
type values[C any] struct {
	// initial are the values that need no writer, including the answer for "empty".
	initial []string
	// finds appends the values that c returned or required. It is asked about calls of known
	// outcome only.
	finds func(to []string, c C) []string
	// writes appends the values that c writes if it takes effect. It is also asked about
	// failed calls, if Decode accepts them.
	writes func(to []string, c C) []string

	// found returns the text of a value after the word "found", if that differs. It is optional.
	found func(value string) string
	// plain returns an update that writes what c writes but finds nothing, and its operation
	// and argument. It ends a long line of updates in a witness. It is optional.
	plain func(c C) (_ C, f, argument string)
	// inFast means that Model.fast itself reports the values that nobody wrote.
	inFast bool
	// ofRegisters means that a value which nobody wrote is an anomaly of its own kind.
	ofRegisters bool
}

// decision is the answer of an algorithm for the calls on one object: a linearization, or
// the proof that there is none.
type decision struct {
	// order has indices of calls, in the order in which they took effect. It has every call of
	// known outcome, and any of the others. It is ignored if found is not nil.
	order []int32
	found *witness
}

// never is the end of a call of unknown outcome.
const never = histories.Never

// span is a call with the time in which it was open. Its times are indices of ops, so no
// two calls begin or end at the same time.
type span[C any] struct {
	call    C
	begin   int // index of the invocation
	end     int // index of the completion, or never
	process histories.Process
	node    uint16 // number of the node that was asked, or 0
	stale   bool   // the call is a read before the final phase, and so may be stale
}

// open reports whether the outcome of the call is unknown.
func (s span[C]) open() bool { return s.end == never }

// asked identifies the node that was asked. If the history names none, each client counts
// as one.
func (s span[C]) asked() int {
	if s.node != 0 {
		return -int(s.node)
	}
	return int(s.process)
}

// op returns the index that identifies the call in reports: that of its completion, or
// of its invocation if the outcome is unknown.
func (s span[C]) op() int {
	if s.open() {
		return s.begin
	}
	return s.end
}

// witness proves that the calls on an object are not linearizable. Its calls alone are not
// linearizable either, for the same reason: it has the writers of the values that they found.
type witness struct {
	spans []int    // calls that prove it, as indices of all calls on the object
	why   string   // one sentence about these calls
	steps []string // one sentence for each step of the proof; optional
	facts fact.Builder
	stale bool // the calls are linearizable if reads may return older values; set by judge

	// missing is the value that one of spans found although nobody wrote it, or "".
	missing string
	// invented means that missing is the value of a register, and that not even a failed call tried to write it.
	invented bool
	// support has further calls that the proof needs in order to stand alone, and plain those of
	// them that stand for a plain write of their value.
	support, plain []int
}

// kind returns the kind of anomaly: stale-read, unexpected or nonlinearizable.
func (w *witness) kind() string {
	switch {
	case w.stale:
		return "stale-read"
	case w.invented:
		return kinds.Unwritten
	}
	return kinds.Nonlinearizable
}
