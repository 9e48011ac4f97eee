package faultkind_test

import (
	"slices"
	"testing"

	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/internal/nemesis/drill"
	"github.com/torture-harness/torture/nemesis"
)

func TestEachKindHasTraits(t *testing.T) {
	kinds := slices.Concat(nemesis.Kinds, nemesis.RealKinds)
	for _, kind := range kinds {
		traits := faultkind.Of(kind)
		if traits.Name == "" {
			t.Errorf("table.go lacks %s", kind)
		}
		if traits.Help == "" || traits.Noun == "" || traits.Colour == "" {
			t.Errorf("the row of %s lacks Help, Noun or Colour", kind)
		}
		if traits.Files && !traits.RealOnly {
			t.Errorf("%s acts on files, so it needs the trait RealOnly", kind)
		}
		if traits.Ends && !traits.Halts || (traits.Crashes || traits.Graceful) && !traits.Ends {
			t.Errorf("the row of %s: Crashes and Graceful need Ends, which needs Halts", kind)
		}
		if with := traits.PromisedWith; with != "" && faultkind.Of(with).Name == "" {
			t.Errorf("%s is promised with %s, which is no kind", kind, with)
		}
	}
	if kinds = append(kinds, nemesis.Asynchrony, drill.Kind); len(faultkind.All()) != len(kinds) {
		t.Errorf("%d kinds have traits, but nemesis has %v", len(faultkind.All()), kinds)
	}
}
