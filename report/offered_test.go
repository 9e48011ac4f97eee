package report

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/histories/outage"
)

// fallingLoad returns 10 s of one client's requests. They take 100 ms until 4 s, and then a second, of which
// the client's start takes the given part.
func fallingLoad(t *testing.T, start time.Duration) histories.History {
	var b histories.Builder
	for now := histories.Time(0); now.Duration() < 10*time.Second; {
		begin, took := histories.Op{Type: histories.Invoke, Time: now, F: "add"}, 100*time.Millisecond
		end := begin
		if now.Duration() >= 4*time.Second {
			took = time.Second
			begin.Ext = map[string]json.RawMessage{gen.Arrival: histories.Encode(1)}
			end.Ext = map[string]json.RawMessage{outage.StartField: histories.Encode(start)}
		}
		now = now.Add(took)
		end.Type, end.Time = histories.OK, now
		if b.Add(begin) != nil || b.Add(end) != nil {
			t.Fatal("the history is malformed")
		}
	}
	return b.History()
}

func TestFallingLoadIsReported(t *testing.T) {
	m := store.Manifest{System: true, Schedule: true, Rate: 10, Clients: 1, TimeLimit: 10 * time.Second}
	h := fallingLoad(t, 900*time.Millisecond)
	if rate, slow := Slow(m, h); !slow || rate != 4.6 {
		t.Errorf("under a schedule of faults: %v/s, slow: %v", rate, slow)
	}
	if got := starts(m, h); !strings.HasPrefix(got, "the load fell to 1/s for 6s") {
		t.Errorf("got %q", got)
	}
	if got := starts(m, fallingLoad(t, 20*time.Millisecond)); got != "" {
		t.Errorf("got %q, although the system took the time", got)
	}
	m.End = m.TimeLimit
	if _, slow := Slow(m, h); slow {
		t.Error("a replay of operations has a rate")
	}
}
