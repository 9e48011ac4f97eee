package txn

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/generators/synth"
	"github.com/torture-harness/torture/histories"
)

// twoWriters has concurrent transactions that both write key 3.
const twoWriters = `0 txn [["r",1,null],["w",2,1],["w",3,2]]; 1 txn [["r",2,null],["w",1,3],["w",3,4]]`

func TestCaseAnalysis(t *testing.T) {
	r := RWRegister(Options{Model: "snapshot-isolation"}).Check(t.Context(), checkertest.Compactly(t, twoWriters))
	if len(r.Anomalies) != 1 {
		t.Fatalf("%v %+v", r.Verdict, r.Anomalies)
	}
	a := r.Anomalies[0]
	got := strings.Join(slices.Concat([]string{a.Kind, strings.Join(r.Not, " "), a.Why}, a.Steps), "\n")
	const want = `G-single-item
consistent-view parallel-snapshot-isolation repeatable-read
whichever of the two writes of key 3 is first, there is a cycle among op 0 and op 1
case 1: suppose that op 0 wrote 2 to key 3 before op 1 wrote 4
however, op 1 read the initial value of key 2, so before op 0 wrote 1: a contradiction
case 2, the opposite of case 1: op 1 wrote 4 to key 3 before op 0 wrote 2
however, op 0 read the initial value of key 1, so before op 1 wrote 3: a contradiction`
	if got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

// unreadAppends returns transactions that append to some lists, and find others empty. So no order
// of appends is known.
func unreadAppends(r *rand.Rand) plainHistory {
	h := plainHistory{lists: true}
	n := 3 + r.IntN(4)
	for i := range n {
		t := plainTxn{outcome: histories.OK, begin: (10*i-r.IntN(400))*256 + 2*i, end: (10*i+r.IntN(400))*256 + 2*i + 1}
		// Each has a key of its own, and the keys 6 and 7 are shared.
		t.mops = []plainMop{{key: (i + 1 + r.IntN(n-1)) % n}, {write: true, key: i, value: 10*i + 1}}
		for key := 6; key < 8; key++ {
			if r.IntN(5) < 2 {
				t.mops = append(t.mops, plainMop{write: true, key: key, value: 10*i + key})
			}
		}
		h.txns = append(h.txns, t)
	}
	h.assignProcesses(r)
	return h
}

// Most anomalies of these histories show only in the cases of an order of writes.
func TestUnreadWritesAgreeWithDefinition(t *testing.T) {
	seen := tally{}
	checkertest.Sample(t, 3000, func(t *testing.T, r *rand.Rand) {
		plain := unreadAppends(r)
		plain.lists = r.IntN(2) == 0
		agree(t, r, plain, Options{}, definedModels[slices.Index(definedModels, "prefix"):], seen)
	})
	seen.demand(t, 20, "valid", "cases", "G-single-item")
}

// Blind writes between the read and the write of an update break cursor stability.
func TestCursorStabilityAgreesWithDefinition(t *testing.T) {
	seen := tally{}
	checkertest.Sample(t, 3000, func(t *testing.T, r *rand.Rand) {
		plain := blindHistory(r)
		for i := range plain.txns {
			if txn := &plain.txns[i]; !txn.mops[0].write && r.IntN(2) == 0 {
				txn.mops = append(txn.mops, plainMop{write: true, key: txn.mops[0].key, value: 10*i + 9})
			}
		}
		agree(t, r, plain, Options{}, []string{"cursor-stability"}, seen)
	})
	seen.demand(t, 20, "valid", "G-cursor")
}

// bySession returns the completions of h, sorted by process. Their order then says little about
// that of the commits.
func bySession(t testing.TB, h histories.History) histories.History {
	var ops []histories.Op
	for _, op := range h.All() {
		if op.Type != histories.Invoke {
			ops = append(ops, op)
		}
	}
	slices.SortStableFunc(ops, func(a, b histories.Op) int { return int(a.Process - b.Process) })
	b := histories.Builder{Compact: true}
	for _, op := range ops {
		if err := b.Add(op); err != nil {
			t.Fatal(err)
		}
	}
	return b.History()
}

func TestSimulatedDatabasesAreProven(t *testing.T) {
	for kind, of := range map[string]func(Options) checker.Checker{"list-append": ListAppend, "rw-register": RWRegister} {
		for _, model := range []string{"strict-serializable", "serializable", "snapshot-isolation", "parallel-snapshot-isolation", "prefix"} {
			h := simulated(t, kind, model, 2000, func(o *synth.Options) { o.WritesPerKey = 16 })
			if r := of(Options{Model: model, Exact: true}).Check(t.Context(), h); r.Verdict != checker.Valid {
				t.Errorf("%s, %s: %v %s %q", kind, model, r.Verdict, r.Why, checkertest.Kinds(r))
			}
		}
	}
}

// A verdict that is not exact is unknown, or valid with a reason if the user has asked for less.
func TestUnproven(t *testing.T) {
	blind := checkertest.Compactly(t, twoWriters)
	hard := bySession(t, simulated(t, "rw-register", "serializable", 3000, func(o *synth.Options) { o.Info = 0 }))
	for _, c := range []struct {
		o    Options
		h    histories.History
		says string
	}{
		{Options{Model: "serializable", Budget: 1}, hard, "Raise it with --option budget=16"},
		{Options{Model: "snapshot-isolation", Lattice: "elle"}, blind, "Choose the lattice extended"},
		{Options{Model: "update-atomic"}, blind, "does not look for conflicts of writers"},
		{Options{Models: []string{}, Anomalies: []string{"G-single"}}, blind, "only if G1c is prohibited too"},
	} {
		waived := c.o
		if c.o.Lattice != "elle" {
			waived.exact.Exact = new(false)
		}
		r := RWRegister(waived).Check(t.Context(), c.h)
		if r.Verdict != checker.Valid || !strings.Contains(r.Unproven, c.says) || len(r.Unchecked) == 0 {
			t.Errorf("%+v: %v %s, unproven %q, unchecked %q", c.o, r.Verdict, r.Why, r.Unproven, r.Unchecked)
		}
		c.o.Exact = c.o.Lattice == "elle"
		if r := RWRegister(c.o).Check(t.Context(), c.h); r.Verdict != checker.Unknown || !strings.Contains(r.Why, c.says) || r.Unproven != "" {
			t.Errorf("%+v: %v %s, unproven %q", c.o, r.Verdict, r.Why, r.Unproven)
		}
	}
}

// A refutation is found, and named the same, however far apart its transactions are.
func TestRefutationAmongOthers(t *testing.T) {
	ops := slices.Concat(call(0, `[["r",1,null],["w",2,1],["w",3,2]]`), call(1, `[["r",2,null],["w",1,3],["w",3,4]]`))
	h := checkertest.History(t, padded(ops, 100, windowSize))
	for _, model := range []string{"consistent-view", "parallel-snapshot-isolation", "strong-session-snapshot-isolation"} {
		c := RWRegister(Options{Model: model})
		r := c.Check(t.Context(), h)
		if len(r.Anomalies) != 1 || r.Anomalies[0].Kind != "G-single-item" || len(r.Anomalies[0].Excerpt) != len(ops) {
			t.Errorf("%s: %v %+v", model, r.Verdict, r.Anomalies)
		}
		checkAnomalies(t, c, r, h, tally{})
	}
}

// A file that lists one session after another misleads the search, unless the sessions constrain it.
func TestStrongerModelDecidesAWeakerOne(t *testing.T) {
	h := bySession(t, simulated(t, "rw-register", "strict-serializable", 1500, func(o *synth.Options) { o.Info = 0 }))
	for _, model := range []string{"serializable", "snapshot-isolation"} {
		r := RWRegister(Options{Model: model, Exact: true, Budget: 2}).Check(t.Context(), h)
		if r.Verdict != checker.Valid || r.Stats["follows-from"] != "strong-session-serializable" {
			t.Errorf("%s: %v %s %v", model, r.Verdict, r.Why, r.Stats)
		}
	}
}
