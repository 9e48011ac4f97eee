package cluster

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"time"

	cerrdefs "github.com/containerd/errdefs"
	"github.com/docker/docker/api/types"
	"github.com/docker/docker/client"
	"github.com/docker/docker/pkg/stdcopy"

	"github.com/torture-harness/torture/docker/internal/agent"
	"github.com/torture-harness/torture/docker/internal/control"
	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/histories"
)

// ErrLost is the error of a request if the connection to the agent broke before the
// answer came.
var ErrLost = errors.New("the connection to the fault agent was lost")

// A Link is the connection to one agent, over the standard input and output of its
// container. It is safe for concurrent use.
type Link struct {
	cli     *client.Client
	ID      string              // id of the agent's container
	records func(agent.Records) // called with the node's records as they arrive
	// resume is called when a broken connection was restored, and lost when that failed.
	resume func()
	lost   func(error)

	mu      sync.Mutex
	conn    *types.HijackedResponse          // nil: not connected
	next    uint64                           // id of the latest request
	pending map[uint64]chan<- agent.Response // unanswered requests by id
	closed  bool
	output  []byte // latest output of the agent outside its protocol
}

// NewPlainLink returns a link to an agent that sends no records, in the container with that ID. The link
// is not connected yet. If its connection stays broken, only the next request notices that.
func NewPlainLink(cli *client.Client, id string) *Link {
	return &Link{cli: cli, ID: id, resume: func() {}, lost: func(error) {}}
}

// Attach connects to the agent's container. The first call must come before the container
// starts, so that no output is lost.
func (l *Link) Attach(ctx context.Context) error {
	conn, err := engine.Attach(ctx, l.cli, l.ID, true)
	if err != nil {
		return err
	}
	return l.Use(conn)
}

// Use sends further requests over conn.
func (l *Link) Use(conn types.HijackedResponse) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		conn.Close()
		return net.ErrClosed
	}
	l.conn, l.pending = &conn, map[uint64]chan<- agent.Response{}
	go l.listen(conn)
	return nil
}

// listen handles the agent's answers and records until the connection ends. If the agent
// still runs then, listen restores the connection.
func (l *Link) listen(conn types.HijackedResponse) {
	r, w := io.Pipe()
	go func() {
		// The agent writes only panics to stderr. keepOutput stores them for the error that
		// ends the run.
		_, err := stdcopy.StdCopy(w, w, conn.Reader)
		w.CloseWithError(err)
	}()
	lines := bufio.NewReaderSize(r, 1<<20)
	for {
		line, err := lines.ReadBytes('\n')
		if err != nil {
			break
		}
		var resp agent.Response
		if json.Unmarshal(line, &resp) != nil {
			l.keepOutput(line)
			continue
		}
		if resp.Records != nil {
			l.records(*resp.Records)
			continue
		}
		l.mu.Lock()
		answer := l.pending[resp.ID]
		delete(l.pending, resp.ID)
		l.mu.Unlock()
		if answer != nil {
			answer <- resp
		}
	}
	r.Close()
	conn.Close()
	l.mu.Lock()
	for _, answer := range l.pending {
		close(answer)
	}
	l.pending, l.conn = nil, nil
	closed := l.closed
	l.mu.Unlock()
	if closed {
		return
	}
	// The agent may still run: then only the connection is broken.
	ctx, cancel := engine.WithTimeout(context.Background(), l.cli, engine.Timeout)
	defer cancel()
	switch c, err := engine.InspectContainer(ctx, l.cli, l.ID); {
	case cerrdefs.IsNotFound(err), err == nil && !c.State.Running:
		return // watchAgent reports that
	case err != nil:
		l.lost(err)
		return
	}
	if err := l.Attach(ctx); err != nil {
		l.lost(err)
		return
	}
	l.resume()
}

// keepOutput stores a line that is not part of the agent's protocol, such as a panic of
// the Go runtime.
func (l *Link) keepOutput(line []byte) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.output = append(l.output, line...)
	l.output = l.output[max(0, len(l.output)-2000):]
}

// LastOutput returns the last 2000 bytes that keepOutput has stored.
func (l *Link) LastOutput() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.TrimSpace(string(l.output))
}

// Ask sends r to the agent and returns its answer. If the agent answers with an error,
// Ask returns that error.
func (l *Link) Ask(ctx context.Context, r agent.Request) (agent.Response, error) {
	answer := make(chan agent.Response, 1)
	l.mu.Lock()
	if l.conn == nil {
		l.mu.Unlock()
		return agent.Response{}, ErrLost
	}
	l.next++
	r.ID = l.next
	l.pending[r.ID] = answer
	line, err := json.Marshal(r)
	if err == nil {
		err = writeRequest(ctx, l.conn, append(line, '\n'))
	}
	l.mu.Unlock()
	if err != nil {
		return agent.Response{}, fmt.Errorf("agent: %w", err)
	}
	select {
	case resp, ok := <-answer:
		switch {
		case !ok:
			return resp, ErrLost
		case resp.Error != "":
			return resp, fmt.Errorf("agent: %s", resp.Error)
		}
		return resp, nil
	case <-ctx.Done():
		l.mu.Lock()
		delete(l.pending, r.ID)
		l.mu.Unlock()
		return agent.Response{}, fmt.Errorf("the fault agent does not answer: %w", context.Cause(ctx))
	}
}

// writeGrace is the time in which a write may still complete after its caller has given up.
const writeGrace = time.Second

// writeRequest writes a line to an agent. If the write outlasts ctx by writeGrace, the connection is
// closed, since the rest of a partial request would be mixed with the next one. Without that grace, any
// cancelled probe could make the other requests to the agent fail.
func writeRequest(ctx context.Context, conn *types.HijackedResponse, line []byte) error {
	written := make(chan struct{})
	defer close(written)
	defer context.AfterFunc(ctx, func() {
		select {
		case <-written:
		case <-time.After(writeGrace):
			conn.Close()
		}
	})()
	_, err := conn.Conn.Write(line)
	return err
}

// Control is like Ask for a request about the disks or the clock of a foreign node.
func (l *Link) Control(ctx context.Context, r control.Request) (control.Response, error) {
	resp, err := l.Ask(ctx, agent.Request{Control: string(histories.Encode(r))})
	if err != nil {
		return control.Response{}, err
	}
	return ResultOf(resp)
}

// ResultOf returns the content of resp.Control, which may be empty.
func ResultOf(resp agent.Response) (r control.Response, err error) {
	if resp.Control != "" {
		err = json.Unmarshal([]byte(resp.Control), &r)
	}
	return r, err
}

// Close closes the connection for good.
func (l *Link) Close() {
	l.mu.Lock()
	l.closed = true
	l.mu.Unlock()
	l.Disconnect()
}

// Disconnect closes the current connection. Unless the link is closed, it then connects again.
func (l *Link) Disconnect() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.conn != nil {
		l.conn.Close()
	}
}
