package realsystem

import (
	"errors"
	"fmt"
	"slices"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/nemesis"
)

// clockFaults returns the faults of clocks that a script injects.
func clockFaults(script []histories.Op) (all []nemesis.Fault) {
	for _, op := range script {
		if !op.Process.Nemesis() || op.F != histories.Inject {
			continue
		}
		if f, err := nemesis.Decode(op); err == nil && faultkind.Skews(f.Kind) {
			all = append(all, f)
		}
	}
	return all
}

// ShiftsClocks reports whether a run with these kinds of faults and this script may shift a clock.
func ShiftsClocks(kinds []string, script []histories.Op) bool {
	return slices.ContainsFunc(kinds, faultkind.Skews) || len(clockFaults(script)) > 0
}

// CheckClocks returns an error for each fault of the script that the clock of a real system cannot have.
func CheckClocks(script []histories.Op) error {
	var errs []error
	for _, f := range clockFaults(script) {
		if f.Params.Shape != "jump" {
			errs = append(errs, fmt.Errorf("fault %s: the clock of a real system cannot %s. Use params.shape jump, with an offset", f.ID, f.Params.Shape))
		}
	}
	return errors.Join(errs...)
}
