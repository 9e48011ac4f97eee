package docker

import (
	"encoding/json"
	"math"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/docker/docker/api/types"

	"github.com/torture-harness/torture/docker/internal/agent"
	"github.com/torture-harness/torture/docker/internal/cluster"
	"github.com/torture-harness/torture/docker/internal/fake"
	"github.com/torture-harness/torture/docker/internal/host/wire"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/nemesis"
)

// fakeWorld returns a world with the running nodes n1, n2 and n3. See package fake for engine and agents.
func fakeWorld(t *testing.T, engine http.HandlerFunc, agents fake.Agents) *World {
	t.Helper()
	return fakeWorldOf(t, Config{Nodes: three}, engine, agents)
}

func fakeWorldOf(t *testing.T, cfg Config, engine http.HandlerFunc, agents fake.Agents) *World {
	t.Helper()
	fake.Engine(t, engine)
	cfg.RunID, cfg.Dir = "fake", t.TempDir()
	w, err := newWorld(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(w.cluster.Adopt(func(node string) types.HijackedResponse { return agents.Connect(t, node) }))
	return w
}

// assume sets the state of a node behind a fake engine.
func assume(m *cluster.Member, s cluster.State) { m.WithState(func(now *cluster.State) { *now = s }) }

// fakeLink closes the link of m, and returns one to a fake agent, whose answers are the results of serve.
func fakeLink(t *testing.T, m *cluster.Member, serve func(agent.Request) agent.Response) *cluster.Link {
	agents := fake.Agents(func(_ string, r agent.Request) agent.Response { return serve(r) })
	m.Link.Close()
	l := cluster.NewPlainLink(nil, m.AgentID)
	if err := l.Use(agents.Connect(t, m.Name)); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(l.Close)
	return l
}

// probeAnswer returns the answer of an agent whose node works. If r is a probe, all packets
// arrive, or none.
func probeAnswer(node string, r agent.Request, arrives bool) agent.Response {
	if r.Probe == nil {
		return agent.Response{Answer: &agent.Answer{Status: http.StatusOK, Body: histories.Encode(wire.State{ID: node, Ready: true})}}
	}
	l := agent.Link{Peer: r.Probe.To[0], Sent: r.Probe.Count, Dialed: "timeout"}
	if arrives {
		l.Got, l.Dialed = l.Sent, "connected"
	}
	return agent.Response{Links: []agent.Link{l}}
}

func seen(t *testing.T, w *World, f nemesis.Fault, inForce bool) nemesis.Evidence {
	t.Helper()
	e := nemesis.Evidence{ID: f.ID, Kind: f.Kind}
	w.observe(t.Context(), f, inForce, &e)
	return e.Conclude()
}

// A partition is observed only on links that it cuts. One that cuts no link is not
// verified.
func TestEmptyPartition(t *testing.T) {
	w := fakeWorld(t, nil, func(node string, r agent.Request) agent.Response { return probeAnswer(node, r, true) })
	for _, drop := range []map[string][]string{{"n1": {}}, {"n1": {"n1"}}} {
		f := fault("p", nemesis.Partition, nemesis.Params{Drop: drop})
		w.faults.Active = leases{f}
		if e := seen(t, w, f, true); e.Verified {
			t.Errorf("a partition that cuts nothing (%v) is verified: %+v", drop, e)
		}
	}
}

// A one-way cut is verified only if messages pass in the other direction, and if messages
// were sent at all.
func TestOneWay(t *testing.T) {
	f := fault("p", nemesis.Partition, nemesis.Params{Drop: map[string][]string{"n1": {"n2"}}})
	for _, c := range []struct {
		name  string
		links map[string]agent.Link // from>to
		want  bool
	}{
		{"one way", nil, true},
		{"both ways", map[string]agent.Link{"n1>n2": {Dialed: "timeout"}}, false},
		{"the other way", map[string]agent.Link{"n1>n2": {Dialed: "timeout"}, "n2>n1": {Got: 5, Dialed: "connected"}}, false},
		{"messages pass, and calls do not", map[string]agent.Link{"n2>n1": {Got: 5, Dialed: "timeout"}}, false},
		{"nothing could be called", map[string]agent.Link{"n2>n1": {Dialed: "no route to host"}}, false},
		{"nothing could be sent", map[string]agent.Link{"n2>n1": {Sent: -1, Dialed: "timeout"}}, false},
	} {
		w := fakeWorld(t, nil, func(node string, r agent.Request) agent.Response {
			if r.Probe == nil {
				return probeAnswer(node, r, true)
			}
			way := node + ">" + r.Probe.To[0]
			l, ok := c.links[way]
			if !ok {
				return probeAnswer(node, r, way != "n2>n1")
			}
			l.Sent += r.Probe.Count
			if l.Sent < r.Probe.Count {
				l.Sent = 0
			}
			return agent.Response{Links: []agent.Link{l}}
		})
		w.faults.Active = leases{f}
		if e := seen(t, w, f, true); e.Verified != c.want {
			t.Errorf("%s: verified %v: %+v", c.name, e.Verified, e)
		}
	}
}

// The rate of a clock is measured. The rate that the node reports does not count as
// evidence.
func TestClockRateIsMeasured(t *testing.T) {
	for _, c := range []struct {
		runs, says float64
		want       bool
	}{{1.1, 1.1, true}, {1, 1.1, false}, {1.1, 1, true}, {0.9, 1.1, false}} {
		begun := time.Now()
		w := fakeWorld(t, nil, func(node string, r agent.Request) agent.Response {
			passed := time.Since(begun)
			own := time.Duration(float64(passed) * c.runs)
			reading := map[string]any{"now": own, "drifted": own - passed, "true_wall": passed, "wall": own, "rate": c.says}
			return agent.Response{Answer: &agent.Answer{Status: http.StatusOK, Body: histories.Encode(reading)}}
		})
		f := fault("d", nemesis.Clock, nemesis.Params{Shape: "drift", Drift: 0.1}, "n1")
		w.faults.Active = leases{f}
		if e := seen(t, w, f, true); e.Verified != c.want {
			t.Errorf("clock with rate %v that reports %v: %+v", c.runs, c.says, e)
		}
	}
}

// A node that refuses connections does not count as cut from its clients.
func TestRefusalIsNoCut(t *testing.T) {
	w := fakeWorld(t, nil, func(node string, r agent.Request) agent.Response { return probeAnswer(node, r, true) })
	m := w.cluster.ByName["n1"]
	m.Address = "127.0.0.1:1"
	if checks := checkUnreachable(t.Context(), m, true); checks[0].OK {
		t.Errorf("a node that refuses connections counts as cut from its clients: %+v", checks)
	}
}

// If another fault hides the effect of a fault, the fault is not verified.
func TestHiddenInjection(t *testing.T) {
	w := fakeWorld(t, nil, nil)
	kill, jump := on(nemesis.Kill, "k", "n1"), fault("j", nemesis.Clock, nemesis.Params{Shape: "jump", Offset: ms}, "n1")
	assume(w.cluster.ByName["n1"], cluster.Down)
	w.faults.Active = leases{kill}
	w.Invoke(nemesis.InjectOp(jump))
	op, ok, err := w.Wait(t.Context(), w.Now().Add(injectTimeout))
	if !ok || err != nil {
		t.Fatal(ok, err)
	}
	e, err := histories.Decode[nemesis.Evidence](op)
	if err != nil || op.Type != histories.Info || e.Verified || len(e.Holders) != 1 || !strings.Contains(op.Error, "k") {
		t.Errorf("clock jump of a dead node: %s %q %s, want it unverified and hidden by k", op.Type, op.Error, op.Value)
	}
}

// If one message passes, a link does not count as cut, even if all later ones are lost.
func TestOneMessageDisprovesCut(t *testing.T) {
	var looks atomic.Int32
	w := fakeWorld(t, nil, func(node string, r agent.Request) agent.Response { return probeAnswer(node, r, looks.Add(1) == 1) })
	f := fault("p", nemesis.Partition, nemesis.Params{Drop: map[string][]string{"n1": {"n2"}}})
	if c := w.network.checkLink(t.Context(), leases{f}, w.cluster.ByName["n2"], w.cluster.ByName["n1"], true); c.OK {
		t.Errorf("a link on which a probe arrived counts as cut: %+v", c)
	}
	client, visits := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if looks.Add(1) > 1 {
			http.Error(w, "busy", http.StatusServiceUnavailable)
			return
		}
		_ = json.NewEncoder(w).Encode(wire.State{ID: "n1", Ready: true})
	})), w.cluster.ByName["n1"]
	defer client.Close()
	looks.Store(0)
	visits.Address = client.Listener.Addr().String()
	if checks := checkUnreachable(t.Context(), visits, true); checks[0].OK {
		t.Errorf("a node that answered a client counts as unreachable: %+v", checks)
	}
}

