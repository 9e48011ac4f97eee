package database

import (
	"context"
	"io"
	"net"
	"regexp"
	"time"

	"github.com/torture-harness/torture/internal/blackbox/database/dburl"
)

// CheckProtocol returns a Misconfigured error if the server at address answers in another protocol than want. A server
// that is down or silent gives no error. The test takes up to a second, so clients call it only after a failure.
func CheckProtocol(ctx context.Context, address string, want dburl.Protocol) error {
	got := speaks(ctx, address)
	if got == "" || got == string(want) || got == "HTTP" && want == dburl.Etcd {
		return nil
	}
	return Misconfiguredf("the server does not speak %s, but speaks %s. Correct the port or the scheme of the URL", want, got)
}

// greetings has a harmless request for each protocol, and the beginning of its answer.
var greetings = []struct {
	protocol, request string
	answer            *regexp.Regexp
}{
	{"mysql", "", regexp.MustCompile(`(?s)^.\x00\x00\x00`)},
	{"postgres", "\x00\x00\x00\x08\x04\xd2\x16\x2f", regexp.MustCompile(`^[NS]$`)}, // SSLRequest
	{"redis", "PING\r\n", regexp.MustCompile(`^(\+PONG|-[A-Z]{3})`)},
	{"HTTP", "GET / HTTP/1.0\r\n\r\n", regexp.MustCompile(`^HTTP/`)},
}

// speaks returns the protocol of the server at address, or "" if it cannot tell.
func speaks(ctx context.Context, address string) string {
	const patience = 300 * time.Millisecond
	for _, g := range greetings {
		conn, err := (&net.Dialer{Timeout: patience}).DialContext(ctx, "tcp", address)
		if err != nil {
			return ""
		}
		_ = conn.SetDeadline(time.Now().Add(patience))
		_, _ = io.WriteString(conn, g.request) // the answer shows any error
		answer := make([]byte, 5)
		n, _ := conn.Read(answer)
		conn.Close()
		if g.answer.Match(answer[:n]) {
			return g.protocol
		}
	}
	return ""
}
