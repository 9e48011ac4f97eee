package campaign

import (
	"testing"
	"time"

	"github.com/torture-harness/torture/cli/internal/spec"
)

func TestExaminationTime(t *testing.T) {
	const minute = time.Minute
	for _, c := range []struct {
		name           string
		search         spec.Search
		finds          int
		searched, want time.Duration
	}{
		{"one find", spec.Search{}, 1, minute, 3 * minute},
		{"the rest of --for", spec.Search{For: 4 * minute}, 1, 3 * minute, minute},
		{"three minutes for each find", spec.Search{For: 60 * minute, KeepGoing: true}, 2, 54 * minute, 6 * minute},
		{"a quarter of --for", spec.Search{For: 8 * minute, KeepGoing: true}, 5, 6 * minute, 2 * minute},
		{"a quarter of a hunt whose seeds are used up", spec.Search{For: 60 * minute, KeepGoing: true}, 5, 3 * minute, minute},
		{"a quarter is too short for a replay", spec.Search{KeepGoing: true}, 1, minute, 0},
	} {
		campaign := Campaign{Spec: spec.Spec{Search: c.search}}
		if got := campaign.examinationTime(c.finds, c.searched); got != c.want {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
		}
	}
}
