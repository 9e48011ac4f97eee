package linear

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
)

// repeating is a history of a register in which a write takes effect twice. Then neighbouring
// ops of different processes change places at random, and answers change their values.
func repeating(r *rand.Rand) (ops []histories.Op) {
	nodes := []string{"n1", "n2"}[:1+r.IntN(2)]
	call := func(process int, f, value string) {
		op := histories.Op{Process: histories.Process(process), Type: histories.Invoke, F: f, Node: nodes[r.IntN(len(nodes))]}
		if f != "read" {
			op.Value = json.RawMessage(value)
		}
		ops = append(ops, op)
		if op.Type, op.Value = histories.OK, json.RawMessage(value); r.IntN(20) == 0 {
			op.Type = histories.Info
		}
		ops = append(ops, op)
	}
	any := func(usual string) string {
		if r.IntN(12) == 0 {
			return fmt.Sprint(1 + r.IntN(3))
		}
		return usual
	}
	call(0, "write", "1")
	call(1, "read", any("1"))
	if r.IntN(2) == 0 {
		call(2, "write", any("2"))
	} else {
		call(2, "cas", fmt.Sprintf("[1,%s]", any("2")))
	}
	call(3, "read", any("2"))
	call(4, "read", any("1"))
	if r.IntN(2) == 0 {
		call(5, []string{"read", "write"}[r.IntN(2)], any("3"))
	}
	if r.IntN(2) == 0 {
		call(6, "read", any([]string{"1", "2", "3"}[r.IntN(3)]))
	}
	for i, to := 1, r.IntN(len(ops)); i < to; i++ { // the first write takes longer
		ops[i], ops[i+1] = ops[i+1], ops[i]
	}
	for range r.IntN(6) {
		if i := r.IntN(len(ops) - 1); ops[i].Process != ops[i+1].Process {
			ops[i], ops[i+1] = ops[i+1], ops[i]
		}
	}
	checkertest.Finish(ops, r.IntN(2*len(ops)))
	return ops
}

// twiceByDefinition reports whether an update of unique value explains why part is not
// linearizable: its value was found, then another one while the update was open, and then
// its value again at the node that had returned the other; and the calls are linearizable if the update may take effect twice.
func twiceByDefinition(m Model[string, RegisterCall], part []span[RegisterCall]) bool {
	found := func(s span[RegisterCall]) string {
		switch {
		case s.open() || s.call.kind == registerWrite || s.call.kind == registerMismatch:
			return "nothing"
		case s.call.kind == registerCAS:
			return s.call.old
		}
		return s.call.val
	}
	for i, w := range part {
		if w.call.reads() || w.call.val == m.Init || slices.ContainsFunc(part, func(o span[RegisterCall]) bool {
			return !o.call.reads() && o.call.val == w.call.val && o.begin != w.begin
		}) {
			continue
		}
		returns := false
		for _, a := range part {
			for _, x := range part {
				for _, b := range part {
					returns = returns || found(a) == w.call.val && found(b) == w.call.val && found(x) != "nothing" && found(x) != w.call.val &&
						a.end < x.begin && x.end < b.begin && x.end < w.end && x.node == b.node
				}
			}
		}
		if !returns {
			continue
		}
		again := part[i]
		again.end = never
		if byDefinition(m, append(slices.Clone(part), again)) {
			return true
		}
	}
	return false
}

func TestAppliedTwiceAgreesWithDefinition(t *testing.T) {
	seen := map[string]int{}
	checkertest.Sample(t, 6000, func(t *testing.T, r *rand.Rand) {
		h := checkertest.History(t, repeating(r))
		m := Register(RegisterOptions{Mismatch: []Mismatch{"", "mismatch"}[r.IntN(2)]})
		_, parts, err := m.split(h)
		if err != nil {
			t.Fatal(err)
		}
		want := false
		for _, part := range parts {
			want = want || !byDefinition(m, part) && twiceByDefinition(m, part)
		}
		res := standAlone(t, Linearizable(m, Options{}), h)
		if got := slices.Contains(checkertest.Kinds(res), "applied-twice"); got != want {
			t.Errorf("applied-twice: %v, by definition %v: %+v%s", got, want, res.Anomalies, checkertest.Show(h))
		}
		seen[fmt.Sprint(res.Verdict == checker.Valid, want)]++
	})
	t.Log(seen)
	if min(seen["false true"], seen["false false"], seen["true false"]) < checkertest.Due(100) {
		t.Errorf("%v: too few to mean anything", seen)
	}
}

