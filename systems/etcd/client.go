package etcd

import (
	"context"
	"encoding/json"
	"fmt"
	"path"
	"slices"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"google.golang.org/grpc"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/data/variant"
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/system"
)

// setPrefix begins the key of each element of the set.
const setPrefix = "set/"

// prefixOfSet returns the prefix of the elements of a set. The key is "" if there is only one set.
func prefixOfSet(key string) string { return path.Join(setPrefix, key) + "/" }

type client struct {
	link     *link
	etcd     *clientv3.Client
	workload string
	options  node.Options
	held     map[string]*concurrency.Mutex // by key; their leases may have expired
	streams  map[streamID]*stream
}

func connect(_ context.Context, e system.Endpoint) (system.Client, error) {
	l := &link{address: e.Address}
	if e.Workload == "watch" {
		l.options = []grpc.DialOption{grpc.WithStaticStreamWindowSize(streamWindow)}
	}
	etcd := clientv3.NewCtxClient(context.Background())
	etcd.KV = clientv3.NewKVFromKVClient(pb.NewKVClient(l), etcd)
	etcd.Lease = unrenewed{clientv3.NewLeaseFromLeaseClient(pb.NewLeaseClient(l), etcd, ttl)}
	return &client{l, etcd, e.Workload, node.Options{Flags: e.Flags}, map[string]*concurrency.Mutex{}, map[streamID]*stream{}}, nil
}

// Close closes the connection. Locks stay held until their leases expire.
func (c *client) Close() error {
	for id := range c.streams {
		c.closeStream(id)
	}
	c.etcd.Close() // without a connection of its own, it always returns context.Canceled
	c.link.close()
	return nil
}

// Supports implements system.VariantClient.
func (*client) Supports() []string {
	return []string{
		variant.WriteOnce, variant.ManyKeys, variant.Deletes, variant.LargeValues, variant.SeveralSets,
		variant.Compactions, variant.PrefixWatches, variant.SlowWatchers, variant.FutureWatches, variant.ChangesOnly,
	}
}

// Do performs an operation of any workload, or a command of the administrator.
func (c *client) Do(ctx context.Context, op histories.Op) (any, error) {
	if op.F == describeReplica {
		return c.replicaStates(ctx)
	}
	if !gen.ReadOnly(op) || !c.serializable() {
		ctx = clientv3.WithRequireLeader(ctx) // a member without a leader refuses at once
	}
	if result, known, err := c.administer(ctx, op.F, strings.Trim(string(op.Value), `"`)); known {
		return result, err
	}
	key := strings.Trim(string(op.Key), `"`)
	switch c.workload + " " + op.F {
	case "register read", "cas read", "compact read", "lock read", "watch read":
		values, err := c.read(ctx, key)
		if len(values) == 0 {
			return nil, err
		}
		return values[0], nil
	case "register write", "cas write":
		_, err := c.etcd.Put(ctx, key, string(op.Value))
		return op.Value, err
	case "register delete", "cas delete":
		_, err := c.etcd.Delete(ctx, key)
		return op.Value, err
	case "cas cas":
		return op.Value, c.cas(ctx, key, op.Value)
	case "compact write":
		return op.Value, c.writeAndCompact(ctx, key, string(op.Value))
	case "set read":
		return c.read(ctx, prefixOfSet(key), clientv3.WithPrefix())
	case "set add":
		always := clientv3.Compare(clientv3.Version(setPrefix), ">", -1).WithPrefix()
		guards := slices.Repeat([]clientv3.Cmp{always}, c.options.Int("guards"))
		return op.Value, c.putIf(ctx, prefixOfSet(key)+string(op.Value), string(op.Value), system.Mismatch, guards...)
	case "list-append txn":
		return c.transact(ctx, op)
	case "lock acquire":
		return c.acquire(ctx, key)
	case "lock write":
		return c.writeLocked(ctx, key)
	case "lock release":
		return op.Value, c.release(ctx, key)
	case "watch write":
		return c.writeWatched(ctx, key, string(op.Value))
	case "watch delete":
		return c.deleteWatched(ctx, key)
	case "watch compact-before":
		return op.Value, c.compactBefore(ctx, op)
	case "watch watch":
		return c.watch(ctx, key, op)
	}
	return nil, fmt.Errorf("%w: workload %s of etcd has no operation %q", system.ErrBroken, c.workload, op.F)
}

func (c *client) serializable() bool { return c.options.Flag("reads") == "serializable" }

// read returns the values of a range of keys.
func (c *client) read(ctx context.Context, key string, opts ...clientv3.OpOption) ([]any, error) {
	if c.serializable() {
		opts = append(opts, clientv3.WithSerializable())
	}
	r, err := c.etcd.Get(ctx, key, opts...)
	if err != nil {
		return nil, err
	}
	values := make([]any, len(r.Kvs))
	for i, kv := range r.Kvs {
		values[i] = stored(kv.Value)
	}
	return values, nil
}

func (c *client) cas(ctx context.Context, key string, value json.RawMessage) error {
	var pair []json.RawMessage
	if json.Unmarshal(value, &pair) != nil || len(pair) != 2 {
		return fmt.Errorf("%w: cas %s: want [old, new]", system.ErrBroken, value)
	}
	return c.putIf(ctx, key, string(pair[1]), system.Mismatch, clientv3.Compare(clientv3.Value(key), "=", string(pair[0])))
}

// putIf writes the value if all conditions hold, and else returns refusal.
func (c *client) putIf(ctx context.Context, key, value string, refusal system.NoEffect, conditions ...clientv3.Cmp) error {
	r, err := c.etcd.Txn(ctx).If(conditions...).Then(clientv3.OpPut(key, value)).Commit()
	if err == nil && !r.Succeeded {
		return refusal
	}
	return err
}

func (c *client) writeAndCompact(ctx context.Context, key, value string) error {
	var steps []clientv3.Op
	if c.options.Bool("delete-first") {
		steps = append(steps, clientv3.OpDelete(key, clientv3.WithFromKey()))
	}
	r, err := c.etcd.Txn(ctx).Then(append(steps, clientv3.OpPut(key, value))...).Commit()
	if err != nil {
		return err
	}
	// The write is acknowledged even if the compaction fails, as it does after a later one.
	c.etcd.Compact(ctx, r.Header.Revision, clientv3.WithCompactPhysical())
	return nil
}
