package linear_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/anishathalye/porcupine"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/checker/linear"
	"github.com/torture-harness/torture/histories"
)

// The models here specify a store of strings with get, put and append, in the ways in which
// users of porcupine write them.
type (
	request struct{ Op, Key, Value string }
	reply   struct {
		Value   string
		Unknown bool
	}
)

func apply(value string, in request, out reply) (bool, string) {
	switch in.Op {
	case "get":
		return out.Unknown || out.Value == value, value
	case "put":
		return true, in.Value
	}
	return true, value + in.Value
}

func byKey(ops []porcupine.Operation) [][]porcupine.Operation {
	groups := map[string][]porcupine.Operation{}
	for _, op := range ops {
		groups[op.Input.(request).Key] = append(groups[op.Input.(request).Key], op)
	}
	return slices.Collect(maps.Values(groups))
}

// partitioned has a string as its state.
func partitioned() porcupine.Model {
	return porcupine.Model{
		Partition: byKey,
		Init:      func() any { return "" },
		Step:      func(s, in, out any) (bool, any) { return apply(s.(string), in.(request), out.(reply)) },
		DescribeOperation: func(in, out any) string {
			return fmt.Sprintf("%s(%s%s) -> '%s'", in.(request).Op, in.(request).Key, in.(request).Value, out.(reply).Value)
		},
		DescribeState: func(s any) string { return "'" + s.(string) + "'" },
	}
}

// whole has a map as its state, which == cannot compare. It is nil at first.
func whole() porcupine.Model {
	held := func(s any) map[string]string { m, _ := s.(map[string]string); return m }
	return porcupine.Model{
		Init: func() any { return nil },
		StepContext: func(ctx context.Context, s, in, out any) (bool, any) {
			next := map[string]string{}
			maps.Copy(next, held(s))
			ok, value := apply(next[in.(request).Key], in.(request), out.(reply))
			next[in.(request).Key] = value
			return ok && ctx.Err() == nil, next
		},
		Equal: func(a, b any) bool { return maps.Equal(held(a), held(b)) },
	}
}

// lossy may lose an append.
func lossy() porcupine.Model {
	m := porcupine.NondeterministicModel{
		Partition: byKey,
		Init:      func() []any { return []any{""} },
		Step: func(s, in, out any) []any {
			switch ok, next := apply(s.(string), in.(request), out.(reply)); {
			case !ok:
				return nil
			case in.(request).Op == "append":
				return []any{s, next}
			default:
				return []any{next}
			}
		},
		Hash: func(s any) uint64 { return uint64(len(s.(string))) },
	}
	return m.ToModel()
}

func convert(c histories.Call) (input, output any, err error) {
	var in request
	out := reply{Unknown: c.Complete.Type == histories.Info}
	if err = json.Unmarshal(c.Invoke.Value, &in); err == nil && !out.Unknown {
		err = json.Unmarshal(c.Complete.Value, &out)
	}
	return in, out, err
}

func randomStore(r *rand.Rand) []histories.Op {
	held := map[string][]string{"a": {""}, "b": {""}}
	return checkertest.Clients(r, 1+r.IntN(12), func() (string, json.RawMessage) {
		in := request{[]string{"get", "get", "put", "append"}[r.IntN(4)], []string{"a", "b"}[r.IntN(2)], ""}
		if in.Op != "get" {
			in.Value = fmt.Sprint(r.IntN(3))
		}
		return in.Op, histories.Encode(in)
	}, func(_ string, v json.RawMessage) (json.RawMessage, bool) {
		var in request
		_ = json.Unmarshal(v, &in)
		all := held[in.Key]
		_, value := apply(all[len(all)-1], in, reply{})
		if held[in.Key] = append(all, value); r.IntN(2) == 0 {
			value = all[r.IntN(len(all))]
		}
		return histories.Encode(reply{Value: value}), true
	})
}

