package all_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/health"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/checker/linear"
	"github.com/torture-harness/torture/checker/pattern"
	"github.com/torture-harness/torture/histories"
	systems "github.com/torture-harness/torture/internal/blackbox/shipped/all"
	"github.com/torture-harness/torture/internal/testaid/lawtest"
	"github.com/torture-harness/torture/internal/testaid/short"
)

// known has the checkers of this package, and those that come with a real system.
var known = systems.Systems().Checkers()

// The checkers of patterns and of health read the records of nodes. The tests of targets/all hold
// each of them to the laws, with simulated runs.
func TestLawsCoverEveryChecker(t *testing.T) {
	covered, models := map[string]bool{}, map[string]bool{}
	for _, d := range slices.Concat(pattern.Declarations(), health.Declarations()) {
		covered[d.Name] = d.Name != "broadcast"
	}
	for _, e := range lawtest.Entries() {
		covered[e.Checker] = true
		if e.Checker == "linearizable" {
			models[string(e.Options["model"])] = true
		}
	}
	for _, d := range known {
		if !covered[d.Name] {
			t.Errorf("the checker %s has no entry in internal/testaid/lawtest/entries.go", d.Name)
		}
	}
	for _, m := range linear.Models() {
		if !models[strconv.Quote(m.Name)] {
			t.Errorf("the model %s of linearizable has no entry in internal/testaid/lawtest/entries.go", m.Name)
		}
	}
}

// eachEntry runs a subtest for each entry, with its checker.
func eachEntry(t *testing.T, test func(*testing.T, lawtest.Entry, checker.Checker)) {
	for _, e := range lawtest.Entries() {
		t.Run(e.Name, func(t *testing.T) {
			options := maps.Clone(e.Options)
			if e.Checker == "linearizable" { // many timeouts exhaust any budget, the default one after seconds
				options["budget"] = checkertest.Raw("5000")
			}
			c, err := known.ByName(e.Checker, options)
			if err != nil {
				t.Fatal(err)
			}
			test(t, e, c)
		})
	}
}

func outline(r checker.Result) string {
	if len(r.Anomalies) > 0 {
		return fmt.Sprintf("%v: %s: %s", r.Verdict, r.Anomalies[0].Kind, r.Anomalies[0].Why)
	}
	return fmt.Sprintf("%v: %s", r.Verdict, r.Why)
}

// cuts returns lengths of prefixes of n ops: all that end in the final phase, and some others.
func cuts(r *rand.Rand, n int) (lengths []int) {
	for i := range 7 {
		lengths = append(lengths, n-i, r.IntN(n>>i))
	}
	return lengths
}

func TestLawMissingEvidenceBlamesNobody(t *testing.T) {
	short.Skip(t, "a check of each history without each of its parts")
	eachEntry(t, func(t *testing.T, e lawtest.Entry, c checker.Checker) {
		checkertest.Sample(t, 10, func(t *testing.T, r *rand.Rand) {
			whole := e.History(r.Uint64(), lawtest.Correct)
			if result := c.Check(t.Context(), whole); result.Verdict != checker.Valid {
				t.Errorf("a correct store is %s", outline(result))
			}
			for _, timeouts := range []struct {
				name string
				lose func(histories.Op) bool
			}{
				{"no", func(histories.Op) bool { return false }},
				{"few", func(histories.Op) bool { return r.IntN(20) == 0 }},
				{"many", func(histories.Op) bool { return r.IntN(3) > 0 }},
				{"final", func(op histories.Op) bool { return op.Index >= whole.Len()-6 }},
			} {
				h := e.Timeouts(whole, r, timeouts.lose)
				for _, n := range cuts(r, h.Len()) {
					prefix := lawtest.Prefix(h, n)
					if e.TrustsEnd != "" && n < h.Len() {
						prefix = prefix.WithCompleteness(histories.Truncated)
					}
					if result := c.Check(t.Context(), prefix); result.Verdict == checker.Invalid {
						t.Errorf("%d of %d ops with %s timeouts are %s", n, h.Len(), timeouts.name, outline(result))
						break
					}
				}
			}
		})
	})
}

func TestLawValidCouldHaveFailed(t *testing.T) {
	eachEntry(t, func(t *testing.T, e lawtest.Entry, c checker.Checker) {
		for _, defect := range lawtest.Defects {
			if e.Exempt[defect] != "" {
				continue
			}
			t.Run(string(defect), func(t *testing.T) {
				checkertest.Sample(t, 10, func(t *testing.T, r *rand.Rand) {
					first := r.Uint64N(1 << 20)
					for _, seed := range []uint64{first, first + 1} { // both variants of the defect
						result := c.Check(t.Context(), e.History(seed, defect))
						if result.Verdict == checker.Valid || result.Verdict != checker.Invalid && result.Why == "" {
							t.Errorf("the store of seed %d is %s", seed, outline(result))
						}
					}
				})
			})
		}
	})
}

func TestLawBlindHistoriesAreVacuous(t *testing.T) {
	eachEntry(t, func(t *testing.T, e lawtest.Entry, c checker.Checker) {
		if string(e.Options["drained"]) == "true" {
			return // the user vouches for the final reads, so a message that none has returned is lost
		}
		for name, h := range e.Blind() {
			if r := c.Check(t.Context(), h); r.Verdict != checker.Vacuous || r.Why == "" {
				t.Errorf("%s: %s", name, outline(r))
			}
		}
		if r := c.Check(t.Context(), e.OnlyWrites()); e.WritesTell && r.Verdict != checker.Valid {
			t.Errorf("writes with results are %s", outline(r))
		}
	})
}

