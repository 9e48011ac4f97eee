// Package clienttest tests a system.Client against a scripted server. A client that breaks
// one of these rules makes checkers blame a correct system:
//
//   - An operation is sent at most once.
//   - An operation that could not be sent has the outcome fail.
//   - A write that was sent has the outcome fail only after an error that means "not done".
//   - After any other error, its outcome is info.
package clienttest

import (
	"context"
	"errors"
	"fmt"
	"net"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/system"
)

// Subject is a client, with a server that speaks its protocol.
type Subject struct {
	Connect  system.Connect
	Workload string
	Flags    map[string]string
	Write    histories.Op // an invocation that changes the system

	// Serve answers the connections of l until l is closed. It calls script once for each
	// request by which Write takes effect, and answers with that error message. "" means
	// success. It answers other requests, such as a handshake, by itself. script may
	// block, or close the connection.
	Serve func(l net.Listener, script func() (message string))

	// Errors are messages of the real server, each with the outcome of Write: histories.Fail
	// or histories.Info.
	Errors map[string]histories.Type
	// Unknown is a message that the client cannot know, if the protocol needs a certain form.
	// "" stands for a plain sentence.
	Unknown string
}

// Run tests each rule in a subtest.
func Run(t *testing.T, s Subject) {
	t.Helper()
	for _, r := range s.rules() {
		t.Run(r.name, func(t *testing.T) {
			if err := s.check(r); err != nil {
				t.Error(err)
			}
		})
	}
}

// patience ends a test that hangs.
const patience = 30 * time.Second

// check returns an error if the client breaks r.
func (s Subject) check(r rule) error {
	srv, err := listen()
	if err != nil {
		return err
	}
	defer srv.stop()
	if r.down {
		srv.stop()
	} else {
		go s.Serve(srv, srv.script)
	}
	c, err := s.connect(srv.Addr().String())
	if err != nil {
		return fmt.Errorf("connect: %w; want no error, even if the node is down", err)
	}
	for i, st := range r.steps {
		if err := s.write(c, srv, st); err != nil {
			go c.Close() // it may hang too
			return fmt.Errorf("write %d: %w", i+1, err)
		}
	}
	c.Close()
	if n := srv.requests(); !r.down && n != len(r.steps) {
		return fmt.Errorf("the server got %d requests for %d operations: send each operation once, and disable retries", n, len(r.steps))
	}
	return nil
}

func (s Subject) connect(address string) (system.Client, error) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	return s.Connect(ctx, system.Endpoint{
		Node: "n1", Address: address, Nodes: map[string]string{"n1": address}, Workload: s.Workload, Flags: s.Flags,
	})
}

// write performs s.Write, and returns an error unless its outcome is st.want.
func (s Subject) write(c system.Client, srv *server, st step) error {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	srv.expect(st, cancel)
	before := srv.requests()
	done := make(chan error, 1)
	go func() {
		result, err := c.Do(ctx, s.Write)
		op, err := system.Complete(s.Write, result, err)
		if err == nil && op.Type != st.want {
			err = fmt.Errorf("the outcome is %s with error %q after %d requests: want %s", op.Type, op.Error, srv.requests()-before, st.want)
		}
		done <- err
	}()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
	}
	select {
	case err := <-done:
		return err
	case <-time.After(patience / 2):
		return errors.New("the client does not return when its context ends")
	}
}
