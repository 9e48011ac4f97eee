package hunts

import (
	"slices"

	"github.com/torture-harness/torture/internal/hunt"
	"github.com/torture-harness/torture/internal/nemesis/drill"
)

// WithoutDrillCommands returns a copy of r for others to read. If r is a hunt of drills, its command lines and errors
// lack the commands and their output. Run and Shrunk stay as they are.
func (r Result) WithoutDrillCommands() Result {
	if !r.Settings.Drills {
		return r
	}
	line := drill.OmitInCommandLine
	reason := func(r hunt.Reason) hunt.Reason {
		r.Why, r.Repeat = drill.OmitInError(r.Why), line(r.Repeat)
		return r
	}
	t := *r.Tally
	for _, reasons := range []*[]hunt.Reason{&t.WhyFailed, &t.WhyUnknown, &t.WhyVacuous, &t.WhyUnproven, &t.WhySecondTry} {
		*reasons = changed(*reasons, reason)
	}
	for _, faults := range []*[]hunt.FaultTally{&t.ByFault, &t.VacuousFaults} {
		*faults = changed(*faults, func(f hunt.FaultTally) hunt.FaultTally {
			f.Example = reason(f.Example)
			return f
		})
	}
	t.Found = changed(t.Found, func(s hunt.Seed) hunt.Seed {
		s.Error, s.Repeat = drill.OmitInError(s.Error), line(s.Repeat)
		return s
	})
	r.Groups = changed(r.Groups, func(g Group) Group {
		g.Repeat = line(g.Repeat)
		return g
	})
	r.Tally, r.Settings.Command, r.StalledRepeat = &t, line(r.Settings.Command), line(r.StalledRepeat)
	return r
}

// changed returns a copy of all, with the result of change in place of each element.
func changed[T any](all []T, change func(T) T) []T {
	all = slices.Clone(all)
	for i := range all {
		all[i] = change(all[i])
	}
	return all
}
