package docker

import (
	"maps"
	"slices"
	"time"

	"github.com/torture-harness/torture/docker/internal/agent"
	"github.com/torture-harness/torture/nemesis"
)

// between returns the faults of kind k that act on messages from one node to another.
func (ls leases) between(from, to string, k nemesis.Kind) (found leases) {
	for _, l := range ls {
		if l.Kind == k && l.ActsOn(from, to) {
			found = append(found, l)
		}
	}
	return found
}

// cut reports whether a partition stops messages from one node to another.
func (ls leases) cut(from, to string) bool { return len(ls.between(from, to, nemesis.Partition)) > 0 }

// rules returns the settings for the agent of the named node, which disturbs the
// traffic of that node. nodes are all nodes of the cluster. If several faults of a kind
// act on a link, each acts on its own: two losses of 50 % lose 75 % of the messages.
func (ls leases) rules(node string, nodes []string) agent.Rules {
	var r agent.Rules
	for _, from := range nodes {
		if from != node && ls.cut(from, node) {
			r.Deaf = append(r.Deaf, from)
		}
	}
	rates := map[string]int64{}
	for _, l := range ls {
		senders, receivers := peersUnder(l, node)
		switch l.Kind {
		case nemesis.Loss:
			for _, from := range senders {
				r.Loss = append(r.Loss, agent.Loss{From: from, Probability: l.Params.Probability})
			}
		case nemesis.Delay, nemesis.Reorder:
			for _, from := range senders {
				r.Hold = append(r.Hold, hold(l, from))
			}
		case nemesis.Bandwidth:
			for _, to := range receivers {
				rates[to] = slower(rates[to], l.Params.Rate)
			}
		case nemesis.Client:
			r.Client = r.Client || slices.Contains(l.Targets, node)
		}
	}
	for _, to := range slices.Sorted(maps.Keys(rates)) {
		r.Rate = append(r.Rate, agent.Rate{To: to, Rate: rates[to]})
	}
	for _, to := range nodes {
		for _, l := range ls.between(node, to, nemesis.Duplicate) {
			r.Duplicate = append(r.Duplicate, agent.Duplicate{To: to, Probability: l.Params.Probability})
		}
	}
	return r
}

// peersUnder returns the other ends of the links of l that lead to node, and of those that begin
// there. For one of l's targets both are "", which stands for all peers in the rules of an agent.
func peersUnder(l nemesis.Fault, node string) (senders, receivers []string) {
	if slices.Contains(l.Targets, node) {
		return []string{""}, []string{""}
	}
	for _, link := range l.Links() {
		switch node {
		case link.To:
			senders = append(senders, link.From)
		case link.From:
			receivers = append(receivers, link.To)
		}
	}
	return senders, receivers
}

// hold returns the rule that delays messages from a peer for l, a fault of kind delay or reorder.
func hold(l nemesis.Fault, from string) agent.Hold {
	h := agent.Hold{From: from, Probability: 1, Delay: time.Duration(l.Params.Delay), Jitter: time.Duration(l.Params.Jitter)}
	if l.Kind == nemesis.Reorder {
		h.Probability, h.Jitter = l.Params.Probability, 0
	}
	return h
}

// slower returns the lower of two bandwidths, where 0 stands for no limit.
func slower(a, b int64) int64 {
	if a == 0 {
		return b
	}
	return min(a, b)
}

// A way is the combined effect of faults on messages from one node to another.
type way struct {
	cut       bool         // a partition stops all messages
	loss      float64      // probability that a message is lost
	duplicate float64      // probability that a message arrives more than once
	holds     []agent.Hold // rules that delay messages
	rate      int64        // bandwidth in bytes per second; 0: not limited
}

// way returns the combined effect of the faults on messages from one node to another.
func (ls leases) way(from, to string) way {
	w := way{cut: ls.cut(from, to)}
	for _, l := range ls {
		if !l.ActsOn(from, to) {
			continue
		}
		switch l.Kind {
		case nemesis.Loss:
			w.loss = either(w.loss, l.Params.Probability)
		case nemesis.Duplicate:
			w.duplicate = either(w.duplicate, l.Params.Probability)
		case nemesis.Delay, nemesis.Reorder:
			w.holds = append(w.holds, hold(l, from))
		case nemesis.Bandwidth:
			w.rate = slower(w.rate, l.Params.Rate)
		}
	}
	return w
}

// either returns the probability that at least one of two independent events happens. p
// and q are their probabilities.
func either(p, q float64) float64 { return 1 - (1-p)*(1-q) }
