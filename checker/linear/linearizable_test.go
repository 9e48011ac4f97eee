package linear

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/testaid/short"
)

// byDefinition tells whether a part is linearizable.
func byDefinition[S comparable, C any](m Model[S, C], part []span[C]) bool {
	var calls []checkertest.Call[C]
	for _, s := range part {
		calls = append(calls, checkertest.Call[C]{Call: s.call, Begin: s.begin, End: s.end})
	}
	return checkertest.Linearizable(m.Step, calls, m.Init)
}

// randomRegister is a history of a register, right or with one answer changed.
// Values are unique, or few.
func randomRegister(r *rand.Rand, n int, unique bool, init string) []histories.Op {
	state, last := init, 0
	value := func() string {
		if unique {
			last++
			return fmt.Sprint(last)
		}
		return fmt.Sprint(r.IntN(3))
	}
	guess := func() string { // a value that is perhaps there
		if r.IntN(3) > 0 {
			return state
		}
		return fmt.Sprint(r.IntN(last + 3))
	}
	invoke := func() (string, json.RawMessage) {
		switch r.IntN(3) {
		case 0:
			return "read", nil
		case 1:
			return "write", json.RawMessage(value())
		}
		return "cas", checkertest.Raw("[%s,%s]", guess(), value())
	}
	ops := checkertest.Clients(r, n, invoke, func(f string, v json.RawMessage) (json.RawMessage, bool) {
		switch f {
		case "read":
			return json.RawMessage(state), true
		case "write":
			state = string(v)
			return v, true
		}
		var pair []json.RawMessage
		if err := json.Unmarshal(v, &pair); err != nil {
			panic(err)
		}
		if string(pair[0]) != state {
			return nil, false
		}
		state = string(pair[1])
		return v, true
	})
	for i, op := range ops {
		if op.Type == histories.OK && op.F == "read" && r.IntN(6) == 0 {
			ops[i].Value = json.RawMessage(guess())
		}
		if op.Type == histories.Fail && r.IntN(12) == 0 { // a cas that claims to have matched
			ops[i].Type, ops[i].Error = histories.OK, ""
		}
	}
	return ops
}

func TestLinearizableAgreesWithDefinition(t *testing.T) {
	seen := map[string]int{}
	checkertest.Sample(t, 24000, func(t *testing.T, r *rand.Rand) {
		init := []string{"null", "1"}[r.IntN(2)]
		ops := randomRegister(r, 1+r.IntN(9), r.IntN(2) == 0, init)
		if r.IntN(4) == 0 { // failures that say nothing
			for i := range ops {
				ops[i].Error = ""
			}
		}
		for i, op := range ops { // a cas that matched, but says otherwise
			if op.Type == histories.OK && op.F == "cas" && r.IntN(5) == 0 {
				ops[i].Type, ops[i].Error = histories.Fail, "mismatch"
			}
		}
		for i, op := range ops { // an old value
			if op.Type == histories.OK && op.F == "read" && r.IntN(4) == 0 {
				ops[i].Value = json.RawMessage([]string{init, "1", "2"}[r.IntN(3)])
			}
		}
		checkertest.Finish(ops, r.IntN(2*len(ops)))
		m := Register(RegisterOptions{Init: checkertest.Raw("%s", init), Mismatch: []Mismatch{"", "mismatch", "mismatch"}[r.IntN(3)]})
		seen[enginesAgree(t, m, checkertest.History(t, ops))]++
	})
	t.Log(seen)
	for _, kind := range []string{"valid", "stale-read", "nonlinearizable"} {
		if seen[kind+" by shape"] < checkertest.Due(20) || seen[kind+" by search"] < checkertest.Due(20) {
			t.Errorf("%v: too few to mean anything", seen)
		}
	}
}

