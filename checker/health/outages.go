package health

import (
	"fmt"
	"slices"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/histories/outage"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// An outageTally describes the faults of one kind that took a whole service away from an application.
type outageTally struct {
	services  []string
	requests  int // that were in progress during these faults
	successes int // after the last of these faults
}

// outages returns the tally of the faults, which have one kind. A fault counts only if it was verified
// and cured, and if it met a request.
func (s *stats) outages(h histories.History, faults timeline.Faults) (t outageTally) {
	app := outage.Application{Entry: s.o.Serving, Dependencies: s.o.Dependencies}
	met, lastCure := map[int]bool{}, -1 // met has invocations
	for _, v := range faults {
		services := app.TakenAway(outage.Decode(v.Value))
		if !v.Verified || !v.CuredWell || services == nil {
			continue
		}
		requests := requestsDuring(h, v)
		if requests == nil {
			continue
		}
		for _, i := range requests {
			met[i] = true
		}
		t.services, lastCure = append(t.services, services...), max(lastCure, v.Cure)
	}
	if lastCure < 0 {
		return outageTally{}
	}
	slices.Sort(t.services)
	return outageTally{slices.Compact(t.services), len(met), s.between(lastCure, h.Len())}
}

// requestsDuring returns the invocations of the requests that were in progress while v was in force.
func requestsDuring(h histories.History, v timeline.Fault) (invocations []int) {
	for c := range h.Spans() {
		if v.Certainly.Overlaps(c.Begin, c.End) {
			invocations = append(invocations, c.Begin)
		}
	}
	return invocations
}

// describe returns a phrase about the faults, which have that kind. It avoids the word "outage", since
// a service may answer every request under a fault such as delay.
func (t outageTally) describe(kind string) string {
	return fmt.Sprintf("%s faults on %s: %s ran during these faults, and %s succeeded after the last one",
		kind, plural.List(t.services, "and"), plural.Count(t.requests, "request"), plural.Count(t.successes, "request"))
}
