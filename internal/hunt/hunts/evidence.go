package hunts

import (
	"slices"
	"strings"

	"github.com/torture-harness/torture/internal/checker/extent"
)

// faultCounts say how often the seeds of a hunt had each kind of fault. Valid seeds count too.
type faultCounts struct {
	Seeds  int            `json:"seeds"`
	ByKind map[string]int `json:"by-kind,omitempty"`
}

// count adds a seed with these kinds of faults.
func (c *faultCounts) count(kinds []string) {
	one := faultCounts{Seeds: 1, ByKind: map[string]int{}}
	for _, kind := range kinds {
		one.ByKind[kind] = 1
	}
	c.add(one)
}

func (c *faultCounts) add(other faultCounts) {
	c.Seeds += other.Seeds
	for kind, seeds := range other.ByKind {
		if c.ByKind == nil {
			c.ByKind = map[string]int{}
		}
		c.ByKind[kind] += seeds
	}
}

// chanceMax limits the probability that a find names some kind of fault that has nothing to do with it.
const chanceMax = 0.01

// telling returns those of the kinds whose presence in all seeds of a find is no coincidence. seeds is the
// number of these seeds. A kind that nearly every seed of the hunt had tells nothing.
func (c faultCounts) telling(kinds []string, seeds int) []string {
	return slices.DeleteFunc(slices.Clone(kinds), func(kind string) bool {
		having := c.ByKind[kind]
		if having < seeds { // the counts of an older record lack these seeds
			return true
		}
		// This is Fisher's exact test, with Bonferroni's correction for the number of kinds.
		chance := float64(len(c.ByKind))
		for i := range seeds {
			chance *= float64(having-i) / float64(c.Seeds-i)
		}
		return chance > chanceMax
	})
}

// byFaults returns the lines that stand for e, the entry of a new find with these sightings. Different defects lose writes in
// the same shape, so a loss gets a line for each of its causes. Any other find gets the one line of e.
func (e Entry) byFaults(some []sighting, c faultCounts) string {
	loss := e.Shape == string(extent.Gaps) || e.Shape == string(extent.Tail) || e.Anomaly == "lost"
	causes := c.causes(some)
	if !loss || e.Under != nil || causes == nil || slices.ContainsFunc(some, func(s sighting) bool { return !e.matches(s.Symptom) }) {
		return e.String()
	}
	var lines []string
	for _, e.Under = range causes {
		lines = append(lines, e.String())
	}
	return strings.Join(sortedSet(lines), "\n")
}

// causes returns a few sets of kinds of faults, such that each sighting had all kinds of some set. It returns nil
// if a sighting has no suspects, since the hunt has then not seen that faults make a difference.
//
// The sighting with the fewest suspects says the most. Its most frequent suspect selects the sightings of the next
// set, which has the suspects that they share.
func (c faultCounts) causes(some []sighting) (sets [][]string) {
	some = slices.Clone(some)
	slices.SortStableFunc(some, func(a, b sighting) int { return len(c.suspects(a)) - len(c.suspects(b)) })
	having := func(kind string) []sighting {
		return slices.DeleteFunc(slices.Clone(some), func(s sighting) bool { return !slices.Contains(c.suspects(s), kind) })
	}
	for len(some) > 0 {
		set := c.suspects(some[0])
		if len(set) == 0 {
			return nil
		}
		for _, s := range having(slices.MaxFunc(set, func(a, b string) int { return seedsOf(having(a)) - seedsOf(having(b)) })) {
			set = common(set, c.suspects(s))
		}
		sets = append(sets, set)
		some = slices.DeleteFunc(some, func(s sighting) bool { return len(common(set, s.Faults)) == len(set) })
	}
	return sets
}

// suspects returns the kinds of faults that may have caused s. These are the kinds that its examination has left. Without one, they
// are those that preceded s, except the kinds that every seed of the hunt had.
func (c faultCounts) suspects(s sighting) []string {
	if e := s.Examination; e != nil && e.Total.Failed > 0 && e.Removed > 0 {
		return common(s.Faults, e.Kinds)
	}
	return slices.DeleteFunc(slices.Clone(s.Faults), func(kind string) bool { return c.ByKind[kind] >= c.Seeds })
}
