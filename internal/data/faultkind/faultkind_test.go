package faultkind_test

import (
	"slices"
	"testing"

	"github.com/torture-harness/torture/internal/data/faultkind"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/nemesis/ledger"
)

func TestEachKindHasTraits(t *testing.T) {
	kinds := slices.Concat(nemesis.Kinds, nemesis.RealKinds)
	for _, kind := range kinds {
		traits, listed := faultkind.Table[string(kind)]
		if !listed {
			t.Errorf("the table in faultkind.go lacks %s", kind)
		}
		if traits.Help == "" {
			t.Errorf("the row of %s lacks Help", kind)
		}
		if traits.Files && !traits.RealOnly {
			t.Errorf("%s acts on files, so it needs the trait RealOnly", kind)
		}
		if traits.Ends != slices.Contains(ledger.Ending, kind) {
			t.Errorf("the trait Ends of %s disagrees with ledger.Ending", kind)
		}
	}
	if len(faultkind.Table) != len(kinds) {
		t.Errorf("%d kinds have traits, but nemesis has %v", len(faultkind.Table), kinds)
	}
}
