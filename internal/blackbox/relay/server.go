// Package relay runs client programs in a container. Serve is the container's main process. It starts
// and kills the programs by package program, and a Relay calls it over the container's stdin and
// stdout. So a new client costs a process, and no request to the engine.
package relay

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/rpc"
	"os"
	"sync"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/system/program"
)

// Command is the argument with which torture's executable calls Serve.
const Command = "client-relay"

// A Call has the arguments of all methods of the server. Package rpc needs it exported.
type Call struct {
	Client  uint64        // chosen by the caller of Connect
	Timeout time.Duration // of the call

	Command  string           // for Connect
	Requests []system.Request // for Connect
	Endpoint system.Endpoint  // for Connect
	Op       histories.Op     // for Do
	FirstKey int              // for Setup
}

// A Reply has the results of a client's method.
type Reply struct {
	Result json.RawMessage
	Class  errorClass
	Error  string
}

// An errorClass is the meaning that package system gives to an error.
type errorClass int

const (
	none errorClass = iota
	noEffect
	broken
	silent
	unknown
)

func (r *Reply) setError(err error) {
	switch {
	case err == nil:
		return
	case errors.Is(err, system.ErrBroken):
		r.Class = broken
	case errors.Is(err, system.ErrSilent):
		r.Class = silent
	case errors.As(err, new(system.NoEffect)):
		r.Class = noEffect
	default:
		r.Class = unknown
	}
	r.Error = err.Error()
}

// err returns an error with the text and the meaning of the one that setError got.
func (r Reply) err() error {
	switch r.Class {
	case none:
		return nil
	case noEffect:
		return system.NoEffect(r.Error)
	case broken:
		return brokenError(r.Error)
	case silent:
		return system.ErrSilent
	}
	return errors.New(r.Error)
}

// brokenError is a text that already says what system.ErrBroken does.
type brokenError string

func (e brokenError) Error() string { return string(e) }
func (brokenError) Unwrap() error   { return system.ErrBroken }

// A logEntry is a line of the server's stderr. It has output of a program.
type logEntry struct {
	Node string `json:"node"`
	Text []byte `json:"text"`
}

// duplex joins two streams into a connection. Their owner closes them.
type duplex struct {
	io.Reader
	io.Writer
}

func (duplex) Close() error { return nil }

// Serve answers the calls of a Relay until stdin ends. The programs run in the working directory.
func Serve(stdin io.Reader, stdout, stderr io.Writer) error {
	dir, err := os.Getwd()
	if err != nil {
		return err
	}
	calls := rpc.NewServer()
	if err := calls.RegisterName("clients", &server{dir: dir, log: json.NewEncoder(stderr)}); err != nil {
		return err
	}
	calls.ServeConn(duplex{stdin, stdout})
	return nil
}

type server struct {
	dir      string
	sessions sync.Map // *session by Call.Client
	programs sync.Map // system.Connect by command and requests; its clients share the sizes of padded values

	logging sync.Mutex
	log     *json.Encoder
}

// A session is a running program.
type session struct {
	ctx    context.Context // ends when Close is called
	cancel context.CancelFunc
	mu     sync.Mutex // held during a method of client
	client system.SetupClient
}

func (s *server) Connect(c Call, r *Reply) error {
	ctx, cancel := context.WithTimeout(context.Background(), c.Timeout)
	defer cancel()
	openLog := func(node string) (io.WriteCloser, error) { return nodeLog{s, node}, nil }
	name := c.Command + string(histories.Encode(c.Requests))
	connect, _ := s.programs.LoadOrStore(name, program.Connect(system.Program{Command: c.Command, Dir: s.dir}, c.Requests, openLog))
	client, err := connect.(system.Connect)(ctx, c.Endpoint)
	if r.setError(err); err == nil {
		n := &session{client: client.(system.SetupClient)}
		n.ctx, n.cancel = context.WithCancel(context.Background())
		s.sessions.Store(c.Client, n)
		r.Result = histories.Encode(client.(system.VariantClient).Supports())
	}
	return nil
}

func (s *server) Do(c Call, r *Reply) error {
	r.setError(s.use(c, func(ctx context.Context, client system.SetupClient) error {
		result, err := client.Do(ctx, c.Op)
		if err == nil {
			r.Result, err = json.Marshal(result)
		}
		return err
	}))
	return nil
}

func (s *server) Setup(c Call, r *Reply) error {
	r.setError(s.use(c, func(ctx context.Context, client system.SetupClient) error { return client.Setup(ctx, c.FirstKey) }))
	return nil
}

// Close kills the program, even during a call that the Relay has abandoned.
func (s *server) Close(c Call, r *Reply) error {
	if found, ok := s.sessions.LoadAndDelete(c.Client); ok {
		n := found.(*session)
		n.cancel()
		n.mu.Lock()
		defer n.mu.Unlock()
		r.setError(n.client.Close())
	}
	return nil
}

// use calls f with the client and the timeout of c, unless the client is closed.
func (s *server) use(c Call, f func(context.Context, system.SetupClient) error) error {
	found, ok := s.sessions.Load(c.Client)
	if !ok {
		return context.Canceled
	}
	n := found.(*session)
	n.mu.Lock()
	defer n.mu.Unlock()
	if err := n.ctx.Err(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(n.ctx, c.Timeout)
	defer cancel()
	return f(ctx, n.client)
}

// A nodeLog passes the stderr of a node's program on to the Relay.
type nodeLog struct {
	s    *server
	node string
}

func (l nodeLog) Write(b []byte) (int, error) {
	l.s.logging.Lock()
	defer l.s.logging.Unlock()
	return len(b), l.s.log.Encode(logEntry{l.node, b})
}

func (nodeLog) Close() error { return nil }
