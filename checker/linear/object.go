package linear

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker/internal/option"
	"github.com/torture-harness/torture/checker/internal/totals"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// ObjectCall is a call on a collection, lock or counter. Values are JSON text. Calls of
// unknown outcome are equal if they have the same operation and argument, so that the
// search can treat them alike.
type ObjectCall struct {
	f       string            // name of the operation
	arg     string            // value of the invocation
	result  string            // value of the completion
	number  int64             // arg or result of a counter, as a number
	total   int64             // result of the add of a counter, if meaning is not 0
	meaning totals.Meaning    // of total
	unknown bool              // the outcome is unknown, so there is no result
	process histories.Process // caller; set only for locks that have an owner
}

// String returns the call as text: "dequeue → 3".
func (c ObjectCall) String() string {
	s := c.f
	takes := c.f == "dequeue" || c.f == "pop" || c.f == "read"
	if c.arg != "null" && !takes { // in compact form, the argument of such a call is its result
		s += " " + c.arg
	}
	if !c.unknown && (takes || c.f == "fetch-and-add" || c.f == "append") {
		s += " → " + c.result
	}
	if c.meaning != 0 {
		s += fmt.Sprint(" → ", c.total)
	}
	return s
}

// decodeObject returns a function for Model.Decode that accepts the operations fs.
func decodeObject(model string, fs ...string) func(histories.Call) (ObjectCall, error) {
	return func(c histories.Call) (ObjectCall, error) {
		if err := option.OneOf("f", c.Invoke.F, fs); err != nil {
			return ObjectCall{}, fmt.Errorf("op %d (%s): %w", c.Invoke.Index, model, err)
		}
		if c.Complete.Type == histories.Info {
			return ObjectCall{f: c.Invoke.F, arg: jsontext.Text(c.Invoke.Value), unknown: true}, nil
		}
		return ObjectCall{f: c.Invoke.F, arg: jsontext.Text(c.Invoke.Value), result: jsontext.Text(c.Complete.Value)}, nil
	}
}

// list returns a JSON array of the given texts, or nil if there are none.
func list(all []string) json.RawMessage {
	if len(all) == 0 {
		return nil
	}
	return json.RawMessage("[" + strings.Join(all, ",") + "]")
}

// noCall is the index of a call that does not exist, such as the enqueue of an initial
// element.
const noCall = -1

// proofCallsMax is the number of calls up to which a proof lists all that it counts.
const proofCallsMax = 16

// violation returns the decision that the given calls are not linearizable. It ignores
// noCall and repetitions among them.
func violation(why string, calls ...int) decision {
	w := &witness{why: why}
	seen := map[int]bool{noCall: true}
	for _, i := range calls {
		if !seen[i] {
			seen[i], w.spans = true, append(w.spans, i)
		}
	}
	return decision{found: w}
}

// caller returns the name of a call in a sentence: "op 7 (process 3)".
func caller[C any](s span[C]) string { return fmt.Sprintf("op %d (process %s)", s.op(), s.process) }

// timetable has calls with the times at which they take effect.
type timetable []appointment

// appointment is a call with the time at which it takes effect.
type appointment struct {
	time      int
	call, tie int32 // tie orders the calls that have the same time
}

// add lets a call take effect at a time, after those added for that time before. It ignores
// noCall.
func (t *timetable) add(call, time int) {
	if call != noCall {
		*t = append(*t, appointment{time, int32(call), int32(len(*t))})
	}
}

// decision returns the linearization that the times give.
func (t timetable) decision() decision {
	slices.SortFunc(t, func(a, b appointment) int {
		if a.time != b.time {
			return cmp.Compare(a.time, b.time)
		}
		return cmp.Compare(a.tie, b.tie)
	})
	order := make([]int32, len(t))
	for i, a := range t {
		order[i] = a.call
	}
	return decision{order: order}
}

// sortedBy returns the numbers below n for which key returns true, by ascending key. Equal
// keys keep their order.
func sortedBy(n int, key func(i int) (int, bool)) []int32 {
	t := make(timetable, 0, n)
	for i := range n {
		if k, ok := key(i); ok {
			t.add(i, k)
		}
	}
	return t.decision().order
}
