package hunts

import "slices"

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
