package linear

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"

	"github.com/anishathalye/porcupine"

	"github.com/torture-harness/torture/histories"
)

// PorcupineCall is a call as the Step of a porcupine.Model takes it.
type PorcupineCall struct{ Input, Output any }

// FromPorcupine returns a model of the library porcupine as a Model for Linearizable. convert
// returns the input and the output of a call. A NondeterministicModel needs its ToModel first.
//
// If the outcome of a call is unknown, its completion has the type Info. convert should then
// return an output that the model accepts in every state. Such a call may also never take effect.
// Failed calls are left out, unless the caller sets Observes. Setting Reads speeds up the search,
// and lets the checker tell stale reads from other violations.
//
// The calls on each key are judged by themselves, and the model's Partition or PartitionEvent
// divides them further. If the model has no Equal, states are compared by ==, or by
// reflect.DeepEqual where == cannot. FromPorcupine panics if the model lacks Init or a Step.
func FromPorcupine(m porcupine.Model, convert func(histories.Call) (input, output any, err error)) Model[any, PorcupineCall] {
	if m.Init == nil || m.Step == nil && m.StepContext == nil {
		panic("linear.FromPorcupine: the model needs Init, and Step or StepContext")
	}
	stepIn := func(ctx context.Context) func(any, PorcupineCall) (any, bool) {
		return func(state any, c PorcupineCall) (next any, ok bool) {
			if m.StepContext != nil {
				ok, next = m.StepContext(ctx, state, c.Input, c.Output)
			} else {
				ok, next = m.Step(state, c.Input, c.Output)
			}
			return next, ok
		}
	}
	model := Model[any, PorcupineCall]{
		Name: "porcupine model",
		Init: m.Init(),
		Decode: func(c histories.Call) (PorcupineCall, error) {
			input, output, err := convert(c)
			if err != nil {
				err = fmt.Errorf("op %d (%s): %w", c.Invoke.Index, c.Invoke.F, err)
			}
			return PorcupineCall{input, output}, err
		},
		Step:  stepIn(context.Background()),
		Equal: m.Equal,
		Hash:  m.Hash,
		Describe: func(c PorcupineCall) string {
			if m.DescribeOperation != nil {
				return m.DescribeOperation(c.Input, c.Output)
			}
			return fmt.Sprintf("%v → %v", c.Input, c.Output)
		},
		DescribeState: m.DescribeState,
	}
	if m.StepContext != nil {
		model.withContext = stepIn
	}
	if m.Equal == nil {
		model.Equal = sameState
		if m.Hash == nil {
			model.Hash = hashState
		}
	}
	if m.Partition != nil || m.PartitionEvent != nil {
		model.partition = func(part []span[PorcupineCall]) ([][]span[PorcupineCall], error) { return partitionBy(m, part) }
	}
	return model
}

// sameState is the Equal of a porcupine.Model that has none.
func sameState(a, b any) bool {
	if _, ok := asKey(a); ok {
		return a == b
	}
	return reflect.DeepEqual(a, b)
}

// hashState is the Hash for sameState.
func hashState(state any) uint64 {
	if _, ok := asKey(state); ok {
		return hashOf(state)
	}
	return 0
}

