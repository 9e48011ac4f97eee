package conduct

import (
	"bytes"
	"encoding/json"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/histories/trace"
	"github.com/torture-harness/torture/internal/run"
)

// A tracing collects the messages and disk accesses of a run.
type tracing struct {
	ops    int // recorded so far
	events []trace.Event
}

// startTracing returns the tracing of a run. It stays empty unless c traces, and the world can.
func (c *Conductor) startTracing(world run.World) *tracing {
	t := new(tracing)
	if w, can := world.(interface{ Trace(func(trace.Event)) }); can && c.traces {
		w.Trace(func(e trace.Event) {
			if len(t.events) == 2*trace.EventsMax {
				t.events = append(t.events[:0], t.events[trace.EventsMax:]...)
			}
			e.Ops += t.ops
			t.events = append(t.events, e)
		})
	}
	return t
}

// saveTrace writes the last events to a run's directory. It writes no file for none.
func saveTrace(dir store.Dir, events []trace.Event) error {
	if len(events) == 0 {
		return nil
	}
	var lines bytes.Buffer
	encoder := json.NewEncoder(&lines)
	for _, e := range events[max(0, len(events)-trace.EventsMax):] {
		if err := encoder.Encode(e); err != nil {
			return err
		}
	}
	return dir.SaveFile(trace.FileName, lines.Bytes())
}
