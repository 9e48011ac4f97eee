package idempotency

import (
	"slices"
	"time"

	"github.com/torture-harness/torture/checker/internal/display"
)

// unclaimed compares request r, which was refused as in progress, with the records of the node that
// stores the claims. It reports whether it found an anomaly.
//
// A claim ages while that node runs, even if the server that made it is down or cut off.
func (c *history) unclaimed(k *key, r request) bool {
	n, _ := slices.BinarySearch(k.claimed, r.End)
	if n == 0 {
		return false
	}
	claim, name := k.claimed[n-1], display.Name(k.name)
	if d, _ := slices.BinarySearch(k.done, claim); d < len(k.done) && k.done[d] < r.Begin {
		c.With(keyIs(k.name)).
			Addf("false-progress", []int{k.done[d], r.End}, "%s: the request was refused in op %d, as if another one with the key were in progress, but that had finished in op %d", name, r.End, k.done[d])
		return true
	}
	since := max(claim, c.outagesOf(c.h.Process(claim)).Last(r.End))
	age := (c.h.Time(r.Begin) - c.h.Time(since)).Duration()
	if c.o.Takeover == 0 || since > r.Begin || age <= c.o.Takeover+c.o.Takeover/10 { // a record comes a moment after its write
		return false
	}
	c.With(keyIs(k.name)).
		Addf("stuck-in-progress", []int{claim, r.End}, "%s: the request was refused in op %d, as if another one were in progress, but the claim of op %d was %v old", name, r.End, claim, age.Round(time.Millisecond))
	return true
}
