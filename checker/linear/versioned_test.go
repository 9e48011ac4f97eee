package linear

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// version is a state of a versioned register, and a call of it.
type version struct {
	n     int64
	value string
}

type versionCall struct {
	version
	write bool
	known bool // the write of the version is one of the calls
}

// versionedStep is the definition: writes make newer versions, reads return
// the one there is, or one that a write made of which nothing is known.
func versionedStep(s version, c versionCall) (version, bool) {
	if c.write || !c.known && c.n > s.n {
		return c.version, c.n > s.n
	}
	return s, c.version == s
}

// randomVersions is a history of a versioned register, right or with a version
// or a value changed.
func randomVersions(r *rand.Rand) []histories.Op {
	last, state := 0, [2]string{"null", "0"}
	var written []string
	ops := checkertest.Clients(r, 1+r.IntN(7), func() (string, json.RawMessage) {
		if r.IntN(2) == 0 {
			return "read", nil
		}
		return "write", checkertest.Raw("%d", r.IntN(4))
	}, func(f string, v json.RawMessage) (json.RawMessage, bool) {
		if len(written) > 1 && r.IntN(8) == 0 { // an earlier write takes effect again
			last++
			state = [2]string{written[r.IntN(len(written))], fmt.Sprint(last)}
		}
		if f == "write" {
			last++
			state = [2]string{string(v), fmt.Sprint(last)}
			written = append(written, string(v))
		}
		deniesEffect := f == "write" && r.IntN(16) == 0
		return checkertest.Raw("[%s,%s]", state[0], state[1]), !deniesEffect
	})
	for i, op := range ops {
		if op.Type == histories.OK && r.IntN(4) == 0 {
			var was [2]json.RawMessage
			if err := json.Unmarshal(op.Value, &was); err != nil {
				panic(err)
			}
			if r.IntN(4) == 0 {
				was[0] = checkertest.Raw("%d", r.IntN(3))
			} else {
				was[1] = checkertest.Raw("%d", 1+r.IntN(last+1))
			}
			ops[i].Value = checkertest.Raw("[%s,%s]", was[0], was[1])
		}
	}
	return ops
}

// reissued returns the definitions of id-reused and applied-twice.
func reissued(t *testing.T, h histories.History) (reused, twice bool) {
	type shown struct {
		n     int64
		value string
		write bool
	}
	var all []shown
	writes := map[string]int{}
	for _, c := range h.Calls() {
		if c.Invoke.F == "write" {
			writes[string(c.Invoke.Value)]++
		}
		if c.Complete.Type != histories.OK {
			continue
		}
		var v [2]json.RawMessage
		if err := json.Unmarshal(c.Complete.Value, &v); err != nil {
			t.Fatal(err)
		}
		n, _ := jsontext.Integer(v[1])
		all = append(all, shown{n, string(v[0]), c.Invoke.F == "write"})
	}
	clear := func(a shown) bool { // its version has no other value
		return !slices.ContainsFunc(all, func(b shown) bool { return a.n == b.n && a.value != b.value })
	}
	for _, a := range all {
		reused = reused || !clear(a)
		older := slices.ContainsFunc(all, func(b shown) bool { return b.n < a.n })
		for _, x := range all {
			for _, b := range all {
				twice = twice || clear(a) && clear(x) && clear(b) && a.value == b.value && a.value != x.value && a.n < x.n && x.n < b.n &&
					(a.write || older) && writes[a.value] == 1
			}
		}
	}
	return reused, twice
}

// readsUnwritten is the definition of unexpected and aborted-read, for calls that are linearizable
// otherwise.
func readsUnwritten(h histories.History, part []checkertest.Call[versionCall]) bool {
	type call = checkertest.Call[versionCall]
	return slices.ContainsFunc(part, func(read call) bool {
		tried := func(outcome histories.Type) bool {
			return slices.ContainsFunc(h.Calls(), func(c histories.Call) bool {
				return c.Invoke.F == "write" && c.Complete.Type == outcome && string(c.Invoke.Value) == read.Call.value && c.Invoke.Index < read.End
			})
		}
		shownBefore := slices.ContainsFunc(part, func(c call) bool { return c.Call.n < read.Call.n && c.Call.value == read.Call.value })
		oldest := !slices.ContainsFunc(part, func(c call) bool { return c.Call.n < read.Call.n })
		first := !slices.ContainsFunc(part, func(c call) bool { return c.Call.n == read.Call.n && c.End < read.End })
		initial := oldest && (!tried(histories.Fail) || read.Call.value == "0")
		return first && !read.Call.known && !shownBefore && !initial && !tried(histories.Info)
	})
}

