package witness

import (
	"math/rand/v2"
	"reflect"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
)

// Reportf keeps the anomalies that Addf keeps, and completes no others.
func TestReportfAgreesWithAddf(t *testing.T) {
	d := checker.Declaration{Name: "test", Kinds: []string{"a", "b"}}
	checkertest.Sample(t, 2000, func(t *testing.T, r *rand.Rand) {
		lazy, plain := Find(d, histories.History{}), checker.Find(d)
		lazy.Key, plain.Key = "k", "k"
		details := 0
		for range r.IntN(60) {
			kind, ops := d.Kinds[r.IntN(2)], []int{r.IntN(9), r.IntN(9), r.IntN(9)}
			lazy.Reportf(kind, ops, func(*checker.Anomaly) { details++ }, "op %d", ops[0])
			plain.Addf(kind, ops, "op %d", ops[0])
		}
		if got, want := lazy.Result(), plain.Result(); !reflect.DeepEqual(got, want) || details != len(want.Anomalies) {
			t.Errorf("%+v with %d details, want %+v", got, details, want)
		}
	})
}

func TestOnlyEditsTheListsThatWereRead(t *testing.T) {
	h := checkertest.Compactly(t, "0 add [1,2]; 0 read [1,2,1]; 1 drain [2]; 1 strong-read [3,1]; 2 read 2; 2 read? [2]; 3 read [1]")
	a := checker.Anomaly{Ops: []int{3, 1, 0, 1}}
	Find(checker.Declaration{}, h).Only("1", 2, 4, 5)(&a)
	var got []string
	for _, op := range a.Excerpt {
		got = append(got, string(op.Value))
	}
	if want := []string{"[1,2]", "[1,1]", "[]", "[1]", "2", "[2]"}; !reflect.DeepEqual(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}
