package etcd

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"time"

	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/internal/blackbox/database/dburl"
)

// http2Hello is a client's preface and an empty frame SETTINGS (RFC 9113, section 3.4).
const http2Hello = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\x00\x00\x00\x04\x00\x00\x00\x00\x00"

// diagnose returns a database.Misconfigured error if the link can never connect, since gRPC hides the cause. Only an
// answer counts as evidence: a member that starts is silent, and a proxy hangs up while its member is down.
func (l *Link) diagnose(ctx context.Context) error {
	first := l.greet(ctx, l.tls)
	var remote *net.OpError
	switch {
	case first.isHTTP2() && first.tls != nil && first.tls.NegotiatedProtocol == "":
		return database.Misconfiguredf("the server's TLS lacks ALPN, which gRPC requires: let the proxy offer the protocol h2")
	case first.isHTTP2():
		return nil
	case errors.As(first.err, new(*tls.CertificateVerificationError)):
		return database.Misconfiguredf("the server's certificate is not trusted (%w): name its authority by the parameter cacert or by ETCDCTL_CACERT, and use a host that it names", first.err)
	case errors.As(first.err, &remote) && remote.Op == "remote error":
		return database.Misconfiguredf("the server refuses the client's TLS (%w): name a certificate that it trusts by the parameters cert and key, or by ETCDCTL_CERT and ETCDCTL_KEY", first.err)
	case first.text != "":
		return errOtherProtocol
	case first.tls != nil:
		return nil
	}
	if l.tls == nil {
		// No login or data follows, so any certificate will do.
		if l.greet(ctx, &tls.Config{InsecureSkipVerify: true}).tls != nil {
			return database.Misconfiguredf("the server wants TLS: use etcds://, and name the authority by the parameter cacert or by ETCDCTL_CACERT")
		}
	} else if plain := l.greet(ctx, nil); plain.isHTTP2() {
		return database.Misconfiguredf("the server has no TLS: use etcd://, without the parameters and variables for TLS, such as ETCDCTL_CACERT")
	} else if plain.text != "" {
		return errOtherProtocol
	}
	return database.CheckProtocol(ctx, l.address, dburl.Etcd)
}

var errOtherProtocol = database.Misconfiguredf("the server does not speak the gRPC of etcd v3: name a member's port for clients, usually 2379, or correct the URL's scheme")

// An answer is a server's reaction to http2Hello.
type answer struct {
	text string               // at most four bytes
	tls  *tls.ConnectionState // nil unless the server has presented a certificate
	err  error
}

// isHTTP2 reports whether a begins with a frame SETTINGS.
func (a answer) isHTTP2() bool { return len(a.text) == 4 && a.text[0] == 0 && a.text[3] == 4 }

// greet sends http2Hello by a new connection, and waits up to a second for the answer. config is nil for no TLS.
func (l *Link) greet(ctx context.Context, config *tls.Config) (a answer) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	socket, err := new(net.Dialer).DialContext(ctx, "tcp", l.address)
	if err != nil {
		return answer{err: err}
	}
	context.AfterFunc(ctx, func() { socket.Close() })
	conn := socket
	if config != nil {
		config = config.Clone()
		config.NextProtos = []string{"h2"}
		config.VerifyConnection = func(state tls.ConnectionState) error { a.tls = &state; return nil }
		conn = tls.Client(socket, config)
	}
	io.WriteString(conn, http2Hello) // the read gets its error too, or the server's alert
	text, err := io.ReadAll(io.LimitReader(conn, 4))
	a.text, a.err = string(text), err
	return a
}
