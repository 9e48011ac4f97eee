package retry

import (
	"encoding/json"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/internal/histories/recordreader"
)

// effects compares the effects that the dependency recorded with what clients were told.
type effects struct {
	*checker.Findings
	h      histories.History
	of     map[string]int // by call: op of its first effect
	values number.Dictionary
	done   [][]effect // by number of the value
}

// An effect is one that a call with a certain value had.
type effect struct {
	op     int
	result string // "": not recorded
}

// effectRecord keeps the result as text, since other dependencies than torture's may return any value.
type effectRecord struct {
	record.RetryEffect
	Result json.RawMessage `json:"result" want:"optional"`
}

// read finds calls that took effect twice, and judges the answers to clients.
func (e *effects) read() error {
	in := recordreader.New(e.h).Judging(e.Findings)
	for i := range e.h.Len() {
		if p := e.h.Process(i); e.h.F(i) != "effect" || p.Client() || p == histories.World { // checker.Without hides records as the harness's own
			continue
		}
		r, err := recordreader.As[effectRecord](in, i)
		if err != nil {
			return err
		}
		if first, twice := e.of[r.Call]; twice {
			e.Addf("duplicate-effect", []int{first, i}, "%s took effect twice, in op %d and in op %d", display.Name(r.Call), first, i)
		} else {
			e.of[r.Call] = i
		}
		if len(r.Value) > 0 {
			v := e.number(r.Value)
			done := effect{op: i}
			if len(r.Result) > 0 {
				done.result = jsontext.Text(r.Result)
			}
			e.done[v] = append(e.done[v], done)
		}
	}
	if len(e.done) > 0 {
		e.answers()
	}
	return nil
}

// number returns the number of a value.
func (e *effects) number(value []byte) int32 {
	v := e.values.Of([]byte(jsontext.Text(value)))
	for int(v) >= len(e.done) {
		e.done = append(e.done, nil)
	}
	return v
}

// answers judges what clients were told about the effects of their calls.
func (e *effects) answers() {
	open := map[int32]bool{}  // values of which a call may have taken effect
	failed := map[int32]int{} // by value: completion of a failed call
	var order []int32
	for c := range e.h.Spans() {
		if e.h.F(c.Begin) != "call" {
			continue
		}
		v := e.number(e.h.Value(c.Begin))
		if c.Outcome == histories.Fail {
			if _, known := failed[v]; !known {
				failed[v], order = c.End, append(order, v)
			}
			continue
		}
		if open[v] = true; c.Outcome == histories.OK {
			e.success(c, v)
		}
	}
	for _, v := range order {
		if done := e.done[v]; len(done) > 0 && !open[v] {
			e.Addf("failed-effect", []int{failed[v], done[0].op}, "the client was told in op %d that call %s had failed, but it took effect in op %d", failed[v], e.values.Name(v), done[0].op)
		}
	}
}

// success judges the successful call c with value v.
func (e *effects) success(c histories.Span, v int32) {
	done := e.done[v]
	if len(done) == 0 || done[0].op > c.End {
		e.Addf("lost-acknowledged-effect", []int{c.End}, "the client was told in op %d that call %s had succeeded, but it had not taken effect", c.End, e.values.Name(v))
		return
	}
	got := jsontext.Text(e.h.Value(c.End))
	if !slices.ContainsFunc(done, func(d effect) bool { return d.result == "" || d.result == got }) {
		e.Addf("wrong-result", []int{done[0].op, c.End}, "the client was told in op %d that call %s had the result %s, but its effect in op %d had the result %s",
			c.End, e.values.Name(v), got, done[0].op, done[0].result)
	}
}
