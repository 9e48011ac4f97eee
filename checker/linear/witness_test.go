package linear

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/generators/synth"
)

// A value that nobody wrote needs no search. If a failed call tried to write it, the anomaly names that.
func TestValuesThatNobodyWrote(t *testing.T) {
	register := Linearizable(Register(RegisterOptions{Mismatch: "mismatch"}), Options{Budget: 1})
	multi := Linearizable(MultiRegister(), Options{Budget: 1})
	for _, test := range []struct {
		c     checker.Checker
		calls string
		ops   []int
		why   string
	}{
		{register, "0 write 1; 0 cas [1,1]; 0 read 7", []int{2}, "op 2 (process 0) read 7, which nobody wrote"},
		{register, "1 write! 7; 2 write! 8; 0 read 7", []int{0, 2}, "op 2 (process 0) read 7, which nobody wrote: op 0 (process 1) tried to, but failed"},
		{register, "1 cas! [1,7]; 0 cas [7,8]", []int{0, 1}, "but nobody wrote 7: op 0 (process 1) tried to, but failed"},
		{register, "1 write! 7; 2 cas? [7,8]; 0 read 8", []int{0, 1, 2}, "but nobody wrote 7: op 0 (process 1) tried to, but failed"},
		{register, "0 read 7; 1 write! 7", []int{0}, "which nobody wrote"},
		{register, "1 read! 7; 1 cas! [7,8]; 0 read 7", []int{2}, "which nobody wrote"},
		{register, "1 write! 7 @a; 0 read 7 @b", []int{1}, "which nobody wrote"},
		{multi, `0 txn [["w","x",7]]; 0 txn [["r","y",7]]`, []int{1}, `but nobody wrote 7 to "y"`},
		{multi, `1 txn! [["w","x",7]] @a; 0 txn [["r","x",7]] @a`, []int{0, 1}, `op 0 (process 1) tried to, but failed`},
		{multi, `1 txn! [["w","x",7]]; 0 txn [["r","x",7]]`, []int{0, 1}, `but nobody wrote 7 to "x": op 0 (process 1) tried to, but failed`},
	} {
		r := standAlone(t, test.c, checkertest.Compactly(t, test.calls))
		kind := "unexpected"
		if strings.HasSuffix(test.why, "but failed") {
			kind = "nonlinearizable"
		}
		if len(r.Anomalies) != 1 || r.Anomalies[0].Kind != kind || !slices.Equal(r.Anomalies[0].Ops, test.ops) || !strings.HasSuffix(r.Anomalies[0].Why, test.why) {
			t.Errorf("%s: %v %s %+v, want %v %s", test.calls, r.Verdict, r.Why, r.Anomalies, test.ops, test.why)
		}
	}
	r := Linearizable(Register(RegisterOptions{}), Options{noInit: true}).Check(t.Context(), checkertest.Compactly(t, "1 write! 7; 0 read 7"))
	if why := r.Anomalies[0].Why; !strings.HasSuffix(why, "but failed") {
		t.Errorf("a suggestion, although a failed write explains the read: %s", why)
	}
}

func TestPlantedAnomalies(t *testing.T) {
	for anomaly, want := range map[string]string{
		"stale-read": "stale-read", "lost-write": "stale-read", "garbage": "unexpected", "aborted-read": "nonlinearizable", "future-read": "nonlinearizable",
	} {
		for _, values := range []int{0, 5} {
			h := generated(t, synth.Options{Kind: "cas-register", Calls: 300, Values: values, Info: 0.05, Anomaly: anomaly, At: 1})
			r := standAlone(t, Linearizable(Register(RegisterOptions{Mismatch: "mismatch"}), Options{}), h)
			if len(r.Anomalies) != 1 || r.Anomalies[0].Kind != want || len(r.Anomalies[0].Ops) > 4 || r.Anomalies[0].Excerpt != nil {
				t.Errorf("%s, %d values: %v %s %+v", anomaly, values, r.Verdict, r.Why, r.Anomalies)
			}
		}
	}
}

// The witness of a violation in a long chain of cas has neither all of the chain nor a cas
// whose expected value nobody wrote.
func TestWitnessInLongChain(t *testing.T) {
	chain := func(from, to int) (calls string) {
		for i := from; i < to; i++ {
			calls += fmt.Sprintf("; 0 cas [%d,%d]", i, i+1)
		}
		return calls
	}
	for _, calls := range []string{
		chain(0, 100) + "; 1 read 99",
		chain(0, 20) + "; 1 cas! [20,500]",
		chain(0, 100) + "; 1 cas [99,500]",
		chain(0, 50) + "; 1 write 500" + chain(50, 100),
		chain(0, 50) + "; 1 write 500" + chain(50, 100) + "; 1 read 500",
		chain(0, 50) + "; 1 write 500" + chain(500, 550) + chain(50, 100) + chain(550, 600),
	} {
		r := standAlone(t, Linearizable(Register(RegisterOptions{Mismatch: AnyError}), Options{}), checkertest.Compactly(t, "0 write 0"+calls))
		if len(r.Anomalies) != 1 || len(r.Anomalies[0].Ops) > 8 || len(r.Anomalies[0].Excerpt) == 0 || len(r.Anomalies[0].Excerpt) > 40 {
			t.Errorf("%v %s %+v", r.Verdict, r.Why, r.Anomalies)
		}
	}
}

// A witness that is too long for Ops is in the Excerpt.
func TestLongWitness(t *testing.T) {
	m := Counter()
	m.fast = nil
	for adds, excerpt := range map[int]int{witnessMax - 1: 0, witnessMax: 2 * (witnessMax + 1), 30: 2 * 31} {
		r := standAlone(t, Linearizable(m, Options{}), checkertest.Compactly(t, strings.Repeat("0 add 1; ", adds)+fmt.Sprint("0 read ", adds-1)))
		if len(r.Anomalies) != 1 || len(r.Anomalies[0].Ops) > witnessMax || !slices.Contains(r.Anomalies[0].Ops, adds) || len(r.Anomalies[0].Excerpt) != excerpt {
			t.Errorf("%d adds: %v %s %+v", adds, r.Verdict, r.Why, r.Anomalies)
		}
	}
}

// A failed cas contradicts two calls that show its value, without a search.
func TestMismatchOfCurrentValue(t *testing.T) {
	for calls, shape := range map[string]bool{
		"0w1 0! 1c1,2 1x 0r 0=1":         true,
		"0w1 2r 2=1 1c1,2 1x 2c1,3 2!":   true,
		"1cnull,2 1x 0r 0=null":          true,
		"0w1 1c1,2 0! 1x 0r 0=1":         false,
		"0w1 0! 1c1,2 0r 1x 0=1":         false,
		"0w1 0! 0w1 0! 1c1,2 1x 0r 0=1":  false,
		"0w1 0! 1c1,2 1x 0c1,3 0? 0r 0?": false,
	} {
		r := standAlone(t, Linearizable(Register(RegisterOptions{Mismatch: AnyError}), Options{}), checkertest.History(t, parseRegister(t, calls)))
		if (r.Stats["objects-by-shape"] == 1) != shape || shape && r.Verdict != checker.Invalid {
			t.Errorf("%s: %v %v %+v", calls, r.Verdict, r.Stats, r.Anomalies)
		}
	}
}