func TestObjectsAgreeWithDefinition(t *testing.T) {
	verdicts := map[bool]int{}
	checkertest.Sample(t, 5000, func(t *testing.T, r *rand.Rand) {
		var held []string
		stack := r.IntN(2) == 0
		m, put, take := Queue(), "enqueue", "dequeue"
		if stack {
			m, put, take = Stack(), "push", "pop"
		}
		n := 0
		ops := checkertest.Clients(r, 1+r.IntN(6), func() (string, json.RawMessage) {
			if r.IntN(2) == 0 {
				n++
				return put, checkertest.Raw("%d", n)
			}
			return take, nil
		}, func(f string, v json.RawMessage) (json.RawMessage, bool) {
			switch {
			case f == put:
				held = append(held, string(v))
				return v, true
			case len(held) == 0:
				return nil, true
			case stack:
				v = json.RawMessage(held[len(held)-1])
				held = held[:len(held)-1]
			default:
				v = json.RawMessage(held[0])
				held = held[1:]
			}
			return v, true
		})
		for i := range ops {
			if ops[i].Type == histories.OK && ops[i].F == take && r.IntN(5) == 0 {
				ops[i].Value = checkertest.Raw("%d", 1+r.IntN(n+1))
			}
		}
		h := checkertest.History(t, ops)
		_, parts, err := m.split(h)
		if err != nil {
			t.Fatal(err)
		}
		for _, part := range parts {
			verdicts[byDefinition(m, part)]++
		}
		m.fast = nil
		enginesAgree(t, m, h)
	})
	if verdicts[true] < checkertest.Due(400) || verdicts[false] < checkertest.Due(400) {
		t.Errorf("%v histories: too few of a kind", verdicts)
	}
}

// Calls of unknown outcome that are the same but for who made them are counted,
// not told apart: otherwise there would be 2^40 sets of them.
func TestCallsOfUnknownOutcomeAreCounted(t *testing.T) {
	short.Skip(t, "long histories")
	for _, test := range []struct {
		calls           histories.Process
		model, f, value string
		then            string // what a process reads in the end, one after another
		take            string
		want            checker.Verdict
	}{
		{40, "counter", "add", "1", "20 21 40", "read", checker.Valid},
		{40, "counter", "add", "1", "20 19", "read", checker.Invalid},
		{40, "counter", "add", "1", "41", "read", checker.Invalid},
		{300, "counter", "add", "1", "20 290 300", "read", checker.Valid},
		{300, "counter", "add", "1", "20 290 301", "read", checker.Invalid},
		{40, "queue", "enqueue", "7", "7 7 7 null 7", "dequeue", checker.Valid},
		{40, "queue", "enqueue", "7", "7 8", "dequeue", checker.Invalid},
	} {
		b := histories.Builder{Compact: true}
		add := func(op histories.Op) {
			if err := b.Add(op); err != nil {
				t.Fatal(err)
			}
		}
		for p := range test.calls {
			add(histories.Op{Process: p, Type: histories.Info, F: test.f, Value: checkertest.Raw("%s", test.value)})
		}
		for v := range strings.FieldsSeq(test.then) {
			add(histories.Op{Process: 99, Type: histories.OK, F: test.take, Value: checkertest.Raw("%s", v)})
		}
		c, err := declareLinearizable().Make(map[string]json.RawMessage{"model": checkertest.Raw("%q", test.model)})
		if err != nil {
			t.Fatal(err)
		}
		if r := c.Check(t.Context(), b.History()); r.Verdict != test.want {
			t.Errorf("%s, %s: %v %s, want %v", test.model, test.then, r.Verdict, r.Why, test.want)
		}
	}
}

