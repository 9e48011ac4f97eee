package etcd

import (
	"context"
	"net"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/grpc"

	shared "github.com/torture-harness/torture/internal/blackbox/database/etcd"
	"github.com/torture-harness/torture/system"
)

// indexed is a member that answers a range as etcd 3.7 does: from its index if the request needs no values.
type indexed struct {
	pb.UnimplementedKVServer
	index, backend []string // keys; those of the backend are in the order of their values
}

func (m *indexed) Range(_ context.Context, r *pb.RangeRequest) (*pb.RangeResponse, error) {
	keys, answer := m.backend, &pb.RangeResponse{Header: &pb.ResponseHeader{Revision: 3}}
	if r.KeysOnly && r.SortTarget != pb.RangeRequest_VALUE {
		keys = m.index
	}
	for _, key := range keys {
		answer.Kvs = append(answer.Kvs, &mvccpb.KeyValue{Key: []byte(key)})
	}
	return answer, nil
}

func TestDigestReadsTheBackend(t *testing.T) {
	digest := func(backend ...string) string {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		server, c := grpc.NewServer(), &client{Client: shared.Bare(system.Endpoint{Address: l.Addr().String()}, false)}
		pb.RegisterKVServer(server, &indexed{index: []string{"a", "b"}, backend: backend})
		go server.Serve(l)
		defer server.Stop()
		defer c.Close()
		state, err := c.keysState(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return state.Digest
	}
	if whole, reordered, damaged := digest("a", "b"), digest("b", "a"), digest("a"); whole != reordered || whole == damaged {
		t.Errorf("the digest is %s, in another order %s, and after the loss of a key %s", whole, reordered, damaged)
	}
}
