package docker

import (
	"maps"
	"slices"
	"time"

	"github.com/torture-harness/torture/docker/agent"
	"github.com/torture-harness/torture/internal/faultkind"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/nemesis/ledger"
)

// leases are active faults, in the order of their injection.
type leases []nemesis.Fault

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

func (ls leases) find(id string) int {
	return slices.IndexFunc(ls, func(l nemesis.Fault) bool { return l.ID == id })
}

// An intent is the state that the active faults require of a node's container.
type intent struct {
	down   bool // no process may run
	gently bool // the process is asked to end first; false: it is killed at once
	paused bool // the process is paused
}

// intent returns the state that the faults require of the container of the named node.
func (ls leases) intent(node string) intent {
	return intent{
		down:   len(ledger.On(ls, node, ledger.Ending...)) > 0,
		gently: len(ledger.On(ls, node, nemesis.Kill, nemesis.Power, nemesis.Corrupt)) == 0,
		paused: len(ledger.On(ls, node, nemesis.Pause)) > 0,
	}
}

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
		p := l.Params
		at := slices.Contains(l.Targets, node)
		switch {
		case l.Kind == nemesis.Loss && (at || p.To == node):
			r.Loss = append(r.Loss, agent.Loss{From: p.From, Probability: p.Probability})
		case (l.Kind == nemesis.Delay || l.Kind == nemesis.Reorder) && (at || p.To == node):
			r.Hold = append(r.Hold, hold(l))
		case l.Kind == nemesis.Bandwidth && (at || p.From == node):
			rates[p.To] = slower(rates[p.To], p.Rate)
		case l.Kind == nemesis.Client && at:
			r.Client = true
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

// hold returns the rule that delays messages for l, a fault of kind delay or reorder.
func hold(l nemesis.Fault) agent.Hold {
	h := agent.Hold{From: l.Params.From, Probability: 1, Delay: time.Duration(l.Params.Delay), Jitter: time.Duration(l.Params.Jitter)}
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
			w.holds = append(w.holds, hold(l))
		case nemesis.Bandwidth:
			w.rate = slower(w.rate, l.Params.Rate)
		}
	}
	return w
}

// either returns the probability that at least one of two independent events happens. p
// and q are their probabilities.
func either(p, q float64) float64 { return 1 - (1-p)*(1-q) }

// holders returns the ids of faults because of which the end of f cannot be observed at
// node: they have the same effect there, or keep the node from answering. For faults of
// links, hiddenOnLink does this.
func (ls leases) holders(f nemesis.Fault, node string) (ids []string) {
	if linked(f.Kind) {
		return nil
	}
	for _, l := range ls {
		silent := faultkind.Of(l.Kind).Silences()
		if l.ID != f.ID && (silent || l.Kind == f.Kind) && slices.Contains(l.Targets, node) {
			ids = append(ids, l.ID)
		}
	}
	return ids
}

// hidden returns the ids of faults because of which the effect of f cannot be observed
// at node. Either they keep the node from answering, or they had the same effect before
// f was injected.
func (ls leases) hidden(f nemesis.Fault, node string) (ids []string) {
	own := ls.find(f.ID)
	for i, l := range ls {
		down := ledger.TakesDown(l.Kind)
		var hides bool
		switch f.Kind {
		case nemesis.Kill, nemesis.Stop: // power still loses what was not synced
			hides = down && i < own
		case nemesis.Pause:
			hides = down || l.Kind == f.Kind && i < own
		case nemesis.Client, nemesis.Disk:
			hides = down || l.Kind == nemesis.Pause || l.Kind == f.Kind && i < own
		case nemesis.Clock:
			p, q := f.Params, l.Params
			swing := l.Kind == f.Kind && q.Shape == "strobe"
			hides = down || l.Kind == nemesis.Pause || swing && p.Shape == "strobe" ||
				swing && p.Shape == "jump" && time.Duration(p.Offset-q.Offset).Abs() <= clockTolerance
		}
		if hides && l.ID != f.ID && slices.Contains(l.Targets, node) {
			ids = append(ids, l.ID)
		}
	}
	return ids
}

// linked reports whether faults of kind k act on messages between nodes.
func linked(k nemesis.Kind) bool { return faultkind.Of(k).Links }
