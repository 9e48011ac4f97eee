package external

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/internal/histories/catchup"
	"github.com/torture-harness/torture/internal/histories/replica"
	"github.com/torture-harness/torture/system"
)

// This file lets a drill go on without a node that the user's command has removed for good.
//
// Only a failed connection shows that a node is absent. A node that takes connections and fails its requests has not recovered.

// redialEvery is the pause between two attempts to connect to an absent node.
const redialEvery = time.Second

// An attendance has the signs of life of one node.
type attendance struct {
	answers atomic.Int64 // their number so far
	absent  atomic.Bool
}

// attendances returns an attendance for each node that may stay away. That excludes a lone node. It also
// excludes one that takes no connection even now, since its client must have a way of its own.
func (w *world) attendances(ctx context.Context) map[string]*attendance {
	all, nodes := map[string]*attendance{}, w.tr.Nodes
	if len(nodes) == 1 {
		return all
	}
	for i, failure := range database.Each(nodes, func(node string) string { return w.unreachable(ctx, node) }) {
		if failure == "" {
			all[nodes[i]] = new(attendance)
		}
	}
	return all
}

// send performs a client's operation. An absent node leaves it to the others, as a replica does. So all rules
// still demand that these serve each key, and have each write.
func (d *drilled) send(ctx context.Context, op histories.Op) histories.Op {
	a := d.attendance[op.Node]
	if a != nil && a.absent.Load() && d.somePresent() {
		done, _ := system.Complete(op, nil, system.NotLeader)
		return catchup.With(done, replica.AbsentField, true)
	}
	done := d.clients.Invoke(ctx, op)
	if a != nil && d.answers(done) {
		a.answers.Add(1)
	}
	return done
}

// somePresent reports whether some node is not absent.
func (d *drilled) somePresent() bool {
	return slices.ContainsFunc(d.tr.Nodes, func(node string) bool { return d.attendance[node] == nil || !d.attendance[node].absent.Load() })
}

// watchAttendance begins at the end of the fault, and returns when the world is closed. It connects to the node
// only after a whole period without an answer, since MySQL blocks a host that often connects without a login.
func (d *drilled) watchAttendance(node string, a *attendance) {
	period := max(patience, d.tr.Manifest.Recovery)
	for pause := period; ; {
		answers := a.answers.Load()
		select {
		case <-d.ctx.Done():
			return
		case <-time.After(pause):
		}
		absent := a.answers.Load() == answers && d.unreachable(d.ctx, node) != "" && d.ctx.Err() == nil
		if absent && !a.absent.Load() {
			d.setting.Say(fmt.Sprintf("drill: %s takes no connection, so the other nodes must serve without it. To wait longer for it, raise --recovery", d.address(node)))
		}
		a.absent.Store(absent)
		pause = period
		if absent {
			pause = redialEvery
		}
	}
}