// Porcupine and the search agree on histories that are too long to try every
// order.
func TestSearchAgreesWithPorcupine(t *testing.T) {
	short.Skip(t, "long histories")
	verdicts := map[bool]int{}
	checkertest.Random(t, 60, func(t *testing.T, r *rand.Rand) {
		ops := randomRegister(r, 60, false, "null")
		for i := range ops { // few wrong answers
			if ops[i].F == "cas" && ops[i].Type == histories.OK && r.IntN(2) == 0 {
				ops[i].Type = histories.Info
			}
		}
		var renamed []histories.Op // a process that ended info is not used again
		alias := map[histories.Process]histories.Process{}
		next := histories.Process(100)
		for _, op := range ops {
			p, ok := alias[op.Process]
			if !ok {
				p = next
				next++
				alias[op.Process] = p
			}
			was := op.Process
			op.Process = p
			if op.Type == histories.Info {
				delete(alias, was)
			}
			renamed = append(renamed, op)
		}
		h := checkertest.History(t, renamed)
		m := Register(RegisterOptions{})
		_, parts, err := m.split(h)
		if err != nil {
			t.Fatal(err)
		}
		for _, part := range parts {
			if want, decided := byPorcupine(t.Context(), m, part, 1<<15); decided {
				verdicts[want]++
				searchesAgree(t, m, part, want, h)
			}
		}
	})
	t.Logf("%v", verdicts)
	if checkertest.Many() && verdicts[true]+verdicts[false] < 30 {
		t.Errorf("%v decided: too few", verdicts)
	}
}

// A call that took no time begins and ends at one index, and in this order.
func TestSearchOfCallsThatTookNoTime(t *testing.T) {
	verdicts := map[bool]int{}
	checkertest.Random(t, 150, func(t *testing.T, r *rand.Rand) {
		ops := randomRegister(r, 40, false, "null")
		b := histories.Builder{Compact: true}
		for i, op := range ops {
			if i+1 < len(ops) && op.Type == histories.Invoke && op.Process == ops[i+1].Process && op.F != "cas" {
				continue // leaves the completion
			}
			if err := b.Add(op); err != nil {
				t.Fatal(err)
			}
		}
		h := b.History()
		m := Register(RegisterOptions{})
		_, parts, err := m.split(h)
		if err != nil {
			t.Fatal(err)
		}
		for _, part := range parts {
			if want, decided := byPorcupine(t.Context(), m, part, 1<<15); decided {
				verdicts[want]++
				searchesAgree(t, m, part, want, h)
			}
		}
	})
	if checkertest.Many() && (verdicts[true] < 10 || verdicts[false] < 10) {
		t.Errorf("%v histories: too few of a kind", verdicts)
	}
}

// manyWrites is n writes at once, of two values only, then reads that see them
// change n times.
func manyWrites(n int) (ops []histories.Op) {
	for i := range n {
		ops = append(ops, histories.Op{Process: histories.Process(i), Type: histories.Invoke, F: "write", Value: checkertest.Raw("%d", i%3)})
	}
	for i := range n {
		p := histories.Process(n)
		ops = append(ops, histories.Op{Process: p, Type: histories.Invoke, F: "read"}, histories.Op{Process: p, Type: histories.OK, F: "read", Value: checkertest.Raw("%d", i*2%3)})
	}
	for i := range n {
		ops = append(ops, histories.Op{Process: histories.Process(i), Type: histories.OK, F: "write", Value: checkertest.Raw("%d", i%3)})
	}
	return ops
}

// A violation among values that were written once needs no search, also if other values repeat.
func TestRepeatedValuesLeftOut(t *testing.T) {
	ops := manyWrites(12)
	for _, c := range []struct{ f, value string }{{"write", "100"}, {"write", "101"}, {"read", "100"}} {
		op := histories.Op{Process: 50, Type: histories.Invoke, F: c.f}
		if c.f == "write" {
			op.Value = json.RawMessage(c.value)
		}
		ops = append(ops, op)
		op.Type, op.Value = histories.OK, json.RawMessage(c.value)
		ops = append(ops, op)
	}
	h := checkertest.History(t, ops)
	r := Linearizable(Register(RegisterOptions{}), Options{Budget: 1}).Check(t.Context(), h)
	if r.Verdict != checker.Invalid || len(r.Anomalies) == 0 || !slices.Contains(r.Anomalies[0].Ops, h.Len()-1) {
		t.Errorf("%v %s %+v", r.Verdict, r.Why, r.Anomalies)
	}
}

