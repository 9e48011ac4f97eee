package all

import (
	"errors"
	"runtime"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/run/interim"
	"github.com/torture-harness/torture/internal/testaid/lawtest"
	"github.com/torture-harness/torture/internal/testaid/short"
)

// The history belongs on disk. The loop and its generators may keep keys and summaries, but no events.
func TestLoopKeepsNoEvents(t *testing.T) {
	short.Skip(t, "a measurement")
	const early, late = 2_560, 7_680 // operations; the first ones fill buffers of a fixed size
	for _, w := range anySystem().Workloads {
		t.Run(w.Name, func(t *testing.T) {
			bytesMax := 40 // an event takes more than 150
			if w.Name == "idempotency" {
				bytesMax = 130 // the final reads must list each acknowledged effect
			}
			s := subjectOf(anySystem(), w.Name, "", 1)
			s.Rate, s.TimeLimit = 1000, time.Hour
			grown := (s.memoryOfLoop(t, late) - s.memoryOfLoop(t, early)) / (late - early)
			if t.Log(grown); grown > bytesMax {
				t.Errorf("the loop keeps %d bytes of each operation, want at most %d", grown, bytesMax)
			}
		})
	}
}

// memoryOfLoop returns the number of bytes that become garbage if the run ends after so many operations.
func (s subject) memoryOfLoop(t *testing.T, operations int) int {
	live := func() int {
		var m runtime.MemStats
		runtime.GC()
		runtime.GC() // empties sync.Pool
		runtime.ReadMemStats(&m)
		return int(m.HeapAlloc)
	}
	tr, w := s.prepare(t, behaviour{})
	defer runtime.KeepAlive(w)
	enough, during := errors.New("enough"), 0
	err := run.Loop(t.Context(), tr.Plan(0), w, func(op histories.Op) error {
		if op.Type == histories.Invoke {
			operations--
		}
		if operations > 0 {
			return nil
		}
		during = live()
		return enough
	})
	if !errors.Is(err, enough) {
		t.Fatalf("the loop has ended early: %v", err)
	}
	return during - live()
}

// subject.run verifies the converse for every run of these tests.
func TestInventedValuesShowDuringTheLoad(t *testing.T) {
	for _, workload := range []string{"register", "set", "list-append", "queue", "kafka"} {
		o := subjectOf(anySystem(), workload, "", 1).run(t, behaviour{invents: true})
		if len(interim.Violations(t.Context(), o.trial, lawtest.Prefix(o.history, checker.EndingOf(o.history).From/2))) == 0 {
			t.Errorf("%s: %v, but half of the load shows no violation", workload, o)
		}
	}
}
