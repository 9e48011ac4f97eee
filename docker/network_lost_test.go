package docker

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/torture-harness/torture/docker/internal/agent"
	"github.com/torture-harness/torture/docker/internal/cluster"
	"github.com/torture-harness/torture/docker/internal/host/wire"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/nemesis"
)

// If torture loses its connection to a node, the run ends, and the error does not blame
// the node. If the node or a fault is the cause, the run goes on.
func TestCutFromNode(t *testing.T) {
	defer func(d time.Duration) { cutEvery = d }(cutEvery)
	cutEvery = time.Millisecond
	refused := histories.Op{Type: histories.Fail, Error: histories.NotReceived}
	timeout := histories.Op{Type: histories.Info, Error: "timeout"}
	for _, c := range []struct {
		name   string
		done   histories.Op
		change func(*World, *cluster.Member)
		want   bool
	}{
		{"refused", refused, nil, true},
		{"no answer", timeout, nil, true},
		{"another process takes the call", timeout, func(_ *World, m *cluster.Member) {
			between := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }))
			t.Cleanup(between.Close)
			m.Address = between.Listener.Addr().String()
		}, true},
		{"the node refuses what it was asked", histories.Op{Type: histories.Fail, Error: "mismatch"}, nil, false},
		{"the node answers", histories.Op{Type: histories.OK}, nil, false},
		{"the node is down", refused, func(_ *World, m *cluster.Member) { assume(m, cluster.Down) }, false},
		{"a fault cuts clients off", refused, func(w *World, _ *cluster.Member) { w.faults.Active = leases{on(nemesis.Client, "c", "n1")} }, false},
		{"a fault is being cured", refused, func(w *World, _ *cluster.Member) { w.enacting++ }, false},
		{"the node answers nobody", refused, func(_ *World, m *cluster.Member) {
			m.Link = fakeLink(t, m, func(agent.Request) agent.Response { return agent.Response{Error: "connection refused"} })
		}, false},
		{"the network is back", refused, func(_ *World, m *cluster.Member) {
			var looks atomic.Int32
			back := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				if looks.Add(1) < cutAttempts {
					http.Error(w, "not yet", http.StatusBadGateway)
					return
				}
				_ = json.NewEncoder(w).Encode(wire.State{ID: "n1", Ready: true})
			}))
			t.Cleanup(back.Close)
			m.Address = back.Listener.Addr().String()
		}, false},
		{"the node is far away", timeout, func(_ *World, m *cluster.Member) {
			far := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				time.Sleep(cluster.SilenceTimeout + cluster.SilenceTimeout/3)
				_ = json.NewEncoder(w).Encode(wire.State{ID: "n1", Ready: true})
			}))
			t.Cleanup(far.Close)
			m.Address = far.Listener.Addr().String()
		}, false},
		{"a fault that cuts clients off could not be cured", timeout, func(w *World, m *cluster.Member) {
			cut := on(nemesis.Client, "c", "n1")
			_, err := w.begin(nemesis.InjectOp(cut))
			if err := errors.Join(err, w.network.obey(t.Context(), m)); err != nil {
				t.Fatal(err)
			}
			w.enacted()
			m.Link = fakeLink(t, m, func(r agent.Request) agent.Response {
				if r.Rules != nil {
					return agent.Response{Error: "no room for rules"}
				}
				return probeAnswer("n1", r, true)
			})
			if _, err := w.begin(nemesis.CureOp(cut)); err != nil {
				t.Fatal(err)
			}
			if _, err := w.enact(t.Context(), cut, false); err == nil {
				t.Error("the cure is carried out")
			}
		}, false},
	} {
		w := fakeWorld(t, nil, func(node string, r agent.Request) agent.Response { return probeAnswer(node, r, true) })
		m := w.cluster.ByName["n1"]
		m.Address = "127.0.0.1:1"
		if c.change != nil {
			c.change(w, m)
		}
		w.network.failIfCut(t.Context(), m, c.done)
		err := w.cluster.Failure()
		if (err != nil) != c.want {
			t.Errorf("%s: the run ends with error %v, want one: %v", c.name, err, c.want)
		}
		if c.want && (!errors.As(err, new(*Disturbed)) || strings.Count(err.Error(), m.Address) != 1 || !strings.Contains(err.Error(), "n1 at "+m.Address)) {
			t.Errorf("%s: %v, want a disturbance that names node and address once", c.name, err)
		}
	}
}