// A store that answers all requests has been tested enough, so its defect makes no history vacuous.
func TestLawStandstillIsNotVacuous(t *testing.T) {
	eachEntry(t, func(t *testing.T, e lawtest.Entry, c checker.Checker) {
		for _, defect := range []lawtest.Defect{lawtest.DropsWrites, lawtest.Freezes, lawtest.StopsReplicating, lawtest.InventsValues} {
			for seed := range uint64(2) {
				if r := c.Check(t.Context(), e.History(seed, defect)); r.Verdict == checker.Vacuous && e.Exempt[defect] == "" {
					t.Errorf("%s, seed %d: %s", defect, seed, outline(r))
				}
			}
		}
	})
}

func TestLawAccidentsDecideNothing(t *testing.T) {
	short.Skip(t, "many variants of each history")
	eachEntry(t, func(t *testing.T, e lawtest.Entry, c checker.Checker) {
		checkertest.Sample(t, 10, func(t *testing.T, r *rand.Rand) {
			first := r.Uint64N(1 << 20)
			for _, store := range []struct {
				defect lawtest.Defect
				seed   uint64
			}{{lawtest.Correct, first}, {lawtest.StopsReplicating, first}, {lawtest.StopsReplicating, first + 1}} { // both variants of the defect
				h := e.History(store.seed, store.defect)
				want := c.Check(t.Context(), h)
				for _, a := range lawtest.Accidents(h, r) {
					if got := c.Check(t.Context(), a.History); got.Verdict != want.Verdict {
						t.Errorf("%+v is %s\nbut %s it is %s", store, outline(want), a.Name, outline(got))
					}
				}
			}
		})
	})
}

// Files of Jepsen and Maelstrom name no nodes, and may end during a partition.
func TestLawForIslandsOfOtherTools(t *testing.T) {
	eachEntry(t, func(t *testing.T, e lawtest.Entry, c checker.Checker) {
		if !slices.Contains([]string{"broadcast", "key-value model=causal", "rw-register model=read-committed"}, e.Name) {
			return
		}
		ops := []histories.Op{{Process: histories.Named("nemesis"), Type: histories.Info, F: "start-partition"}}
		for _, op := range e.History(0, lawtest.StopsReplicating).All() {
			op.Node = ""
			ops = append(ops, op)
		}
		if r := c.Check(t.Context(), checkertest.History(t, ops[1:])); r.Verdict != checker.Unknown {
			t.Errorf("without a fault, the history is %s", outline(r))
		}
		if r := c.Check(t.Context(), checkertest.History(t, ops)); r.Verdict != checker.Valid {
			t.Errorf("during a partition, the history is %s", outline(r))
		}
	})
}

// One late value without a write is no initial value, unless the user says so.
func TestLawForOneInventedValue(t *testing.T) {
	text := ""
	for n := range 30 {
		text += fmt.Sprintf("0 write %d; 1 read %[1]d; ", n)
	}
	h := checkertest.Compactly(t, text+"1 read 99")
	for _, name := range []string{"staleness", "dirty-reads"} {
		for init, want := range map[string]checker.Verdict{"null": checker.Unknown, "99": checker.Valid} {
			c, err := known.ByName(name, map[string]json.RawMessage{"init": json.RawMessage(init)})
			if err != nil {
				t.Fatal(err)
			}
			if r := c.Check(t.Context(), h); r.Verdict != want {
				t.Errorf("%s with init %s: %s, want %v", name, init, outline(r), want)
			}
		}
	}
}

// Two separate queues or stacks are linearizable as one, if each element is taken before the next is put in.
func TestLawForASplitContainer(t *testing.T) {
	for _, test := range []struct{ model, init, put, take string }{
		{"queue", "[]", "enqueue", "dequeue"},
		{"priority-queue", "[]", "enqueue", "dequeue"},
		{"unordered-queue", "[]", "enqueue", "dequeue"},
		{"unordered-queue", "[99]", "enqueue", "dequeue"},
		{"stack", "[]", "push", "pop"},
		{"stack", "[99]", "push", "pop"},
	} {
		c, err := known.ByName("linearizable", map[string]json.RawMessage{"model": histories.Encode(test.model), "init": json.RawMessage(test.init)})
		if err != nil {
			t.Fatal(err)
		}
		for shift, want := range []checker.Verdict{checker.Unknown, checker.Valid} {
			var ops []histories.Op
			call := func(f string, element, node int) {
				for _, phase := range []histories.Type{histories.Invoke, histories.OK} {
					ops = append(ops, histories.Op{Type: phase, F: f, Value: checkertest.Raw("%d", element), Node: fmt.Sprint("n", 1+node%2)})
				}
			}
			for n := range 30 {
				call(test.put, n, n)
				call(test.take, n, n+shift)
			}
			if r := c.Check(t.Context(), checkertest.History(t, ops)); r.Verdict != want {
				t.Errorf("%+v, shift %d: %s, want %v", test, shift, outline(r), want)
			}
		}
	}
}
