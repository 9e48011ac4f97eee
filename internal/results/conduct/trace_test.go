package conduct

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/histories/trace"
	"github.com/torture-harness/torture/targets/all"
)

// Tracing changes no run, and each event has its place in the history.
func TestTrace(t *testing.T) {
	var texts [2]string
	for i, traces := range []bool{false, true} {
		c := &Conductor{Targets: all.Targets(), Store: t.TempDir(), traces: traces}
		m := store.Manifest{Seed: 3, TimeLimit: 4 * time.Second, Rate: 20, Interval: 300 * time.Millisecond, Recovery: time.Second, Nemesis: []string{"kill", "loss", "partition"}}
		tr, err := c.Trial(named(t, c, "total"), m, nil)
		if err != nil {
			t.Fatal(err)
		}
		o, err := c.Do(t.Context(), tr, nil)
		if err != nil {
			t.Fatal(err)
		}
		history, _ := os.ReadFile(filepath.Join(o.Run, store.HistoryName))
		texts[i] = string(history)
		lines, err := os.ReadFile(filepath.Join(o.Run, trace.FileName))
		if (err == nil) != traces {
			t.Fatalf("traces: %v, but the file has the error %v", traces, err)
		} else if traces {
			checkTrace(t, o, string(lines))
		}
	}
	if texts[0] != texts[1] || texts[0] == "" {
		t.Error("the traced run has another history")
	}
}

func checkTrace(t *testing.T, o *Outcome, lines string) {
	h, sent, seen := o.History, map[int]trace.Event{}, map[string]bool{}
	for line := range strings.Lines(lines) {
		var e trace.Event
		if err := json.Unmarshal([]byte(line), &e); err != nil {
			t.Fatal(err)
		}
		if e.Ops > 0 && h.Time(e.Ops-1) > e.Time || e.Ops < h.Len() && h.Time(e.Ops) < e.Time {
			t.Fatalf("%s is out of place", line)
		}
		kind, _, _ := strings.Cut(e.Fault, "-")
		seen[e.Kind+kind] = true
		if e.Kind == trace.Send {
			sent[e.Message] = e
		} else if send := sent[e.Message]; e.Message > 0 && (send.Node != e.Node || send.To != e.To) {
			t.Fatalf("%s ends the message %+v", line, send)
		}
		for _, fault := range h.Intervals() {
			if fault.ID == e.Fault && (e.Ops <= fault.Inject || fault.Over >= 0 && e.Ops > fault.Over) {
				t.Fatalf("%s is outside of its fault, %+v", line, fault)
			}
		}
	}
	for _, kind := range []string{trace.Write, trace.Sync, trace.Deliver, "dropkill", "droploss", "droppartition"} {
		if !seen[kind] {
			t.Errorf("no event %s among %v", kind, seen)
		}
	}
}
