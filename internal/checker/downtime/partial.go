package downtime

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/checker/refusal"
	"github.com/torture-harness/torture/internal/histories/variant"
)

// This file finds partial outages. A part is a class of requests, one key, or one operation on one key. Each part gets
// few requests, so a system that fails at random also has parts with several failures in a row. Such a streak is an outage
// only if the failures of its period stick to certain parts.

const (
	// oddsMin are the least odds against chance for a partial outage.
	oddsMin = 10_000
	// triesMax is the number of streaks of similar start and length that are tested in vain. It keeps the work for a
	// flaky system nearly linear.
	triesMax = 8
	// The load has moved on to other keys if a key gets no request for retiredGaps times their mean distance.
	retiredGaps = 5
	// A failure that closely follows one that has recovered may have recovered too, unseen. So it begins no outage
	// of several parts. strayShare is that distance, as a divisor of the shortest length that matters.
	strayShare = 4
	// largeMin is the least size in bytes from which values form a class.
	largeMin = 32
	// mostFailShare is the least share of failures beside total outages that only result from an outage of most parts.
	mostFailShare = 1.0 / 3
)

// A use is a request with the names of its parts.
type use struct {
	*request
	parts []string
	ids   []int // their numbers in a survey
}

// partialOutages returns the partial outages that no other outage covers. total has the other outages.
func (o Options) partialOutages(h histories.History, requests []request, total []Outage, shortest time.Duration) []Outage {
	first := slices.IndexFunc(requests, func(r request) bool { return r.outcome == succeeded })
	if first < 0 || !slices.ContainsFunc(requests, request.unserved) {
		return nil
	}
	var byKind, bySize, byKey []use
	byKeyOf := map[string][]use{} // for each operation
	for i := first; i < len(requests); i++ {
		r := &requests[i]
		if o.showsNoPart(h, *r) {
			continue
		}
		keys := kinds.Keys(r.f, h.Key(r.begin), h.Value(r.begin), r.write)
		if r.f == "watch" && r.begin < r.end && refusal.StreamOf(h, r.begin) == refusal.AnyKey {
			keys = []string{refusal.AnyKey}
		}
		byKind, byKey = append(byKind, use{request: r, parts: kindsOfRequest(h, *r, keys)}), append(byKey, use{request: r, parts: keys})
		byKeyOf[r.f] = append(byKeyOf[r.f], use{request: r, parts: keys})
		if r.write {
			bySize = append(bySize, use{request: r, parts: sizesReached(h, r.begin)})
		}
	}
	all := slices.Clone(total)
	add := func(uses []use, format string) {
		all = surveyOf(uses, total).outages(all, shortest, func(part string) string { return fmt.Sprintf(format, strings.Trim(part, `"`)) })
	}
	add(byKind, "%s")
	add(byKey, "key %.80s")
	add(bySize, "%s")
	for _, f := range slices.Sorted(maps.Keys(byKeyOf)) {
		add(byKeyOf[f], strings.ReplaceAll(f, "%", "%%")+" of key %.80s")
	}
	return all[len(total):]
}

// showsNoPart reports whether r says nothing about its parts. In a user's workload, the state of a key may call for any
// error. An idle watch shows no service, unlike other refusals.
func (o Options) showsNoPart(h histories.History, r request) bool {
	return o.Undeclared && r.outcome == failed && h.Type(r.end) == histories.Fail || r.f == "watch" && r.outcome == refused
}

// kindsOfRequest returns the name of r, and further names for a write with several keys or with certain kinds of steps.
func kindsOfRequest(h histories.History, r request, keys []string) []string {
	names := []string{r.f}
	if r.write && len(keys) > 1 {
		names = append(names, r.f+" of several keys")
	}
	var steps []string
	if value := h.Value(r.begin); r.write && bytes.HasPrefix(value, []byte(`[["`)) {
		jsontext.Elements(value, func(step []byte) {
			part, _ := jsontext.Parts(step)
			steps = append(steps, fmt.Sprintf("%.20s", bytes.Trim(part[0], `"`)))
		})
		slices.Sort(steps)
		names = append(names, r.f+" with "+strings.Join(slices.Compact(steps), " and "))
	}
	return names
}

// sizesReached returns a name for each power of two that the size of some padded value of the invocation i reaches.
func sizesReached(h histories.History, i int) (names []string) {
	largest := kinds.LargestSize(h.Ext(i, variant.SizesField))
	for size := int64(largeMin); size <= largest && size > 0; size *= 2 {
		names = append(names, fmt.Sprintf("values from %d bytes on", size))
	}
	return names
}
