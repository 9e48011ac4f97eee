package docker

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/docker/internal/tcpfault"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/nemesis"
)

// ofConnections has a fault of each kind and shape: at a node, on a link, and from clients.
var ofConnections = []nemesis.Fault{
	{ID: "reset", Kind: nemesis.Reset, Targets: []string{"n1"}, Params: nemesis.Params{Probability: 0.02}},
	{ID: "reply-loss", Kind: nemesis.ReplyLoss, Params: nemesis.Params{From: "n1", To: "n2"}},
	{ID: "silent", Kind: nemesis.ReplyLoss, Params: nemesis.Params{From: nemesis.Clients, To: "n2", Shape: nemesis.Silent}},
	{ID: "blackhole", Kind: nemesis.Blackhole, Targets: []string{"n3"}},
	{ID: "blackhole-of-clients", Kind: nemesis.Blackhole, Params: nemesis.Params{From: nemesis.Clients, To: "n1"}},
}

// foreignConnections tests what the faults do to the requests of a real system, whose nodes pass each add on to their peers.
func foreignConnections(t *testing.T, d *driver) {
	under := func(f nemesis.Fault, element int, wantBroken ...string) {
		t.Helper()
		d.inject(f)
		begun := d.w.Now()
		if op := d.do("n1", "add", element); op.Type != histories.Info {
			t.Errorf("%s: the add is %s, want info", f.ID, op.Type)
		}
		var broken []string
		for _, b := range d.cure(f).Broken {
			broken = append(broken, fmt.Sprint(b.From, " ", b.To, " ", b.Count))
			if len(b.At) != 1 || b.At[0] < begun {
				t.Errorf("%s: a connection broke at %v, want once after %v", f.ID, b.At, begun)
			}
		}
		if !slices.Equal(broken, wantBroken) {
			t.Errorf("%s has broken %q, want %q", f.ID, broken, wantBroken)
		}
	}
	fromClients, toPeers := nemesis.Params{From: nemesis.Clients, To: "n1"}, nemesis.Params{Links: map[string][]string{"n1": {"n2", "n3"}}}
	under(nemesis.Fault{ID: "request", Kind: nemesis.Reset, Params: fromClients}, 1, "clients n1 1")
	under(nemesis.Fault{ID: "reply", Kind: nemesis.ReplyLoss, Params: fromClients}, 2, "clients n1 1")
	under(nemesis.Fault{ID: "requests", Kind: nemesis.Reset, Params: toPeers}, 3, "n1 n2 1", "n1 n3 1")
	toPeers.Shape = nemesis.Silent
	under(nemesis.Fault{ID: "replies", Kind: nemesis.ReplyLoss, Params: toPeers}, 4, "n1 n2 1", "n1 n3 1")
	kill := nemesis.Fault{ID: "kill", Kind: nemesis.Kill, Targets: []string{"n1"}}
	d.inject(kill)
	d.reads("n2", "[2,4]") // only the requests whose replies were lost have arrived
	d.cure(kill)

	// The resets of a cure cross a partition. Otherwise the caller's end of the dead connection would stay open.
	hole := nemesis.Fault{ID: "hole", Kind: nemesis.Blackhole, Params: nemesis.Params{From: "n2", To: "n1"}}
	deaf := nemesis.Fault{ID: "deaf", Kind: nemesis.Partition, Params: nemesis.Params{Drop: nemesis.Isolate(d.w.Nodes(), []string{"n2"})}}
	d.inject(hole)
	d.inject(deaf)
	d.cure(hole)
	witness := tcpfault.Probe{Kind: hole.Kind, Address: d.w.cluster.ByName["n1"].IP, Held: heldName(hole, d.w.cluster.ByName["n1"]), Wait: time.Second}
	if _, err := askTap(t.Context(), d.w.cluster.ByName["n2"], tcpfault.Request{Try: &witness}); !strings.Contains(fmt.Sprint(err), "got a reset") {
		t.Errorf("the dead connection behind a partition: %v, want a reset", err)
	}
	d.cure(deaf)

	// Faults of several kinds at one node are all verified, even while it is cut off.
	cut := nemesis.Fault{ID: "cut", Kind: nemesis.Partition, Params: nemesis.Params{Drop: nemesis.Isolate(d.w.Nodes(), []string{"n1"})}}
	all := []nemesis.Fault{cut}
	for _, k := range []nemesis.Kind{nemesis.Reset, nemesis.ReplyLoss, nemesis.Blackhole} {
		all = append(all, nemesis.Fault{ID: "overlapping " + string(k), Kind: k, Targets: []string{"n1"}})
	}
	for _, f := range all {
		d.inject(f)
	}
	for _, f := range all {
		d.cure(f)
	}
}

// killAfterSend returns a kill of n1 that waits for a message to n2.
func killAfterSend(within time.Duration) nemesis.Fault {
	trigger := &nemesis.Trigger{On: nemesis.OnSend, To: "n2", Within: histories.Duration(within)}
	return nemesis.Fault{ID: "after-send", Kind: nemesis.Kill, Targets: []string{"n1"}, Params: nemesis.Params{Trigger: trigger}}
}

// foreignSend crashes n1 between its message to n2 and its reply to the client.
func foreignSend(t *testing.T, d *driver) {
	cut := nemesis.Fault{ID: "cut", Kind: nemesis.Partition, Params: nemesis.Params{Drop: nemesis.Isolate(d.w.Nodes(), []string{"n3"})}}
	d.inject(cut) // n1 now needs n2 for each add
	f := killAfterSend(time.Minute)
	e, acknowledged := d.strike(f)
	if e.Sent == nil || e.Sent.Node != "n1" || e.Sent.To != "n2" {
		t.Errorf("want a crash of n1 after a message to n2: %s", histories.Encode(e))
	}
	d.cure(cut)
	elements, err := histories.Decode[[]int](d.do("n2", "read", nil))
	unacknowledged := slices.DeleteFunc(elements, func(e int) bool { return e <= 4 || slices.Contains(acknowledged, e) })
	if len(unacknowledged) != 1 {
		t.Errorf("n2 has the unacknowledged elements %v (%v), want one", unacknowledged, err)
	}
	d.cure(f)

	f = killAfterSend(50 * time.Millisecond)
	if e := d.inject(f); e.Sent == nil || e.Sent.Node != "" {
		t.Errorf("want a crash at the limit: %s", histories.Encode(e))
	}
	d.cure(f)
}

func TestBothEndsCountBrokenConnections(t *testing.T) {
	link := func(to string, at ...histories.Time) nemesis.BrokenConnections {
		return nemesis.BrokenConnections{From: "n1", To: to, Count: int64(len(at)), At: at}
	}
	for kind, want := range map[nemesis.Kind][]nemesis.BrokenConnections{
		nemesis.Reset:     {link("n2", 1, 2, 3), link("n3", 4)},
		nemesis.Blackhole: {link("n2", 1, 3), link("n3", 4)},
	} {
		var got []nemesis.BrokenConnections
		for _, b := range []nemesis.BrokenConnections{link("n2", 2), link("n3", 4), link("n2", 1, 3)} {
			got = addBroken(got, b, kind)
		}
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %v, want %v", kind, got, want)
		}
	}
}
