package etcd

import (
	"context"
	"errors"
	"fmt"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/system"
)

const errAbsent system.NoEffect = "absent"

// writeWatched sets a register, and returns the revision of the change.
func (c *Client) writeWatched(ctx context.Context, key, value string) (revision int64, err error) {
	r, err := c.Etcd.Put(ctx, key, value)
	if err != nil {
		return 0, err
	}
	return r.Header.Revision, nil
}

// deleteWatched removes a register, and returns the revision of the change.
func (c *Client) deleteWatched(ctx context.Context, key string) (revision int64, err error) {
	r, err := c.Etcd.Delete(ctx, key)
	switch {
	case err != nil:
		return 0, err
	case r.Deleted == 0:
		return 0, errAbsent
	}
	return r.Header.Revision, nil
}

// compactBefore discards the changes before a revision.
func (c *Client) compactBefore(ctx context.Context, op histories.Op) error {
	if !c.compacts {
		return fmt.Errorf("%w: %s would discard the changes of other keys too, in a cluster that torture has not started", system.ErrBroken, op.F)
	}
	revision, err := argument[int64](op)
	if err != nil {
		return err
	}
	err = CompactAt(ctx, pb.NewKVClient(c.Link), revision)
	if err != nil && rpctypes.ErrorDesc(err) == rpctypes.ErrCompacted.Error() { // by an earlier request
		return nil
	}
	return err
}

// CompactAt compacts the store at a revision. It waits for the removal of the old revisions for at most a second, since
// that can take minutes with a small --compaction-batch. A second request then confirms that the compaction has begun.
func CompactAt(ctx context.Context, kv pb.KVClient, revision int64) error {
	const patience = time.Second
	begun := time.Now()
	waiting, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	_, err := kv.Compact(waiting, &pb.CompactionRequest{Revision: revision, Physical: true})
	if err == nil || time.Since(begun) < patience {
		return err
	}
	_, again := kv.Compact(ctx, &pb.CompactionRequest{Revision: revision})
	if again == nil || rpctypes.ErrorDesc(again) == rpctypes.ErrCompacted.Error() {
		return nil
	}
	if errors.As(err, new(system.NoEffect)) {
		return again
	}
	return err // the first request may have had an effect, even if the second has had none
}
