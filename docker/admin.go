package docker

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/host/wire"
	"github.com/torture-harness/torture/nemesis"
)

// administer sends op, an administrative operation such as "remove node n1", to
// op.Node. Faults of the network and of clients do not affect it.
func (w *World) administer(op histories.Op) {
	w.mu.Lock()
	sent, send := w.faults.Request(op)
	w.mu.Unlock()
	if !send {
		op.Type, op.Lamport = histories.OK, 0
		w.out.put(op, 0)
		return
	}
	if w.cfg.Foreign != nil {
		w.administerForeign(op, sent)
		return
	}
	w.working.Go(func() {
		done, after := w.byName[op.Node].administer(w.ctx, sent)
		if done.Type == histories.OK {
			w.mu.Lock()
			w.faults.Accept(op)
			w.mu.Unlock()
		}
		w.out.put(done, after)
	})
}

// administer performs op at the node, by way of its agent. It returns the completion,
// and the Lamport timestamp of the node's answer.
func (m *member) administer(ctx context.Context, op histories.Op) (done histories.Op, after uint64) {
	done = op
	done.Lamport = 0
	if m.now() != running {
		done.Type, done.Error = histories.Fail, histories.NotReceived
		return done, 0
	}
	body := histories.Encode(wire.Operation{F: op.F, Key: op.Key, Value: op.Value, Lamport: op.Lamport})
	answer, err := m.call(ctx, http.MethodPost, wire.Op, body, m.w.cfg.Timeout)
	if err == nil {
		after, err = complete(&done, answer)
	}
	if err != nil {
		done.Type, done.Error = histories.Info, err.Error()
	}
	return done, after
}

// acceptedEvery is the interval at which the world checks whether nodes have accepted
// administrative operations.
const acceptedEvery = 100 * time.Millisecond

// awaitAccepted waits until nodes have accepted the administrative operations that the
// injection of f requires, or its cure. For faults of kind membership, the victims must
// also have left the group, or joined it again. It gives up after ten times
// Config.Timeout. The checks show which of these happened.
func (w *World) awaitAccepted(ctx context.Context, f nemesis.Fault, inject bool) []nemesis.Check {
	ctx, cancel := context.WithTimeout(ctx, 10*w.cfg.Timeout)
	defer cancel()
	for {
		w.mu.Lock()
		checks := w.faults.Accepted(f, inject, w.players, w.cfg.Primary, w.runs)
		w.mu.Unlock()
		for i := range checks {
			if c := &checks[i]; f.Kind == nemesis.Membership && c.Peer != "" {
				op, _ := w.byName[c.Peer].administer(ctx, histories.Op{F: w.cfg.Members})
				c.Got = fmt.Sprintf("%s: %s", op.Type, op.Error)
				if members, err := histories.Decode[[]string](op); op.Type == histories.OK && err == nil {
					c.Got, c.OK = fmt.Sprintf("members %v", members), slices.Contains(members, c.Node) != inject
				}
			}
		}
		if (nemesis.Evidence{Checks: checks}).Conclude().Verified {
			return checks
		}
		select {
		case <-ctx.Done():
			return checks
		case <-time.After(acceptedEvery):
		}
	}
}

// runs reports whether the process of the named node runs, and is not paused.
func (w *World) runs(node string) bool { return w.byName[node].now() == running }
