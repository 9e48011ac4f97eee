package hunts

import "slices"

// This file reads the records of earlier revisions. Up to 602fde86, the kind nonlinearizable included the reads of values
// that nobody wrote. An entry for such a find must not exclude these reads, or it may not match its own find.

// splitsKinds reports whether r certainly gives those reads a kind of their own. The records of 102eb9db do so,
// but lack the field SplitsKinds. Most of them have another trace of that revision.
func (r *record) splitsKinds() bool {
	hasLaterField := func(s sighting) bool {
		return s.Former != "" || s.FormerCause != "" || s.Shape != "" || s.Service != "" || s.Examination != nil
	}
	// Soaks came with 602fde86, and only those of 102eb9db lack this test case.
	lacksService := r.Settings.Soak && !slices.Contains(r.Settings.Guarantees, "service")
	return r.SplitsKinds || lacksService || r.NeverRan != nil || r.Declare != nil || slices.ContainsFunc(r.Sightings, hasLaterField)
}

// markFormerKinds marks the sightings of the records, unless one of the same build splits kinds.
func markFormerKinds(records []*record) {
	splits := map[string]bool{}
	for _, r := range records {
		splits[r.Build] = splits[r.Build] || r.splitsKinds()
	}
	for _, r := range records {
		for i := range r.Sightings {
			r.Sightings[i].formerKinds = !splits[r.Build]
		}
	}
}
