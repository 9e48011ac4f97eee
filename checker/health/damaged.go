package health

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/torture-harness/torture/internal/histories/corruption"
	"github.com/torture-harness/torture/internal/histories/faultkind"
)

// excusedKind reports whether faults of a kind may have been too few because a damaged node stayed
// down, and so used up the budget. It then notes that the kind was not tested.
func (s *stats) excusedKind(kind string, damaged corruption.Accounts) bool {
	down := slices.DeleteFunc(slices.Sorted(maps.Keys(damaged)), func(node string) bool { return !damaged[node].Down })
	traits := faultkind.Of(kind)
	if len(down) == 0 || !traits.Disables() || traits.Damages {
		return false
	}
	s.Skipped(fmt.Sprintf("%s faults: too few, since %s stayed down with a damaged file and counted against the budget", kind, strings.Join(down, ", ")))
	return true
}
