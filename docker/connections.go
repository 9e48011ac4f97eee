package docker

import (
	"cmp"
	"context"
	"errors"
	"reflect"
	"slices"
	"sync"

	"github.com/docker/docker/api/types/container"

	"github.com/torture-harness/torture/docker/internal/cluster"
	"github.com/torture-harness/torture/docker/internal/control"
	"github.com/torture-harness/torture/docker/internal/parallel"
	"github.com/torture-harness/torture/docker/internal/tcpfault"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/nemesis"
)

// connectionFaults is the family of faults that break single TCP connections of a real system. The agent
// of a target enacts a fault for all of that node's connections. For a link, the server's agent does.
type connectionFaults struct {
	inWorld
	taps perNode[tap]

	mu sync.Mutex
	// witnesses has an entry for each blackhole whose probes have opened their connections. It maps each
	// victim to the caller of its probe. No blackhole is enacted before, since it spares later connections.
	witnesses map[string]map[string]caller
}

// A tap is the state of the agent's rules for the connections of one node.
type tap struct {
	mu      sync.Mutex // held while the rules are changed
	acked   []tcpfault.Rule
	unknown bool // a change has failed
}

func newConnectionFaults(in inWorld) *connectionFaults {
	return &connectionFaults{inWorld: in, taps: newPerNode[tap](in), witnesses: map[string]map[string]caller{}}
}

func (cf *connectionFaults) capability(k nemesis.Kind, a abilities) Capability {
	if refusal := a.agent[control.AbleTap]; refusal != "" {
		return Capability{Kind: k, Reason: a.agentRefusal(control.AbleTap, refusal)}
	}
	if a.loopback {
		return Capability{Kind: k, OK: true, Reason: "for a real system, and only between its nodes: rootless Podman forwards the clients' connections over the node's loopback interface"}
	}
	return Capability{Kind: k, OK: true, Reason: "for a real system"}
}

// enabled reports whether the agents may break connections.
func (cf *connectionFaults) enabled() bool {
	f := cf.cluster.Config.Foreign
	return f != nil && f.Connections
}

var errNoTaps = errors.New("connections can be broken only in a real system whose cluster was started with Foreign.Connections")

func (cf *connectionFaults) equip(_ *cluster.ForeignNode, host *container.HostConfig) {
	if cf.enabled() {
		host.CapAdd = append(host.CapAdd, "NET_RAW") // for forged resets
	}
}

// prepare makes the agents answer probes.
func (cf *connectionFaults) prepare(ctx context.Context) error {
	if !cf.enabled() {
		return nil
	}
	return parallel.Each(cf.cluster.Members, func(m *cluster.Member) error {
		_, err := askTap(ctx, m, tcpfault.Request{Serve: true})
		return err
	})
}

func (cf *connectionFaults) enact(ctx context.Context, f nemesis.Fault, inject bool, _ *nemesis.Evidence) error {
	if !cf.enabled() {
		return errNoTaps
	}
	var unopened error
	if f.Kind == nemesis.Blackhole && inject {
		unopened = cf.openWitnesses(ctx, f)
	}
	return errors.Join(unopened, parallel.Each(cf.cluster.Members, func(m *cluster.Member) error { return cf.obey(ctx, m) }))
}

// obey makes the agent break the node's connections as the active faults require.
func (cf *connectionFaults) obey(ctx context.Context, m *cluster.Member) error {
	t := cf.taps[m.Name]
	t.mu.Lock()
	defer t.mu.Unlock()
	ls, version, _ := cf.w.held()
	rules := slices.DeleteFunc(cf.rulesAt(m.Name, ls), func(r tcpfault.Rule) bool {
		return r.Kind == nemesis.Blackhole && cf.witnessesOf(r.Fault) == nil
	})
	if same := len(rules)+len(t.acked) == 0 || reflect.DeepEqual(rules, t.acked); same && !t.unknown {
		return nil
	}
	_, err := askTap(ctx, m, tcpfault.Request{Rules: &tcpfault.Rules{Version: version, All: rules}})
	t.acked, t.unknown = rules, err != nil
	return err
}

