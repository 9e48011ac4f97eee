package story

import (
	"fmt"
	"strings"

	"github.com/torture-harness/torture/internal/fact"
	"github.com/torture-harness/torture/internal/plural"
	"github.com/torture-harness/torture/internal/record"
)

func breakerViolation(s *scene) string {
	window, counted := fact.Window.In(s.Facts)
	least, early := fact.OpensAt.In(s.Facts)
	if !counted || !early {
		return ""
	}
	opened := fmt.Sprintf("%s opened its circuit breaker %s, with %s among %s", s.actor(s.last), s.at(s.last),
		plural.Count(window.Failures, "failure"), plural.Count(window.Results, "recent result"))
	switch share := float64(window.Failures) / float64(max(window.Results, 1)); {
	case window.Results < least.Volume:
		return fmt.Sprintf("%s. Opening needs at least %d results", opened, least.Volume)
	case share <= least.Share:
		return fmt.Sprintf("%s. That is a share of %.3g, and opening needs more than %v", opened, share, least.Share)
	}
	return fmt.Sprintf("%s. The share had been above %v for less than the %v that opening needs", opened, least.Share, least.Sustain)
}

// breakerTrace follows the breaker of one node.
type breakerTrace struct {
	chronicle
	state   string
	probes  map[string]int  // the number of each trial call since the last change of state
	ended   map[string]bool // for each call, whether a result of it would be late
	results []int           // ops of results since the breaker closed
	counted int             // successes and failures while it was last closed
}

func breakerLeadUp(s *scene) []Sentence {
	var b breakerTrace
	start := func() { b = breakerTrace{chronicle: chronicle{scene: s}, state: "CLOSED", ended: map[string]bool{}} }
	start()
	for i, r := range s.records(s.last, record.BreakerState{}, record.BreakerCall{}, record.BreakerResult{}, restartRecord{}) {
		if s.node(i) != s.node(s.last) {
			continue
		}
		switch r := r.(type) {
		case restartRecord:
			start()
		case record.BreakerState:
			b.countResults()
			for id := range b.ended {
				b.ended[id] = true
			}
			b.state, b.probes = r.To, map[string]int{}
			b.add(i, "switched to %s", strings.ReplaceAll(strings.ToLower(r.To), "_", "-"))
		case record.BreakerCall:
			b.decision(i, r)
		case record.BreakerResult:
			b.result(i, r)
		}
	}
	b.countResults()
	var remarks []string
	if window, ok := fact.Window.In(s.Facts); ok && window.Results < b.counted {
		remarks = append(remarks, fmt.Sprintf("by then only the last %d of the %d results were recent enough to count", window.Results, b.counted))
	}
	return b.sentence("for the breaker", remarks...)
}

func (b *breakerTrace) decision(i int, r record.BreakerCall) {
	b.ended[r.ID] = false
	call := "a call"
	if b.proves(i) {
		call = "call " + r.ID
	}
	switch {
	case r.Decision != "admit":
		b.add(i, "rejected %s", call)
	case b.state == "HALF_OPEN":
		b.probes[r.ID] = len(b.probes) + 1
		b.add(i, "let probe %d pass", b.probes[r.ID])
	case b.state == "OPEN" || b.proves(i):
		b.add(i, "let %s pass", call)
	}
}

func (b *breakerTrace) result(i int, r record.BreakerResult) {
	outcome := "fail"
	if r.Ignored {
		outcome = "end with an ignored error (neither success nor failure, so its slot should be free again)"
	} else if r.OK {
		outcome = "succeed"
	}
	switch {
	case b.state == "CLOSED":
		b.results = append(b.results, i)
		return
	case b.state == "OPEN":
	case b.probes[r.ID] == 0:
		b.add(i, "got a late result of an earlier call (no probe)")
	case b.ended[r.ID]:
		b.add(i, "got a second result of probe %d", b.probes[r.ID])
	default:
		b.add(i, "saw probe %d %s", b.probes[r.ID], outcome)
	}
	b.ended[r.ID] = true
}

// countResults notes the results of a closed breaker as one event.
func (b *breakerTrace) countResults() {
	if len(b.results) == 0 {
		return
	}
	var failed, succeeded, late int
	for _, i := range b.results {
		r := decode[record.BreakerResult](b.h.Value(i))
		switch {
		case b.ended[r.ID]:
			late++
		case r.OK:
			succeeded++
		case !r.Ignored:
			failed++
		}
		b.ended[r.ID] = true
	}
	b.counted = failed + succeeded
	told := fmt.Sprintf("was closed and saw %d of %d calls fail", failed, b.counted)
	if late > 0 {
		told += fmt.Sprintf(" (late replies, which must not count: %d)", late)
	}
	b.add(b.results[0], "%s", told)
	b.events[len(b.events)-1].until, b.results = b.results[len(b.results)-1], nil
}
