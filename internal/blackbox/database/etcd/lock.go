package etcd

import (
	"context"
	"math"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/system"
)

// The refusals of locks.
const (
	Held      system.NoEffect = "held"
	NotHolder system.NoEffect = "not-holder"
)

// acquire creates the key of a lock, with a lease that is never renewed. The token is the key's revision.
func (c *Client) acquire(ctx context.Context, key string, op histories.Op) (token int64, err error) {
	request, err := argument[struct{ Lease float64 }](op)
	if err != nil {
		return 0, err
	}
	// Most attempts find a holder. Without this read, each would leave a lease for the cluster to revoke.
	switch holder, err := c.Etcd.Get(ctx, key); {
	case err != nil:
		return 0, withoutEffect(err)
	case len(holder.Kvs) > 0:
		return 0, Held
	}
	lease, err := c.Etcd.Grant(ctx, int64(math.Ceil(request.Lease))) // etcd counts whole seconds
	if err != nil {
		return 0, withoutEffect(err)
	}
	return c.commit(ctx, Held, createdAt(key, 0), clientv3.OpPut(key, "", clientv3.WithLease(lease.ID)))
}

func (c *Client) release(ctx context.Context, key string, op histories.Op) error {
	token, err := argument[int64](op)
	if err == nil {
		_, err = c.commit(ctx, NotHolder, createdAt(key, token), clientv3.OpDelete(key))
	}
	return err
}

// createdAt returns the condition that key was created at a revision. 0 stands for a missing key.
func createdAt(key string, revision int64) []clientv3.Cmp {
	return []clientv3.Cmp{clientv3.Compare(clientv3.CreateRevision(key), "=", revision)}
}