func TestPorcupineModelsAgreeWithPorcupine(t *testing.T) {
	withoutEqual, byEvents := whole(), partitioned()
	withoutEqual.Equal = nil
	byEvents.Partition, byEvents.PartitionEvent = nil, func(events []porcupine.Event) [][]porcupine.Event {
		groups, keys := map[string][]porcupine.Event{}, map[int]string{}
		for _, e := range events {
			if e.Kind == porcupine.CallEvent {
				keys[e.Id] = e.Value.(request).Key
			}
			groups[keys[e.Id]] = append(groups[keys[e.Id]], e)
		}
		return slices.Collect(maps.Values(groups))
	}
	models := [][2]porcupine.Model{ // ours and theirs
		{partitioned(), partitioned()}, {whole(), whole()}, {lossy(), lossy()}, {withoutEqual, whole()}, {byEvents, partitioned()},
	}
	seen := map[bool]int{}
	checkertest.Sample(t, 5000, func(t *testing.T, r *rand.Rand) {
		h, which := checkertest.History(t, randomStore(r)), r.IntN(len(models))
		m, theirs := models[which][0], models[which][1]
		var ops []porcupine.Operation
		for _, c := range h.Calls() {
			in, out, _ := convert(c)
			ops = append(ops, porcupine.Operation{Input: in, Output: out, Call: int64(c.Invoke.Index), Return: int64(c.Complete.Index)})
			if c.Complete.Type == histories.Info {
				ops[len(ops)-1].Return = math.MaxInt64
			}
		}
		want := porcupine.CheckOperations(theirs, ops)
		seen[want]++
		got := linear.Linearizable(linear.FromPorcupine(m, convert), linear.Options{}).Check(t.Context(), h)
		if got.Verdict == checker.Unknown || (got.Verdict != checker.Invalid) != want {
			t.Errorf("model %d: %v %s, porcupine %v%s", which, got.Verdict, got.Why, want, checkertest.Show(h))
		}
		for _, a := range got.Anomalies {
			checkertest.CheckAnomaly(t, got, a, h)
		}
		for i := range ops { // a coarse clock, so that times are equal
			ops[i].Call, ops[i].Return = ops[i].Call/3, ops[i].Return/3
		}
		r.Shuffle(len(ops), func(a, b int) { ops[a], ops[b] = ops[b], ops[a] })
		if got, want := linear.CheckOperations(t.Context(), theirs, ops, linear.Options{}), porcupine.CheckOperationsTimeout(theirs, ops, 0); got != want {
			t.Errorf("model %d: CheckOperations %v, porcupine %v: %+v", which, got, want, ops)
		}
	})
	if min(seen[true], seen[false]) < checkertest.Due(500) {
		t.Errorf("%v: too few of a kind", seen)
	}
}

func storeHistory(t *testing.T, calls ...string) histories.History {
	var ops []histories.Op
	for _, call := range calls {
		w := strings.Fields(call)
		in, out := request{w[0], w[1], w[2]}, reply{}
		if in.Op == "get" {
			in.Value, out.Value = "", in.Value
		}
		ops = append(ops, histories.Op{Type: histories.Invoke, F: in.Op, Value: histories.Encode(in)}, histories.Op{Type: histories.OK, F: in.Op, Value: histories.Encode(out)})
	}
	return checkertest.History(t, ops)
}

// The anomaly speaks the model's language, and has the put whose value was read.
func TestAnomalyOfPorcupineModel(t *testing.T) {
	h := storeHistory(t, "put a 0", "put a 1", "put b 1", "put a 2", "get a 1")
	r := linear.Linearizable(linear.FromPorcupine(partitioned(), convert), linear.Options{}).Check(t.Context(), h)
	want := "op 9 (process 0) get(a) -> '1' fits no order of the calls: before it ended, the state could be '2', given op 3 (process 0) put(a1) -> '', op 7 (process 0) put(a2) -> ''"
	if len(r.Anomalies) != 1 || r.Anomalies[0].Why != want || r.Stats["objects"] != 2 || !strings.Contains(string(r.Files[r.Anomalies[0].File]), "get(a)") {
		t.Errorf("%v %s %+v", r.Verdict, r.Why, r.Anomalies)
	}
}

func TestPorcupineModelWithoutVerdict(t *testing.T) {
	h := storeHistory(t, "put a 1", "get a 1")
	check := func(ctx context.Context, m porcupine.Model, convert func(histories.Call) (any, any, error), want string) {
		t.Helper()
		if r := linear.Linearizable(linear.FromPorcupine(m, convert), linear.Options{}).Check(ctx, h); r.Verdict != checker.Unknown || !strings.Contains(r.Why, want) {
			t.Errorf("%v %s, want unknown: %s", r.Verdict, r.Why, want)
		}
	}
	check(t.Context(), whole(), func(histories.Call) (any, any, error) { return nil, nil, errors.New("no") }, "op 0 (put): no")
	m := partitioned()
	m.Partition = func([]porcupine.Operation) [][]porcupine.Operation { return [][]porcupine.Operation{{{Call: 77}}} }
	check(t.Context(), m, convert, "must keep the fields")

	// A StepContext refuses steps once its context has ended. That is no violation.
	refusing := func() (context.Context, porcupine.Model) {
		ctx, cancel := context.WithCancel(t.Context())
		m := whole()
		m.StepContext = func(ctx context.Context, s, _, _ any) (bool, any) {
			if cancel(); ctx.Err() == nil {
				t.Error("StepContext has another context than the check")
			}
			return false, s
		}
		return ctx, m
	}
	ctx, m := refusing()
	check(ctx, m, convert, "canceled")
	ctx, m = refusing()
	ops := slices.Repeat([]porcupine.Operation{{Input: request{"put", "a", "1"}, Output: reply{}}}, 50)
	if got := linear.CheckOperations(ctx, m, ops, linear.Options{}); got != porcupine.Unknown {
		t.Errorf("after the context: %v", got)
	}
	if got := linear.CheckOperations(t.Context(), whole(), ops, linear.Options{Budget: 1}); got != porcupine.Unknown {
		t.Errorf("a budget of 1: %v", got)
	}
}
