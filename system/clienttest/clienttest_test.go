package clienttest

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"slices"
	"testing"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/system"
)

// client writes by HTTP, and has the named defect.
type client struct {
	http.Transport
	url, defect string
}

func (c *client) Close() error { c.CloseIdleConnections(); return nil }

func (c *client) Do(ctx context.Context, op histories.Op) (any, error) {
	message, err := c.send(ctx)
	switch {
	case c.defect == "retries" && err != nil && ctx.Err() == nil:
		message, err = c.send(ctx)
	case c.defect == "retries in secret" && message == "read-only":
		c.send(ctx)
	}
	var dial *net.OpError
	switch {
	case errors.As(err, &dial) && dial.Op == "dial" && c.defect != "doubts a refused connection",
		message == "read-only" && c.defect != "knows no error",
		message != "" && c.defect == "fails at any message",
		ctx.Err() != nil && c.defect == "fails at a timeout":
		return nil, system.NoEffect("refused")
	case message != "":
		return nil, errors.New(message)
	}
	return op.Value, err
}

func (c *client) send(ctx context.Context) (string, error) {
	method := http.MethodPost
	if c.defect == "lets its library retry" {
		method = http.MethodGet // net/http repeats it if a reused connection breaks
	}
	req, _ := http.NewRequestWithContext(ctx, method, c.url, nil)
	resp, err := c.RoundTrip(req)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	return string(body), err
}

func subject(defect string) Subject {
	return Subject{
		Connect: func(_ context.Context, e system.Endpoint) (system.Client, error) {
			if defect == "connects at once" {
				c, err := net.Dial("tcp", e.Address)
				if err != nil {
					return nil, err
				}
				c.Close()
			}
			return &client{url: "http://" + e.Address, defect: defect}, nil
		},
		Write: histories.Op{F: "write", Value: histories.Encode(7)},
		Serve: func(l net.Listener, script func() string) {
			http.Serve(l, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, script()) }))
		},
		Errors: map[string]histories.Type{"read-only": histories.Fail, "no quorum": histories.Info},
	}
}

func TestCorrectClient(t *testing.T) { Run(t, subject("")) }

func TestBadClients(t *testing.T) {
	for defect, want := range map[string][]string{
		"connects at once":            {"nothing listens"},
		"doubts a refused connection": {"nothing listens"},
		"retries":                     {"hang-up", "hang-up on a reused connection"},
		"lets its library retry":      {"hang-up on a reused connection"},
		"retries in secret":           {"error read-only"},
		"knows no error":              {"error read-only"},
		"fails at any message":        {"unknown error", "error no quorum"},
		"fails at a timeout":          {"silence", "silence on a reused connection"},
	} {
		var broken []string
		s := subject(defect)
		for _, r := range s.rules() {
			if s.check(r) != nil {
				broken = append(broken, r.name)
			}
		}
		if !slices.Equal(broken, want) {
			t.Errorf("a client that %s breaks the rules %q, want %q", defect, broken, want)
		}
	}
}
