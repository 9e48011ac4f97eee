package hunts

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/nemesis"
)

// Frequency counts the replays of one schedule.
type Frequency struct {
	Failed  int `json:"failed"`
	Replays int `json:"replays"`
}

// String returns a phrase such as "3 of 5 replays".
func (f Frequency) String() string {
	return fmt.Sprintf("%d of %s", f.Failed, plural.Count(f.Replays, "replay"))
}

// An Examination has the results of the replays of a failed run in containers. Most of its fields describe the smallest
// schedule that has failed.
type Examination struct {
	// Run is the directory of a failed run of that schedule. It is "" if no replay has failed.
	Run      string        `json:"run,omitempty"`
	Original bool          `json:"original,omitempty"` // Run is the examined run itself, since no smaller one has failed
	Faults   []string      `json:"faults,omitempty"`   // of that schedule, such as "kill of n2 (broker)"
	Kinds    []string      `json:"kinds,omitempty"`    // the kind of each element of Faults
	Removed  int           `json:"removed"`            // number of the run's other faults
	Minimal  bool          `json:"minimal"`            // the replays without any one of Faults have passed often enough
	Duration time.Duration `json:"duration,omitempty"` // of a whole replay, with the start of the cluster; 0: unknown

	// The frequencies leave out the replays that a smaller failure has cancelled. Failing replays may last longer, and
	// are then cancelled more often. So Before may be too low.
	Before   Frequency `json:"before"`             // the frequency with all faults up to the end of the damage
	After    Frequency `json:"after"`              // that of the smallest schedule, without the replay that accepted it
	Total    Frequency `json:"total,omitzero"`     // of the smallest one, with all its replays
	Control  Frequency `json:"control"`            // of a load without faults that lasts at least as long
	Replays  int       `json:"replays"`            // number of replays
	OldAlone Frequency `json:"old-alone,omitzero"` // for an upgrade: the frequency with the old version throughout; Replays leaves these out
	NewAlone Frequency `json:"new-alone,omitzero"` // the same with the new version
	Order    []string  `json:"order,omitempty"`    // the services in the order of their upgrades, if there were several
	Reversed Frequency `json:"reversed,omitzero"`  // the frequency with the opposite order; Replays leaves these out
	// SecondTries is the number of failed starts that were repeated. Replays leaves them out.
	SecondTries int `json:"second-tries,omitempty"`
}

// ShrunkRun returns the directory of the run that is smaller than the examined one, or "" if there is none.
func (e Examination) ShrunkRun() string {
	if e.Original {
		return ""
	}
	return e.Run
}

// faultsNamed is the number of faults that String lists.
const faultsNamed = 5

// String returns sentences that say which faults the failure needs, how often it repeats, and whether it shows without faults.
func (e Examination) String() string {
	var told []string
	switch {
	case e.Run != "":
		told = []string{e.needs(), e.rate()}
	case e.Before.Replays > 0:
		told = []string{fmt.Sprintf("It did not repeat in %s of its faults, but the original run proves it", plural.Count(e.Before.Replays, "replay"))}
	default:
		told = []string{"No replay of its faults had a clear result"}
	}
	if e.Control.Replays > 0 && e.Control.Failed == 0 {
		told = append(told, "The same load without faults did not show it in "+plural.Count(e.Control.Replays, "run"))
	}
	told = slices.Concat(told, e.versions(), e.order())
	if e.SecondTries > 0 {
		told = append(told, "A second try followed "+plural.Count(e.SecondTries, "failed start"))
	}
	return strings.Join(told, ". ") + "."
}

func (e Examination) needs() string {
	n := len(e.Faults)
	names := strings.Join(e.Faults[:min(n, faultsNamed)], ", ")
	if n > faultsNamed {
		names += fmt.Sprintf(", and %d more", n-faultsNamed)
	}
	all, open := fmt.Sprintf("all %d faults of the run", n), "each of them"
	if n == 1 {
		all, open = "the run's only fault", "that fault"
	}
	switch some := fmt.Sprintf("%d of its %s: %s", n, plural.Count(n+e.Removed, "fault"), names); {
	case n == 0:
		return "It shows without any fault"
	case e.Minimal && e.Removed == 0:
		return fmt.Sprintf("It needs %s: %s", all, names)
	case e.Minimal:
		return "It needs " + some
	case e.Removed == 0:
		return fmt.Sprintf("It shows with %s: %s. There were too few replays to tell whether it needs %s", all, names, open)
	case n == 1:
		return "It shows with " + some
	default:
		return "It shows with " + some + ". Fewer may suffice"
	}
}

func (e Examination) rate() string {
	total := cmp.Or(e.Total, Frequency{e.After.Failed + 1, e.After.Replays + 1}) // a record may have no total
	text := "That schedule reproduced it in " + total.String()
	if total.Replays == 1 {
		text = "That schedule reproduced it in one replay, and no further replay had a result"
	}
	if e.Duration > 0 {
		text += fmt.Sprintf(". A replay takes %v", e.Duration.Round(time.Second))
	}
	return text
}

// versions returns sentences about the replays on one version alone, or nil if the run had no upgrade. Passed ones point
// to the upgrade only if most replays with the upgrade have failed.
func (e Examination) versions() []string {
	old, next := e.OldAlone, e.NewAlone
	var counts []string
	if old.Replays > 0 {
		counts = append(counts, fmt.Sprintf("in %v on the old version alone", old))
	}
	if next.Replays > 0 {
		counts = append(counts, fmt.Sprintf("in %v on the new version alone", next))
	}
	if counts == nil && slices.Contains(e.Kinds, string(nemesis.Upgrade)) {
		return []string{"No replay on one version alone had a result, so the upgrade may or may not be its cause"}
	}
	if counts == nil {
		return nil
	}
	told := []string{"It showed " + strings.Join(counts, ", and ")}
	switch {
	case old.Failed > 0:
		return append(told, "So it does not need the upgrade")
	case next.Failed > 0:
		return append(told, "So the new version has it even without an upgrade")
	case len(counts) == 2 && e.mostlyFails():
		return append(told, "So the upgrade is its likely cause")
	}
	return append(told, "That is too little to tell whether the upgrade is its cause")
}

// mostlyFails reports whether most replays of the run's own upgrade have failed. Only then does a passed control say something.
func (e Examination) mostlyFails() bool {
	return 2*(e.Before.Failed+e.After.Failed) > e.Before.Replays+e.After.Replays
}

// order returns sentences about the replays with the services in reverse order. It returns nil if the upgrade
// had no order, or if the failure does not need the upgrade.
func (e Examination) order() []string {
	if e.Order == nil || e.OldAlone.Failed+e.NewAlone.Failed > 0 {
		return nil
	}
	order := strings.Join(e.Order, " before ")
	told := fmt.Sprintf("The run upgraded %s, and it showed in %v with the reverse order", order, e.Reversed)
	switch {
	case e.Reversed.Replays == 0:
		return []string{fmt.Sprintf("The run upgraded %s. No replay has shown whether that order matters", order)}
	case e.Reversed.Failed > 0:
		return []string{told, "So it does not depend on that order"}
	case e.mostlyFails():
		return []string{told, "So it probably depends on the order"}
	}
	return []string{told, "That is too little to tell whether the order matters"}
}

// moreTelling returns the examination with the smaller failed schedule, or else a. Either may be nil.
func moreTelling(a, b *Examination) *Examination {
	if a == nil || b != nil && b.Run != "" && (a.Run == "" || len(b.Faults) < len(a.Faults)) {
		return b
	}
	return a
}
