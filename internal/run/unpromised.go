package run

import (
	"slices"

	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/internal/histories/targetkind"
	"github.com/torture-harness/torture/system"
)

// Unpromised returns the trial's faults under which a named real system guarantees nothing, such as
// "corrupt" or "power with --writeback strict". An anomaly under them need not be a defect. A user's own
// system has none, since the user claims each kind by naming it.
func (tr *Trial) Unpromised() []string { return tr.subject().unpromised() }

func (ownNodes) unpromised() []string { return nil }

func (s realSystem) unpromised() (faults []string) {
	t, m := s.tr.Target, s.tr.Manifest
	if !targetkind.Of(m).Promises {
		return nil
	}
	t.Faults = t.Offered()
	promised := Place{Kinds: s.tr.kinds}.Promised(t, m)
	for _, k := range s.tr.kinds {
		switch {
		case !slices.Contains(promised, k):
			faults = append(faults, string(k))
		case faultkind.DropsUnsynced(k) && t.Writebacks != nil && !slices.Contains(t.Writebacks, system.Writeback(m.Writeback)):
			faults = append(faults, string(k)+" with --writeback "+m.Writeback)
		}
	}
	return faults
}
