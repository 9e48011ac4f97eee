package object

import (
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
	"github.com/torture-harness/torture/internal/histories/catchup"
)

func TestSumsAgreeWithDefinition(t *testing.T) {
	checkertest.Sample(t, 5000, func(t *testing.T, r *rand.Rand) {
		unit, choice := 1+r.Int64N(3), []int64{r.Int64N(21) - 10, r.Int64N(21) - 10, r.Int64N(5)}
		var adds []counterAdd
		want := map[int64]bool{0: true}
		for range r.IntN(14) {
			n := unit * choice[r.IntN(3)]
			adds = append(adds, counterAdd{n: n})
			for sum := range maps.Clone(want) {
				want[sum+n] = true
			}
		}
		var s sums
		if work := 10_000; !s.fill(adds, &work) {
			t.Fatalf("%v: gave up", adds)
		}
		for n := int64(-400); n <= 400; n++ {
			if s.has(n) != want[n] {
				t.Fatalf("%v: %d is a sum: %v", adds, n, want[n])
			}
		}
	})
}

// withFinalReads returns a history in the form of Compactly in which process 9 is final.
func withFinalReads(t *testing.T, calls string) histories.History {
	b := histories.Builder{Compact: true}
	for _, op := range checkertest.Compactly(t, calls).All() {
		op.Final = op.Process == 9
		if err := b.Add(op); err != nil {
			t.Fatal(err)
		}
	}
	return b.History()
}

// says is a piece of the verdict, the anomalies, or what was checked and not checked.
func TestEventualCounter(t *testing.T) {
	var scattered []string
	for i := range 40 {
		scattered = append(scattered, fmt.Sprint("0 add? ", int64(3)<<i+1))
	}
	for _, test := range []struct {
		o           CounterOptions
		calls, says string
	}{
		{CounterOptions{}, "0 add? 4; 1 read 3; 9 read 4", ": valid [whether each read of a counter lies within the bounds that the adds allow whether each final read is a possible sum"},
		{CounterOptions{Strict: true}, "0 add? 4; 9 read 3", "not-a-sum"},
		{CounterOptions{Init: 10}, "0 add 1; 0 add? 4; 9 read 15", ": valid"},
		{CounterOptions{Initial: 10}, "0 add 1; 0 add? 4; 9 read 14", "returned 14, but the acknowledged adds make it 11, and no subset of the 1 others amounts to 3"},
		{CounterOptions{Initial: 10}, "0 add -1; 0 add? 4; 9 read 8", "make it at least 9"},
		{CounterOptions{Init: 1, Initial: 2}, "0 add 1", ": unknown"},
		{CounterOptions{}, "0 add 1 @c; 0 add? 4 @a; 0 add? 3 @b; 9 read 3 @b; 9 read 3 @a", "a: op 4, a final read"},
		{CounterOptions{}, "0 add? 4; 9 read 4; 0 add? 3; 9 read 3; 0 add 1; 9 read 5", ": valid"},
		{CounterOptions{}, strings.Join(scattered, "; ") + "; 0 add 1; 9 read 2", ": unknown"},
	} {
		h := withFinalReads(t, test.calls)
		r := Counter(test.o).Check(t.Context(), h)
		witnesstest.Alone(t, Counter(test.o), h, r)
		if said := fmt.Sprintf(": %v %s %v %s", r.Verdict, r.Checked, r.Anomalies, r.Unchecked); !strings.Contains(said, test.says) {
			t.Errorf("%s%s, want %s", test.calls, said, test.says)
		}
	}
}

// The adds before the final phase take none of the work, so a long history does not exhaust it.
func TestSumsOfALongHistory(t *testing.T) {
	const adds, tests = 20_000, 300
	calls := slices.Repeat([]string{"0 add 1"}, adds)
	for i := range tests {
		calls = append(calls, fmt.Sprint("9 read ", adds+i), "0 add 1")
	}
	r := Counter(CounterOptions{}).Check(t.Context(), withFinalReads(t, strings.Join(calls, "; ")))
	if r.Verdict != checker.Valid {
		t.Errorf("%v: %s", r.Verdict, r.Why)
	}
}

// A million calls, of which 5 % have an unknown outcome.
func BenchmarkEventualCounter(b *testing.B) {
	h, r, sum := histories.Builder{Compact: true}, checkertest.Rand(1), 0
	for i := range 1_000_000 {
		n := r.IntN(2001) - 1000
		op := histories.Op{Type: histories.OK, F: "add", Value: checkertest.Raw("%d", n)}
		switch {
		case i >= 999_990:
			op.F, op.Value, op.Final = "read", checkertest.Raw("%d", sum), true
		case i%20 == 0:
			op.Type, sum = histories.Info, sum+n*r.IntN(2)
		default:
			sum += n
		}
		if err := h.Add(op); err != nil {
			b.Fatal(err)
		}
	}
	checkertest.Bench(b, Counter(CounterOptions{}), h.History(), checker.Valid)
}

func TestFailedFinalReadIsNotClaimed(t *testing.T) {
	for outcome, want := range map[string]bool{"ok": true, "fail": false} {
		h := checkertest.ReadJSON(t, `{"process":0,"type":"ok","f":"add","value":1}
{"process":0,"type":"ok","f":"read","value":1}
{"process":0,"type":"`+outcome+`","f":"read","value":1,"final":true}`)
		r := Counter(CounterOptions{Strict: true}).Check(t.Context(), h)
		if strings.Contains(fmt.Sprint(r.Checked), "final read") != want {
			t.Errorf("%s: %v, checked %q", outcome, r.Verdict, r.Checked)
		}
	}
}

func TestProvisionalReadOfCounter(t *testing.T) {
	// The reads of the processes from 8 on are final. Those of 8 are provisional, and those of 10 go to another node.
	for calls, want := range map[string]checker.Verdict{
		"0 add 2; 0 add -1; 8 read 1":            checker.Valid,
		"0 add 2; 0 add -1; 8 read 2; 8 read 1":  checker.Valid,
		"0 add 2; 0 add -1; 8 read 0; 9 read 1":  checker.Valid,
		"0 add 2; 0 add? 4; 8 read 4; 9 read 6":  checker.Valid,
		"0 add 2; 0 add -1; 8 read 2":            checker.Unknown,
		"0 add 2; 0 add -1; 8 read 1; 8 read 2":  checker.Unknown,
		"0 add 2; 0 add -1; 8 read 2; 10 read 1": checker.Unknown,
		"0 add 2; 0 add -1; 8 read 2; 9 read 2":  checker.Invalid,
		"0 add 2; 0 add -1; 8 read 3; 9 read 1":  checker.Invalid,
	} {
		b := histories.Builder{Compact: true}
		for _, op := range checkertest.Compactly(t, calls).All() {
			op.Node = map[bool]string{false: "n1", true: "n2"}[op.Process == 10]
			if op.Final = op.Process >= 8; op.Process == 8 {
				op = catchup.With(op, catchup.Overdue, false)
			}
			if err := b.Add(op); err != nil {
				t.Fatal(err)
			}
		}
		if r := Counter(CounterOptions{}).Check(t.Context(), b.History()); r.Verdict != want {
			t.Errorf("%s: got %v (%s), want %v", calls, r.Verdict, r.Why, want)
		}
	}
}
