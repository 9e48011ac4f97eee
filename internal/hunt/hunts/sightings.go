package hunts

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/checker/reason"
	"github.com/torture-harness/torture/internal/hunt"
)

// A sighting counts the seeds that have one symptom, with the same kinds of faults and the same first anomaly.
type sighting struct {
	hunt.Symptom
	Seeds int `json:"seeds"`
	Example
	Examination *Examination `json:"examination,omitempty"` // of its find, if one of its seeds was examined
}

// An Example is one of the seeds with a symptom.
type Example struct {
	Seed   uint64 `json:"seed"`             // the seed of an example
	Run    string `json:"run,omitempty"`    // its directory, if it was kept
	Repeat string `json:"repeat,omitempty"` // the command that repeats it
	System string `json:"system,omitempty"` // the nodes and settings that it drew for a real system, in words

	Workload string `json:"workload,omitempty"` // its workload, unless that is the hunt's first
}

// sightings has the sightings of a hunt, by their symptoms. Its size does not grow with the number of seeds.
type sightings map[symptomKey]sighting

// A symptomKey has all fields of a symptom but its sentence, and those of the symptom that it follows.
type symptomKey struct{ own, first [5]string }

func keyOf(s hunt.Symptom) symptomKey {
	key := symptomKey{own: [5]string{s.Anomaly, s.Cause, strings.Join(s.Faults, ","), s.Shape, s.Service}}
	if s.Follows != nil {
		key.first = keyOf(*s.Follows).own
	}
	return key
}

// add adds s, and reports whether its symptom is a new one. The example is the lowest seed with a
// run, or else the lowest one.
func (all sightings) add(s sighting) (first bool) {
	old, seen := all[keyOf(s.Symptom)]
	seeds, examination := s.Seeds+old.Seeds, moreTelling(old.Examination, s.Examination)
	if seen && cmp.Or(keptFirst(old.Example, s.Example), cmp.Compare(old.Seed, s.Seed)) < 0 {
		s = old
	}
	s.Seeds, s.Examination = seeds, examination
	all[keyOf(s.Symptom)] = s
	return !seen
}

// keptFirst orders examples with a run before those without one.
func keptFirst(a, b Example) int { return min(len(b.Run), 1) - min(len(a.Run), 1) }

// sorted returns the sightings by anomaly and cause. Within these, first anomalies precede the others, and
// fewer kinds of faults precede more.
func (all sightings) sorted() []sighting {
	return slices.SortedFunc(maps.Values(all), func(a, b sighting) int {
		keyOfA, keyOfB := keyOf(a.Symptom), keyOf(b.Symptom)
		firstOfA, firstOfB := keyOfA.first, keyOfB.first
		return cmp.Or(cmp.Compare(a.Anomaly, b.Anomaly), cmp.Compare(a.Cause, b.Cause), cmp.Compare(firstOfA[0], firstOfB[0]),
			len(a.Faults)-len(b.Faults), b.Seeds-a.Seeds, slices.Compare(a.Faults, b.Faults), slices.Compare(firstOfA[:], firstOfB[:]), slices.Compare(keyOfA.own[:], keyOfB.own[:]))
	})
}

// absent returns the lines of the entries that match no sighting.
func (all sightings) absent(known Known) (lines []string) {
	seen := all.sorted()
	for _, e := range known {
		if !e.matchesAny(seen) && !slices.Contains(lines, e.String()) {
			lines = append(lines, e.String())
		}
	}
	return lines
}

func (e Entry) matchesAny(some []sighting) bool {
	return slices.ContainsFunc(some, func(s sighting) bool { return e.matches(s.Symptom) })
}

// spellingNote returns a note about the consequences that may be mistyped in the entries that match the sightings
// of a group, or "". seen are the sightings of the whole hunt.
func spellingNote(known Known, ofGroup, seen []sighting) string {
	var listed []string
	for _, e := range known {
		if e.matchesAny(ofGroup) {
			listed = append(listed, e.With...)
		}
	}
	suspects := slices.DeleteFunc(sortedSet(listed), func(kind string) bool {
		return kinds.Declared(kind) || kind == reason.Standstill || slices.ContainsFunc(seen, func(s sighting) bool { return s.Anomaly == kind })
	})
	switch len(suspects) {
	case 0:
		return ""
	case 1:
		return "no seed had " + suspects[0] + ", and no checker of torture reports it: check its spelling"
	}
	return "no seed had " + plural.List(suspects, "or") + ", and no checker of torture reports them: check their spelling"
}
