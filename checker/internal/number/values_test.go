package number

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
)

func TestValuesAgreeWithDictionary(t *testing.T) {
	for seed := range uint64(50) {
		r := rand.New(rand.NewPCG(seed, 1))
		var v Values
		var d Dictionary
		for range 300 {
			text := fmt.Appendf(nil, []string{"%d", "%d", "%d", "0%d", "-%d", "%d:", "%d/", "%d000000000000"}[r.IntN(8)], r.IntN(150))
			if got, want := v.Of(text), d.Of(text); got != want {
				t.Fatalf("seed %d: %s has the number %d, want %d", seed, text, got, want)
			}
		}
		if !slices.Equal(v.Texts, d.Texts) {
			t.Fatalf("seed %d: %q, want %q", seed, v.Texts, d.Texts)
		}
	}
}