// If reads return lists of concurrent values, a single value is that value, and none is null.
func TestSiblings(t *testing.T) {
	for _, test := range []struct {
		calls string
		want  checker.Verdict
	}{
		{"0 write 1; 0 read [1]", checker.Valid},
		{"0 read []; 0 write 1; 0 delete; 0 read []", checker.Valid},
		{"0 write 1; 0 write 2; 0 read [1]", checker.Invalid},
		{"0 write 1; 0 write 2; 0 read [1,2]", checker.Invalid},
	} {
		c, err := declareLinearizable().Make(map[string]json.RawMessage{"siblings": checkertest.Raw("true")})
		if err != nil {
			t.Fatal(err)
		}
		if r := c.Check(t.Context(), checkertest.Compactly(t, test.calls)); r.Verdict != test.want {
			t.Errorf("%s: %v %+v, want %v", test.calls, r.Verdict, r.Anomalies, test.want)
		}
	}
	if _, err := declareLinearizable().Make(map[string]json.RawMessage{"siblings": checkertest.Raw("true"), "model": checkertest.Raw(`"queue"`)}); err == nil || !strings.Contains(err.Error(), "model queue has no option siblings") {
		t.Errorf("a queue with siblings: %v", err)
	}
}

// Of many undecided objects the first are named, and the others counted.
func TestManyUndecidedObjects(t *testing.T) {
	for _, n := range []int{checker.CasesMax, checker.CasesMax + 3} {
		var ops []histories.Op
		for k := range n {
			for _, op := range manyWrites(6) {
				op.Process += histories.Process(10 * k)
				op.Key = checkertest.Raw(`"k%d"`, k)
				ops = append(ops, op)
			}
		}
		r := Linearizable(Register(RegisterOptions{}), Options{Budget: 1}).Check(t.Context(), checkertest.History(t, ops))
		if r.Verdict != checker.Unknown || strings.Contains(r.Why, "and 3 more") != (n > checker.CasesMax) || strings.Contains(r.Why, "and 0 more") || strings.Count(r.Why, "not decided") != checker.CasesMax {
			t.Errorf("%d objects: %v %s", n, r.Verdict, r.Why)
		}
	}
}

func TestDrawing(t *testing.T) {
	h := checkertest.History(t, []histories.Op{
		{Process: 0, Type: histories.Invoke, F: "write", Value: checkertest.Raw("1"), Key: checkertest.Raw(`"a/b"`)},
		{Process: 0, Type: histories.OK, F: "write", Value: checkertest.Raw("1"), Key: checkertest.Raw(`"a/b"`)},
		{Process: 0, Type: histories.Invoke, F: "read", Key: checkertest.Raw(`"a/b"`)},
		{Process: 0, Type: histories.OK, F: "read", Key: checkertest.Raw(`"a/b"`)},
	})
	r := Linearizable(Register(RegisterOptions{}), Options{}).Check(t.Context(), h)
	if len(r.Anomalies) != 1 || r.Anomalies[0].Key != "a/b" || r.Anomalies[0].File != "linearizability-a_b.html" {
		t.Fatalf("%+v", r.Anomalies)
	}
	page := string(r.Files["linearizability-a_b.html"])
	for _, want := range []string{"<html", "write 1", "read → null"} {
		if !strings.Contains(page, want) {
			t.Errorf("the page has no %q", want)
		}
	}
}

// The objects 1 and "1" have the same name, but each anomaly has its own drawing.
func TestDrawingsOfObjectsWithOneName(t *testing.T) {
	var ops []histories.Op
	for i, key := range []string{"1", `"1"`} {
		read := histories.Op{Process: 0, Type: histories.Invoke, F: "read", Key: checkertest.Raw("%s", key)}
		ops = append(ops, read)
		read.Type, read.Value = histories.OK, checkertest.Raw("%d", 77+i)
		ops = append(ops, read)
	}
	r := Linearizable(Register(RegisterOptions{}), Options{}).Check(t.Context(), checkertest.History(t, ops))
	if len(r.Anomalies) != 2 {
		t.Fatalf("%+v: want 2 anomalies", r.Anomalies)
	}
	for _, a := range r.Anomalies {
		want := fmt.Sprintf("read → %d", 77+a.Ops[0]/2)
		if !strings.Contains(string(r.Files[a.File]), want) {
			t.Errorf("%+v: its drawing %q has no %q", a, a.File, want)
		}
	}
}

