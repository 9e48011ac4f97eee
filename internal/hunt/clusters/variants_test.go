package clusters

import (
	"slices"
	"testing"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/hunt"
	"github.com/torture-harness/torture/internal/hunt/hunts"
	"github.com/torture-harness/torture/internal/results/conduct"
)

func TestCoverageNamesEachLackingVariantOnce(t *testing.T) {
	q := NewQueue(&Plan{}, hunts.Share{})
	for _, lacking := range [][]string{{"large-values", "deletes"}, nil, {"deletes"}} {
		q.Done(hunt.Seed{}, &conduct.Outcome{Manifest: store.Manifest{VariantsLacking: lacking}})
	}
	if got := q.Coverage().VariantsLacking; !slices.Equal(got, []string{"deletes", "large-values"}) {
		t.Errorf("got %q", got)
	}
}