// lacksAnswers reports whether all reads of a register are unanswered, or all after its first write.
// So it does if no answer has a version that follows another write, or that a read returned.
func lacksAnswers(h histories.History) bool {
	calls := slices.Collect(h.Spans())
	write := slices.IndexFunc(calls, func(s histories.Span) bool { return h.F(s.Begin) == "write" && s.Outcome != histories.Fail })
	unanswered := func(after int) bool {
		reads := slices.DeleteFunc(slices.Clone(calls), func(s histories.Span) bool { return h.F(s.Begin) != "read" || s.End < after })
		return len(reads) > 0 && !slices.ContainsFunc(reads, func(s histories.Span) bool { return s.Outcome == histories.OK })
	}
	tells := slices.ContainsFunc(calls, func(s histories.Span) bool {
		follows := slices.ContainsFunc(calls, func(w histories.Span) bool { return w != s && h.F(w.Begin) == "write" && w.Begin < s.End })
		return s.Outcome == histories.OK && (follows || h.F(s.Begin) == "read" && h.Value(s.End) != nil)
	})
	return !tells || unanswered(0) || write >= 0 && unanswered(calls[write].Begin)
}

func TestVersionedAgreesWithDefinition(t *testing.T) {
	seen := map[string]int{}
	checkertest.Random(t, 5000, func(t *testing.T, r *rand.Rand) {
		h := checkertest.History(t, randomVersions(r))
		var part []checkertest.Call[versionCall]
		written := map[int64]bool{}
		for _, c := range h.Calls() {
			if c.Complete.Type != histories.OK {
				continue
			}
			var v [2]json.RawMessage
			if err := json.Unmarshal(c.Complete.Value, &v); err != nil {
				t.Fatal(err)
			}
			n, _ := jsontext.Integer(v[1])
			versioned := versionCall{version: version{n, string(v[0])}, write: c.Invoke.F == "write"}
			if n == 0 && !versioned.write && versioned.value != "null" { // the initial value has no version to tell it by
				return
			}
			written[n] = written[n] || versioned.write
			part = append(part, checkertest.Call[versionCall]{Call: versioned, Begin: c.Invoke.Index, End: c.Complete.Index})
		}
		for i := range part {
			part[i].Call.known = written[part[i].Call.n]
		}
		want := checkertest.Linearizable(versionedStep, part, version{0, "null"})
		res := standAlone(t, Versioned(), h)
		reused, twice := reissued(t, h)
		if kinds := checkertest.Kinds(res); slices.Contains(kinds, "id-reused") != reused || slices.Contains(kinds, "applied-twice") != twice {
			t.Errorf("%+v, by definition id-reused %v, applied-twice %v%s", res.Anomalies, reused, twice, checkertest.Show(h))
		}
		want = want && !twice && !readsUnwritten(h, part)
		if res.Verdict != cmp.Or(map[bool]checker.Verdict{false: checker.Invalid}[want], map[bool]checker.Verdict{true: checker.Vacuous}[len(part) == 0 || lacksAnswers(h)], checker.Valid) {
			t.Errorf("%v %+v, by definition %v%s", res.Verdict, res.Anomalies, want, checkertest.Show(h))
		}
		for _, kind := range checkertest.Kinds(res) {
			seen[kind]++
		}
		seen[res.Verdict.String()]++
	})
	t.Log(seen)
	if checkertest.Many() && len(seen) != 3+len(declareVersioned().Kinds) {
		t.Errorf("%v", seen)
	}
}

