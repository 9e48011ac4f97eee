package docker

import (
	"bufio"
	"context"
	"encoding/json"
	"io"
	"math"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/docker/docker/api/types"
	"github.com/docker/docker/pkg/stdcopy"

	"github.com/torture-harness/torture/docker/agent"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/host/wire"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/nemesis"
)

// fakeWorld returns a world with the running nodes n1, n2 and n3. The functions engine
// and agents answer requests to the Docker engine and to the agents. If engine is nil,
// the engine knows no container. If agents is nil, agents acknowledge everything.
func fakeWorld(t *testing.T, engine http.HandlerFunc, agents func(node string, r agent.Request) agent.Response) *World {
	t.Helper()
	if engine == nil {
		engine = http.NotFound
	}
	if agents == nil {
		agents = func(string, agent.Request) agent.Response { return agent.Response{} }
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Api-Version", "1.41")
		if !strings.HasSuffix(r.URL.Path, "/_ping") {
			engine(w, r)
		}
	}))
	t.Cleanup(server.Close)
	t.Setenv("DOCKER_HOST", "tcp://"+server.Listener.Addr().String())
	w, err := newWorld(Config{RunID: "fake", Dir: t.TempDir(), Nodes: three})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		w.cancel()
		w.working.Wait()
		w.cli.Close()
	})
	for _, m := range w.members {
		m.nodeID, m.agentID = m.name, m.name+"-agent"
		m.state, m.life, m.exited = running, 1, make(chan struct{})
		m.link = fakeLink(t, m, func(r agent.Request) agent.Response { return agents(m.name, r) })
	}
	return w
}

// fakeLink returns a link to a fake agent, whose answers are the results of serve.
func fakeLink(t *testing.T, m *member, serve func(agent.Request) agent.Response) *link {
	near, far := net.Pipe()
	conn := types.HijackedResponse{Conn: near, Reader: bufio.NewReader(near)}
	l := &link{cli: m.w.cli, id: m.agentID, records: m.records.add, lost: m.agentLost, conn: &conn, pending: map[uint64]chan<- agent.Response{}}
	go l.listen(conn)
	t.Cleanup(l.close)
	go func() {
		var writing sync.Mutex
		out := stdcopy.NewStdWriter(far, stdcopy.Stdout)
		for s := bufio.NewScanner(far); s.Scan(); {
			var r agent.Request
			if err := json.Unmarshal(s.Bytes(), &r); err != nil {
				t.Errorf("request %[2]q to the agent of %[1]s: %[3]v", m.name, s.Bytes(), err)
			}
			go func() {
				resp := serve(r)
				resp.ID = r.ID
				writing.Lock()
				defer writing.Unlock()
				_, _ = out.Write(append(histories.Encode(resp), '\n')) // the test may be over
			}()
		}
	}()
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

// If the Docker engine stops answering during a start, the start fails in time.
func TestEngineThatHangs(t *testing.T) {
	short.Skip(t, "the build of a node")
	program, err := testnode()
	if err != nil {
		t.Fatal(err)
	}
	for name, hangs := range map[string]string{"at the image": "/images/", "at the network": "/networks/create", "at the containers": "/containers/create"} {
		t.Run(name, func(t *testing.T) {
			w := fakeWorld(t, func(w http.ResponseWriter, r *http.Request) {
				switch {
				case strings.Contains(r.URL.Path, hangs):
					_, _ = io.Copy(io.Discard, r.Body) // otherwise the server does not notice when the client disconnects
					<-r.Context().Done()
				case strings.HasSuffix(r.URL.Path, "/attach"):
					conn, _, err := http.NewResponseController(w).Hijack()
					if err != nil {
						t.Error(err)
						return
					}
					t.Cleanup(func() { conn.Close() })
					_, _ = io.WriteString(conn, "HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n")
				case r.Method == http.MethodGet:
					_, _ = io.WriteString(w, "{}")
				default:
					w.WriteHeader(http.StatusCreated)
					_, _ = io.WriteString(w, `{"Id":"x"}`)
				}
			}, nil)
			w.cfg.Binary, w.upTimeout = program, 50*time.Millisecond
			err := w.prepareAndStart(t.Context(), w.startNodes)
			if err == nil || !strings.Contains(err.Error(), "not up after 50ms") {
				t.Errorf("error %v, want one with the timeout", err)
			}
		})
	}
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
	m := w.byName["n1"]
	m.address = "127.0.0.1:1"
	if checks := m.checkUnreachable(t.Context(), true); checks[0].OK {
		t.Errorf("a node that refuses connections counts as cut from its clients: %+v", checks)
	}
}

// If another fault hides the effect of a fault, the fault is not verified.
func TestHiddenInjection(t *testing.T) {
	w := fakeWorld(t, nil, nil)
	kill, jump := on(nemesis.Kill, "k", "n1"), fault("j", nemesis.Clock, nemesis.Params{Shape: "jump", Offset: ms}, "n1")
	w.byName["n1"].state = down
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
	if c := w.checkLink(t.Context(), leases{f}, w.byName["n2"], w.byName["n1"], true); c.OK {
		t.Errorf("a link on which a probe arrived counts as cut: %+v", c)
	}
	client, visits := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if looks.Add(1) > 1 {
			http.Error(w, "busy", http.StatusServiceUnavailable)
			return
		}
		_ = json.NewEncoder(w).Encode(wire.State{ID: "n1", Ready: true})
	})), w.byName["n1"]
	defer client.Close()
	looks.Store(0)
	visits.address = client.Listener.Addr().String()
	if checks := visits.checkUnreachable(t.Context(), true); checks[0].OK {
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
	if c := w.checkLink(t.Context(), ls, w.byName["n2"], w.byName["n1"], false); !c.OK {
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

// If an agent runs but cannot be reached any more, the run ends with an error.
func TestLinkLost(t *testing.T) {
	w := fakeWorld(t, func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/json") {
			io.WriteString(w, `{"State":{"Running":true},"NetworkSettings":{}}`)
			return
		}
		http.Error(w, `{"message":"not now"}`, http.StatusInternalServerError)
	}, nil)
	m := w.byName["n1"]
	m.link.mu.Lock()
	m.link.conn.Close()
	m.link.mu.Unlock()
	select {
	case <-w.failed:
	case <-time.After(10 * time.Second):
		t.Error("the run goes on without an agent")
	}
}

// If an agent reads no requests, ask returns when its context ends, and close returns at
// once.
func TestLinkStuck(t *testing.T) {
	w := fakeWorld(t, nil, nil)
	near, far := net.Pipe()
	defer far.Close()
	l := &link{cli: w.cli, conn: &types.HijackedResponse{Conn: near, Reader: bufio.NewReader(near)}, pending: map[uint64]chan<- agent.Response{}}
	ctx, cancel := context.WithCancel(t.Context())
	asked := make(chan error)
	go func() {
		_, err := l.ask(ctx, agent.Request{Able: true})
		asked <- err
	}()
	if _, err := far.Read(make([]byte, 1)); err != nil { // ask has begun to write
		t.Fatal(err)
	}
	cancel()
	select {
	case err := <-asked:
		if err == nil {
			t.Error("ask succeeded, but the agent has not read the request")
		}
	case <-time.After(10 * time.Second):
		t.Fatal("ask does not return when its context ends")
	}
	l.close()
}
