package idempotency

import (
	"cmp"
	"slices"

	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/histories"
)

// ledgers compares what clients read of the ledger with their requests.
func (c *history) ledgers() {
	slices.SortStableFunc(c.reads, func(a, b ledger) int { return a.End - b.End })
	seen := map[string]bool{} // anomalies that an earlier read has shown, by kind and key
	var longest []int
	for i, l := range c.reads {
		c.changed(i, longest)
		best := i
		if i > 0 && len(l.entries) <= len(c.reads[longest[i-1]].entries) {
			best = longest[i-1]
		}
		longest = append(longest, best)
		times, payloads := map[string]int{}, map[[2]string]bool{}
		for _, e := range l.entries {
			times[e.key]++
			payloads[[2]string{e.key, e.payload}] = true
			if times[e.key] == 1 {
				c.entry(l, e, seen)
			} else if !seen["wrong/"+e.key] && c.wrong(l, e) {
				seen["wrong/"+e.key] = true
			}
		}
		for _, k := range c.order {
			if n := times[k.name]; n > 1 && !seen["twice/"+k.name] && c.reportRepeated(l, k, n) {
				seen["twice/"+k.name] = true
			}
			c.lost(l, k, times[k.name], payloads, seen)
		}
	}
}

// changed compares read i of the ledger with those before it. Effects are only added to the
// ledger, at its end. The argument longest has the longest of the first reads, for each number
// of them.
func (c *history) changed(i int, longest []int) {
	if i == 0 {
		return
	}
	same := func(a, b entry) bool { return a.key == b.key && a.payload == b.payload && a.id == b.id }
	a, b := c.reads[longest[i-1]], c.reads[i]
	n := min(len(a.entries), len(b.entries))
	if k := 0; !slices.EqualFunc(a.entries[:n], b.entries[:n], same) {
		for same(a.entries[k], b.entries[k]) {
			k++
		}
		c.With(keyIs(a.entries[k].key)).
			Addf("ledger-changed", []int{a.End, b.End}, "entry %d of the ledger is %s in op %d, and %s in op %d", k+1, display.Name(a.entries[k].key), a.End, display.Name(b.entries[k].key), b.End)
		return
	}
	over, _ := slices.BinarySearchFunc(c.reads[:i], b.Begin, func(l ledger, begin int) int { return cmp.Compare(l.End, begin) })
	if over == 0 {
		return
	}
	if a = c.reads[longest[over-1]]; len(b.entries) < len(a.entries) {
		c.Addf("ledger-changed", []int{a.End, b.End}, "the ledger has %d entries in op %d, but only %d later in op %d", len(a.entries), a.End, len(b.entries), b.End)
	}
}

// entry judges the first effect of a key in the ledger.
func (c *history) entry(l ledger, e entry, seen map[string]bool) {
	k := c.keys[e.key]
	if k == nil || len(k.requests) == 0 || k.requests[0].Begin > l.End {
		if !seen["nowhere/"+e.key] {
			c.With(keyIs(e.key)).
				Addf("effect-from-nowhere", []int{l.End}, "the ledger has %s in op %d, but no client had requested it", display.Name(e.key), l.End)
		}
		seen["nowhere/"+e.key] = true
		return
	}
	if !seen["wrong/"+e.key] && c.wrong(l, e) {
		seen["wrong/"+e.key] = true
	}
	if len(k.done) == 0 && !seen["failed/"+e.key] {
		seen["failed/"+e.key] = true
		c.failed(k, l.End)
	}
}

// wrong reports an effect that differs from all requests with its key.
func (c *history) wrong(l ledger, e entry) bool {
	k := c.keys[e.key]
	if k == nil || e.payload == "" || len(k.requests) == 0 || k.requests[0].Begin > l.End || slices.ContainsFunc(k.requests, func(r request) bool { return r.payload == e.payload }) {
		return false
	}
	r := k.requests[0]
	c.With(keyIs(e.key)).
		Addf("wrong-effect", []int{r.Begin, l.End}, "%s: the ledger has %s from %s to %s in op %d, but the client had requested another transfer in op %d", display.Name(e.key), e.amount, display.Name(string(e.from)), display.Name(string(e.to)), l.End, r.Begin)
	return true
}

// reportRepeated adds an anomaly for a key that is in the ledger l n times, and reports whether
// it did. If the service has recorded as many effects, these records are judged instead.
func (c *history) reportRepeated(l ledger, k *key, n int) (reported bool) {
	if len(k.requests) == 0 {
		return false
	}
	if known, _ := slices.BinarySearch(k.done, l.End); c.recorded && n > known {
		c.With(keyIs(k.name)).
			Addf("duplicate-effect", []int{l.End}, "%s is in the ledger %d times in op %d, but the service has recorded only %d of its effects", display.Name(k.name), n, l.End, known)
		return true
	} else if c.recorded {
		return false
	}
	last := slices.MaxFunc(k.requests, func(a, b request) int { return cmp.Compare(a.End, b.End) })
	kind, format := "duplicate-effect", "%s is in the ledger %d times in op %d. The first request was op %d"
	if c.forgotten(k, k.requests[0].Begin, min(last.End, l.End)) {
		kind, format = "duplicate-after-retention", format+", and the service may have forgotten the key since then"
	}
	c.With(keyIs(k.name)).Addf(kind, []int{k.requests[0].Begin, l.End}, format, display.Name(k.name), n, l.End, k.requests[0].Begin)
	return true
}

// lost reports successful requests without an effect in a later read of the ledger.
func (c *history) lost(l ledger, k *key, times int, payloads map[[2]string]bool, seen map[string]bool) {
	for _, r := range k.requests {
		if r.Outcome != histories.OK || r.End >= l.Begin || payloads[[2]string{k.name, r.payload}] || payloads[[2]string{k.name, ""}] {
			continue
		}
		kind, format := "lost-acknowledged-effect", "the client was told in op %d that %s had succeeded, but the ledger in op %d does not have it"
		if times > 0 {
			kind, format = "payload-mismatch-accepted", "the client was told in op %d that %s had succeeded, but the ledger in op %d has another transfer with that key"
		}
		if !seen[kind+k.name] {
			c.With(keyIs(k.name)).Addf(kind, []int{r.End, l.End}, format, r.End, display.Name(k.name), l.End)
		}
		seen[kind+k.name] = true
	}
}