// A history whose writes name the version that they replace has the verdict of the
// history whose writes return the version that they make. Without the option, a valid
// one is never called invalid.
func TestIfVersionAgreesWithVersions(t *testing.T) {
	seen := map[checker.Verdict]int{}
	checkertest.Random(t, 2000, func(t *testing.T, r *rand.Rand) {
		ops := randomVersions(r)
		want := Versioned().Check(t.Context(), checkertest.History(t, ops))
		asked := slices.Clone(ops)
		begun := map[histories.Process]int{}
		for i, op := range ops {
			switch {
			case op.F != "write":
			case op.Type == histories.Invoke:
				begun[op.Process] = i
				asked[i].Value = checkertest.Raw("[%s,0]", op.Value)
			case op.Type == histories.OK:
				var was [2]json.RawMessage
				if err := json.Unmarshal(op.Value, &was); err != nil {
					t.Fatal(err)
				}
				if string(was[0]) != string(ops[begun[op.Process]].Value) {
					return // it returned another value than it wrote, which only its argument shows
				}
				n, _ := jsontext.Integer(was[1])
				asked[i].Value = checkertest.Raw("[%s,%d]", was[0], n-1)
				asked[begun[op.Process]].Value = asked[i].Value
			}
		}
		h := checkertest.History(t, asked)
		got := VersionedBy(VersionedOptions{IfVersion: true}).Check(t.Context(), h)
		if got.Verdict != want.Verdict || !slices.Equal(checkertest.Kinds(got), checkertest.Kinds(want)) {
			t.Errorf("%v %+v, and %v %+v with the versions that were made%s", got.Verdict, got.Anomalies, want.Verdict, want.Anomalies, checkertest.Show(h))
		}
		open := Versioned().Check(t.Context(), h)
		if want.Verdict == checker.Valid && open.Verdict == checker.Invalid {
			t.Errorf("%+v%s", open.Anomalies, checkertest.Show(h))
		}
		seen[open.Verdict]++
	})
	if checkertest.Many() && len(seen) != 4 {
		t.Errorf("%v", seen)
	}
}

// Where null stands in the invocation of a write, there the version comes.
func TestPlaceOfVersions(t *testing.T) {
	call := func(f, asked, got string) []histories.Op {
		return []histories.Op{{Type: histories.Invoke, F: f, Value: checkertest.Raw("%s", asked)}, {Type: histories.OK, F: f, Value: checkertest.Raw("%s", got)}}
	}
	for _, test := range []struct {
		name string
		ops  []histories.Op
		want checker.Verdict
		kind string
		why  string
	}{
		{"versions first", slices.Concat(call("write", "[null,4]", "[1,4]"), call("write", "[null,2]", "[2,2]"), call("read", "[null,null]", "[2,2]")), checker.Valid, "", ""},
		{"versions first, stale", slices.Concat(call("write", "[null,4]", "[1,4]"), call("write", "[null,2]", "[2,2]"), call("read", "[null,null]", "[1,4]")), checker.Invalid, "stale-read", ""},
		{"values first", slices.Concat(call("write", "[4,null]", "[4,1]"), call("write", "[2,null]", "[2,2]"), call("read", "null", "[2,2]")), checker.Valid, "", ""},
		{"values first, stale", slices.Concat(call("write", "[4,null]", "[4,1]"), call("write", "[2,null]", "[2,2]"), call("read", "null", "[4,1]")), checker.Invalid, "stale-read", ""},
		{"not told: values first", slices.Concat(call("write", "4", "[4,1]"), call("write", "2", "[2,2]"), call("read", "null", "[4,1]")), checker.Invalid, "stale-read", ""},
		{"a read's nulls tell nothing", slices.Concat(call("write", "4", "[4,1]"), call("read", "[null,7]", "[4,1]")), checker.Valid, "", ""},
		{"both", slices.Concat(call("write", "[4,null]", "[4,1]"), call("write", "[null,2]", "[2,2]")), checker.Unknown, "", "op 2 (write) has null in the first place of its value, as for [version, value], but op 0 in the second"},
		{"no version", slices.Concat(call("write", "[null,4]", `["a",4]`)), checker.Unknown, "", `op 1 (write): value ["a",4]: want [version, value]`},
	} {
		r := Versioned().Check(t.Context(), checkertest.History(t, test.ops))
		if r.Verdict != test.want || r.Why != test.why || test.kind != "" && !slices.Equal(checkertest.Kinds(r), []string{test.kind}) {
			t.Errorf("%s: %v %q %+v", test.name, r.Verdict, r.Why, r.Anomalies)
		}
	}
}

// The older version in an anomaly applied-twice is one of the same key.
func TestAppliedTwiceAmongKeys(t *testing.T) {
	r := standAlone(t, Versioned(), checkertest.Compactly(t, "0 write [7,1] @b; 0 write [9,2] @a; 1 write? [1,null] @a; 0 read [1,3] @a; 0 write [2,4] @a; 0 read [1,5] @a"))
	if len(r.Anomalies) != 1 || r.Anomalies[0].Key != "a" || !slices.Equal(r.Anomalies[0].Ops, []int{3, 4, 5, 1, 2}) || r.Stats["calls"] != 5 {
		t.Errorf("%v %v %+v", r.Verdict, r.Stats, r.Anomalies)
	}
}
