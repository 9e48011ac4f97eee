package docker

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/torture-harness/torture/docker/internal/agent"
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
			got := effectsIn(d.stream("n1", "n2", k.loses, func() {
				d.unobserved(nemesis.CureOp(f))
				f.ID += "-again"
				d.unobserved(nemesis.InjectOp(f))
			})...)
			if k.holds { // packets that bypass the queue after the cure overtake those that the agent has not read yet
				got.holds, got.reorders = true, k.reorders
			}
			if got != k.effects {
				t.Errorf("while the fault ends and begins: %+v, want %+v", got, k.effects)
			}

			queued := func() int { return d.queued("n1", 2) + d.queued("n2", 1) }
			before := queued()
			rounds := d.stream("n1", "n2", k.loses, func() { others([2]string{"n1", "n3"}, [2]string{"n3", "n2"}) })
			holds := queued() != before
			for i, l := range rounds {
				got := effectsIn(l)
				if got.holds = holds; got != k.effects || k.kind == nemesis.Partition && l.Got > 0 {
					t.Errorf("while other faults begin and end, round %d: %d datagrams arrive with %+v, want %+v", i, l.Got, got, k.effects)
				}
			}

			d.unobserved(nemesis.CureOp(f))
			before = queued()
			got = effectsIn(d.probe("n1", round("n2", false)))
			if got.holds = queued() != before; got != (effects{}) {
				t.Errorf("after the cure: %+v, want no effect", got)
			}
		})
	}
	t.Run("latency", func(t *testing.T) {
		if got := effectsIn(d.at(t).stream("n2", "n1", false, func() { others([2]string{"n3", "n1"}) })...); got != (effects{}) {
			t.Errorf("while faults begin and end: %+v, want no effect", got)
		}
	})
	t.Run("partition of held packets", func(t *testing.T) {
		if n := d.at(t).released("alone"); n != 1 {
			t.Errorf("%d datagrams arrive at the cure of a delay, want the held one", n)
		}
		if n := d.released("cut", onLink(nemesis.Partition, nemesis.Params{}, "n1", "n2")); n != 0 {
			t.Errorf("%d datagrams have crossed the partition", n)
		}
	})
}

// released lets a delay hold one datagram from n1 to n2, and cures it while other faults are in force. It returns the
// number of datagrams that n2 has received meanwhile. The ids of the faults end with suffix.
func (d *driver) released(suffix string, others ...nemesis.Fault) int {
	d.t.Helper()
	faults := append([]nemesis.Fault{onLink(nemesis.Delay, nemesis.Params{Delay: 600_000 * ms}, "n1", "n2")}, others...)
	for i := range faults {
		faults[i].ID += "-" + suffix
	}
	d.unobserved(nemesis.InjectOp(faults[0]))
	queued, received := d.queued("n2", 1), d.received("n2")
	d.probe("n1", agent.Probe{To: []string{"n2"}, Count: 1, Wait: time.Millisecond})
	eventually(d.t, "the datagram is held", func() bool { return d.queued("n2", 1) != queued })
	for _, f := range faults[1:] {
		d.unobserved(nemesis.InjectOp(f))
	}
	for _, f := range faults {
		d.unobserved(nemesis.CureOp(f))
	}
	// The agent reads datagrams in order. So it has read the held one, if that has arrived, before it answers this one.
	last := d.probe("n1", agent.Probe{To: []string{"n2"}, Count: 1, Wait: 20 * time.Second})
	if last.Got != 1 {
		d.t.Error("a datagram is lost after the cures")
	}
	return d.received("n2") - received - last.Got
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

// round returns a probe of a link. Unless the link is lossy, it waits long for each datagram.
func round(to string, lossy bool) agent.Probe {
	p := agent.Probe{To: []string{to}, Count: roundSize, Every: 2 * time.Millisecond, Size: 64, Wait: 5 * time.Second}
	if lossy {
		p.Wait = 20 * time.Millisecond
	}
	return p
}

// roundSize is the number of datagrams in a round. An effect with the probability ½ is all but certain to hit one.
const roundSize = 40

// effectsIn returns what has happened to the datagrams of some rounds, except for holds.
func effectsIn(rounds ...agent.Link) (e effects) {
	for _, l := range rounds {
		e.loses = e.loses || l.Got < roundSize
		e.duplicates = e.duplicates || l.Duplicates > 0
		e.reorders = e.reorders || l.Overtaken > 0
	}
	return e
}

// stream sends rounds of datagrams over a link from before the call of during until after it, and returns their results.
func (d *driver) stream(from, to string, lossy bool, during func()) (rounds []agent.Link) {
	p := round(to, lossy)
	var over atomic.Bool
	flowing, ended := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(ended)
		for !over.Load() {
			if rounds = append(rounds, d.probe(from, p)); len(rounds) == 1 {
				close(flowing)
			}
		}
	}()
	<-flowing
	time.Sleep(p.Every * roundSize / 2) // into the middle of the next round
	during()
	over.Store(true)
	<-ended
	return rounds
}

// netFile returns the content of a file below /proc/net of a node.
func (d *driver) netFile(node, name string) string {
	d.t.Helper()
	ask := agent.Ask{Address: "127.0.0.1:7000", Probe: system.Probe{Path: "/read?/proc/net/" + name}, Timeout: 10 * time.Second, Fetch: true}
	r, err := d.w.cluster.ByName[node].Link.Ask(d.t.Context(), agent.Request{Ask: &ask}) // no fault strikes the agent's requests
	if err != nil {
		d.t.Fatal(err)
	}
	return string(r.Answer.Body)
}

// received returns the number of datagrams that the node and its agent have read so far.
func (d *driver) received(node string) (datagrams int) {
	d.t.Helper()
	counters := d.netFile(node, "snmp")
	for line := range strings.Lines(counters) {
		if _, err := fmt.Sscanf(line, "Udp: %d", &datagrams); err == nil {
			return datagrams
		}
	}
	d.t.Fatalf("%s has no counter of datagrams: %q", node, counters)
	return 0
}

// queued returns the number of packets that the kernel has so far passed to a queue of the node's agent.
// Queue 1 holds incoming packets, and queue 2 outgoing ones.
func (d *driver) queued(node string, queue int) int {
	d.t.Helper()
	for line := range strings.Lines(d.netFile(node, "netfilter/nfnetlink_queue")) {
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
