package total

import (
	"slices"

	"github.com/torture-harness/torture/node"
)

// sequencer returns the node that may be the sequencer of an epoch. That of epoch 0 is the
// declared one.
func sequencer(env *node.Env, epoch uint64) node.ID {
	return env.Peers[epoch%uint64(len(env.Peers))]
}

// majority reports whether n nodes are more than half of all.
func majority(env *node.Env, n int) bool { return 2*n > len(env.Peers) }

// obey notes a higher epoch. This node then ignores earlier sequencers, and is none itself.
// The caller must sync before another node learns of it.
func (m *peer) obey(env *node.Env, epoch uint64) {
	if epoch <= m.promised {
		return
	}
	m.promised, m.promises = epoch, nil
	env.Write("promised", epoch)
	if m.bug == "epoch-before-log" {
		m.end.Epoch = epoch
		env.Write("end", m.end)
	}
	if m.active {
		m.active = false
		env.Role("member", epoch)
	}
}

// takeOver asks all nodes to obey this one in a new epoch.
func (m *peer) takeOver(env *node.Env) {
	epoch := m.promised + 1
	for sequencer(env, epoch) != env.ID {
		epoch++
	}
	m.obey(env, epoch)
	env.Sync()
	m.promises = map[node.ID]promise{}
	m.succeed(env)
}

// yield agrees to a takeover, unless this node obeys a later epoch.
func (m *peer) yield(env *node.Env, from node.ID, t takeover) {
	if t.Epoch < m.promised {
		env.Send(from, stored{Epoch: m.promised})
		return
	}
	if t.Epoch > m.promised { // a deaf node repeats its request for ever, and must not keep others from taking over
		m.obey(env, t.Epoch)
		m.wait(env)
	}
	env.Sync()
	p := promise{Epoch: t.Epoch, Stored: m.end.Epoch, Delivered: m.log.Len(), Len: m.len()}
	if t.From < p.Len {
		p.Entries = slices.Concat(m.log.All(), m.end.Entries)[t.From:]
	}
	env.Send(from, p)
}

// succeed makes this node the sequencer once a majority has agreed, itself included. It
// continues with the log of the latest epoch. If several have the same epoch, the longest has
// all that the others have. What one of them has delivered, this node can deliver at once.
func (m *peer) succeed(env *node.Env) {
	if !majority(env, 1+len(m.promises)) {
		return
	}
	delivered := 0
	best := promise{Stored: m.end.Epoch, Len: m.len(), Entries: m.end.Entries}
	for _, id := range env.Peers {
		p, ok := m.promises[id]
		delivered = max(delivered, p.Delivered)
		if ok && m.better(p, best) {
			best = p
		}
	}
	had := func(e entry) bool { return e.Seq < m.log.Len() }
	m.end = end{m.promised, slices.DeleteFunc(slices.Clone(best.Entries), had)}
	env.Write("end", m.end)
	env.Sync()
	m.deliver(env, delivered)
	m.before = m.log.Len()
	m.lead(env)
}

// better reports whether a new sequencer must prefer the log of p to that of o.
func (m *peer) better(p, o promise) bool {
	if m.bug == "longest-log" {
		return p.Len > o.Len
	}
	return p.Stored > o.Stored || p.Stored == o.Stored && p.Len > o.Len
}

// lead makes this node the sequencer of the epoch that it obeys.
func (m *peer) lead(env *node.Env) {
	m.active, m.promises, m.followers = true, nil, map[node.ID]follower{}
	for _, p := range env.Peers {
		m.followers[p] = follower{heard: env.Now}
	}
	env.Role("sequencer", m.promised)
	m.propose(env)
	m.commit(env)
}

// unanswered reports whether a majority has not answered this sequencer for two seconds. The
// others would have replaced it by then, if they did not hear it. So the network loses messages
// in one direction only.
func (m *peer) unanswered(env *node.Env) bool {
	n := 0
	for _, p := range env.Peers {
		if p == env.ID || env.Now-m.followers[p].heard < failAfter+failSpread {
			n++
		}
	}
	return !majority(env, n)
}
