// Package etcd is the built-in client of etcd's API v3, for the releases from 3.4 on. It uses the official
// library, but with a connection that never repeats a request. Package internal/blackbox/shipped/etcd builds on it.
package etcd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/namespace"
	"google.golang.org/grpc"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/system"
)

// A Client performs the operations of the standard workloads at one member. It has no set-up.
type Client struct {
	Link *Link
	Etcd *clientv3.Client // has only KV and Lease; its keys are relative to the namespace
	settings
	workload string
	streams  map[streamID]*stream
}

// settings are the same for all clients of a run.
type settings struct {
	namespace    string // begins each key in the store
	serializable bool   // a member answers reads without a quorum
	compacts     bool   // the client may compact the store
	retries      bool   // see update
}

// Bare returns a client of a cluster that belongs to the run alone. It has no namespace, login or TLS, and
// gives up a transaction after its first lost race.
func Bare(e system.Endpoint, serializable bool) *Client {
	return newClient(&Link{address: e.Address}, e.Workload, settings{serializable: serializable, compacts: true})
}

func newClient(l *Link, workload string, s settings) *Client {
	if workload == "watch" {
		l.options = []grpc.DialOption{grpc.WithStaticStreamWindowSize(streamWindow)}
	}
	etcd := clientv3.NewCtxClient(context.Background())
	etcd.KV = namespace.NewKV(clientv3.NewKVFromKVClient(pb.NewKVClient(l), etcd), s.namespace)
	etcd.Lease = clientv3.NewLeaseFromLeaseClient(pb.NewLeaseClient(l), etcd, 0) // no lease is renewed, so that timeout is unused
	return &Client{l, etcd, s, workload, map[streamID]*stream{}}
}

// Close closes the connection. Locks stay held until their leases expire.
func (c *Client) Close() error {
	for id := range c.streams {
		c.closeStream(id)
	}
	c.Etcd.Close() // without a connection of its own, it always returns context.Canceled
	c.Link.close()
	return nil
}

// Supports implements system.VariantClient.
func (c *Client) Supports() []string {
	variants := []string{
		variant.WriteOnce, variant.ManyKeys, variant.Deletes, variant.LargeValues, variant.SeveralSets,
		variant.PrefixWatches, variant.SlowWatchers, variant.FutureWatches, variant.ChangesOnly,
	}
	if c.compacts {
		variants = append(variants, variant.Compactions)
	}
	return variants
}

// ContextOf returns the context for the requests of op. If op needs a leader, a member without one refuses them at once.
func (c *Client) ContextOf(ctx context.Context, op histories.Op) context.Context {
	if op.F == database.Leads || c.serializable && gen.ReadOnly(op) {
		return ctx
	}
	return clientv3.WithRequireLeader(ctx)
}

// Do performs an operation of a workload, or database.Leads.
func (c *Client) Do(ctx context.Context, op histories.Op) (any, error) {
	c.Link.guard.Count()
	ctx = c.ContextOf(ctx, op)
	key, value := strings.Trim(string(op.Key), `"`), string(op.Value)
	switch c.workload + " " + op.F {
	case "set read", "eventual-set read":
		return c.read(ctx, prefixOfSet(key), clientv3.WithPrefix())
	case "set add", "eventual-set add":
		return op.Value, c.AddToSet(ctx, key, value)
	case "counter add":
		return op.Value, c.addToCounter(ctx, key, op)
	case "bank read":
		return c.balances(ctx, op)
	case "watch write":
		return c.writeWatched(ctx, key, value)
	case "watch delete":
		return c.deleteWatched(ctx, key)
	}
	switch op.F {
	case database.Leads:
		return c.leads(ctx)
	case "read":
		values, err := c.read(ctx, key)
		if len(values) == 0 {
			return nil, err
		}
		return values[0], nil
	case "write":
		_, err := c.Etcd.Put(ctx, key, value)
		return op.Value, err
	case "delete":
		_, err := c.Etcd.Delete(ctx, key)
		return op.Value, err
	case "cas":
		return op.Value, c.cas(ctx, key, op.Value)
	case "generate": // the ID is the revision of a write
		return c.writeWatched(ctx, key, "0")
	case "txn":
		return c.transact(ctx, op)
	case "transfer":
		return op.Value, c.transfer(ctx, op)
	case "acquire":
		return c.acquire(ctx, key, op)
	case "release":
		return op.Value, c.release(ctx, key, op)
	case "locked":
		values, err := c.read(ctx, key)
		return len(values) > 0, err
	case "watch":
		return c.watch(ctx, key, op)
	case "compact-before":
		return op.Value, c.compactBefore(ctx, op)
	}
	return nil, fmt.Errorf("%w: workload %s of etcd has no operation %q", system.ErrBroken, c.workload, op.F)
}

