package redis

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"strings"
	"time"

	redigo "github.com/gomodule/redigo/redis"

	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/internal/blackbox/database/dburl"
	"github.com/torture-harness/torture/system"
)

// explain returns a Misconfigured error if err shows a mistake of the user, and otherwise nil.
func (c *client) explain(err error) error {
	mistake, known := errors.AsType[database.Misconfigured](err)
	_, untrusted := errors.AsType[*tls.CertificateVerificationError](err)
	switch {
	case known:
		return mistake
	case code(err) == "NOAUTH":
		return database.Misconfiguredf("the server wants a password: write redis://USER:PASSWORD@HOST or redis://PASSWORD@HOST, or set REDISCLI_AUTH")
	case code(err) == "DENIED":
		return database.Misconfiguredf("the server is in protected mode, and serves only its own host: give it a password, or set protected-mode no")
	case says(err, lacksRight):
		return database.Misconfiguredf("the user lacks a right: %v. Grant it with ACL SETUSER: ~torture_* +@all -@dangerous +info suffices", err)
	case says(err, tooManyClients):
		return database.Misconfiguredf("the server has reached its maxclients. Raise that setting, or test another server")
	case code(err) == "MISCONF":
		return database.Misconfiguredf("the server cannot write to its disk, which may be full. Mend that first: %v", err)
	case says(err, unknownCommand):
		return database.Misconfiguredf("the server lacks a command of this workload: %v. Choose another workload, or add proxy=true to the URL of a proxy", err)
	case says(err, unknownDatabase):
		return database.Misconfiguredf("the server has no database %d: %v. Leave the number out of the URL", c.db, err)
	case untrusted:
		return database.Misconfiguredf("%v. Name the authority's file in the URL's parameter cacert, or the server's name in sni", err)
	case strings.Contains(err.Error(), "remote error: tls"):
		return database.Misconfiguredf("the server refuses the client's TLS: %v. Name a certificate and its key in the URL's parameters cert and key", err)
	case strings.Contains(err.Error(), "possible server error"): // redigo does not export the error of a malformed reply
		return errOtherProtocol
	}
	return nil
}

var errOtherProtocol = database.Misconfiguredf("the server does not speak the protocol of Redis: correct the port or the URL's scheme")

// diagnose returns a Misconfigured error if the node has hung up or stayed silent because it expects another
// protocol. It returns nil if the node is down, since a TCP proxy then hangs up too.
func (c *client) diagnose(ctx context.Context, err error) error {
	if code(err) != "" || errors.Is(err, system.NotLeader) {
		return nil
	}
	answer := c.ping(ctx)
	switch isRedis := answer == "+" || answer == "-"; {
	case isRedis && c.tls != nil:
		return database.Misconfiguredf("the server has no TLS at this port: begin the URL with redis instead of rediss")
	case isRedis && !c.URL.Sentinel && (c.links[route{}] == nil || c.proxy):
		if _, err := c.rehearse(ctx); err != nil && brief(err) == errClosed { // the server may just have started
			return database.Misconfiguredf("the server answers PING, but hangs up after other commands, as twemproxy does. Add proxy=true to the URL, and choose a workload without transactions or watches")
		}
	case isRedis:
	case c.hasTLS(ctx):
		if c.tls == nil {
			return database.Misconfiguredf("the server wants TLS: begin the URL with rediss instead of redis")
		}
		if l, err := c.reach(ctx, ""); err == nil { // a failed write hides the alert by which TLS 1.3 refuses a client
			defer l.Close()
			if _, err := redigo.ReceiveWithTimeout(l.Conn, probeTime); err != nil {
				return c.explain(err)
			}
		}
	case answer != "":
		return errOtherProtocol
	default:
		return database.CheckProtocol(ctx, c.endpoint.Address, dburl.Redis)
	}
	return nil
}

// probeTime limits each question of diagnose.
const probeTime = 500 * time.Millisecond

// ping returns the first byte of the node's answer to PING without TLS, or "".
func (c *client) ping(ctx context.Context) string {
	ctx, cancel := context.WithTimeout(ctx, probeTime)
	defer cancel()
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", c.endpoint.Address)
	if err != nil {
		return ""
	}
	context.AfterFunc(ctx, func() { conn.Close() })
	_, _ = io.WriteString(conn, "*1\r\n$4\r\nPING\r\n") // the read fails too
	answer, _ := io.ReadAll(io.LimitReader(conn, 1))
	return string(answer)
}

// hasTLS reports whether the node shows a certificate.
func (c *client) hasTLS(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, probeTime)
	defer cancel()
	conn, err := new(tls.Dialer).DialContext(ctx, "tcp", c.endpoint.Address)
	if err == nil {
		conn.Close()
	}
	_, untrusted := errors.AsType[*tls.CertificateVerificationError](err)
	return err == nil || untrusted
}
