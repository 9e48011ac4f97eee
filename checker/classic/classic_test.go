package classic

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/checker/internal/witness/witnesstest"
	"github.com/torture-harness/torture/histories"
)

// outcome is what a definition says about a history.
type outcome struct {
	kinds     map[string]int // number of anomalies
	stats     map[string]int // some of Result.Stats
	permitted string         // a kind
	unknown   bool
	vacuous   bool
}

func (o *outcome) count(kind string, is bool) {
	if is {
		o.kinds[kind]++
	}
}

func (o outcome) verdict() checker.Verdict {
	for kind := range o.kinds {
		if kind != o.permitted {
			return checker.Invalid
		}
	}
	switch {
	case o.unknown:
		return checker.Unknown
	case o.vacuous:
		return checker.Vacuous
	}
	return checker.Valid
}

// subject is a checker with its definition.
type subject struct {
	checker.Checker
	// simulate returns a history of a system that misbehaves each time that wrong returns true.
	simulate func(r *rand.Rand, wrong func() bool) []histories.Op
	define   func(calls []histories.Call, o *outcome)
	atLeast  string // a kind of which the definition only knows whether there are any
	keyless  bool   // the ops must not get keys
}

// agree compares a checker with its definition on random histories. The history of a
// correct system must not be invalid, each anomaly must show in its excerpt, and two
// histories under different keys must have the anomalies of both. Each of kinds must occur.
func agree(t *testing.T, kinds []string, choose func(r *rand.Rand) subject) {
	seen := map[string]int{}
	checkertest.Sample(t, 5000, func(t *testing.T, r *rand.Rand) {
		s := choose(r)
		odds, correct := []int{0, 3, 8}[r.IntN(3)], true
		ops := s.simulate(r, func() bool {
			is := odds > 0 && r.IntN(odds) == 0
			correct = correct && !is
			return is
		})
		if r.IntN(3) == 0 {
			ops = compacted(ops)
		}
		h := build(t, ops)
		res, want := s.Check(t.Context(), h), outcome{kinds: map[string]int{}, stats: map[string]int{}}
		s.define(h.Calls(), &want)
		got := witnesstest.Counts(res)
		loosely := maps.Clone(got)
		if got[s.atLeast] > 0 {
			loosely[s.atLeast] = 1
		}
		if res.Verdict != want.verdict() || !maps.Equal(loosely, want.kinds) || correct && res.Verdict == checker.Invalid {
			t.Fatalf("%v %s %v, by definition %v %v; correct system: %v%s", res.Verdict, res.Why, got, want.verdict(), want.kinds, correct, checkertest.Show(h))
		}
		for name, n := range want.stats {
			if res.Stats[name] != n {
				t.Errorf("%s: %v, by definition %d%s", name, res.Stats[name], n, checkertest.Show(h))
			}
		}
		witnesstest.Alone(t, s, h, res, " of its list", " saw the write of", " enqueued elements", ", although it began")
		seen[res.Verdict.String()]++
		for kind := range got {
			seen[kind]++
		}
		if r.IntN(4) == 0 && !s.keyless {
			both := s.Check(t.Context(), build(t, underTwoKeys(r, ops)))
			for kind := range got {
				got[kind] *= 2
			}
			if both.Verdict != res.Verdict || !maps.Equal(witnesstest.Counts(both), got) {
				t.Errorf("under two keys: %v %v, want %v %v%s", both.Verdict, witnesstest.Counts(both), res.Verdict, got, checkertest.Show(h))
			}
		}
	})
	t.Log(seen)
	for _, kind := range append(kinds, "valid", "invalid", "vacuous") {
		if seen[kind] < checkertest.Due(20) {
			t.Errorf("too few histories with %s: %v", kind, seen)
		}
	}
}

func build(t testing.TB, ops []histories.Op) histories.History {
	b := histories.Builder{Compact: true}
	for _, op := range ops {
		if err := b.Add(op); err != nil {
			t.Fatal(err)
		}
	}
	return b.History()
}

// compacted leaves out the invocations that their completions follow at once.
func compacted(ops []histories.Op) (out []histories.Op) {
	for i, op := range ops {
		if op.Type != histories.Invoke || i+1 == len(ops) || ops[i+1].Process != op.Process || ops[i+1].Value == nil && op.Value != nil {
			out = append(out, op)
		}
	}
	return out
}

