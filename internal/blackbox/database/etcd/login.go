package etcd

import (
	"context"
	"errors"
	"sync/atomic"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/metadata"

	"github.com/torture-harness/torture/system"
)

const (
	errInvalidToken  system.NoEffect = "invalid-token"
	errWrongPassword system.NoEffect = "wrong-password"
)

// A login has the token that all clients of a member share. A login takes the member about 100 ms for bcrypt.
// It also needs a quorum, so a new client of a member that is cut off could not even get a serializable read.
type login struct {
	user, password string
	turn           chan struct{}          // is full while a client logs in
	token          atomic.Pointer[string] // nil: a client must log in; "": the cluster has no authentication
}

// tokenBy returns the token. If there is none, it logs in by an open link. Each error is a system.NoEffect.
func (l *login) tokenBy(ctx context.Context, link *Link) (*string, error) {
	if token := l.token.Load(); token != nil {
		return token, nil
	}
	select {
	case l.turn <- struct{}{}:
		defer func() { <-l.turn }()
	case <-ctx.Done():
		return nil, system.NoEffect("login: " + ctx.Err().Error())
	}
	if token := l.token.Load(); token != nil {
		return token, nil
	}
	var r pb.AuthenticateResponse
	err := link.send(clientv3.WithRequireLeader(ctx), pb.Auth_Authenticate_FullMethodName, &pb.AuthenticateRequest{Name: l.user, Password: l.password}, &r)
	switch err = rpctypes.Error(err); {
	case err == nil, err == rpctypes.ErrAuthNotEnabled: // etcdctl also goes on
		l.token.Store(&r.Token)
		return &r.Token, nil
	case err == rpctypes.ErrAuthFailed:
		return nil, errWrongPassword
	case errors.As(err, new(system.NoEffect)):
		return nil, err
	}
	return nil, system.NoEffect("login: " + rpctypes.ErrorDesc(err))
}

// withToken returns the context for a request by an open link.
func (l *Link) withToken(ctx context.Context) context.Context {
	if l.token == nil || *l.token == "" {
		return ctx
	}
	return metadata.AppendToOutgoingContext(ctx, rpctypes.TokenFieldNameGRPC, *l.token)
}
