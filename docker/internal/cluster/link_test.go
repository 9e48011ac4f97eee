package cluster

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/docker/docker/api/types"

	"github.com/torture-harness/torture/docker/internal/agent"
)

func TestCancelledRequestKeepsTheConnection(t *testing.T) {
	ours, agents := net.Pipe()
	defer ours.Close()
	conn := &types.HijackedResponse{Conn: ours}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	const requests, line = 100, "{}\n"
	go io.CopyN(io.Discard, agents, int64(requests*len(line)))
	for i := range requests {
		if err := writeRequest(ctx, conn, []byte(line)); err != nil {
			t.Fatalf("request %d: %v", i, err)
		}
	}
	if err := writeRequest(ctx, conn, []byte(line)); err == nil {
		t.Error("a request that the agent does not read is written")
	}
}

// If an agent runs but cannot be reached any more, the run ends with an error.
func TestLinkLost(t *testing.T) {
	cl := fakeCluster(t, func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/json") {
			io.WriteString(w, `{"State":{"Running":true},"NetworkSettings":{}}`)
			return
		}
		http.Error(w, `{"message":"not now"}`, http.StatusInternalServerError)
	}, nil)
	m := cl.ByName["n1"]
	m.Link.Disconnect()
	select {
	case <-cl.failed:
	case <-time.After(10 * time.Second):
		t.Error("the run goes on without an agent")
	}
}

// If an agent reads no requests, ask returns when its context ends, and close returns at
// once.
func TestLinkStuck(t *testing.T) {
	cl := fakeCluster(t, nil, nil)
	near, far := net.Pipe()
	defer far.Close()
	l := &Link{cli: cl.Engine, conn: &types.HijackedResponse{Conn: near, Reader: bufio.NewReader(near)}, pending: map[uint64]chan<- agent.Response{}}
	ctx, cancel := context.WithCancel(t.Context())
	asked := make(chan error)
	go func() {
		_, err := l.Ask(ctx, agent.Request{Able: true})
		asked <- err
	}()
	if _, err := far.Read(make([]byte, 1)); err != nil { // ask has begun to write
		t.Fatal(err)
	}
	cancel()
	select {
	case err := <-asked:
		if err == nil {
			t.Error("ask succeeded, but the agent has not read the request")
		}
	case <-time.After(10 * time.Second):
		t.Fatal("ask does not return when its context ends")
	}
	l.Close()
}
