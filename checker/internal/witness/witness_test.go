package witness

import (
	"bytes"
	"fmt"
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
		lazy, plain := Find(t.Context(), d, histories.History{}), checker.Find(d)
		details := 0
		for range r.IntN(60) {
			kind, ops := d.Kinds[r.IntN(2)], []int{r.IntN(9), r.IntN(9), r.IntN(9)}
			lazy.Key = fmt.Sprint("k", ops[1])
			plain.Key = lazy.Key
			lazy.Reportf(kind, ops, func(*checker.Anomaly) { details++ }, "op %d", ops[0])
			plain.Addf(kind, ops, "op %d", ops[0])
		}
		if got, want := lazy.Result(), plain.Result(); !bytes.Equal(histories.Encode(got), histories.Encode(want)) || details != len(want.Anomalies) {
			t.Errorf("%+v with %d details, want %+v", got, details, want)
		}
	})
}

func TestKeepHasWholeCallsAndCountsPositions(t *testing.T) {
	h := checkertest.ReadJSON(t, `
		{"process":0,"type":"invoke","f":"read","value":[7,8]}
		{"process":1,"type":"invoke","f":"write","value":1}
		{"process":2,"type":"invoke","f":"write","value":2}
		{"process":3,"type":"ok","f":"write","value":3}
		{"process":0,"type":"ok","f":"read","value":[1,2,3,4]}
		{"process":1,"type":"fail","f":"write","value":1}`)
	a := checker.Anomaly{Ops: []int{4, 1}}
	Find(t.Context(), checker.Declaration{}, h).Keep(func(at int, _ []byte) bool { return at%2 == 1 }, 2)(&a)
	got := fmt.Sprint(a.Ops)
	for _, op := range a.Excerpt {
		got += fmt.Sprintf(" %d:%s", op.Index, op.Value)
	}
	if want := "[4 1] 0:[7,8] 1:1 2:2 4:[2,4] 5:1"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
	var ops []int
	for s := range h.Spans() {
		ops = append(ops, Op(s))
	}
	if want := []int{4, 5, 2, 3}; !reflect.DeepEqual(ops, want) {
		t.Errorf("the calls are named %v, want %v", ops, want)
	}
}

func TestOnlyEditsTheListsThatWereRead(t *testing.T) {
	h := checkertest.Compactly(t, "0 add [1,2]; 0 read [1,2,1]; 1 drain [2]; 1 strong-read [3,1]; 2 read 2; 2 read? [2]; 3 read [1]")
	a := checker.Anomaly{Ops: []int{3, 1, 0, 1}}
	Find(t.Context(), checker.Declaration{}, h).Only("1", 2, 4, 5)(&a)
	var got []string
	for _, op := range a.Excerpt {
		got = append(got, string(op.Value))
	}
	if want := []string{"[1,2]", "[1,1]", "[]", "[1]", "2", "[2]"}; !reflect.DeepEqual(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}
