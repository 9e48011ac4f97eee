package hunt

import (
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
)

// vacuousSeedsMin is the least number of seeds from which a hunt concludes that a kind of fault makes its runs vacuous.
const vacuousSeedsMin = 3

// A FaultTally counts the seeds that drew one kind of fault. A seed counts even if its run never injected or verified that fault.
type FaultTally struct {
	Kind    string `json:"kind"`              // the kind of fault
	Seeds   int    `json:"seeds"`             // number of seeds that had it
	Vacuous int    `json:"vacuous,omitempty"` // number of vacuous ones among them
	// Example is the lowest vacuous seed. It is set only if all seeds are vacuous.
	Example Reason `json:"example,omitzero"`
	Run     string `json:"run,omitempty"` // the directory of Example, if it was kept
}

// String returns the reason why a hunt is vacuous, for an element of Tally.VacuousFaults.
func (f FaultTally) String() string {
	return fmt.Sprintf("all %d seeds with %s faults are vacuous, such as %s", f.Seeds, f.Kind, f.Example)
}

// Remedy returns the ways in which a hunt can pass, for an element of Tally.VacuousFaults.
func (f FaultTally) Remedy() string {
	return fmt.Sprintf("repeat seed %d, and give the hunt the change that its run advises, such as a longer --time-limit. Or leave %s out of --nemesis", f.Example.Seed, f.Kind)
}

// countFaults counts a seed for each of its kinds of faults.
func (t *Tally) countFaults(s Seed) {
	one := FaultTally{Seeds: 1}
	if s.Error == "" && s.Verdict == checker.Vacuous {
		one.Vacuous, one.Example, one.Run = 1, Reason{s.Seed, s.Why, s.Repeat}, s.Run
	}
	for _, one.Kind = range slices.Compact(slices.Sorted(slices.Values(s.Manifest.Nemesis))) {
		t.addFault(one)
	}
}

// addFault adds the counts of further seeds to ByFault.
func (t *Tally) addFault(more FaultTally) {
	i, counted := slices.BinarySearchFunc(t.ByFault, more.Kind, func(f FaultTally, kind string) int { return strings.Compare(f.Kind, kind) })
	if !counted {
		t.ByFault = slices.Insert(t.ByFault, i, more)
		return
	}
	f := &t.ByFault[i]
	f.Seeds, f.Vacuous = f.Seeds+more.Seeds, f.Vacuous+more.Vacuous
	if f.Vacuous < f.Seeds {
		f.Example, f.Run = Reason{}, ""
	} else if more.Example.Seed < f.Example.Seed {
		f.Example, f.Run = more.Example, more.Run
	}
}

// vacuousFaults returns the kinds of faults that enough seeds had, all of which are vacuous.
func (t *Tally) vacuousFaults() (all []FaultTally) {
	for _, f := range t.ByFault {
		if f.Seeds >= vacuousSeedsMin && f.Vacuous == f.Seeds {
			all = append(all, f)
		}
	}
	return all
}
