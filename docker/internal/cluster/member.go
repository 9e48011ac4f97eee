package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	cerrdefs "github.com/containerd/errdefs"
	"github.com/docker/docker/pkg/stdcopy"
	"github.com/docker/go-connections/nat"
	"go.uber.org/zap"

	"github.com/torture-harness/torture/docker/internal/agent"
	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
)

// State is the state of a node's container, as far as torture knows it.
type State int

const (
	Down    State = iota // the node's process has not started yet, or a fault has ended it
	Running              // the node answers, or will soon
	Paused               // the node's process is suspended, and keeps its memory
	Broken               // the node's process ended by itself or from outside, and is never restarted
)

// A Member is a node with its container and its agent.
type Member struct {
	cl        *Cluster
	Name      string
	Guest     Guest
	process   histories.Process
	AgentID   string
	NodeID    string      // the name of the container instead, if the node may get another one
	NICs      []NIC       // one for each of the node's networks
	IP        string      // address in the first network
	published nat.PortMap // ports of the engine's machine that lead to the node
	addresses []string    // candidates for Address, the best first
	Address   string      // host:port at which clients reach the node
	Link      *Link
	records   *recordKeeper
	FirstBoot time.Duration // time from the first start of a foreign node until it answered; constant after Cluster.Start

	// containerLock is a lock, held while the container's state or the node's clocks are
	// changed. It guards LogSaved and StateUnknown.
	containerLock chan struct{}
	LogSaved      <-chan struct{} // closed when the output of the latest process has ended
	StateUnknown  bool            // a request to the Docker engine failed, so that state may be wrong

	survived bool // finish has failed to end the process; only Close uses this

	quotaPeriod atomic.Int64 // period of the node's own CPU limit, in ns; 0: it has none

	Holds atomic.Bool // the node's disks may hold calls, which a kill must release

	// entering is held for reading while a command is started in the node's container, and for writing
	// while the container is being paused.
	entering sync.RWMutex

	mu        sync.Mutex
	state     State
	life      int           // number of the node's current process, from 1
	exitCause string        // kind of the crash that torture is about to cause; "": none
	exited    chan struct{} // closed when the end of the current process is recorded
}

func newMember(cl *Cluster, name string) *Member {
	m := &Member{cl: cl, Name: name, process: histories.Named(name), containerLock: make(chan struct{}, 1)}
	m.records = &recordKeeper{member: m}
	m.Guest = native{m}
	return m
}

func (m *Member) State() State {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.state
}

// WithState calls do, which may change the node's state. No end of the process is recorded meanwhile.
// do must not wait, ask m for its state or its life, or take the lock of docker.World, whose holders call State.
func (m *Member) WithState(do func(*State)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	do(&m.state)
}

// Life returns the number of the node's current or last process. The first is 1.
func (m *Member) Life() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.life
}

// SetState changes the state of a running or paused node. If its process has ended
// meanwhile, nothing changes.
func (m *Member) SetState(s State) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.state == Running || m.state == Paused {
		m.state = s
	}
}

// Errorf returns an error that begins with the node's name.
func (m *Member) Errorf(format string, args ...any) error {
	return fmt.Errorf("node "+m.Name+": "+format, args...)
}

// Call sends an HTTP request to the node by way of its agent, so that no fault of the
// network affects it. It returns the body of the answer. A status other than 2xx is an
// error.
func (m *Member) Call(ctx context.Context, method, path string, body []byte, timeout time.Duration) ([]byte, error) {
	r, err := m.Link.Ask(ctx, agent.Request{Call: &agent.Call{Method: method, Path: path, Body: body, Timeout: timeout}})
	switch {
	case err != nil:
		return nil, err
	case r.Answer.Status/100 != 2:
		return nil, fmt.Errorf("%s %s: HTTP status %d: %s", method, path, r.Answer.Status, strings.TrimSpace(string(r.Answer.Body)))
	}
	return r.Answer.Body, nil
}

// Healthy waits until the node answers. It returns an error if the node's process has
// ended by itself, or when ctx ends. If the Docker engine has reported a start that did
// not happen, the run ends with an error.
func (m *Member) Healthy(ctx context.Context) error {
	pause := 5 * time.Millisecond
	idle, life := 0, m.Life() // consecutive queries that found this process not running
	for look := time.Now().Add(5 * time.Second); ; {
		err := m.Guest.Alive(ctx, time.Second)
		if err == nil {
			return nil
		}
		if m.State() == Running && time.Now().After(look) {
			look = time.Now().Add(WatchEvery)
			if c, err := engine.InspectContainer(ctx, m.cl.Engine, m.NodeID); err != nil || c.State.Running || life != m.Life() {
				idle, life = 0, m.Life()
			} else if idle++; idle == 2 {
				err := m.cl.adviseDoctor(m.Errorf("the docker engine at %s confirmed the start of the node's container, but the container is %s", m.cl.info.Host, c.State.Status))
				m.cl.Fail(err)
				return err
			}
		}
		if m.State() == Broken {
			return m.Errorf("the node's process ended. See the log %s", store.Dir(m.cl.Config.Dir).NodePath(m.Name, store.NodeLogName))
		}
		select {
		case <-ctx.Done():
			return m.Errorf("no answer: %w (%w)", err, ctx.Err())
		case <-m.cl.failed:
			return m.cl.failedErr
		case <-time.After(pause):
			pause = min(pause+pause/4, AskEvery)
		}
	}
}

