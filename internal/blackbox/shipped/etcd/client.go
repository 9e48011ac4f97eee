package etcd

import (
	"context"
	"slices"
	"strings"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"

	"github.com/torture-harness/torture/histories"
	shared "github.com/torture-harness/torture/internal/blackbox/database/etcd"
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/system"
)

// A client adds the administrator's commands, and the workloads and flags of this system, to the built-in client.
type client struct {
	*shared.Client
	workload string
	options  node.Options
	held     map[string]*concurrency.Mutex // by key; their leases may have expired
}

func connect(_ context.Context, e system.Endpoint) (system.Client, error) {
	options := node.Options{Flags: e.Flags}
	c := shared.Bare(e, options.Flag("reads") == "serializable")
	c.Etcd.Lease = unrenewed{c.Etcd.Lease}
	return &client{c, e.Workload, options, map[string]*concurrency.Mutex{}}, nil
}

// Do performs an operation of any workload, or a command of the administrator.
func (c *client) Do(ctx context.Context, op histories.Op) (any, error) {
	if op.F == describeReplica {
		return c.replicaStates(ctx)
	}
	ctx = c.ContextOf(ctx, op)
	if result, known, err := c.administer(ctx, op.F, strings.Trim(string(op.Value), `"`)); known {
		return result, err
	}
	key := strings.Trim(string(op.Key), `"`)
	switch c.workload + " " + op.F {
	case "compact write":
		return op.Value, c.writeAndCompact(ctx, key, string(op.Value))
	case "set add":
		always := clientv3.Compare(clientv3.Version(shared.SetPrefix), ">", -1).WithPrefix()
		return op.Value, c.AddToSet(ctx, key, string(op.Value), slices.Repeat([]clientv3.Cmp{always}, c.options.Int("guards"))...)
	case "lock acquire":
		return c.acquire(ctx, key)
	case "lock write":
		return c.writeLocked(ctx, key)
	case "lock release":
		return op.Value, c.release(ctx, key)
	}
	return c.Client.Do(ctx, op)
}

func (c *client) writeAndCompact(ctx context.Context, key, value string) error {
	var steps []clientv3.Op
	if c.options.Bool("delete-first") {
		steps = append(steps, clientv3.OpDelete(key, clientv3.WithFromKey()))
	}
	r, err := c.Etcd.Txn(ctx).Then(append(steps, clientv3.OpPut(key, value))...).Commit()
	if err != nil {
		return err
	}
	// The write is acknowledged even if the compaction fails, as it does after a later one.
	c.Etcd.Compact(ctx, r.Header.Revision, clientv3.WithCompactPhysical())
	return nil
}