// underTwoKeys interleaves two copies of a history, and ops of a nemesis.
func underTwoKeys(r *rand.Rand, ops []histories.Op) (out []histories.Op) {
	for rest := [2][]histories.Op{ops, ops}; len(rest[0])+len(rest[1]) > 0; {
		k := r.IntN(2)
		if len(rest[k]) == 0 {
			continue
		}
		op := rest[k][0]
		rest[k] = rest[k][1:]
		op.Key, op.Process = raw("%d", k), 2*op.Process+histories.Process(k)
		out = append(out, op, histories.Op{Process: histories.Named("nemesis"), Type: histories.Info, F: op.F, Value: op.Value})
	}
	return out
}

// then appends the calls of other clients to a history.
func then(ops, more []histories.Op) []histories.Op {
	for _, op := range more {
		op.Process += 100
		ops = append(ops, op)
	}
	return ops
}

var raw = checkertest.Raw

func list(values []string) json.RawMessage { return raw("[%s]", strings.Join(values, ",")) }

func texts(value json.RawMessage) (all []string) {
	var elements []json.RawMessage
	if value != nil && json.Unmarshal(value, &elements) != nil {
		return []string{string(value)}
	}
	for _, e := range elements {
		all = append(all, string(e))
	}
	return all
}

// where returns the calls of f that have one of the outcomes, or any if none is given.
func where(calls []histories.Call, f string, outcomes ...histories.Type) (some []histories.Call) {
	for _, c := range calls {
		if c.Invoke.F == f && (len(outcomes) == 0 || slices.Contains(outcomes, c.Complete.Type)) {
			some = append(some, c)
		}
	}
	return some
}

// with returns the calls that were invoked with a value.
func with(calls []histories.Call, value string) []histories.Call {
	return slices.DeleteFunc(slices.Clone(calls), func(c histories.Call) bool { return string(c.Invoke.Value) != value })
}

// begunBy returns the number of calls that began before an op.
func begunBy(calls []histories.Call, op int) int {
	return len(slices.DeleteFunc(slices.Clone(calls), func(c histories.Call) bool { return c.Invoke.Index > op }))
}

// endedBy returns the number of calls that ended before an op.
func endedBy(calls []histories.Call, op int) int {
	return len(slices.DeleteFunc(slices.Clone(calls), func(c histories.Call) bool { return c.Complete.Index >= op }))
}

// values are all values that the simulations write or make up.
var values = strings.Fields("1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16")

const (
	ok   = histories.OK
	fail = histories.Fail
	info = histories.Info
)

