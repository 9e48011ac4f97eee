package docker

import (
	"fmt"
	"net/netip"
	"testing"

	"github.com/torture-harness/torture/docker/internal/agent"
	"github.com/torture-harness/torture/docker/internal/cluster"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/nemesis"
)

// The kernel accepts the rules that isolate a node of the largest cluster.
func TestRulesOfLargestCluster(t *testing.T) {
	needsEngine(t)
	d := start(t, config(t, 1))
	m := d.w.cluster.Members[0]
	h := agent.Hello{Node: m.Name, Peers: map[string]string{}, Hardware: map[string]string{}, HTTP: cluster.HTTPPort, Peer: cluster.PeerPort, Foreign: true}
	var rules agent.Rules
	unused := netip.MustParseAddr(m.IP) // only addresses in the node's own network get ARP entries
	for i := 2; i <= store.NodesMax; i++ {
		unused = unused.Next()
		peer := fmt.Sprintf("n%d", i)
		h.Peers[peer], h.Hardware[peer] = unused.String(), fmt.Sprintf("02:00:00:00:00:%02x", i) // no packet goes there
		rules.Deaf, rules.Duplicate = append(rules.Deaf, peer), append(rules.Duplicate, agent.Duplicate{To: peer, Probability: 0.5})
	}
	for _, r := range []agent.Request{{Hello: &h}, {Rules: &rules}, {Dropped: true}} {
		answer, err := m.Link.Ask(t.Context(), r)
		if err != nil || r.Dropped && len(answer.Dropped) != len(h.Peers) {
			t.Fatalf("%d counters, %v", len(answer.Dropped), err)
		}
	}
}

// Every node of a large partition is observed, on a few links each.
func TestObservationsOfLargeCluster(t *testing.T) {
	var nodes []string
	for i := range 25 {
		nodes = append(nodes, fmt.Sprintf("n%d", i+1))
	}
	w := fakeWorldOf(t, Config{Nodes: nodes}, nil, nil)
	for kind, want := range map[nemesis.Kind]int{nemesis.Partition: cutsMax, nemesis.Loss: 1} {
		f := fault("f", kind, nemesis.Params{Drop: nemesis.Groups(nemesis.Bisect(nodes))}, nodes...)
		at := map[string]int{}
		for _, o := range w.families[kind].observations(t.Context(), f, true) {
			at[o.node]++
		}
		for _, n := range nodes {
			if at[n] != want {
				t.Errorf("%s: %d observations at %s, want %d", kind, at[n], n, want)
			}
		}
	}
}
