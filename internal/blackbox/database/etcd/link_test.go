package etcd

import (
	"context"
	"net"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/system/clienttest"
)

// scripted is an empty member whose answers to writes come from a script.
type scripted struct {
	pb.UnimplementedKVServer
	pb.UnimplementedLeaseServer
	pb.UnimplementedAuthServer
	script func() string
}

func serve(l net.Listener, script func() string) {
	s, member := grpc.NewServer(), &scripted{script: script}
	pb.RegisterKVServer(s, member)
	pb.RegisterLeaseServer(s, member)
	pb.RegisterAuthServer(s, member)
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

func (s *scripted) Txn(_ context.Context, r *pb.TxnRequest) (*pb.TxnResponse, error) {
	response := &pb.TxnResponse{Succeeded: true}
	if r.Success[0].GetRequestRange() == nil {
		return response, s.answer()
	}
	for range r.Success {
		response.Responses = append(response.Responses, &pb.ResponseOp{Response: &pb.ResponseOp_ResponseRange{ResponseRange: &pb.RangeResponse{}}})
	}
	return response, nil
}

func (*scripted) Range(context.Context, *pb.RangeRequest) (*pb.RangeResponse, error) {
	return &pb.RangeResponse{}, nil
}

func (*scripted) LeaseGrant(context.Context, *pb.LeaseGrantRequest) (*pb.LeaseGrantResponse, error) {
	return &pb.LeaseGrantResponse{ID: 1}, nil
}

func (*scripted) Authenticate(context.Context, *pb.AuthenticateRequest) (*pb.AuthenticateResponse, error) {
	return &pb.AuthenticateResponse{Token: "token"}, nil
}

var outcomes = map[string]histories.Type{
	"etcdserver: no leader":                          histories.Fail,
	"etcdserver: too many requests":                  histories.Fail,
	"etcdserver: not capable":                        histories.Fail,
	"etcdserver: duplicate key given in txn request": histories.Fail,
	"etcdserver: invalid auth token":                 histories.Fail,
	"etcdserver: rpc not supported for learner":      histories.Fail,

	"etcdserver: mvcc: database space exceeded": histories.Info,
	"etcdserver: leader changed":                histories.Info,
	"etcdserver: server stopped":                histories.Info,
	"etcdserver: request timed out":             histories.Info,
	"etcdserver: permission denied":             histories.Info,
	"etcdserver: user name is empty":            histories.Info,
	"etcdserver: revision of auth store is old": histories.Info,

	"etcdserver: request timed out, possibly due to previous leader failure": histories.Info,
	"etcdserver: request timed out, possibly due to connection lost":         histories.Info,
}

func TestOutcomes(t *testing.T) {
	t.Parallel()
	d, err := New(configOf(t, "etcd://tester:secret@localhost"))
	if err != nil {
		t.Fatal(err)
	}
	connect := func(ctx context.Context, e system.Endpoint) (system.Client, error) { return d.Connect(ctx, e) }
	key := []byte(`"k0"`)
	for workload, op := range map[string]histories.Op{
		"register":    {F: "write", Key: key, Value: []byte(`7`)},
		"counter":     {F: "add", Key: key, Value: []byte(`7`)},
		"set":         {F: "add", Value: []byte(`7`)},
		"lock":        {F: "acquire", Key: key, Value: []byte(`{"lease":2}`)},
		"list-append": {F: "txn", Value: []byte(`[["append",1,7],["r",2,null]]`)},
	} {
		t.Run(workload, func(t *testing.T) {
			t.Parallel()
			clienttest.Run(t, clienttest.Subject{Connect: connect, Workload: workload, Write: op, Serve: serve, Errors: outcomes})
		})
	}
}

func TestErrorOfASocketHasNoAddress(t *testing.T) {
	broken := &net.OpError{Op: "read", Net: "tcp", Addr: &net.TCPAddr{Port: 2379}, Err: net.ErrClosed}
	if err := classify(status.Errorf(codes.Unavailable, "error reading from server: %v", broken)); err != errLost {
		t.Errorf("got %v, want %v", err, errLost)
	}
}
