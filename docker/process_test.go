package docker

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/torture-harness/torture/docker/internal/agent"
	"github.com/torture-harness/torture/docker/internal/cluster"
	"github.com/torture-harness/torture/docker/internal/host/wire"
	"github.com/torture-harness/torture/nemesis"
)

// If a request to set a clock has failed, the clock may still have been set. So the cure
// sets it again.
func TestClockUnknown(t *testing.T) {
	var fails atomic.Bool
	fails.Store(true)
	puts := make(chan string, 10)
	w := fakeWorld(t, nil, func(node string, r agent.Request) agent.Response {
		if r.Call != nil && r.Call.Method == http.MethodPut {
			puts <- string(r.Call.Body)
			if fails.Load() {
				return agent.Response{Error: "timeout"}
			}
		}
		return probeAnswer(node, r, true)
	})
	m := w.cluster.ByName["n1"]
	w.faults.Active = leases{fault("j", nemesis.Clock, nemesis.Params{Shape: "jump", Offset: ms}, "n1")}
	if err := w.clock.setClocks(t.Context(), m, leases(w.faults.Active).clockSetting("n1")); err == nil {
		t.Error("no error from a clock that could not be set")
	}
	<-puts
	fails.Store(false)
	w.faults.Active = nil
	if err := w.settle(t.Context(), m); err != nil {
		t.Fatal(err)
	}
	select {
	case put := <-puts:
		if !strings.Contains(put, "[]") {
			t.Errorf("the cure sets the clock faults %s, want none", put)
		}
	default:
		t.Error("the cure does not set the clock after a failed injection")
	}
}

// If a process ends as soon as it is resumed, the node stays down.
func TestEndsWhenResumed(t *testing.T) {
	for _, how := range []string{"stop", "unpause"} {
		var m *cluster.Member
		w := fakeWorld(t, func(_ http.ResponseWriter, r *http.Request) {
			if strings.HasSuffix(r.URL.Path, "/unpause") {
				m.RecordExit(1, 0)
			}
		}, nil)
		m = w.cluster.ByName["n1"]
		assume(m, cluster.Paused)
		var err error
		if how == "stop" {
			err = w.process.stop(t.Context(), m, nil)
		} else {
			m.ExpectExit("kill") // so that the state becomes down, not broken
			err = m.Unpause(t.Context())
		}
		if err != nil {
			t.Error(err)
		}
		if got := m.State(); got != cluster.Down {
			t.Errorf("%s: a dead node is in state %v, want %v", how, got, cluster.Down)
		}
	}
}

// A node that was asked to stop is not killed because of changes to other faults. It is
// killed if it should run again, or should be killed.
func TestStopIgnoresOtherFaults(t *testing.T) {
	stop := on(nemesis.Stop, "s", "n1")
	for _, c := range []struct {
		leases leases
		killed bool
	}{
		{leases{stop, on(nemesis.Pause, "p", "n2")}, false},
		{leases{on(nemesis.Pause, "p", "n2")}, true},
		{leases{stop, on(nemesis.Kill, "k", "n1")}, true},
	} {
		var m *cluster.Member
		var killed atomic.Bool
		w := fakeWorld(t, func(_ http.ResponseWriter, r *http.Request) {
			switch r.URL.Query().Get("signal") {
			case "SIGKILL":
				killed.Store(true)
				m.RecordExit(1, wire.ExitKilled)
			case "SIGTERM":
				if !c.killed {
					time.AfterFunc(50*time.Millisecond, func() { // a wrong kill would come earlier
						if !killed.Load() {
							m.RecordExit(1, 0)
						}
					})
				}
			}
		}, nil)
		m = w.cluster.ByName["n1"]
		w.faults.Active = c.leases
		changed := make(chan struct{})
		close(changed)
		if err := w.process.stop(t.Context(), m, changed); err != nil || killed.Load() != c.killed {
			t.Errorf("active faults %v: a stopping node is killed: %v, %v; want %v", c.leases.ids(), killed.Load(), err, c.killed)
		}
	}
}

// If the Docker engine did not answer a request, torture queries the container's state
// before the next one. Here the request was a pause, which is then cured.
func TestPauseUnconfirmed(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	var frozen atomic.Bool
	w := fakeWorld(t, func(w http.ResponseWriter, r *http.Request) {
		switch {
		case strings.HasSuffix(r.URL.Path, "/pause"):
			frozen.Store(true)
			cancel()
			<-r.Context().Done()
		case strings.HasSuffix(r.URL.Path, "/unpause"):
			frozen.Store(false)
		case strings.HasSuffix(r.URL.Path, "/json"):
			fmt.Fprintf(w, `{"State":{"Running":true,"Paused":%v},"NetworkSettings":{}}`, frozen.Load())
		}
	}, nil)
	m := w.cluster.ByName["n1"]
	w.faults.Active = leases{on(nemesis.Pause, "p", "n1")}
	if err := w.settle(ctx, m); err == nil {
		t.Error("no error from a pause that took too long")
	}
	w.faults.Active = nil
	if err := w.settle(t.Context(), m); err != nil {
		t.Error(err)
	}
	if frozen.Load() {
		t.Error("the node is still paused after the cure")
	}
}

// If a node exits with the code of a panic, the crash is recorded as a panic, even if
// torture was about to end the node.
func TestPanicDuringStop(t *testing.T) {
	for _, c := range []struct {
		doom string
		code int
		want string
		then cluster.State
	}{
		{"stop", 0, "stop", cluster.Down},
		{"stop", wire.ExitGo, "panic", cluster.Down},
		{"kill", wire.ExitPanic, "panic", cluster.Down},
		{"kill", 137, "kill", cluster.Down},
		{"", wire.ExitGo, "panic", cluster.Broken},
	} {
		w := fakeWorld(t, nil, nil)
		m := w.cluster.ByName["n1"]
		m.ExpectExit(c.doom)
		m.RecordExit(1, c.code)
		op, ok := w.cluster.Out.Take()
		if want := `{"kind":"` + c.want + `"}`; !ok || string(op.Value) != want || m.State() != c.then {
			t.Errorf("expected exit %q, code %d: crash %s, state %v; want %s, %v", c.doom, c.code, op.Value, m.State(), want, c.then)
		}
	}
}