// Transactions must be what they are said to be: a part too few is no null.
func TestMalformedTransactions(t *testing.T) {
	for _, value := range []string{`[["r",1]]`, `[["w",1,5,7]]`, `[["x",1,5]]`, `["r",1,5]`, `{}`, `7`, `null`} {
		h := checkertest.History(t, []histories.Op{{Process: 0, Type: histories.Invoke, F: "txn", Value: checkertest.Raw("%s", value)}, {Process: 0, Type: histories.OK, F: "txn", Value: checkertest.Raw("%s", value)}})
		r := Linearizable(MultiRegister(), Options{}).Check(t.Context(), h)
		if r.Verdict != checker.Unknown || !strings.Contains(r.Why, "op 1 (txn)") {
			t.Errorf("%s: %v %s", value, r.Verdict, r.Why)
		}
	}
}

// testdata/register.txt is in a small language: 0w1 is process 0 invoking a
// write of 1, 0r a read, 0c1,2 a cas; 0! completes it, 0=1 a read with 1, 0?
// leaves it open, 0x fails it with a mismatch.
func TestRegisterTranscripts(t *testing.T) {
	datadriven.RunTest(t, "testdata/register.txt", func(t *testing.T, d *datadriven.TestData) string {
		h := checkertest.History(t, parseRegister(t, d.Input))
		m := Register(RegisterOptions{Mismatch: map[bool]Mismatch{true: "mismatch"}[d.HasArg("mismatch")]})
		r := Linearizable(m, Options{}).Check(t.Context(), h)
		out := r.Verdict.String()
		if r.Why != "" {
			out += ": " + r.Why
		}
		for _, a := range r.Anomalies {
			out += fmt.Sprintf("\n%v %s", a.Ops, a.Why)
		}
		return out + "\n"
	})
}

func parseRegister(t testing.TB, text string) (ops []histories.Op) {
	t.Helper()
	open := map[histories.Process]histories.Op{}
	for word := range strings.FieldsSeq(text) {
		p := histories.Process(word[0] - '0')
		rest := word[2:]
		op := open[p]
		switch word[1] {
		case 'w':
			op = histories.Op{Process: p, Type: histories.Invoke, F: "write", Value: checkertest.Raw("%s", rest)}
		case 'r':
			op = histories.Op{Process: p, Type: histories.Invoke, F: "read"}
		case 'c':
			op = histories.Op{Process: p, Type: histories.Invoke, F: "cas", Value: checkertest.Raw("[%s]", rest)}
		case '!':
			op.Type = histories.OK
		case '=':
			op.Type, op.Value = histories.OK, checkertest.Raw("%s", rest)
		case '?':
			op.Type = histories.Info
		case 'x':
			op.Type, op.Error = histories.Fail, "mismatch"
		default:
			t.Fatalf("%q is not understood", word)
		}
		open[p] = op
		ops = append(ops, op)
	}
	return ops
}

// A model that panics does so in another goroutine.
func TestPanickingModelIsUnknown(t *testing.T) {
	m := Register(RegisterOptions{})
	m.fast = func([]span[RegisterCall]) (decision, bool) { panic("boom") }
	h := checkertest.History(t, parseRegister(t, "0w1 0!"))
	r := checker.Safe("s", Linearizable(m, Options{})).Check(t.Context(), h)
	if r.Verdict != checker.Unknown || !strings.Contains(r.Why, "boom") {
		t.Errorf("%v %s", r.Verdict, r.Why)
	}
}