// arbitraryRegister returns writes of 1 and 2, and calls of three other clients that find any values.
func arbitraryRegister(t *testing.T, r *rand.Rand) []histories.Op {
	text, ends := "3w1 4w2", [5]string{3: "!", 4: "!"}
	for range 10 + r.IntN(30) {
		p, v := r.IntN(3), 1+r.IntN(3)
		if r.IntN(10) == 0 {
			p = 3 + r.IntN(2)
		}
		word := ends[p]
		switch ends[p] = ""; {
		case word != "" && r.IntN(10) == 0:
			word = "?"
		case word != "":
		case p >= 3:
			word, ends[p] = fmt.Sprint("w", v), "!"
		case r.IntN(3) == 0:
			word, ends[p] = fmt.Sprintf("c%d,%d", v, 2+r.IntN(12)), []string{"!", "x"}[r.IntN(2)]
		default:
			word, ends[p] = "r", fmt.Sprint("=", v)
		}
		text += fmt.Sprintf(" %d%s", p, word)
	}
	ops := parseRegister(t, text)
	nodes := [][5]string{{}, {"a", "a", "b"}, {"a"}, {"a", "a", "a"}}[r.IntN(4)]
	for i := range ops {
		ops[i].Node = nodes[ops[i].Process]
	}
	return ops
}

// The candidates for applied-twice and their calls are those of the definition.
func TestRepeatedWritesAgreeWithDefinition(t *testing.T) {
	m, seen := Register(RegisterOptions{Mismatch: "mismatch"}), 0
	checkertest.Sample(t, 10000, func(t *testing.T, r *rand.Rand) {
		h := checkertest.History(t, arbitraryRegister(t, r))
		_, parts, _ := m.split(h)
		for _, part := range parts {
			found := func(i int) string {
				if v, ok := part[i].call.finds(); ok && !part[i].open() {
					return v
				}
				return ""
			}
			holds := func(x repeat) bool {
				v, other := part[x.write].call.val, part[x.other]
				return found(x.first) == v && found(x.again) == v && found(x.other) != "" && found(x.other) != v &&
					part[x.first].end < other.begin && other.end < part[x.again].begin && other.end < part[x.write].end &&
					h.Node(other.begin) == h.Node(part[x.again].begin) && (h.Node(other.begin) != "" || other.process == part[x.again].process)
			}
			var want, got []int
			for w, s := range part {
				if s.call.reads() || s.call.val == "3" || slices.ContainsFunc(part, func(o span[RegisterCall]) bool {
					return !o.call.reads() && o.call.val == s.call.val && o.begin != s.begin
				}) {
					continue
				}
				finders := slices.DeleteFunc(indices(len(part)), func(i int) bool { return found(i) != s.call.val })
				for _, first := range finders {
					for _, again := range finders {
						for other := range part {
							if holds(repeat{w, first, other, again}) {
								want = append(want, w)
							}
						}
					}
				}
			}
			for _, x := range repeatedWrites(part, "3") {
				if got, seen = append(got, x.write), seen+1; !holds(x) {
					t.Errorf("%+v is no repetition%s", x, checkertest.Show(h))
				}
			}
			if !slices.Equal(got, slices.Compact(want)) {
				t.Errorf("writes %v, by definition %v%s", got, want, checkertest.Show(h))
			}
		}
	})
	if seen < checkertest.Due(500) {
		t.Errorf("%d repetitions: too few", seen)
	}
}