func byName(t testing.TB, name, options string) checker.Checker {
	var opts map[string]json.RawMessage
	if err := json.Unmarshal([]byte("{"+options+"}"), &opts); err != nil {
		t.Fatal(err)
	}
	c, err := checker.Registry(Declarations()).ByName(name, opts)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// says is a piece of the verdict, the sentences, the statistics, or what was not checked.
func TestWhatCheckersSay(t *testing.T) {
	for _, test := range []struct{ checker, options, calls, says string }{
		{"queue", "", "0 enqueue null", "unknown: op 0 (enqueue): value null: want a value"},
		{"queue", "", "0 drain 7", "unknown: op 0 (drain): value 7: want a list"},
		{"queue", "", "0 enqueue 1; 0 peek 1; 0 size 1; 0 dequeue 1", "operations other than enqueue, dequeue, drain: peek, size"},
		{"queue", "", "0 enqueue 1 @a; 0 dequeue 1 @b", "b: op 1 dequeued 1, which nobody had enqueued"},
		{"total-queue", "", "0 enqueue 1 @a; 0 drain! null @a; 0 enqueue 2 @b; 0 drain? null @b", "unknown: a: possibly lost: 1; no successful drain"},
		{"total-queue", "", "0 enqueue 1; 0 enqueue 2; 0 enqueue 3; 0 enqueue 4; 0 enqueue 5; 0 enqueue 6; 0 enqueue 7; 0 enqueue 8; 0 enqueue 9; 0 drain?", "7, 8 and 1 more; op 9"},
		{"unique-ids", "", "0 generate null", "unknown: op 0 (generate): value null: want an id"},
		{"unique-ids", "", `0 generate -3; 0 generate 2.5; 0 generate -20; 0 generate 10`, `"max":10,"min":-20`},
		{"unique-ids", "", `0 generate "b"; 0 generate "c"; 0 generate 7; 0 generate "a"`, `"max":"c","min":7`},
		{"unique-ids", "", "0 generate 1 @a; 0 generate 1 @a; 0 generate 2; 0 generate 2; 0 generate 3; 0 generate 3; 0 generate 3", `[{"id":3,"count":3},{"id":2,"count":2},{"key":"a","id":1,"count":2}]`},
		{"g2", "", "0 insert 1", "unknown: op 0 (insert): value 1: want [key, [a, b]]"},
		{"g2", "", "0 insert [1,null]", "unknown: op 0 (insert)"},
		{"long-fork", `"group-size":-1`, `0 write [["w",1,1]]`, "unknown: group-size -1"},
		{"long-fork", "", "0 write 1", "unknown: op 0 (write): value 1"},
		{"long-fork", "", "0 write? null", "unknown: op 0 (write): value null"},
		{"long-fork", "", "0 read []", "unknown: op 0 (read): value []"},
		{"long-fork", "", "0 read? null", "vacuous"},
		{"long-fork", "", `0 txn [["w",1,1],["r",2,null]]`, "op 0 is neither one write nor a read"},
		{"long-fork", "", `0 txn [["w",1,null]]`, "op 0 is neither one write nor a read"},
		{"long-fork", "", `0 txn [["r",1,[1]]]`, "op 0 is neither one write nor a read"},
		{"long-fork", "", `0 txn [["r",1,1],["r",1,1]] @a`, "a: op 0 reads a register twice"},
		{"long-fork", "", `0 txn [["r",1,1]]; 0 txn [["r",2,1],["r",3,1]]`, "op 1 reads 2 registers, but op 0 reads 1"},
		{"long-fork", "", `0 txn [["w",1,1]]; 0 txn [["r",1,2]]`, "1 is 1 in op 0, but 2 in op 1"},
		{"long-fork", "", `0 txn! [["w",1,1]]; 0 txn [["w",1,2]]; 0 txn! [["w",1,3]]; 0 txn [["r",1,2]]`, "vacuous"},
		{"long-fork", "", `0 txn [["r",1,1],["r",2,null]]; 0 txn [["r",2,1],["r",3,null]]`, "some groups share registers"},
		{"long-fork", "", `0 txn [["w",1,1]]; 0 txn [["r",1,1],["r",2,null]]; 0 txn [["r",2,1],["r",1,null]]`, "[1 2] op 1 saw the write of 1 without that of 2"},
		{"causal-reverse", "", "0 write null", "unknown: op 0 (write): value null"},
		{"causal-reverse", "", "0 write 1; 0 read 1", "unknown: op 1 (read): value 1: want a list"},
		{"monotonic", `"order":"sideways"`, "0 read []", `unknown: order "sideways": want one of`},
		{"monotonic", "", "0 add 1", "unknown: op 0 (add): value 1: want [value, timestamp"},
		{"monotonic", "", "0 add [1.5,1]", "unknown: op 0 (add)"},
		{"monotonic", "", "0 read 1", "unknown: op 0 (read)"},
		{"monotonic", "", `0 read [[1,"noon"],[2,2]]`, "unknown: op 0 (read)"},
		{"monotonic", "", `0 read [[1,"010"]]`, "unknown: op 0 (read)"},
		{"monotonic", `"order":"table"`, `0 read [[1,1,"n1",0]]`, "want the table in each row"},
		{"monotonic", `"order":"process"`, `0 read [{"val":2,"sts":"9.5","proc":0},{"val":1,"sts":"10","proc":0}]`, "the value 2 at timestamp 9.5"},
		{"monotonic", `"order":"node"`, `0 read [[1,1,"n1"],[2,2,"n1"]]`, "rows that differ in their node"},
		{"monotonic", "", `0 read [[2,1],[1,2]]`, `{"global":1,"node":0,"process":0,"table":0}`},
		{"monotonic", "", `0 read [[1,1],[2,2]] @a; 0 add [1,1] @b`, "vacuous: b: no read succeeded"},
		{"sequential-subkeys", "", "0 read 1", "unknown: op 0 (read): value 1"},
		{"sequential-subkeys", "", `0 read [["a"],["b",1]]`, "unknown: op 0 (read)"},
		{"sequential-subkeys", "", `0 write? ["a"]; 1 write ["a"]`, `unknown: op 1 (write): op 0 writes the subkey "a" too`},
		{"sequential-subkeys", "", `0 write! ["a"]; 0 write ["a"]; 0 write! ["a"]; 0 write ["b"]; 1 read [["b",1],["a",null]]`, "invalid"},
		{"sequential-subkeys", "", `0 write! ["a","b"]; 1 read [["b",1],["a",null]]`, ": valid"},
		{"sequential-subkeys", "", `1 read ["4_1",null]`, `op 0 found "4_1", and then missed subkey 2`},
		{"dirty-reads", "", "0 write null", "unknown: op 0 (write)"},
		{"dirty-reads", "", "0 write 1; 0 strong-read 1", "unknown: op 1 (strong-read): value 1: want a list"},
		{"dirty-reads", "", "0 write 1; 0 read [null]", "vacuous: no read returned a value"},
		{"dirty-reads", "", "0 write 1; 0 read 1", "against the strong reads: none succeeded"},
	} {
		r := byName(t, test.checker, test.options).Check(t.Context(), checkertest.Compactly(t, test.calls))
		said := fmt.Sprintf(": %v: %s %s %s", r.Verdict, r.Why, histories.Encode(r.Stats), r.Unchecked)
		for _, a := range r.Anomalies {
			said += fmt.Sprint(a.Ops, " ", a.Why)
		}
		if !strings.Contains(said, test.says) {
			t.Errorf("%s, %s%s, want %s", test.checker, test.calls, said, test.says)
		}
	}
}

// Some clients choose a value after the invocation, or name the key only in the completion.
func TestCompletionsComplete(t *testing.T) {
	h := checkertest.ReadJSON(t, `
		{"process":0,"type":"invoke","f":"enqueue"}
		{"process":0,"type":"ok","f":"enqueue","value":1,"key":"a"}
		{"process":0,"type":"ok","f":"dequeue","value":1,"key":"a"}`)
	if r := Queue().Check(t.Context(), h); r.Verdict != checker.Valid {
		t.Errorf("%+v", r)
	}
}

func TestInterrupted(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	for _, c := range []checker.Checker{Queue(), TotalQueue(TotalQueueOptions{}), UniqueIDs(), G2(), LongFork(LongForkOptions{}),
		CausalReverse(), Monotonic(MonotonicOptions{}), SequentialSubkeys(), DirtyReads()} {
		r := c.Check(ctx, checkertest.Compactly(t, "0 read null"))
		if r.Verdict != checker.Unknown || r.Why != context.Canceled.Error() {
			t.Errorf("%s: %v %s", r.Checker, r.Verdict, r.Why)
		}
	}
}

// FuzzCheckers looks for panics. Each line of the text is the value of an op, and the byte
// of shape at the same position chooses its other fields.
func FuzzCheckers(f *testing.F) {
	fs := strings.Fields("enqueue dequeue drain generate insert txn write read add strong-read")
	f.Add("1\n[1,2]\n[[\"w\",1,1]]\n[[\"r\",1,1],[\"r\",2,null]]\n[1,[null,2]]\n{\"val\":1,\"sts\":1e9}", []byte{10, 12, 15, 57, 14, 18})
	f.Fuzz(func(t *testing.T, text string, shape []byte) {
		b := histories.Builder{Compact: true}
		for i, value := range strings.Split(text, "\n") {
			if i < len(shape) && json.Valid([]byte(value)) {
				k := int(shape[i])
				_ = b.Add(histories.Op{F: fs[k%10], Type: histories.Type(1 + k/10%4), Process: histories.Process(k / 40), Value: []byte(value)})
			}
		}
		for _, d := range Declarations() {
			if r := byName(t, d.Name, "").Check(t.Context(), b.History()); strings.Contains(r.Why, "panicked") && !strings.Contains(text, "panicked") {
				t.Errorf("%s: %s", d.Name, r.Why)
			}
		}
	})
}
