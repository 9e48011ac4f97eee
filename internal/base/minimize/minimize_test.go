package minimize

import (
	"math/rand/v2"
	"slices"
	"testing"
)

func TestOnlyNeededItemsRemain(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	for range 1000 {
		items := r.Perm(r.IntN(60))
		needed := min(r.IntN(6), len(items))
		left := Ranges(len(items), func() bool { return false }, func(from, to, _ int) bool {
			if slices.Min(items[from:to]) < needed {
				return false
			}
			items = slices.Delete(items, from, to)
			return true
		})
		if left != needed || len(items) != needed {
			t.Fatalf("%v remain, counted as %d: want the numbers below %d", items, left, needed)
		}
	}
}

func TestNothingIsOfferedAfterTheStop(t *testing.T) {
	var offers [][2]int
	Ranges(5, func() bool { return len(offers) == 5 }, func(from, to, _ int) bool {
		offers = append(offers, [2]int{from, to})
		return false
	})
	if want := [][2]int{{0, 5}, {0, 2}, {2, 4}, {4, 5}, {0, 1}}; !slices.Equal(offers, want) {
		t.Errorf("got %v, want %v", offers, want)
	}
}