// rulesAt returns the rules by which the agent of the node enacts those of the faults that break connections.
func (cf *connectionFaults) rulesAt(node string, faults []nemesis.Fault) (rules []tcpfault.Rule) {
	for _, f := range faults {
		if !faultkind.Of(f.Kind).Connections {
			continue
		}
		r := tcpfault.Rule{Fault: f.ID, Kind: f.Kind, Probability: cmp.Or(f.Params.Probability, 1), Silent: f.Params.Shape == nemesis.Silent}
		for _, from := range append([]string{nemesis.Clients}, cf.cluster.Config.Nodes...) {
			if len(f.Targets) == 0 && f.ActsOn(from, node) {
				r.Callers = append(r.Callers, from)
			}
		}
		if r.Callers != nil || slices.Contains(f.Targets, node) {
			rules = append(rules, r)
		}
	}
	return rules
}

// sitesOf returns the nodes whose agents enact f.
func (cf *connectionFaults) sitesOf(f nemesis.Fault) []*cluster.Member {
	return slices.DeleteFunc(slices.Clone(cf.cluster.Members), func(m *cluster.Member) bool {
		return cf.rulesAt(m.Name, []nemesis.Fault{f}) == nil
	})
}

// atClientsOf returns the faults that break connections between clients and the node.
func (ls leases) atClientsOf(node string) leases {
	return slices.DeleteFunc(slices.Clone(ls), func(f nemesis.Fault) bool {
		return !faultkind.Of(f.Kind).Connections || !f.ActsOn(nemesis.Clients, node)
	})
}

func (cf *connectionFaults) countToll(ctx context.Context, f nemesis.Fault, inject bool, e *nemesis.Evidence) error {
	if inject {
		return nil
	}
	e.Broken = []nemesis.BrokenConnections{} // an empty list says that the connections were counted
	for _, m := range cf.sitesOf(f) {
		r, err := askTap(ctx, m, tcpfault.Request{Toll: f.ID})
		if err != nil {
			return err
		}
		now := cf.cluster.Now()
		for _, toll := range r.Tolls {
			b := nemesis.BrokenConnections{From: toll.Caller, To: toll.Server, Count: toll.Count}
			for _, ago := range toll.Ago {
				b.At = append(b.At, now.Add(-ago))
			}
			e.Broken = addBroken(e.Broken, b, f.Kind)
		}
	}
	return nil
}

// addBroken returns all with b, which one agent has counted under a fault of kind k. The agent at the
// link's other end may have counted too.
func addBroken(all []nemesis.BrokenConnections, b nemesis.BrokenConnections, k nemesis.Kind) []nemesis.BrokenConnections {
	i := slices.IndexFunc(all, func(o nemesis.BrokenConnections) bool { return o.From == b.From && o.To == b.To })
	if i < 0 {
		return append(all, b)
	}
	// A packet that one agent has dropped never reaches the other. But both ends of a dead connection may
	// send, and the agents then count it twice.
	switch {
	case k != nemesis.Blackhole:
		all[i].Count += b.Count
		all[i].At = slices.Sorted(slices.Values(append(all[i].At, b.At...)))
	case b.Count > all[i].Count:
		all[i] = b
	}
	return all
}

// askTap sends a request about connections to the node's agent. Each such request may be repeated.
func askTap(ctx context.Context, m *cluster.Member, r tcpfault.Request) (tcpfault.Response, error) {
	resp, err := m.Link.Control(ctx, control.Request{Connections: &r})
	if errors.Is(err, cluster.ErrLost) {
		resp, err = m.Link.Control(ctx, control.Request{Connections: &r})
	}
	if err != nil {
		return resp.Connections, m.Errorf("connections: %w", err)
	}
	return resp.Connections, nil
}
