package etcd

import (
	"context"
	"fmt"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/internal/histories/replica"
)

// Describe implements database.Describer. The leader counts as the primary. The member answers from its own copy.
func (t *tenant) Describe(ctx context.Context, _ string, withDigest bool) (seen database.Sighting, err error) {
	status, err := pb.NewMaintenanceClient(t.Link).Status(ctx, &pb.StatusRequest{})
	if err != nil {
		return seen, err
	}
	member := status.Header.GetMemberId()
	seen.Server = replica.Server{Role: replica.Replica, Name: fmt.Sprintf("member %x", member), Position: uint64(status.Header.GetRevision())}
	if status.Leader == member {
		seen.Role = replica.Primary
	}
	if !withDigest {
		return seen, nil
	}
	all, err := t.Etcd.Get(ctx, "", clientv3.WithPrefix(), clientv3.WithSerializable())
	if err != nil {
		return seen, err
	}
	var data []byte
	for _, kv := range all.Kvs {
		data = fmt.Appendf(data, "%q%q%d", kv.Key, kv.Value, kv.ModRevision)
	}
	seen.Digest = replica.Digest(len(all.Kvs), "key", data)
	return seen, nil
}
