package docker

import (
	"context"
	"errors"
	"sync"

	"github.com/torture-harness/torture/docker/internal/agent"
	"github.com/torture-harness/torture/docker/internal/cluster"
	"github.com/torture-harness/torture/docker/internal/control"
	"github.com/torture-harness/torture/docker/internal/parallel"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/nemesis"
)

// networkFaults is the family of faults that the agents enact with the kernel's packet filter.
type networkFaults struct {
	inWorld
	filters perNode[filter]

	mu            sync.Mutex
	droppedBefore map[string]int64 // dropped packets on the links of each partition at its injection
}

// A filter is the state of the packet filter of one node.
type filter struct {
	lock       chan struct{} // held while the agent's rules are changed
	acked      string        // rules that the agent last acknowledged, as JSON
	findingCut sync.Mutex    // held while an operation checks whether torture has lost its connection to the node
}

func newNetworkFaults(in inWorld) *networkFaults {
	nf := &networkFaults{inWorld: in, filters: newPerNode[filter](in), droppedBefore: map[string]int64{}}
	for _, f := range nf.filters {
		f.lock, f.acked = make(chan struct{}, 1), string(histories.Encode(agent.Rules{}))
	}
	return nf
}

// needs maps the kinds of this family to the ability that an agent needs for them.
var needs = map[nemesis.Kind]string{
	nemesis.Partition: agent.AbleFilter,
	nemesis.Client:    agent.AbleFilter,
	nemesis.Loss:      agent.AbleLoss,
	nemesis.Duplicate: agent.AbleDuplicate,
	nemesis.Delay:     agent.AbleQueue,
	nemesis.Reorder:   agent.AbleQueue,
	nemesis.Bandwidth: agent.AbleQueue,
}

// abilityText maps each ability of an agent to its description in messages.
var abilityText = map[string]string{
	agent.AbleFilter:    "drop packets",
	agent.AbleLoss:      "drop packets by chance",
	agent.AbleDuplicate: "send packets twice",
	agent.AbleQueue:     "hold packets",
	control.AbleTap:     "inspect and forge packets",
}

// abilityModules maps each ability of an agent to the kernel modules that it needs.
var abilityModules = map[string]string{
	agent.AbleFilter:    "nf_tables",
	agent.AbleLoss:      "nf_tables, nft_numgen",
	agent.AbleDuplicate: "nf_tables, nft_dup_ipv4",
	agent.AbleQueue:     "nf_tables, nft_queue, nfnetlink_queue",
	control.AbleTap:     "nf_tables, nft_queue, nfnetlink_queue",
}

func (nf *networkFaults) capability(k nemesis.Kind, a abilities) Capability {
	if k == nemesis.Client && a.loopback {
		return Capability{Kind: k, Reason: "rootless Podman forwards the clients' connections over the node's loopback interface, which no fault blocks. Use rootful Podman or Docker"}
	}
	refusal := a.agent[needs[k]]
	if refusal == "" {
		return Capability{Kind: k, OK: true}
	}
	return Capability{Kind: k, Reason: a.agentRefusal(needs[k], refusal)}
}

// agentRefusal returns the reason and the remedy for an ability that an agent lacks. refusal is the error of its trial.
func (a abilities) agentRefusal(ability, refusal string) string {
	capabilities := "the capability NET_ADMIN"
	if ability == control.AbleTap {
		capabilities = "the capabilities NET_ADMIN and NET_RAW"
	}
	reason := "the kernel or the engine's settings do not allow an agent to " + abilityText[ability] + ": " + refusal +
		". Allow " + capabilities + ", and load these kernel modules on the engine's machine: " + abilityModules[ability]
	if a.selinux {
		reason += ". SELinux may be the cause: ausearch -m avc lists what it has denied"
	}
	return reason
}

func (nf *networkFaults) enact(ctx context.Context, f nemesis.Fault, inject bool, _ *nemesis.Evidence) error {
	var uncounted error
	if inject {
		uncounted = nf.markDropped(ctx, f)
	}
	return errors.Join(uncounted, nf.obeyAll(ctx))
}

func (nf *networkFaults) observations(ctx context.Context, f nemesis.Fault, inForce bool) []observation {
	if f.Kind == nemesis.Client {
		return nf.clientObservations(ctx, f, inForce)
	}
	if only := nf.unconnectedObservation(f, inForce); only != nil {
		return only
	}
	if f.Kind == nemesis.Partition {
		return nf.cutObservations(ctx, f, inForce)
	}
	return nf.trafficObservations(ctx, f, inForce)
}

// prepare enacts the permanent delays of Config.Far.
func (nf *networkFaults) prepare(ctx context.Context) error { return nf.obeyAll(ctx) }

func (nf *networkFaults) obeyAll(ctx context.Context) error {
	return parallel.Each(nf.cluster.Members, func(m *cluster.Member) error { return nf.obey(ctx, m) })
}

// obey makes the agent disturb the node's network traffic as the active faults require.
func (nf *networkFaults) obey(ctx context.Context, m *cluster.Member) error {
	filter := nf.filters[m.Name]
	select {
	case filter.lock <- struct{}{}:
	case <-ctx.Done():
		return m.Errorf("gave up: another change of the node's network rules is still in progress: %w", ctx.Err())
	}
	defer func() { <-filter.lock }()
	ls, version, _ := nf.w.held()
	rules := ls.rules(m.Name, nf.cluster.Config.Nodes)
	text := string(histories.Encode(rules))
	if text == filter.acked {
		return nil
	}
	rules.Version = version
	r, err := m.Link.Ask(ctx, agent.Request{Rules: &rules})
	if err == cluster.ErrLost { // sending the same rules twice is harmless
		r, err = m.Link.Ask(ctx, agent.Request{Rules: &rules})
	}
	if r.Tampered {
		err = nf.failTampered(m)
	}
	if err != nil {
		filter.acked = "unknown"
		return m.Errorf("rules: %w", err)
	}
	filter.acked = text
	return nil
}
