// Package program runs clients that are programs in any language. A program reads one request
// a line from stdin, and writes one answer a line to stdout. docs/reference/clients.md has the protocol.
package program

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/system/child"
	"github.com/torture-harness/torture/internal/system/padding"
	"github.com/torture-harness/torture/system"
)

// grace is the time after a deadline in which a program can report its own timeout.
const grace = 500 * time.Millisecond

const (
	adviceFlush = "Answer each request with one line, and flush stdout after it"
	adviceLog   = "Print one JSON object for each request, and log to stderr"
	surplusLine = "printed a surplus line. " + adviceLog
)

// Connect returns a function that starts one process of p for each client. requests are those
// of the workload; without any, every operation is sent and may have any result. stderr opens the
// log of a process, which its client closes; nil keeps no log.
//
// A client's Close returns an error that wraps system.ErrBroken if a surplus line is left.
func Connect(p system.Program, requests []system.Request, stderr func(node string) (io.WriteCloser, error)) system.Connect {
	padded := new(padding.Ledger)
	return func(ctx context.Context, e system.Endpoint) (system.Client, error) {
		to, err := destinationOf(e)
		if err != nil {
			return nil, err
		}
		c := &client{command: p.Command, requests: requests, to: to, padded: padded}
		if stderr != nil {
			if c.log.File, err = stderr(e.Node); err != nil {
				return nil, fmt.Errorf("opening the log of the client at %s: %w", e.Node, err)
			}
		}
		if c.process, err = child.Start(p, &c.log); err != nil {
			c.log.Close()
			return nil, fmt.Errorf("%w: %q cannot start in directory %q: %w", system.ErrBroken, p.Command, p.Dir, err)
		}
		if err := c.greet(ctx, e); err != nil {
			return nil, err
		}
		return c, nil
	}
}

type client struct {
	command  string
	requests []system.Request
	to       destination
	padded   *padding.Ledger // shared with the other clients
	process  *child.Process
	log      child.Log
	last     []byte   // the latest request
	greeted  bool     // the program has answered hello
	setup    bool     // its answer asks for the request setup
	supports []string // see supportedVariants
	failed   bool     // the program was found silent or broken, so its further output means nothing
}

// greet waits until the program reads requests. After an error the process has ended.
func (c *client) greet(ctx context.Context, e system.Endpoint) error {
	line, err := c.exchange(ctx, hello{"hello", c.to, e.Nodes, e.Ports, e.Workload}, 0)
	switch {
	case errors.Is(err, system.ErrSilent) && errors.Is(ctx.Err(), context.Canceled):
		return fmt.Errorf("starting the client at %s: %w", e.Node, ctx.Err())
	case errors.Is(err, system.ErrSilent):
		return c.broken("did not answer hello. "+adviceFlush, line)
	case err != nil:
		return err
	}
	members, err := object(line)
	if err == nil {
		c.setup, err = wantsSetup(members)
	}
	if err != nil {
		return c.broken(err.Error(), line)
	}
	c.supports = supportedVariants(members["supports"], c.setup)
	c.greeted = true
	return nil
}

func (c *client) Do(ctx context.Context, op histories.Op) (any, error) {
	r := system.Request{F: op.F}
	if i := slices.IndexFunc(c.requests, func(r system.Request) bool { return r.F == op.F }); i >= 0 {
		r = c.requests[i]
	} else if len(c.requests) > 0 {
		return nil, fmt.Errorf("%w: the workload declares no request %q. Add it to the workload's Requests", system.ErrBroken, op.F)
	}
	value := op.Value
	if padding.InEffect(c.requests, c.supports) {
		value = c.padded.Pad(op)
	}
	return c.perform(ctx, request{op.F, op.Key, value, int(op.Process), c.to, secondsLeft(ctx), op.Final}, op, r)
}

// perform sends message, which stands for op, and returns the outcome. r describes the answers.
func (c *client) perform(ctx context.Context, message any, op histories.Op, r system.Request) (any, error) {
	if err := c.surplus(); err != nil {
		return nil, err
	}
	line, err := c.exchange(ctx, message, grace)
	if err != nil {
		return nil, err
	}
	if padding.InEffect(c.requests, c.supports) {
		line, r = c.unpadded(line, op, r)
	}
	a, err := parse(line, op, r)
	if err != nil {
		return nil, c.broken(err.Error(), line)
	}
	if err := c.surplus(); err != nil {
		return nil, err
	}
	if len(c.requests) == 0 {
		members, _ := object(line) // parse has accepted it
		a.Value = members["value"]
	}
	return a.outcome(op)
}

func (c *client) Close() error {
	if line := c.process.Stop(); line != nil && !c.failed {
		return c.broken(surplusLine, line)
	}
	return c.log.Close()
}

// exchange sends a message and returns the next line. It waits until late after the deadline
// of ctx. After an error the process has ended.
func (c *client) exchange(ctx context.Context, message any, late time.Duration) ([]byte, error) {
	text, err := json.Marshal(message)
	if err != nil {
		return nil, c.broken("cannot be sent its next request: "+err.Error(), nil)
	}
	c.last = text
	// A program that does not read would block the write. One that has ended shows below.
	go c.process.Stdin.Write(append(slices.Clip(text), '\n'))
	done := ctx.Done()
	var expired <-chan time.Time
	for {
		select {
		case line, open := <-c.process.Lines:
			if !open {
				return nil, c.ended()
			}
			return line, nil
		case <-done:
			if errors.Is(ctx.Err(), context.Canceled) {
				late = 0
			}
			done, expired = nil, time.After(late)
		case <-expired:
			c.process.Stop()
			c.failed = true
			return nil, system.ErrSilent
		}
	}
}

// surplus returns an error if the program has printed a line that no request awaits.
func (c *client) surplus() error {
	select {
	case line, open := <-c.process.Lines:
		if open {
			return c.broken(surplusLine, line)
		}
	default:
	}
	return nil
}

// ended returns the error of a program whose output has ended.
func (c *client) ended() error {
	c.process.Stop()
	if c.process.Overlong() {
		return c.broken(fmt.Sprintf("printed a line of more than %d MiB. %s", child.LineMax>>20, adviceLog), nil)
	}
	advice := `Read requests until stdin ends, and answer errors with the type "info"`
	state := c.process.State()
	if code := state.ExitCode(); code == 126 || code == 127 || !c.greeted {
		advice = "Check that the command can be run in a shell, and answers hello"
	}
	return c.broken(fmt.Sprintf("ended without an answer (%v). %s", state, advice), nil)
}

// broken ends the process, and returns an error with the request, the line and the end of stderr.
func (c *client) broken(what string, line []byte) error {
	c.process.Stop()
	c.failed = true
	return fmt.Errorf("%w: %q at %s %s%s", system.ErrBroken, c.command, c.to.Node, what, c.log.Quote(c.last, line))
}
