package txn

import (
	"slices"
)

// cases collects anomalies. It keeps the earliest of each kind and counts the others, and
// puts off their explanation: a broken database may have millions.
type cases struct {
	most   int      // number of anomalies of one kind to keep
	kinds  []string // in the order in which they were found
	byKind map[string]*kindCases
}

type kindCases struct {
	count int
	kept  []pending // ascending by last
}

// pending is an anomaly that is not explained yet.
type pending struct {
	last int32 // its last op
	tell func(*proof)
}

func (c *cases) add(kind string, last int32, tell func(*proof)) {
	k := c.byKind[kind]
	if k == nil {
		if c.byKind == nil {
			c.byKind = map[string]*kindCases{}
		}
		k = &kindCases{}
		c.kinds, c.byKind[kind] = append(c.kinds, kind), k
	}
	k.count++
	i := len(k.kept)
	for i > 0 && k.kept[i-1].last > last {
		i--
	}
	if i < c.most {
		k.kept = slices.Insert(k.kept[:min(len(k.kept), c.most-1)], i, pending{last, tell})
	}
}

func (c *cases) merge(other *cases) {
	for _, kind := range other.kinds {
		k := other.byKind[kind]
		for _, p := range k.kept {
			c.add(kind, p.last, p.tell)
		}
		c.byKind[kind].count += k.count - len(k.kept)
	}
}

// has reports whether a kind was found for which f is true.
func (c *cases) has(f func(kind string) bool) bool { return slices.ContainsFunc(c.kinds, f) }
