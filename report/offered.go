package report

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/histories/loadend"
	"github.com/torture-harness/torture/internal/histories/outage"
)

// Slow returns how many requests per second the clients of a run issued in its main phase. It reports
// whether that is more than 10 % below the rate of its manifest. Clients issue fewer requests if nodes
// respond slowly. A run with a schedule has a rate only if it tests a real system, the schedule has only
// faults, and a request has waited for a client.
func Slow(m store.Manifest, h histories.History) (rate float64, slow bool) {
	if !generated(m) || m.Rate <= 0 || m.TimeLimit <= 0 {
		return 0, false
	}
	cs := slices.Collect(h.Spans())
	waitedForClient := func(c histories.Span) bool { return h.Ext(c.Begin, gen.Arrival) != nil }
	onlyFaults := m.System && m.End == 0 && slices.ContainsFunc(cs, waitedForClient)
	if len(cs) == 0 || m.Schedule && !onlyFaults {
		return 0, false
	}
	requests := slices.IndexFunc(cs, func(c histories.Span) bool { return h.Final(c.Begin) || h.Ext(c.Begin, histories.Aftermath) != nil })
	if requests < 0 {
		requests = len(cs)
	}
	span := min(m.TimeLimit+m.Extension(h)-m.Quiet, time.Duration(h.Time(h.Len()-1)))
	if end, early := loadend.Of(h); early {
		span = min(span, end.At)
	}
	rate = float64(requests) / span.Seconds()
	return rate, rate <= 0.9*m.Rate
}

// shorter returns a sentence about the early end of the load, or "" if the load had its whole time.
func shorter(h histories.History) string {
	end, early := loadend.Of(h)
	if !early {
		return ""
	}
	return fmt.Sprintf("the hunt ended the load and the faults after %s, once the anomaly %s was certain", brief(end.At), plain(clip(end.Anomaly, 100)))
}

// startsPeriod is the length of the periods in which starts compares the load with the rate.
const startsPeriod = 2 * time.Second

// starts returns a sentence about the time in which the load fell because clients had to start, or "".
// The mean rate does not show that, since clients catch up afterwards.
func starts(m store.Manifest, h histories.History) string {
	if !m.System || len(m.Load) > 0 || m.Rate >= store.RateMax {
		return ""
	}
	type period struct {
		requests int
		waited   time.Duration // by all clients together
	}
	var periods []period
	at := func(t histories.Time) *period {
		i := int(max(t, 0).Duration() / startsPeriod)
		periods = append(periods, make([]period, max(0, i+1-len(periods)))...)
		return &periods[i]
	}
	for c := range h.Spans() {
		begin, wait := h.Time(c.Begin), time.Duration(0)
		if h.Final(c.Begin) || c.End == histories.Never || h.Time(c.End).Duration() > startsSpanMax {
			continue
		}
		at(begin).requests++
		_ = json.Unmarshal(h.Ext(c.End, outage.StartField), &wait) // most requests have not waited
		for end := min(begin.Add(wait), h.Time(c.End)); 0 <= begin && begin < end; {
			next := min(end, histories.Time(begin.Duration().Truncate(startsPeriod)+startsPeriod))
			at(begin).waited += (next - begin).Duration()
			begin = next
		}
	}
	var fell time.Duration
	requests := 0
	for _, p := range periods {
		mostlyStarting := p.waited >= time.Duration(m.Clients)*startsPeriod/2
		if mostlyStarting && p.waited > 0 && float64(p.requests) <= 0.75*m.Rate*startsPeriod.Seconds() {
			fell, requests = fell+startsPeriod, requests+p.requests
		}
	}
	if fell == 0 {
		return ""
	}
	return fmt.Sprintf("the load fell to %.0f/s for %s, while clients restarted after unknown outcomes: declare the client program stateless, or raise --clients",
		float64(requests)/fell.Seconds(), brief(fell))
}

// startsSpanMax limits the periods of a history with absurd times.
const startsSpanMax = 30 * 24 * time.Hour
