package etcd

import (
	"context"
	"crypto/tls"
	"errors"
	"math"
	"slices"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/system"
)

const errUnreachable system.NoEffect = "unreachable"

// errLost replaces the errors of a socket, whose texts have addresses.
var errLost = errors.New("connection lost")

// refusals are the errors that a member of the releases 3.4 to 3.7 gives only before it proposes a request. The gRPC
// proxy keeps their texts. The comments name their sources in etcd's package etcdserver.
//
// These errors are not among them:
//   - "database space exceeded", since the write that exceeds the quota is applied.
//   - "permission denied", "user name is empty" and "revision of auth store is old". Each member decides on
//     them by itself while it applies the committed request, so another member may have applied it.
var refusals = map[string]system.NoEffect{
	// api/v3rpc/interceptor.go
	rpctypes.ErrNoLeader.Error():                               "no-leader",
	rpctypes.ErrNotCapable.Error():                             "not-capable",
	rpctypes.ErrorDesc(rpctypes.ErrGRPCNotSupportedForLearner): system.NotLeader,
	// api/v3rpc/key.go
	rpctypes.ErrDuplicateKey.Error(): "duplicate-key",
	rpctypes.ErrTooManyOps.Error():   "too-many-operations",
	// processInternalRaftRequestOnce in v3_server.go
	rpctypes.ErrTooManyRequests.Error():  "too-many-requests",
	rpctypes.ErrRequestTooLarge.Error():  "too-large",
	rpctypes.ErrInvalidAuthToken.Error(): errInvalidToken,
}

// classify returns a system.NoEffect if the error of a request says that it was not proposed.
func classify(err error) error {
	if err == nil {
		return nil
	}
	text := rpctypes.ErrorDesc(err)
	if refusal, ok := refusals[text]; ok {
		return refusal
	}
	if strings.Contains(text, "read tcp ") || strings.Contains(text, "write tcp ") {
		return errLost
	}
	return err
}

// A Link is a gRPC connection to one member that sends each request at most once. It replaces
// the connection of clientv3.New, which retries, and hides whether a request was sent.
type Link struct {
	address string
	tls     *tls.Config // nil: no TLS
	login   *login      // nil: no login
	options []grpc.DialOption
	guard   *database.Guard // nil: the connections have no limit

	conn   *grpc.ClientConn
	opened time.Time
	token  *string // of the latest request
}

// Invoke sends one request. The error is a system.NoEffect if the request was not proposed.
func (l *Link) Invoke(ctx context.Context, method string, request, reply any, _ ...grpc.CallOption) error {
	if err := l.open(ctx); err != nil {
		return err
	}
	return l.send(l.withToken(ctx), method, request, reply)
}

func (l *Link) send(ctx context.Context, method string, request, reply any) error {
	// Without a buffer, gRPC cannot even retry transparently.
	err := classify(l.conn.Invoke(ctx, method, request, reply, grpc.MaxRetryRPCBufferSize(0), grpc.MaxCallRecvMsgSize(math.MaxInt32)))
	if err != nil {
		l.heed(err)
	}
	return err
}

// heed prepares the next request after an error. It discards a token that the member no longer accepts. It leaves
// a learner after a second, since a proxy may lead the next connection to another member.
func (l *Link) heed(err error) {
	// A watch gets these errors as text.
	says := func(e error) bool { return strings.HasSuffix(err.Error(), e.Error()) }
	switch {
	case l.login != nil && slices.ContainsFunc([]error{errInvalidToken, rpctypes.ErrAuthOldRevision, rpctypes.ErrUserEmpty}, says):
		l.login.token.CompareAndSwap(l.token, nil)
	case errors.Is(err, system.NotLeader) && time.Since(l.opened) > time.Second:
		l.close()
	}
}

// NewStream returns an error: no workload renews leases, and watches use the connection itself.
func (l *Link) NewStream(context.Context, *grpc.StreamDesc, string, ...grpc.CallOption) (grpc.ClientStream, error) {
	return nil, errors.ErrUnsupported
}

// open makes one attempt to connect and to log in, as far as that is needed.
func (l *Link) open(ctx context.Context) (err error) {
	if err = l.connect(ctx); err == nil && l.login != nil {
		l.token, err = l.login.tokenBy(ctx, l)
	}
	return err
}

func (l *Link) connect(ctx context.Context) (err error) {
	if l.conn != nil && l.conn.GetState() == connectivity.Ready {
		return nil
	}
	l.close()
	transport := insecure.NewCredentials()
	if l.tls != nil {
		transport = credentials.NewTLS(l.tls)
	}
	options := []grpc.DialOption{grpc.WithTransportCredentials(transport), grpc.WithDisableRetry(), grpc.WithNoProxy()}
	if l.guard != nil {
		options = append(options, grpc.WithContextDialer(l.guard.Dial))
	}
	l.conn, err = grpc.NewClient("passthrough:///"+l.address, append(options, l.options...)...)
	if err != nil {
		return errors.Join(system.ErrBroken, err)
	}
	l.conn.Connect()
	for state := l.conn.GetState(); state != connectivity.Ready; state = l.conn.GetState() {
		if state == connectivity.TransientFailure || !l.conn.WaitForStateChange(ctx, state) {
			l.close()
			return errUnreachable
		}
	}
	l.opened = time.Now()
	return nil
}

func (l *Link) close() {
	if l.conn != nil {
		l.conn.Close()
		l.conn = nil
	}
}
