package explore

import (
	"slices"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/targets"
)

const (
	latency  = time.Millisecond       // of each message in a calm cluster
	outage   = 2 * time.Second        // time for which crashed nodes stay down when the cluster heals
	pause    = 100 * time.Millisecond // between two attempts at a final operation
	stepsMax = 200_000                // steps after which a calm cluster counts as livelocked
)

// A calm is a cluster that runs without faults, in one fixed order. Messages arrive after a
// millisecond, and all clocks advance together. Its course depends only on the states in
// which the nodes begin.
type calm struct {
	world   *world
	nodes   []*process
	origins []time.Duration // reading of each clock at the beginning
	latest  time.Duration   // the greatest of them, from which the history's time goes on
	elapsed time.Duration
	flight  []packet // in the order of arrival
	steps   int
	out     output
	observe func(*process, step) // is called before each step; it may be nil
}

type packet struct {
	message
	arrives time.Duration
}

func newCalm(w *world, nodes []*process) *calm {
	c := &calm{world: w, nodes: nodes}
	for _, p := range nodes {
		c.origins, c.latest = append(c.origins, p.clock), max(c.latest, p.clock)
	}
	return c
}

// do performs a step now. A seed decides its draws, so that elections end.
func (c *calm) do(s step) {
	c.steps++
	s.at, s.luck = c.origins[s.node]+c.elapsed, luck{seed: uint64(c.steps)}
	if c.observe != nil {
		c.observe(c.nodes[s.node], s)
	}
	had := len(c.out.entries)
	c.nodes[s.node].do(&s, &c.out)
	c.stamp(had)
	for _, m := range c.out.sends {
		c.flight = append(c.flight, packet{m, c.elapsed + latency})
	}
	c.out.sends = c.out.sends[:0]
}

// stamp gives the present time to the entries from an index on.
func (c *calm) stamp(from int) {
	for i := range c.out.entries[from:] {
		c.out.entries[from+i].op.Time = histories.Time(c.latest + c.elapsed)
	}
}

func (c *calm) add(entries ...entry) {
	c.out.entries = append(c.out.entries, entries...)
	c.stamp(len(c.out.entries) - len(entries))
}

func (c *calm) livelocked() bool { return c.steps >= stepsMax }

// run lets the time d pass. It returns earlier once done reports true; done may be nil.
func (c *calm) run(d time.Duration, done func() bool) {
	for end := c.elapsed + d; !c.livelocked() && (done == nil || !done()); {
		next, at := step{}, end+1
		for n, p := range c.nodes {
			if t, ok := p.next(); ok && t.due-c.origins[n] < at {
				next, at = step{node: n, kind: timer, timer: t.name}, t.due-c.origins[n]
			}
		}
		if len(c.flight) > 0 && c.flight[0].arrives <= min(at, end) {
			m := &c.flight[0].message
			next, at, c.flight = step{node: m.to, kind: receive, message: m}, c.flight[0].arrives, c.flight[1:]
		}
		if c.elapsed = max(c.elapsed, min(at, end)); at > end {
			return
		}
		if c.nodes[next.node].up {
			c.do(next)
		}
	}
}

// heal ends an execution as an ordinary run ends, and returns the entries of this ending.
// All messages in flight are lost. Crashed nodes stay down for a while, so that the others
// must do without them. Then they restart, the cluster gets its time to recover, and each
// node is asked the workload's final operations.
func heal(w *world, nodes []*process) []entry {
	c := newCalm(w, nodes)
	if slices.ContainsFunc(nodes, func(p *process) bool { return !p.up }) {
		c.run(outage, nil)
	}
	for n, p := range nodes {
		if !p.up && !p.panicked {
			c.do(step{node: n, kind: start})
		}
	}
	c.add(cure...)
	c.run(w.Manifest.Recovery, nil)
	for n := range nodes {
		c.timeOut(n)
	}
	for n := range nodes {
		c.askFinal(n)
	}
	if c.livelocked() {
		c.add(worldEntry(histories.LivelockRecord, histories.Livelock{Handler: "the healed cluster", Times: c.steps}))
	}
	return c.out.entries
}

func (c *calm) timeOut(n int) {
	had := len(c.out.entries)
	c.nodes[n].abandon("timeout", &c.out)
	c.stamp(had)
}

// askFinal repeats each final operation of node n until the node answers it, for as long
// as an ordinary run does.
func (c *calm) askFinal(n int) {
	w := c.world
	if w.Workload.Final == nil {
		return
	}
	end := c.elapsed + w.Manifest.Recovery + 20*w.Manifest.Timeout
	for _, f := range w.Workload.Final(w.Params(), w.Nodes[n]) {
		for c.nodes[n].up && c.elapsed < end && !c.livelocked() && !c.answers(n, f) {
			c.run(pause, nil)
		}
	}
}

// answers sends f to node n, and reports whether the node answers it in time.
func (c *calm) answers(n int, f targets.FinalOp) bool {
	p, from, op := c.nodes[n], len(c.out.entries), f.Op
	op.Final = true
	c.do(step{node: n, kind: request, op: &op})
	c.run(c.world.Manifest.Timeout, func() bool { return !slices.ContainsFunc(p.open, func(c call) bool { return !c.abandoned }) })
	c.timeOut(n)
	return slices.ContainsFunc(c.out.entries[from:], func(e entry) bool { return e.call > 0 && f.AnsweredBy(e.op) })
}
