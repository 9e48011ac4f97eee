package idempotency

import (
	"cmp"
	"slices"

	"github.com/torture-harness/torture/checker/internal/display"
)

// ids reports two transfers with the same ID: in the ledger, or by the replies to requests with
// different keys.
func (c *history) ids() {
	seen := map[string]bool{}
	for _, l := range c.reads {
		first := map[string]int{}
		for i, e := range l.entries {
			if e.id == "" {
				continue
			}
			if k, known := first[e.id]; known && !seen[e.id] {
				seen[e.id] = true
				c.With(keyIs(l.entries[k].key)).
					Addf("id-reused", []int{l.End}, "entries %d and %d of the ledger in op %d are different transfers, %s and %s, with the same ID %s", k+1, i+1, l.End, display.Name(l.entries[k].key), display.Name(e.key), display.Name(e.id))
			} else if !known {
				first[e.id] = i
			}
		}
	}
	c.repliedIDs(seen)
}

// repliedIDs reports IDs of two transfers in replies, unless they are in seen.
func (c *history) repliedIDs(seen map[string]bool) {
	type told struct {
		request
		key *key
	}
	var all []told
	for _, k := range c.order {
		for _, r := range k.requests {
			if r.id != "" {
				all = append(all, told{r, k})
			}
		}
	}
	slices.SortFunc(all, func(a, b told) int { return cmp.Compare(a.End, b.End) })
	first := map[string]told{}
	for _, t := range all {
		if a, known := first[t.id]; !known {
			first[t.id] = t
		} else if a.key != t.key && !seen[t.id] {
			seen[t.id] = true
			c.With(keyIs(a.key.name)).
				Addf("id-reused", []int{a.End, t.End}, "the replies in op %d and in op %d have the same ID %s, but belong to different transfers, %s and %s", a.End, t.End, display.Name(t.id), display.Name(a.key.name), display.Name(t.key.name))
		}
	}
}
