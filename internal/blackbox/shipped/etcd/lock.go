package etcd

import (
	"context"
	"errors"
	"fmt"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"

	shared "github.com/torture-harness/torture/internal/blackbox/database/etcd"
)

// unrenewed grants leases that are never renewed, like those of a stalled process.
type unrenewed struct{ clientv3.Lease }

// KeepAlive returns a closed channel, and sends nothing.
func (unrenewed) KeepAlive(context.Context, clientv3.LeaseID) (<-chan *clientv3.LeaseKeepAliveResponse, error) {
	none := make(chan *clientv3.LeaseKeepAliveResponse)
	close(none)
	return none, nil
}

// acquire takes the lock with a new lease. The token is the revision at which it did.
func (c *client) acquire(ctx context.Context, key string) (token int64, err error) {
	session, err := concurrency.NewSession(c.Etcd, concurrency.WithContext(ctx), concurrency.WithTTL(int(ttl.Seconds())))
	if err != nil {
		return 0, err
	}
	defer session.Orphan()
	m := concurrency.NewMutex(session, "lock/"+key)
	switch err := m.TryLock(ctx); {
	case errors.Is(err, concurrency.ErrLocked):
		return 0, shared.Held
	case err != nil:
		return 0, err
	}
	c.held[key] = m
	return m.Header().Revision, nil
}

func (c *client) writeLocked(ctx context.Context, key string) (token int64, err error) {
	m := c.held[key]
	if m == nil {
		return 0, shared.NotHolder
	}
	var fence []clientv3.Cmp
	if c.options.Bool("fencing") {
		fence = append(fence, m.IsOwner())
	}
	token = m.Header().Revision
	return token, c.PutIf(ctx, key, fmt.Sprint(token), shared.NotHolder, fence...)
}

func (c *client) release(ctx context.Context, key string) error {
	m := c.held[key]
	if m == nil {
		return shared.NotHolder
	}
	delete(c.held, key)
	return m.Unlock(ctx)
}
