package docker

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/torture-harness/torture/docker/internal/cluster"
	"github.com/torture-harness/torture/docker/internal/host/wire"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/nemesis"
)

// An administrator sends administrative operations to nodes, and counts their attempts. The families of
// membership and maintenance share it.
type administrator struct {
	inWorld
	patience time.Duration // see refusalTimeouts; guarded by World.mu

	mu       sync.Mutex
	attempts map[attemptKey]*attemptCount // of a foreign system
}

func newAdministrator(in inWorld) *administrator {
	return &administrator{inWorld: in, patience: refusalTimeouts * in.cluster.Config.Timeout, attempts: map[attemptKey]*attemptCount{}}
}

// A commandCheck tests whether the commands of a foreign system have injected or cured f. Nodes may refuse
// them until giveUp. final means that it is useless to test again.
type commandCheck func(ctx context.Context, f nemesis.Fault, inject bool, giveUp time.Time) (c nemesis.Check, final bool)

// await waits until the operations that inject or cure f have had their effect, and stores the evidence
// of that in e. So f needs no observations. test is used only for a foreign system.
func (ad *administrator) await(ctx context.Context, f nemesis.Fault, inject bool, test commandCheck, e *nemesis.Evidence) (err error) {
	if ad.cluster.Config.Foreign == nil {
		e.Checks = ad.awaitAccepted(ctx, f, inject)
		return nil
	}
	e.Checks, err = ad.awaitCommands(ctx, f, inject, test)
	return err
}

// administer sends op, an administrative operation such as "remove node n1", to
// op.Node. Faults of the network and of clients do not affect it.
func (ad *administrator) administer(op histories.Op) {
	ad.w.mu.Lock()
	sent, send := ad.w.faults.Request(op)
	ad.w.mu.Unlock()
	if !send {
		op.Type, op.Lamport = histories.OK, 0
		ad.cluster.Out.Put(op, 0)
		return
	}
	if ad.cluster.Config.Foreign != nil {
		ad.administerForeign(op, sent)
		return
	}
	ad.cluster.Working.Go(func() {
		done, after := ad.administerNative(ad.cluster.Ctx, ad.cluster.ByName[op.Node], sent)
		if done.Type == histories.OK {
			ad.w.mu.Lock()
			ad.w.faults.Accept(op)
			ad.w.mu.Unlock()
		}
		ad.cluster.Out.Put(done, after)
	})
}

// administerNative performs op at the node, by way of its agent. It returns the completion,
// and the Lamport timestamp of the node's answer.
func (ad *administrator) administerNative(ctx context.Context, m *cluster.Member, op histories.Op) (done histories.Op, after uint64) {
	done = op
	done.Lamport = 0
	if m.State() != cluster.Running {
		done.Type, done.Error = histories.Fail, histories.NotReceived
		return done, 0
	}
	ad.cluster.Stamp(&op) // so that the effects follow the invocation, whatever the node's clock shows
	body := histories.Encode(wire.Operation{F: op.F, Key: op.Key, Value: op.Value, Lamport: op.Lamport})
	answer, err := m.Call(ctx, http.MethodPost, wire.Op, body, ad.cluster.Config.Timeout)
	if err == nil {
		after, err = cluster.CompleteOp(&done, answer)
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
func (ad *administrator) awaitAccepted(ctx context.Context, f nemesis.Fault, inject bool) []nemesis.Check {
	ctx, cancel := context.WithTimeout(ctx, 10*ad.cluster.Config.Timeout)
	defer cancel()
	for {
		ad.w.mu.Lock()
		checks := ad.w.faults.Accepted(f, inject, ad.cluster.Roster.Players(), ad.cluster.Config.Primary, ad.cluster.Runs)
		ad.w.mu.Unlock()
		for i := range checks {
			if c := &checks[i]; f.Kind == nemesis.Membership && c.Peer != "" {
				op, _ := ad.administerNative(ctx, ad.cluster.ByName[c.Peer], histories.Op{F: ad.cluster.Config.Members})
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
