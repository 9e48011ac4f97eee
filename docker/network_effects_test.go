package docker

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/torture-harness/torture/docker/agent"
	"github.com/torture-harness/torture/docker/internal/damage"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
)

// effects are what can happen to the datagrams on a link.
type effects struct{ loses, duplicates, holds, reorders bool }

// networkKinds has each kind of network fault, with the effects that it has on datagrams.
var networkKinds = []struct {
	kind   nemesis.Kind
	params nemesis.Params
	effects
}{
	{nemesis.Partition, nemesis.Params{}, effects{loses: true}},
	{nemesis.Loss, nemesis.Params{Probability: 0.5}, effects{loses: true}},
	{nemesis.Duplicate, nemesis.Params{Probability: 0.5}, effects{duplicates: true}},
	{nemesis.Delay, nemesis.Params{Delay: 100 * ms}, effects{holds: true}},
	{nemesis.Reorder, nemesis.Params{Probability: 0.5, Delay: 100 * ms}, effects{holds: true, reorders: true}},
	{nemesis.Bandwidth, nemesis.Params{Rate: 10_000}, effects{holds: true}},
	{kind: nemesis.Client},
	{kind: nemesis.Reset},
	{kind: nemesis.ReplyLoss},
	{kind: nemesis.Blackhole},
}

// onLink returns a fault between two nodes. A fault of clients cuts off both nodes.
func onLink(kind nemesis.Kind, params nemesis.Params, from, to string) nemesis.Fault {
	f := nemesis.Fault{ID: string(kind) + "-" + from + "-" + to, Kind: kind, Params: params}
	switch kind {
	case nemesis.Partition:
		f.Params.Drop = map[string][]string{to: {from}}
	case nemesis.Client:
		f.Targets = []string{from, to}
	default:
		f.Params.From, f.Params.To = from, to
	}
	return f
}

// TestFaultsDoOnlyWhatTheySay sends datagrams from n1 to n2 under each kind of fault. Meanwhile,
// all kinds begin and end on other links of both nodes.
func TestFaultsDoOnlyWhatTheySay(t *testing.T) {
	needsEngine(t)
	cfg := inspectors(t, inspectorImage(t), system.System{Nodes: []system.Node{{Data: []string{"/data"}}, {Data: []string{"/data"}}, {}}})
	cfg.Foreign.Connections, cfg.Foreign.Corrupt = true, true
	cfg.Far = []nemesis.Fault{onLink(nemesis.Delay, nemesis.Params{Delay: 100 * ms}, "n2", "n1")} // as by --latency
	d := start(t, cfg)
	others := func(links ...[2]string) {
		for _, k := range networkKinds {
			for _, link := range links {
				f := onLink(k.kind, k.params, link[0], link[1])
				f.ID = "other-" + f.ID
				d.unobserved(nemesis.InjectOp(f))
				d.unobserved(nemesis.CureOp(f))
			}
		}
		for _, link := range links { // a corruption has rules too, which count the node's packets
			for _, node := range slices.DeleteFunc(link[:], func(n string) bool { return n == "n3" }) {
				if _, err := askCorrupter(t.Context(), d.w.cluster.ByName[node], damage.Request{Listen: true}); err != nil {
					d.t.Error(err)
				}
			}
		}
	}
	for _, k := range networkKinds {
		t.Run(string(k.kind), func(t *testing.T) {
			f := onLink(k.kind, k.params, "n1", "n2")
			d.at(t).unobserved(nemesis.InjectOp(f))
			before := d.queued("n1", 2) + d.queued("n2", 1)
			got := d.stream("n1", "n2", k.loses, func() { others([2]string{"n1", "n3"}, [2]string{"n3", "n2"}) })
			if got.holds = d.queued("n1", 2)+d.queued("n2", 1) != before; got != k.effects {
				t.Errorf("while other faults begin and end: %+v, want %+v", got, k.effects)
			}
			got = d.stream("n1", "n2", k.loses, func() {
				d.unobserved(nemesis.CureOp(f))
				f.ID += "-again"
				d.unobserved(nemesis.InjectOp(f))
				d.unobserved(nemesis.CureOp(f))
			})
			if got.loses != k.loses || got.duplicates != k.duplicates {
				t.Errorf("while the fault ends and begins: %+v, want %+v", got, k.effects)
			}
		})
	}
	t.Run("latency", func(t *testing.T) {
		if got := d.at(t).stream("n2", "n1", false, func() { others([2]string{"n3", "n1"}) }); got != (effects{}) {
			t.Errorf("while faults begin and end: %+v, want no effect", got)
		}
	})
	t.Run("partition of held packets", func(t *testing.T) {
		delay, cut := onLink(nemesis.Delay, nemesis.Params{Delay: 10_000 * ms}, "n1", "n2"), onLink(nemesis.Partition, nemesis.Params{}, "n1", "n2")
		delay.ID, cut.ID = "long", "cut"
		d.at(t).unobserved(nemesis.InjectOp(delay))
		before, sent := d.queued("n2", 1), make(chan agent.Link)
		go func() { sent <- d.probe("n1", agent.Probe{To: []string{"n2"}, Count: 1, Wait: time.Second}) }()
		eventually(t, "the datagram is held", func() bool { return d.queued("n2", 1) != before })
		d.unobserved(nemesis.InjectOp(cut))
		d.unobserved(nemesis.CureOp(delay))
		if l := <-sent; l.Got != 0 {
			t.Error("the datagram has crossed the partition")
		}
	})
}

