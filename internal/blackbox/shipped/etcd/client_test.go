package etcd

import (
	"context"
	"net"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/system/clienttest"
)

// scripted is a member whose answers to writes come from a script.
type scripted struct {
	pb.UnimplementedKVServer
	pb.UnimplementedLeaseServer
	script func() string
}

func serve(l net.Listener, script func() string) {
	s, member := grpc.NewServer(), &scripted{script: script}
	pb.RegisterKVServer(s, member)
	pb.RegisterLeaseServer(s, member)
	s.Serve(l)
}

func (s *scripted) answer() error {
	if message := s.script(); message != "" {
		return status.Error(codes.Unavailable, message) // the code that invites a retry
	}
	return nil
}

func (s *scripted) Put(context.Context, *pb.PutRequest) (*pb.PutResponse, error) {
	return &pb.PutResponse{Header: &pb.ResponseHeader{Revision: 2}}, s.answer()
}

func (s *scripted) Txn(context.Context, *pb.TxnRequest) (*pb.TxnResponse, error) {
	noOwner := &pb.ResponseOp{Response: &pb.ResponseOp_ResponseRange{ResponseRange: &pb.RangeResponse{}}}
	return &pb.TxnResponse{Header: &pb.ResponseHeader{Revision: 2}, Succeeded: true, Responses: []*pb.ResponseOp{{}, noOwner}}, s.answer()
}

// Compact refuses, which must not turn the write before it into a failure.
func (s *scripted) Compact(context.Context, *pb.CompactionRequest) (*pb.CompactionResponse, error) {
	return nil, rpctypes.ErrGRPCNoLeader
}

func (s *scripted) LeaseGrant(context.Context, *pb.LeaseGrantRequest) (*pb.LeaseGrantResponse, error) {
	return &pb.LeaseGrantResponse{ID: 1}, nil
}

var outcomes = map[string]histories.Type{
	"etcdserver: no leader":                          histories.Fail,
	"etcdserver: too many requests":                  histories.Fail,
	"etcdserver: not capable":                        histories.Fail,
	"etcdserver: duplicate key given in txn request": histories.Fail,

	"etcdserver: mvcc: database space exceeded": histories.Info,
	"etcdserver: leader changed":                histories.Info,
	"etcdserver: server stopped":                histories.Info,
	"etcdserver: request timed out":             histories.Info,

	"etcdserver: request timed out, possibly due to previous leader failure": histories.Info,
	"etcdserver: request timed out, possibly due to connection lost":         histories.Info,
}

func TestClient(t *testing.T) {
	for workload, op := range map[string]histories.Op{
		"register": {F: "write", Key: keyName(0), Value: histories.Encode(7)},
		"compact":  {F: "write", Key: keyName(0), Value: histories.Encode(7)},
		"watch":    {F: "write", Key: keyName(0), Value: histories.Encode(7)},
		"cas":      {F: "cas", Key: keyName(0), Value: histories.Encode([]int{3, 4})},
		"set":      {F: "add", Value: histories.Encode(7)},
		"lock":     {F: "acquire", Key: keyName(0)},
	} {
		t.Run(workload, func(t *testing.T) {
			t.Parallel()
			clienttest.Run(t, clienttest.Subject{Connect: connect, Workload: workload, Flags: Target.Defaults(), Write: op, Serve: serve, Errors: outcomes})
		})
	}
}