// followLog writes the output of the next process of the container with that ID to the log that open
// returns. saved is closed when the output has ended. If the process does not start, the caller must
// call forget.
func (cl *Cluster) followLog(ctx context.Context, id, name string, open func() (io.WriteCloser, error)) (forget func(), saved <-chan struct{}, err error) {
	conn, err := engine.Attach(ctx, cl.Engine, id, false)
	if err != nil {
		return func() {}, nil, err
	}
	f, err := open()
	if err != nil {
		cl.Fail(fmt.Errorf("node %s: %w", name, err))
		conn.Close()
		return func() {}, nil, err
	}
	ended := make(chan struct{})
	cl.logs.Go(func() {
		defer close(ended)
		defer f.Close()
		defer conn.Close()
		defer context.AfterFunc(cl.logsContext, conn.Close)()
		if err := demultiplex(f, conn.Reader); err != nil && cl.Ctx.Err() == nil {
			cl.Log.Warn("a node's log is cut short", zap.String("node", name), zap.Error(err))
		}
	})
	return conn.Close, ended, nil
}

// demultiplex copies a container's output to w. In r, the Docker engine has multiplexed
// stdout and stderr.
func demultiplex(w io.Writer, r io.Reader) error {
	_, err := stdcopy.StdCopy(w, w, r)
	return err
}

// open opens a file in the node's directory for appending. If that fails, the run ends
// with an error, since records or data of the node would be lost.
func (m *Member) open(name string) (*os.File, error) {
	f, err := store.Dir(m.cl.Config.Dir).NodeFile(m.Name, name)
	if err != nil {
		m.cl.Fail(m.Errorf("%w", err))
	}
	return f, err
}

// finish ends the node's process, and saves the node's records and disk. It works in every state of the
// node, even if parts of it were never created. lost is not nil if records may be missing. other has the
// failures on which no verdict depends.
func (m *Member) finish(ctx context.Context) (lost, other error) {
	if m.NodeID == "" {
		return nil, nil
	}
	m.ExpectExit("close")
	ended := m.releasing(ctx, func() error {
		return Retry(ctx, func() error { return m.end(ctx) })
	})
	m.survived = ended != nil
	if err := m.Guest.saveRecords(ctx); err != nil {
		lost = m.Errorf("save the node's records: %w", err)
	}
	var unsaved error
	if !m.cl.DiscardsDisks.Load() {
		unsaved = m.Guest.saveDisk(ctx)
	}
	if err := errors.Join(ended, unsaved); err != nil {
		other = m.Errorf("%w", err)
	}
	return lost, other
}

// end ends the node's process for good, by removing its container. On Podman it only kills the process:
// a clock's agent would prevent the removal, and a removal lacks the event that releasing waits for.
func (m *Member) end(ctx context.Context) error {
	if !m.cl.Podman {
		return engine.RemoveContainer(ctx, m.cl.Engine, m.NodeID)
	}
	err := m.cl.Engine.ContainerKill(ctx, m.NodeID, "SIGKILL")
	if cerrdefs.IsConflict(err) { // the process has ended already
		return nil
	}
	return engine.IgnoreNotFound(err)
}

// disconnect closes the connection to the agent, and the file of records. On Podman, the agent then
// ends, and its volumes in memory lose their content.
func (m *Member) disconnect() error {
	if m.Link != nil {
		m.Link.Close()
	}
	if err := m.records.close(); err != nil {
		return m.Errorf("save the node's records: %w", err)
	}
	return nil
}

// WithContainer calls do while it holds m.containerLock, so that no other fault starts or ends the
// node's process meanwhile.
func (m *Member) WithContainer(ctx context.Context, do func() error) error {
	select {
	case m.containerLock <- struct{}{}:
	case <-ctx.Done():
		return m.Errorf("gave up: another fault, start or stop of the node is still in progress: %w", ctx.Err())
	}
	defer func() { <-m.containerLock }()
	return do()
}

// Renewable reports whether the node gets a new container after each removal from its group, or for each first start.
func (m *Member) Renewable() bool {
	n, _ := m.cl.System().Node(m.Name)
	return n.Members != nil && n.Members.Rejoin != nil || m.cl.RepeatsFirstStart()
}
