package cli

import (
	"encoding/json"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/targets"
	"github.com/torture-harness/torture/targets/fifo"
)

func TestProgressKeepsShowingAViolation(t *testing.T) {
	p := &progress{manifest: store.Manifest{TimeLimit: time.Hour}, stage: stageRun, violation: new(atomic.Pointer[checker.Anomaly])}
	p.violation.Store(&checker.Anomaly{Kind: "stale-read"})
	if got, want := p.line(time.Time{}), "load at 0.0s of 1h0m0s · INVALID: stale-read · 0 ok, 0 fail, 0 info"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestProgressNamesPhasesAndVictims(t *testing.T) {
	var begin time.Time
	p := &progress{manifest: store.Manifest{Nodes: 3, TimeLimit: 10 * time.Second, TimeLimitMax: 30 * time.Second, Timeout: time.Second}, realTime: true}
	shows := func(at time.Duration, want string) {
		t.Helper()
		if got := p.line(begin.Add(at)); got != want {
			t.Errorf("at %v: %q, want %q", at, got, want)
		}
	}
	record := func(at time.Duration, op histories.Op, types ...histories.Type) {
		for _, op.Type = range types {
			op.Time = histories.Time(at)
			p.note(op, begin.Add(at))
		}
	}
	kill := func(f string) histories.Op {
		return histories.Op{Process: histories.Named("nemesis/kill"), F: f, Value: json.RawMessage(`{"id":"kill-1","kind":"kill","targets":["n2"]}`)}
	}
	read := histories.Op{F: "read"}

	shows(1500*time.Millisecond, "starting 3 nodes, 1.5s")
	p.enter(stageRun, begin)
	record(time.Second, read, histories.Invoke, histories.OK)
	record(2*time.Second, kill(histories.Inject), histories.Invoke)
	shows(2*time.Second, "load at 2.0s of 10s · 1 ok, 0 fail, 0 info")
	record(3*time.Second, kill(histories.Inject), histories.OK)
	shows(4*time.Second, "load at 4.0s of 10s · kill n2 · 1 ok, 0 fail, 0 info")
	record(5*time.Second, kill(histories.Cure), histories.Invoke, histories.OK)
	shows(11*time.Second, "recovery at 11.0s · 1 ok, 0 fail, 0 info")
	record(12*time.Second, read, histories.Invoke, histories.Fail)
	shows(12*time.Second, "overtime at 12.0s of at most 30s · 1 ok, 1 fail, 0 info")
	shows(15*time.Second, "recovery at 15.0s · 1 ok, 1 fail, 0 info")
	read.Final = true
	record(20*time.Second, read, histories.Invoke, histories.OK)
	shows(20*time.Second, "final reads at 20.0s · 2 ok, 1 fail, 0 info")
	p.enter(stageRemoval, begin.Add(20*time.Second))
	shows(21*time.Second, "removing 3 nodes, 1.0s")
	p.enter(stageCheck, begin.Add(21*time.Second))
	shows(23*time.Second, "checking 3 operations, 2.0s")
}

func TestProgressShowsTheRemovalBeforeTheCheck(t *testing.T) {
	c := &conduct.Conductor{Targets: targets.Catalogue{fifo.Target}, Store: t.TempDir()}
	tr, err := c.Trial(fifo.Target, store.Manifest{World: run.Simulator().Name, Nodes: 2, TimeLimit: 100 * time.Millisecond}, nil)
	if err != nil {
		t.Fatal(err)
	}
	p := newProgress(tr)
	p.attach(c)
	tell, duringRemoval := c.Removing, ""
	c.Removing = func() {
		tell()
		duringRemoval = p.line(time.Now())
	}
	if _, err := c.Do(t.Context(), tr, nil); err != nil {
		t.Fatal(err)
	}
	if last := p.line(time.Now()); !strings.HasPrefix(duringRemoval, "removing 2 nodes") || !strings.HasPrefix(last, "checking ") {
		t.Errorf("the progress shows %q, and then %q", duringRemoval, last)
	}
}

func TestFaultText(t *testing.T) {
	for want, f := range map[string]nemesis.Fault{
		"pause n1 n2 (app)":                            {Kind: nemesis.Pause, Targets: []string{"n2", "n1"}},
		"delay n1 (app) → n3 (db)":                     {Kind: nemesis.Delay, Params: nemesis.Params{From: "n1", To: "n3"}},
		"loss n1 (app) → n2 (app); n2 (app) → n3 (db)": {Kind: nemesis.Loss, Params: nemesis.Params{Links: map[string][]string{"n1": {"n2"}, "n2": {"n3"}}}},
		"partition n3 (db) → n1 (app)":                 {Kind: nemesis.Partition, Params: nemesis.Params{Drop: map[string][]string{"n1": {"n3"}}}},
		"partition n1 n2 (app) ↔ n3 (db)":              {Kind: nemesis.Partition, Params: nemesis.Params{Drop: map[string][]string{"n1": {"n3"}, "n2": {"n3"}, "n3": {"n1", "n2"}}}},
	} {
		if got := faultText(f, []string{"app", "app", "db"}); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
