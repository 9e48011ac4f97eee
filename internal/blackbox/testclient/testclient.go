// Package testclient lets the command torture use clients in Go that live in a test. The command starts
// the test program as its client program. That is only a relay, which copies lines to and from a socket.
package testclient

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/shell"
	"github.com/torture-harness/torture/system"
)

// argument makes a program that imports this package a relay. The path of the socket follows it.
const argument = "-torture.relay"

func init() {
	if len(os.Args) != 3 || os.Args[1] != argument {
		return
	}
	conn, err := net.Dial("unix", os.Args[2])
	if err != nil {
		fmt.Fprintln(os.Stderr, "the client is part of a Go test, which has ended. Run the test again:", err)
		os.Exit(1)
	}
	go func() {
		io.Copy(conn, os.Stdin)
		conn.Close()
	}()
	io.Copy(os.Stdout, conn)
	os.Exit(0)
}

// A Server serves the client protocol to relays, with a client in Go for each.
type Server struct {
	// Command is the shell command of a relay, for --client.
	Command string

	connect  system.Connect
	dir      string
	listener net.Listener
	cancel   context.CancelFunc
	serving  sync.WaitGroup
	patience time.Duration         // of Close
	broken   atomic.Pointer[error] // of the first client that has failed
	calls    sync.Map              // by the connection of each client that is not closed: its latest call, in words
}

// closePatience is the time that the calls of clients have to return after their contexts have ended.
const closePatience = 10 * time.Second

// ErrStuck means that a call of a client has not returned. The run has treated it as a timeout, so its verdict stands.
var ErrStuck = errors.New("the client ignores its context")

// Listen returns a server whose socket only this user can reach.
func Listen(connect system.Connect) (*Server, error) {
	program, err := os.Executable()
	if err != nil {
		return nil, err
	}
	s := &Server{connect: connect, patience: closePatience}
	if s.dir, err = os.MkdirTemp("", "torture-"); err != nil {
		return nil, err
	}
	socket := filepath.Join(s.dir, "socket")
	if s.listener, err = net.Listen("unix", socket); err != nil {
		return nil, errors.Join(err, os.RemoveAll(s.dir))
	}
	s.Command = quote(program) + " " + argument + " " + quote(socket)
	ctx, cancel := context.WithCancel(context.Background())
	s.cancel = cancel
	s.serving.Go(func() { s.accept(ctx) })
	return s, nil
}

// quote returns a path as one word for the shell that runs client programs.
func quote(path string) string {
	if filepath.Separator == '\\' {
		return `"` + path + `"`
	}
	return shell.Word(path)
}

// Close closes all clients, and returns the error of the first one that was broken. Otherwise, if
// a call does not return, Close abandons it with an error that wraps ErrStuck.
func (s *Server) Close() error {
	s.cancel()
	s.listener.Close()
	err := s.awaitClients()
	if broken := s.broken.Load(); broken != nil {
		err = *broken
	}
	return errors.Join(err, os.RemoveAll(s.dir))
}

func (s *Server) awaitClients() error {
	closed := make(chan struct{})
	go func() {
		s.serving.Wait()
		close(closed)
	}()
	select {
	case <-closed:
		return nil
	case <-time.After(s.patience):
	}
	var calls []string
	for _, call := range s.calls.Range {
		calls = append(calls, call.(string))
	}
	slices.Sort(calls)
	return fmt.Errorf("%w: %s did not return within %v after the run. Make each call return when its context ends",
		ErrStuck, strings.Join(slices.Compact(calls), ", "), s.patience)
}

func (s *Server) accept(ctx context.Context) {
	for {
		conn, err := s.listener.Accept()
		if err != nil {
			return
		}
		s.serving.Go(func() {
			defer conn.Close() // the relay then ends, which fails the run unless that has killed it
			defer context.AfterFunc(ctx, func() { conn.Close() })()
			if err := s.serve(ctx, conn); err != nil {
				s.broken.CompareAndSwap(nil, &err)
			}
		})
	}
}

// request has the fields of all requests of the protocol.
type request struct {
	F, Node, Address, Workload string
	Nodes, Ports               map[string]string
	Key, Value                 *json.RawMessage // nil for null
	Process                    histories.Process
	Timeout                    float64
	Final                      bool
	FirstKey                   int `json:"first-key"`
}

type answer struct {
	Type  string          `json:"type"`
	Value json.RawMessage `json:"value"`
	Error string          `json:"error,omitempty"`
}

// serve answers the requests of one relay until it ends. It returns an error if the client is broken.
func (s *Server) serve(ctx context.Context, conn net.Conn) (broken error) {
	in, out := json.NewDecoder(conn), json.NewEncoder(conn)
	var hello request
	if in.Decode(&hello) != nil {
		return nil
	}
	begin := func(call string) { s.calls.Store(conn, call+" at "+hello.Node) }
	defer s.calls.Delete(conn)
	begin("connect")
	c, err := s.connect(ctx, system.Endpoint{Node: hello.Node, Address: hello.Address, Nodes: hello.Nodes, Ports: hello.Ports, Workload: hello.Workload})
	if err != nil {
		return fmt.Errorf("start a client for %s: %w", hello.Node, err)
	}
	defer func() {
		begin("Close")
		if err := c.Close(); broken == nil && errors.Is(err, system.ErrBroken) {
			broken = err
		}
	}()
	_, setsUp := c.(system.SetupClient)
	greeting := map[string]any{"setup": setsUp}
	if c, ok := c.(system.VariantClient); ok {
		greeting["supports"] = c.Supports()
	}
	var reply any = greeting
	for {
		var r request
		if out.Encode(reply) != nil || in.Decode(&r) != nil {
			return nil
		}
		begin(r.F)
		if reply, err = perform(ctx, c, r); err != nil {
			return fmt.Errorf("%s at %s: %w", r.F, r.Node, err)
		}
	}
}

// perform passes r to c, and returns the answer. The error wraps system.ErrBroken.
func perform(ctx context.Context, c system.Client, r request) (answer, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Duration(r.Timeout*float64(time.Second)))
	defer cancel()
	op := histories.Op{Type: histories.Invoke, Process: r.Process, Node: r.Node, F: r.F, Final: r.Final}
	if r.Key != nil {
		op.Key = *r.Key
	}
	if r.Value != nil {
		op.Value = *r.Value
	}
	var result any
	var err error
	if setup, ok := c.(system.SetupClient); ok && r.F == "setup" {
		err = setup.Setup(ctx, r.FirstKey)
	} else {
		result, err = c.Do(ctx, op)
	}
	done, broken := system.Complete(op, result, err)
	if done.Type != histories.OK {
		done.Value = nil
	}
	return answer{done.Type.String(), done.Value, done.Error}, broken
}