// argument returns the value of op. An error wraps system.ErrBroken.
func argument[T any](op histories.Op) (T, error) {
	value, err := histories.Decode[T](op)
	if err != nil {
		err = fmt.Errorf("%w: %s %s: %w", system.ErrBroken, op.F, op.Value, err)
	}
	return value, err
}

// leads reports whether the member considers itself the leader.
func (c *Client) leads(ctx context.Context) (bool, error) {
	status, err := pb.NewMaintenanceClient(c.Link).Status(ctx, &pb.StatusRequest{})
	if errors.Is(err, system.NotLeader) { // a learner refuses the login
		return false, nil
	}
	return err == nil && status.Leader == status.Header.GetMemberId(), err
}

// reading returns the options of a read, with those for its consistency.
func (c *Client) reading(options ...clientv3.OpOption) []clientv3.OpOption {
	if c.serializable {
		return append(options, clientv3.WithSerializable())
	}
	return options
}

// read returns the values of a range of keys.
func (c *Client) read(ctx context.Context, key string, options ...clientv3.OpOption) ([]any, error) {
	r, err := c.Etcd.Get(ctx, key, c.reading(options...)...)
	if err != nil {
		return nil, err
	}
	values := make([]any, len(r.Kvs))
	for i, kv := range r.Kvs {
		values[i] = stored(kv.Value)
	}
	return values, nil
}

func (c *Client) cas(ctx context.Context, key string, value json.RawMessage) error {
	var pair []json.RawMessage
	if json.Unmarshal(value, &pair) != nil || len(pair) != 2 {
		return fmt.Errorf("%w: cas %s: want [old, new]", system.ErrBroken, value)
	}
	return c.PutIf(ctx, key, string(pair[1]), system.Mismatch, clientv3.Compare(clientv3.Value(key), "=", string(pair[0])))
}

// SetPrefix begins the key of each element of a set.
const SetPrefix = "set/"

// prefixOfSet returns the prefix of the elements of a set. The key is "" if there is only one set.
func prefixOfSet(key string) string { return path.Join(SetPrefix, key) + "/" }

// AddToSet adds an element to the set of a key if all conditions hold, and else returns system.Mismatch.
func (c *Client) AddToSet(ctx context.Context, key, element string, conditions ...clientv3.Cmp) error {
	return c.PutIf(ctx, prefixOfSet(key)+element, element, system.Mismatch, conditions...)
}

// PutIf writes the value if all conditions hold, and else returns refusal.
func (c *Client) PutIf(ctx context.Context, key, value string, refusal system.NoEffect, conditions ...clientv3.Cmp) error {
	_, err := c.commit(ctx, refusal, conditions, clientv3.OpPut(key, value))
	return err
}

// commit makes the changes and returns their revision if all conditions hold, and else returns refusal.
func (c *Client) commit(ctx context.Context, refusal system.NoEffect, conditions []clientv3.Cmp, changes ...clientv3.Op) (revision int64, err error) {
	r, err := c.Etcd.Txn(ctx).If(conditions...).Then(changes...).Commit()
	switch {
	case err != nil:
		return 0, err
	case !r.Succeeded:
		return 0, refusal
	}
	return r.Header.GetRevision(), nil
}