// partitionBy divides calls by the Partition of m, or else by its PartitionEvent. The pieces are
// in the order of their first calls, since such functions often return them in that of a map.
func partitionBy(m porcupine.Model, part []span[PorcupineCall]) (pieces [][]span[PorcupineCall], err error) {
	var groups [][]int // indices of the ops that begin the calls
	if m.Partition != nil {
		ops := make([]porcupine.Operation, len(part))
		for i, s := range part {
			ops[i] = porcupine.Operation{ClientId: int(s.process), Input: s.call.Input, Output: s.call.Output, Call: int64(s.begin), Return: int64(s.end)}
		}
		for _, ops := range m.Partition(ops) {
			var group []int
			for _, op := range ops {
				group = append(group, int(op.Call))
			}
			groups = append(groups, group)
		}
	} else {
		for _, events := range m.PartitionEvent(eventsOf(part)) {
			var group []int
			for _, e := range events {
				if e.Kind == porcupine.CallEvent {
					group = append(group, e.Id)
				}
			}
			groups = append(groups, group)
		}
	}
	for _, group := range groups {
		var piece []span[PorcupineCall]
		slices.Sort(group)
		for _, begin := range slices.Compact(group) {
			i, ok := slices.BinarySearchFunc(part, begin, func(s span[PorcupineCall], begin int) int { return cmp.Compare(s.begin, begin) })
			if !ok {
				return nil, errors.New("the model's partition returned an operation that it was not given: it must keep the fields Call and Id")
			}
			piece = append(piece, part[i])
		}
		if piece != nil {
			pieces = append(pieces, piece)
		}
	}
	slices.SortFunc(pieces, func(a, b []span[PorcupineCall]) int {
		return slices.CompareFunc(a, b, func(a, b span[PorcupineCall]) int { return cmp.Compare(a.begin, b.begin) })
	})
	return pieces, nil
}

// eventsOf returns calls as events in order of time. The Id of a call is its begin.
func eventsOf(part []span[PorcupineCall]) []porcupine.Event {
	type timed struct {
		at int
		porcupine.Event
	}
	var all []timed
	for _, s := range part {
		all = append(all,
			timed{s.begin, porcupine.Event{ClientId: int(s.process), Kind: porcupine.CallEvent, Value: s.call.Input, Id: s.begin}},
			timed{s.end, porcupine.Event{ClientId: int(s.process), Kind: porcupine.ReturnEvent, Value: s.call.Output, Id: s.begin}})
	}
	slices.SortStableFunc(all, func(a, b timed) int { return cmp.Compare(a.at, b.at) })
	events := make([]porcupine.Event, len(all))
	for i, e := range all {
		events[i] = e.Event
	}
	return events
}

// CheckOperations does what porcupine.CheckOperations does, with this package's search. The
// result is porcupine.Unknown if that exceeds the budget of o, or if ctx ends first. As there,
// intervals are closed, and every operation takes effect.
func CheckOperations(ctx context.Context, m porcupine.Model, ops []porcupine.Operation, o Options) porcupine.CheckResult {
	pieces := [][]porcupine.Operation{ops}
	if m.Partition != nil {
		pieces = m.Partition(ops)
	}
	parts := make([][]span[PorcupineCall], len(pieces))
	for i, piece := range pieces {
		parts[i] = spansOf(piece)
	}
	result := porcupine.Ok
	all := judgeAll(ctx, FromPorcupine(m, nil).bind(ctx), parts, o.Budget)
	for _, j := range all {
		switch {
		case ctx.Err() != nil:
			return porcupine.Unknown
		case j.found != nil:
			return porcupine.Illegal
		case !j.decided:
			result = porcupine.Unknown
		}
	}
	return result
}

// spansOf returns operations as calls whose times are ranks. At equal times, begins come first.
func spansOf(ops []porcupine.Operation) []span[PorcupineCall] {
	ops = slices.SortedStableFunc(slices.Values(ops), func(a, b porcupine.Operation) int { return cmp.Compare(a.Call, b.Call) })
	ends := indices(len(ops))
	end := func(i int) int64 { return max(ops[i].Call, ops[i].Return) }
	slices.SortStableFunc(ends, func(a, b int) int { return cmp.Compare(end(a), end(b)) })
	part := make([]span[PorcupineCall], len(ops))
	begun := 0
	for ended, i := range ends {
		for ; begun < len(ops) && ops[begun].Call <= end(i); begun++ {
			part[begun] = span[PorcupineCall]{call: PorcupineCall{ops[begun].Input, ops[begun].Output}, begin: begun + ended}
		}
		part[i].end = begun + ended
	}
	return part
}
