package hunted

import (
	"slices"
	"testing"
)

func TestKeysOfRoundsLieFarApart(t *testing.T) {
	keys, firsts := NewKeys(), make([]int64, 1_000_000)
	for i := range firsts {
		firsts[i] = keys.next()
	}
	slices.Sort(firsts)
	if lowest, highest := firsts[0], firsts[len(firsts)-1]; lowest < 1e13 || highest >= 99e12 {
		t.Errorf("the keys from %d to %d do not all have 14 digits", lowest, highest)
	}
	for i, key := range firsts[1:] {
		if key-firsts[i] < 30e6 {
			t.Fatalf("two rounds begin at %d and %d", firsts[i], key)
		}
	}
}
