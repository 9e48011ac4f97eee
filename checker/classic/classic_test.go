package classic

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/checker/internal/spread"
	"github.com/torture-harness/torture/checker/internal/witness/witnesstest"
	"github.com/torture-harness/torture/histories"
	_ "github.com/torture-harness/torture/internal/testaid/testgc"
)

// outcome is what a definition says about a history.
type outcome struct {
	untaken   bool                // no dequeue or drain of a queue succeeded
	kinds     map[string]int      // number of anomalies
	ops       map[string][]string // of each anomaly, for the kinds that report has counted
	stats     map[string]int      // some of Result.Stats
	permitted string              // a kind
	unknown   bool
	// A history is vacuous if all its objects are vacuous, or all unwritten, or one is unread.
	vacuous, unwritten, unread bool
	// It is unknown if a read returned an invented value, and the writes are too many for an excerpt.
	invented bool
	writes   int

	key string // of the object
	end int    // length of the history, where open calls complete
}

func newOutcome(key string, end int) outcome {
	return outcome{kinds: map[string]int{}, ops: map[string][]string{}, stats: map[string]int{}, key: key, end: end}
}

// report counts an anomaly that names the given calls.
func (o *outcome) report(kind string, calls ...histories.Call) {
	var ops []int
	for _, c := range calls {
		if c.Complete.Index >= o.end {
			c.Complete = c.Invoke
		}
		ops = append(ops, c.Complete.Index)
	}
	o.kinds[kind]++
	o.ops[kind] = append(o.ops[kind], place(o.key, ops))
}

func place(key string, ops []int) string {
	return fmt.Sprint(key, slices.Compact(slices.Sorted(slices.Values(ops))))
}

// merge adds the outcome of another object.
func (o *outcome) merge(other outcome) {
	for kind, n := range other.kinds {
		o.kinds[kind] += n
	}
	for kind, ops := range other.ops {
		o.ops[kind] = append(o.ops[kind], ops...)
	}
	for name, n := range other.stats {
		o.stats[name] += n
	}
	o.permitted, o.unknown, o.unread = other.permitted, o.unknown || other.unknown, o.unread || other.unread
	o.vacuous, o.unwritten = o.vacuous && other.vacuous, o.unwritten && other.unwritten
	o.untaken = o.untaken && other.untaken
	o.invented, o.writes = o.invented || other.invented, o.writes+other.writes
}

func (o outcome) verdict() checker.Verdict {
	for kind := range o.kinds {
		if kind != o.permitted {
			return checker.Invalid
		}
	}
	switch {
	case o.untaken:
		return checker.Vacuous
	case o.unknown || o.invented && o.writes >= spread.Enough:
		return checker.Unknown
	case o.vacuous || o.unwritten || o.unread:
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
	keyless  bool // the ops must not get keys
}

// agree compares a checker with its definition on random histories of one to three objects.
// The history of a correct system must not be invalid, and each anomaly must show in its
// excerpt. Each of kinds must occur.
func agree(t *testing.T, kinds []string, choose func(r *rand.Rand) subject) {
	seen := map[string]int{}
	checkertest.Sample(t, 10000, func(t *testing.T, r *rand.Rand) {
		s := choose(r)
		keys := [][]string{{""}, {""}, {""}, {"a", "b"}, {"a", "", "c"}}[r.IntN(5)]
		if s.keyless {
			keys = []string{""}
		}
		var objects [][]histories.Op
		correct := true
		for range keys {
			odds := []int{0, 2, 3, 8}[r.IntN(4)]
			ops := s.simulate(r, func() bool {
				is := odds > 0 && r.IntN(odds) == 0
				correct = correct && !is
				return is
			})
			if r.IntN(2) == 0 {
				resume(ops)
			}
			if r.IntN(3) == 0 {
				ops = compacted(ops)
			}
			objects = append(objects, ops)
		}
		h := build(t, interleaved(r, keys, objects))
		res, want := s.Check(t.Context(), h), newOutcome("", h.Len())
		want.vacuous, want.unwritten, want.untaken = true, true, true
		for _, key := range keys {
			o := newOutcome(key, h.Len())
			s.define(slices.DeleteFunc(h.Calls(), func(c histories.Call) bool { return strings.Trim(string(c.Invoke.Key), `"`) != key }), &o)
			want.merge(o)
		}
		got := witnesstest.Counts(res)
		if res.Verdict != want.verdict() || !maps.Equal(got, want.kinds) || correct && res.Verdict == checker.Invalid {
			t.Fatalf("%v %s %v, by definition %v %v; correct system: %v%s", res.Verdict, res.Why, got, want.verdict(), want.kinds, correct, checkertest.ShowJSON(h))
		}
		for _, a := range slices.Concat(res.Anomalies, res.Permitted) {
			at := slices.Index(want.ops[a.Kind], place(a.Key, a.Ops))
			if at < 0 {
				t.Fatalf("%s names %s, by definition one of %v%s", a.Kind, place(a.Key, a.Ops), want.ops[a.Kind], checkertest.ShowJSON(h))
			}
			want.ops[a.Kind] = slices.Delete(want.ops[a.Kind], at, at+1)
		}
		for name, n := range want.stats {
			stat := res.Stats[name]
			if name, part, nested := strings.Cut(name, "."); nested {
				stat = res.Stats[name].(map[string]int)[part]
			}
			if stat != n {
				t.Errorf("%s: %v, by definition %d%s", name, stat, n, checkertest.ShowJSON(h))
			}
		}
		witnesstest.Alone(t, s, h, res, " of its list", " saw the write of", " enqueued elements", ", although it began")
		seen[res.Verdict.String()]++
		for kind := range got {
			seen[kind]++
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

// resume lets clients go on after a call of unknown outcome, in the place of new clients.
func resume(ops []histories.Op) {
	as := map[histories.Process]histories.Process{}
	var idle []histories.Process
	for i, op := range ops {
		if _, known := as[op.Process]; !known {
			if as[op.Process] = op.Process; len(idle) > 0 {
				as[op.Process], idle = idle[0], idle[1:]
			}
		}
		if ops[i].Process = as[op.Process]; op.Type == info {
			idle = append(idle, ops[i].Process)
		}
	}
}

// interleaved returns the ops of objects under their keys, and ops of a nemesis between them.
func interleaved(r *rand.Rand, keys []string, objects [][]histories.Op) (out []histories.Op) {
	for slices.ContainsFunc(objects, func(ops []histories.Op) bool { return len(ops) > 0 }) {
		k := r.IntN(len(keys))
		if len(objects[k]) == 0 {
			continue
		}
		op := objects[k][0]
		objects[k] = objects[k][1:]
		if op.Process = op.Process*histories.Process(len(keys)) + histories.Process(k); keys[k] != "" {
			op.Key = raw("%q", keys[k])
		}
		if out = append(out, op); r.IntN(16) == 0 {
			out = append(out, histories.Op{Process: histories.Named("nemesis"), Type: info, F: op.F, Value: op.Value})
		}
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

// byEnd returns calls in the order of their completions.
func byEnd(calls []histories.Call) []histories.Call {
	return slices.SortedStableFunc(slices.Values(calls), func(a, b histories.Call) int { return cmp.Compare(a.Complete.Index, b.Complete.Index) })
}

// lastOf returns the last of calls, if there is one.
func lastOf(calls []histories.Call) []histories.Call { return calls[max(0, len(calls)-1):] }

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