// Random loss does not count as a cut, even if a few attempts fail.
func TestLinkUnderLoss(t *testing.T) {
	const loss = 0.6
	var looks atomic.Int32
	w := fakeWorld(t, nil, func(_ string, r agent.Request) agent.Response {
		if math.Pow(loss, float64(r.Probe.Count)) > 0.001 {
			t.Errorf("%d probes may all be lost", r.Probe.Count)
		}
		// Connections and probes succeed now and then, but not at the same time.
		l := agent.Link{Peer: r.Probe.To[0], Sent: r.Probe.Count, Dialed: "timeout"}
		switch looks.Add(1) {
		case 2:
			l.Got = 1
		case 7:
			l.Dialed = "refused"
		}
		return agent.Response{Links: []agent.Link{l}}
	})
	ls := leases{fault("l", nemesis.Loss, nemesis.Params{Probability: loss}, "n1")}
	if c := w.network.checkLink(t.Context(), ls, w.cluster.ByName["n2"], w.cluster.ByName["n1"], false); !c.OK {
		t.Errorf("a lossy link counts as cut: %+v", c)
	}
}

// A link with a very low bandwidth, or with nearly total loss, cannot be distinguished
// from a cut one.
func TestNarrowLink(t *testing.T) {
	w := fakeWorld(t, nil, func(node string, r agent.Request) agent.Response { return probeAnswer(node, r, false) })
	cut := fault("p", nemesis.Partition, nemesis.Params{Drop: map[string][]string{"n1": {"n2"}}})
	for _, other := range []nemesis.Fault{
		fault("b", nemesis.Bandwidth, nemesis.Params{Rate: 1000}, "n2", "n3"),
		fault("l", nemesis.Loss, nemesis.Params{Probability: 1}, "n1", "n2", "n3"),
	} {
		for _, inForce := range []bool{true, false} {
			w.faults.Active = leases{other}
			if inForce {
				w.faults.Active = leases{other, cut}
			}
			if e := seen(t, w, cut, inForce); !slices.Equal(e.Holders, []string{other.ID}) || slices.ContainsFunc(e.Checks, func(c nemesis.Check) bool { return c.Node == "n1" }) {
				t.Errorf("in force %v, under %s: %+v, want it hidden", inForce, other.Kind, e)
			}
		}
	}
}
