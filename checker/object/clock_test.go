package object

import (
	"cmp"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
)

// There are enough sessions for trees of four levels, and for unions that are remembered.
func TestClocksAgreeWithVectors(t *testing.T) {
	const sessions = 1500
	r, lasts := rand.New(rand.NewPCG(1, 1)), make([]int32, sessions)
	for n := range lasts {
		lasts[n] = int32(n + r.IntN(100))
	}
	all := newClocks(lasts)
	made, vectors := []clock{0}, [][]int32{make([]int32, sessions)}
	for w := range int32(1500) {
		i, k := len(made)-1-r.IntN(min(len(made), 4)), r.IntN(len(made))
		c, v := all.and(made[i], made[k]), slices.Clone(vectors[i])
		for n, seen := range vectors[k] {
			v[n] = max(v[n], seen)
		}
		n := r.Int32N(sessions)
		c, v[n] = all.with(c, n, w), w+1
		for n, seen := range v {
			if all.has(c, int32(n), seen) || seen > 0 && !all.has(c, int32(n), seen-1) {
				t.Fatalf("clock %d is wrong about session %d, want %d", w, n, seen)
			}
		}
		since := r.Int32N(sessions)
		var got, want []int32
		all.each(c, since, func(n int32) bool { got = append(got, n); return true })
		for n, seen := range slices.Backward(v) {
			if seen > 0 && lasts[n] >= since {
				want = append(want, int32(n))
			}
		}
		if !slices.Equal(got, want) {
			t.Fatalf("clock %d has the sessions %v since answer %d, want %v", w, got, since, want)
		}
		made, vectors = append(made, c), append(vectors, v)
	}
	if len(all.unions) == 0 {
		t.Error("no union was remembered")
	}
}

func TestLinesAgreeWithOneList(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	var all lines
	var plain []*line
	for i := range int32(2500) {
		l := &line{newest: nothing}
		if len(plain) > 0 && r.IntN(4) > 0 {
			l = plain[r.IntN(1+r.IntN(len(plain)))]
		}
		version := int64(i/4 - r.Int32N(1+i/4)*r.Int32N(2))
		if version > l.newest {
			plain = append(slices.DeleteFunc(plain, func(o *line) bool { return o == l }), l)
		}
		all.extend(l, i, version)
		slices.SortStableFunc(plain, func(a, b *line) int { return cmp.Compare(a.newest, b.newest) })
		want := slices.Clone(plain)
		slices.Reverse(want)
		if got := slices.Collect(all.backward); !slices.Equal(got, want) {
			t.Fatalf("after %d answers: %d lines, want %d, or their order differs", i+1, len(got), len(want))
		}
	}
	if len(all.blocks) < 5 {
		t.Errorf("%d blocks: too few to mean anything", len(all.blocks))
	}
}

// The numbers are those that a search of all lines finds.
func TestManySessions(t *testing.T) {
	r := Session(SessionOptions{}).Check(t.Context(), manySessions(t, rand.New(rand.NewPCG(1, 1)), 20_000))
	if want := map[string]int{"monotonic-reads": 452, "monotonic-writes": 160, "read-your-writes": 439, "writes-follow-reads": 135}; !maps.Equal(r.Truncated, want) {
		t.Errorf("further anomalies: %v, want %v", r.Truncated, want)
	}
}