// unobserved carries out an injection or a cure, but sends no packets to verify it.
func (d *driver) unobserved(op histories.Op) {
	d.t.Helper()
	f, err := d.w.begin(op)
	if err == nil {
		_, err = d.w.enact(d.t.Context(), f, op.F == histories.Inject)
	}
	if err != nil {
		d.t.Errorf("%s %s: %v", op.F, f.ID, err)
	}
}

// probe returns the result of a probe of one link.
func (d *driver) probe(from string, p agent.Probe) agent.Link {
	r, err := d.w.cluster.ByName[from].Link.Ask(d.t.Context(), agent.Request{Probe: &p})
	if err != nil {
		d.t.Error(err)
		return agent.Link{}
	}
	return r.Links[0]
}

// stream sends datagrams over a link from before the call of during until after it, and returns what has
// happened to them, except for holds. Unless the link is lossy, it waits long for each datagram.
func (d *driver) stream(from, to string, lossy bool, during func()) (e effects) {
	p := agent.Probe{To: []string{to}, Count: 40, Every: 2 * time.Millisecond, Size: 64, Wait: 5 * time.Second}
	if lossy {
		p.Wait = 20 * time.Millisecond
	}
	var over atomic.Bool
	flowing, ended := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(ended)
		for round := 0; round == 0 || !over.Load(); round++ {
			l := d.probe(from, p)
			e.loses = e.loses || l.Got < p.Count
			e.duplicates = e.duplicates || l.Duplicates > 0
			e.reorders = e.reorders || l.Overtaken > 0
			if round == 0 {
				close(flowing)
			}
		}
	}()
	<-flowing
	time.Sleep(p.Every * time.Duration(p.Count) / 2) // into the middle of the next round
	during()
	over.Store(true)
	<-ended
	return e
}

// queued returns the number of packets that the kernel has so far passed to a queue of the node's agent.
// Queue 1 holds incoming packets, and queue 2 outgoing ones.
func (d *driver) queued(node string, queue int) int {
	d.t.Helper()
	m := d.w.cluster.ByName[node]
	ask := agent.Ask{Address: "127.0.0.1:7000", Probe: system.Probe{Path: "/read?/proc/net/netfilter/nfnetlink_queue"}, Timeout: 10 * time.Second, Fetch: true}
	r, err := m.Link.Ask(d.t.Context(), agent.Request{Ask: &ask}) // no fault strikes the agent's requests
	if err != nil {
		d.t.Fatal(err)
	}
	for line := range strings.Lines(string(r.Answer.Body)) {
		var number, packets, other int
		if _, err := fmt.Sscan(line, &number, &other, &other, &other, &other, &other, &other, &packets); err != nil {
			d.t.Fatalf("queues of %s: %q: %v", node, line, err)
		}
		if number == queue {
			return packets
		}
	}
	return 0
}
