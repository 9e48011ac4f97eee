package health

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// A firing counts the events of one trigger, and the verified faults that fell on one.
type firing struct {
	Events int `json:"events"`
	Faults int `json:"faults"`
	// Latency is the median time from an event until its fault was in force. The simulator has none.
	Latency time.Duration `json:"latency-ns,omitempty"`
}

// triggers counts the events of each trigger, and reports a trigger on whose events no fault fell.
func (s *stats) triggers(h histories.History) {
	all := map[string]firing{}
	for _, trigger := range s.o.Triggers {
		f := firingOf(h, s.line.Faults, trigger)
		all[trigger] = f
		on, _, _ := strings.Cut(trigger, ":")
		events := plural.Count(f.Events, "event") + " of the trigger " + trigger
		switch {
		case f.Events == 0:
			s.With(fact.Events.Is(0)).Emptyf("trigger-not-fired:"+on, "no event of the trigger %s occurred", trigger)
		case f.Faults == 0:
			s.With(fact.Events.Is(f.Events)).Emptyf("trigger-not-fired:"+on, "%s occurred, but no verified fault fell on one", events)
		case f.Latency == 0:
			s.Looked(fmt.Sprintf("%s, and %s injected at such an event", events, plural.Count(f.Faults, "fault")))
		default:
			s.Looked(fmt.Sprintf("%s, and %s injected at such an event (median latency %v)", events, plural.Count(f.Faults, "fault"), f.Latency.Round(time.Millisecond)))
		}
	}
	if len(all) > 0 {
		s.Stats["triggers"] = all
	}
}

// firingOf counts the events of a trigger in h. A fault has fallen on one only if h has the event at
// the node and the time that the fault names.
func firingOf(h histories.History, faults timeline.Faults, trigger string) (f firing) {
	type event struct {
		node string
		at   histories.Time
	}
	events := map[event]bool{}
	for i := range h.Len() {
		if h.Process(i) != histories.World || h.F(i) != histories.TriggerRecord {
			continue
		}
		if e, err := histories.Decode[histories.Trigger](h.At(i)); err == nil && e.On == trigger {
			events[event{h.Node(i), h.Time(i)}] = true
			f.Events++
		}
	}
	var latencies []time.Duration
	for _, v := range faults {
		var fault struct {
			Params struct {
				Trigger struct {
					Node string
					Late histories.Duration
				}
			}
		}
		var evidence struct{ Latency histories.Duration }
		if !v.Verified || json.Unmarshal(v.Value, &fault) != nil || json.Unmarshal(h.Value(v.InForce), &evidence) != nil {
			continue
		}
		if t := fault.Params.Trigger; events[event{t.Node, h.Time(v.Inject).Add(-time.Duration(t.Late))}] {
			latencies = append(latencies, time.Duration(evidence.Latency))
		}
	}
	if f.Faults = len(latencies); f.Faults > 0 {
		slices.Sort(latencies)
		f.Latency = latencies[f.Faults/2]
	}
	return f
}
