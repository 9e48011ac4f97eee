package etcd

import (
	"bytes"
	"context"
	"fmt"
	"hash/fnv"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/torture-harness/torture/internal/histories/replica"
)

// describeReplica is the operation of the probe system.Replica.
const describeReplica = "describe-replica"

// statusRequests is the number of requests from which appliedStates gets its states. With several, busy
// members are more likely to be seen at the same index.
const statusRequests = 4

// replicaStates returns the member's own state in two streams, without asking other members.
func (c *client) replicaStates(ctx context.Context) ([]replica.State, error) {
	states, err := c.appliedStates(ctx)
	if err != nil {
		return nil, err
	}
	keys, err := c.keysState(ctx)
	return append(states, keys), err
}

// appliedStates returns the member's revision at some indices of the Raft log. A member that has skipped an
// entry, or has applied one twice, has another revision than the others from then on.
//
// A status is not atomic: it reads the revision, the committed index and the applied index, in this order.
// The revision belongs to an index if that was applied before the read, and no later one was committed
// after it. A restarted member replays entries that its store already has, but serves no client until then.
func (c *client) appliedStates(ctx context.Context) (states []replica.State, err error) {
	var applied, listed uint64
	for range statusRequests {
		status, err := pb.NewMaintenanceClient(c.Link).Status(ctx, &pb.StatusRequest{})
		if err != nil {
			return nil, err
		}
		if status.RaftIndex == applied && applied > listed {
			states = append(states, replica.State{Stream: "log", Position: applied, Digest: fmt.Sprint("revision ", status.Header.Revision)})
			listed = applied
		}
		applied = status.RaftAppliedIndex
	}
	return states, nil
}

// keysState returns a digest of all keys with their versions, at the member's latest revision. Unlike
// HashKV, it does not depend on the progress of a compaction. It leaves out the values, which may be large.
//
// The request sorts by value, which makes the member read each key from its backend. Otherwise etcd 3.7 answers
// from its index in memory, which still has a key that the backend has lost.
func (c *client) keysState(ctx context.Context) (replica.State, error) {
	r, err := pb.NewKVClient(c.Link).Range(ctx, &pb.RangeRequest{
		Key: []byte{0}, RangeEnd: []byte{0}, Serializable: true, KeysOnly: true, SortTarget: pb.RangeRequest_VALUE,
	})
	if err != nil {
		return replica.State{}, err
	}
	slices.SortFunc(r.Kvs, func(a, b *mvccpb.KeyValue) int { return bytes.Compare(a.Key, b.Key) }) // equal values have no order
	hash := fnv.New64a()
	for _, kv := range r.Kvs {
		fmt.Fprintf(hash, "%q %d %d %d\n", kv.Key, kv.CreateRevision, kv.ModRevision, kv.Version)
	}
	return replica.State{Stream: "revisions", Position: uint64(r.Header.Revision), Digest: fmt.Sprintf("%d keys, %016x", len(r.Kvs), hash.Sum64())}, nil
}
