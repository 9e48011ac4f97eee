package relay

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/rpc"
	"slices"
	"sync/atomic"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/system"
)

// patience is the time after a call's deadline in which the server must reply. It enforces the
// deadline itself, so only a frozen container needs this limit.
const patience = 15 * time.Second

// A Relay is the connection to Serve. It is safe for concurrent use.
type Relay struct {
	calls  *rpc.Client
	lost   func(error)
	nextID atomic.Uint64
}

// New returns the Relay for the server with this stdin and stdout. It calls lost if a call finds that
// the server has ended or hangs. The outcome of that call is unknown.
func New(stdin io.Writer, stdout io.Reader, lost func(error)) *Relay {
	return &Relay{calls: rpc.NewClient(duplex{stdout, stdin}), lost: lost}
}

// Connect is like program.Connect, for a program beside the server.
func (r *Relay) Connect(command string, requests []system.Request) system.Connect {
	return func(ctx context.Context, e system.Endpoint) (system.Client, error) {
		c := &client{relay: r, id: r.nextID.Add(1), command: command, requests: requests}
		supports, err := c.call(ctx, "Connect", Call{Command: command, Requests: requests, Endpoint: e})
		if err != nil {
			return nil, err
		}
		_ = json.Unmarshal(supports, &c.supports) // the server of an earlier --binary sends none
		return c, nil
	}
}

type client struct {
	relay    *Relay
	id       uint64
	command  string
	requests []system.Request
	supports []string
}

func (c *client) Supports() []string { return c.supports }

// Do validates the result itself, since a function cannot be sent to the server.
func (c *client) Do(ctx context.Context, op histories.Op) (any, error) {
	result, err := c.call(ctx, "Do", Call{Op: op})
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(c.requests, func(r system.Request) bool { return r.F == op.F })
	if i >= 0 && c.requests[i].Validate != nil && len(c.requests[i].Results) > 0 {
		if err := c.requests[i].Validate(op.Value, result); err != nil {
			return nil, fmt.Errorf(`%w: %q at %s answered %s with the "value" %.400s: %w`, system.ErrBroken, c.command, op.Node, op.F, result, err)
		}
	}
	return result, nil
}

func (c *client) Setup(ctx context.Context, firstKey int) error {
	_, err := c.call(ctx, "Setup", Call{FirstKey: firstKey})
	return err
}

// Close returns when the program has ended.
func (c *client) Close() error {
	ctx, cancel := context.WithTimeout(context.Background(), 0) // patience alone limits the call
	defer cancel()
	_, err := c.call(ctx, "Close", Call{})
	return err
}

// call returns the results of a method of the server. It abandons the call if ctx is cancelled.
func (c *client) call(ctx context.Context, method string, args Call) (json.RawMessage, error) {
	args.Client, args.Timeout = c.id, time.Hour
	if deadline, ok := ctx.Deadline(); ok {
		args.Timeout = time.Until(deadline)
	}
	var reply Reply
	replied := make(chan error, 1)
	go func() { replied <- c.relay.calls.Call("clients."+method, args, &reply) }() // even the sending may block
	late := time.NewTimer(args.Timeout + patience)
	defer late.Stop()
	for done := ctx.Done(); ; {
		select {
		case err := <-replied:
			if err == nil {
				return reply.Result, reply.err()
			}
			c.relay.lost(err)
		case <-late.C:
			c.relay.lost(errors.New("it does not answer"))
		case <-done:
			if done = nil; !errors.Is(ctx.Err(), context.Canceled) {
				continue
			}
		}
		return nil, system.ErrSilent
	}
}

// CopyLogs reads the stderr of a server to its end. It writes the output of the programs to the logs
// that open returns for their nodes. It returns the start of the server's own output, such as a panic.
func CopyLogs(stderr io.Reader, open func(node string) (io.WriteCloser, error)) (own string) {
	const ownMax = 2000
	for in := bufio.NewReader(stderr); ; {
		line, err := in.ReadBytes('\n')
		var entry logEntry
		if json.Unmarshal(line, &entry) != nil {
			own += string(line[:min(len(line), ownMax-len(own))])
		} else if log, err := open(entry.Node); err == nil { // as on torture's own machine, a lost log does not end the run
			_, _ = log.Write(entry.Text)
			_ = log.Close()
		}
		if err != nil {
			return own
		}
	}
}
