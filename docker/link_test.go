package docker

import (
	"context"
	"io"
	"net"
	"testing"

	"github.com/docker/docker/api/types"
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
