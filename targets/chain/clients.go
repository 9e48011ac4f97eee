package chain

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/torture-harness/torture/internal/targets/kit"
	"github.com/torture-harness/torture/node"
)

// waiter is an unanswered operation of a client.
type waiter struct {
	entry
	request node.Request
	since   time.Duration
	retry   kit.Retry
}

// pendingRead is a read that this node answers once it has verified that it is still in
// the chain. With the flag reads=craq, all nodes of the chain serve reads. The node that
// forwarded the read then only asks how many updates are committed, and reads its own
// state.
type pendingRead struct {
	ask
	from  node.ID
	since time.Duration
}

func (m *replica) Request(env *node.Env, r node.Request) {
	op, err := kit.ParseOp(r)
	if err != nil {
		env.Fail(r, err.Error())
		return
	}
	w := &waiter{entry: entry{kit.Name(env, r), op}, request: r, since: env.Now}
	m.waiting = append(m.waiting, w)
	m.forward(env, w)
}

// forward sends an operation to the node that executes it: an update to the head, a read
// to the tail. With the flag reads=craq, all nodes of the chain serve reads. A node then
// answers a read itself if no uncommitted update affects the object.
func (m *replica) forward(env *node.Env, w *waiter) {
	w.retry.Sent(env.Now, retryAfter)
	dirty := func(e entry) bool {
		return m.bug != "craq-serves-dirty" && (e.Key == w.Key || e.F == "txn" || w.F == "txn")
	}
	to := m.tail()
	switch {
	case !w.ReadOnly() || m.bug == "read-at-head":
		to = m.Chain[0]
	case m.craq && m.position < len(m.Chain) && !slices.ContainsFunc(m.log.All()[m.committed:], dirty):
		to = env.ID
	}
	m.deliver(env, to, ask{dated{m.Epoch}, w.entry})
}

// deliver sends a message to a node, or handles it at once if the node is this one.
func (m *replica) deliver(env *node.Env, to node.ID, message any) {
	if to == env.ID {
		m.Receive(env, to, message)
	} else {
		env.Send(to, message)
	}
}

// accept handles a client's operation that a node has forwarded to this one. It adds an
// update to the log, unless the log has it already. A read may have to wait until this
// node has verified that it is still in the chain.
func (m *replica) accept(env *node.Env, from node.ID, a ask) {
	switch {
	case a.ReadOnly():
		m.pendingReads = append(m.pendingReads, pendingRead{a, from, env.Now})
		m.serveReads(env)
	case !m.names[a.Name] || m.bug == "retry-applies-twice":
		m.append(env, []entry{a.entry})
		if m.bug == "ack-at-head" && a.F == "write" {
			m.answer(env, a.Name, json.RawMessage(a.Value), nil, node.Ext{Name: "op", Value: a.Name})
		}
	}
}

// serveReads answers those pending reads for which it is certain that this node was still
// in the chain after they arrived. Every update that was committed before them has then
// passed through it. The proof is a newer confirmation by the configuration node, which
// defines the chain, or a valid lease.
//
// One question to the configuration node covers all pending reads. A node that may still
// lack committed updates does not ask, because it could not answer yet.
func (m *replica) serveReads(env *node.Env) {
	if !m.complete {
		return
	}
	m.pendingReads = slices.DeleteFunc(m.pendingReads, func(r pendingRead) bool {
		if m.confirmedAt < r.since && !(m.leases && env.Now < m.confirmedAt+leaseSpan) && m.bug != "no-epoch-fence" {
			return false
		}
		t := told{r.ask, m.tailLen, nil}
		if !m.craq {
			_, t.Value, _ = m.objects.Do(r.Op)
		}
		m.deliver(env, r.from, t)
		return true
	})
	if len(m.pendingReads) > 0 && m.askedAt <= m.confirmedAt {
		m.beat(env)
	}
}

// finishRead handles the answer to a read that this node had forwarded, and answers the
// client. With the flag reads=craq, this answer contains no value, only the number of
// committed updates. The node applies them, and then reads its own state.
func (m *replica) finishRead(env *node.Env, from node.ID, t told) {
	if m.craq {
		if m.bug == "craq-serves-dirty" {
			t.At = m.log.Len()
		}
		if t.At > m.log.Len() {
			return // a node outside of the chain may be behind; it asks again later
		}
		m.commit(env, t.At)
		_, t.Value, _ = m.objects.Do(t.Op)
		t.At = m.committed
	}
	m.answer(env, t.Name, t.Value, nil, node.Ext{Name: "seq", Value: t.At}, node.Ext{Name: "by", Value: from})
}

// answer answers the client of the operation with the given name: with err or, if that is
// nil, with value and the additional fields ext. It does nothing if no client waits for
// it.
func (m *replica) answer(env *node.Env, name string, value any, err error, ext ...node.Ext) {
	i := slices.IndexFunc(m.waiting, func(w *waiter) bool { return w.Name == name })
	if i < 0 {
		return
	}
	r := m.waiting[i].request
	m.waiting = slices.Delete(m.waiting, i, i+1)
	if err != nil {
		env.Fail(r, err.Error())
		return
	}
	env.Reply(r, value, append(ext, node.Ext{Name: "epoch", Value: m.Epoch})...)
}
