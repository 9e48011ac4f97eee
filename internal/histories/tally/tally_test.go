package tally

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
)

// A quantile is always an element of the list.
func TestQuantile(t *testing.T) {
	hundred := make([]int, 100)
	for i := range hundred {
		hundred[i] = i + 1
	}
	for _, test := range []struct {
		sorted []int
		q      float64
		want   int
	}{
		{[]int{1, 2, 3, 4}, 0.5, 2}, {[]int{1, 2, 3}, 0.5, 2}, {[]int{7}, 0.5, 7}, {[]int{7}, 0, 7}, {[]int{7, 8}, 0, 7}, {[]int{7, 8}, 1, 8},
		{[]int{1, 2, 3, 4}, 0.75, 3}, {[]int{1, 2, 3, 4}, 0.76, 4}, {hundred, 0.95, 95}, {hundred, 0.99, 99}, {hundred, 0.07, 7}, {hundred, 1, 100},
	} {
		if got := Quantile(test.sorted, test.q); got != test.want {
			t.Errorf("quantile %v of %v is %d, want %d", test.q, test.sorted, got, test.want)
		}
	}
}

// A node is away while it answers less than half of its requests.
func TestAways(t *testing.T) {
	var b histories.Builder
	add := func(at time.Duration, node string, outcomes ...histories.Op) {
		for i, end := range outcomes {
			end.Time, end.Process, end.Node, end.F = histories.Time(at), histories.Process(b.History().Len()+i), node, "read"
			begin := end
			begin.Type, begin.Error = histories.Invoke, ""
			for _, op := range []histories.Op{begin, end} {
				if err := b.Add(op); err != nil {
					t.Fatal(err)
				}
			}
		}
	}
	ok, lost := histories.Op{Type: histories.OK}, histories.Op{Type: histories.Info}
	refused, down := histories.Op{Type: histories.Fail, Error: "not the primary"}, histories.Op{Type: histories.Fail, Error: histories.NotReceived}
	expect := func(want ...Away) {
		t.Helper()
		if got := Aways(b.History()); !slices.Equal(got, want) {
			t.Errorf("%v, want %v", got, want)
		}
	}
	add(0, "n1", ok, lost)
	add(0, "n2", down, lost, ok)
	expect(Away{"n2", 2 * time.Second}) // a history without times has one period
	add(3*time.Second, "n1", refused, lost, refused)
	add(3*time.Second, "n2", down)
	expect(Away{"n2", 3 * time.Second}) // no outage is longer than the history
	add(5*time.Second, "n3", lost)
	expect(Away{"n2", 4 * time.Second}, Away{"n3", 2 * time.Second})
}

// The result of a Sum does not depend on when it is read.
func TestSumAgreesWithList(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 300 {
		by := By{}
		var took []time.Duration
		n := map[histories.Type]int{}
		for range r.IntN(12) {
			outcome, d := histories.Type(2+r.IntN(3)), time.Duration(r.IntN(9)-1)
			by.Of("read").Add(outcome, d)
			if n[outcome]++; outcome == histories.OK {
				took = append(took, max(d, 0))
			}
			s := by.Of("read")
			if s.OK != n[histories.OK] || s.Fail != n[histories.Fail] || s.Info != n[histories.Info] || s.All() != s.OK+s.Fail+s.Info {
				t.Fatalf("%+v, want %v", s, n)
			}
			q, want := r.Float64(), time.Duration(0)
			if len(took) > 0 {
				want = Quantile(slices.Sorted(slices.Values(took)), q)
			}
			if got := s.Took(q); got != want {
				t.Fatalf("the quantile %v of %v is %v, want %v", q, took, got, want)
			}
		}
		if s := by.Of("write"); s.All() != 0 || s.Took(1) != 0 {
			t.Fatalf("of none: %+v", s)
		}
	}
}
