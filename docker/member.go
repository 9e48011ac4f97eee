package docker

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

	"github.com/docker/go-connections/nat"
	"go.uber.org/zap"

	"github.com/torture-harness/torture/docker/agent"
	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/host/wire"
)

// state is the state of a node's container, as far as torture knows it.
type state int

const (
	down    state = iota // the node's process has not started yet, or a fault has ended it
	running              // the node answers, or will soon
	paused               // the node's process is suspended, and keeps its memory
	broken               // the node's process ended by itself or from outside, and is never restarted
)

// A member is a node with its container and its agent.
type member struct {
	w         *World
	name      string
	guest     guest
	process   histories.Process
	agentID   string
	nodeID    string      // the name of the container instead, if the node is renewable
	nics      []nic       // one for each of the node's networks
	ip        string      // address in the first network
	published nat.PortMap // ports of the engine's machine that lead to the node
	addresses []string    // candidates for address, the best first
	address   string      // host:port at which clients reach the node
	// held while an operation checks whether torture has lost its connection to the node
	findingCut sync.Mutex
	link       *link
	records    *recordKeeper
	trouble    diskTrouble
	seat       seat

	// containerLock is a lock, held while the container's state or the node's clocks are
	// changed.
	containerLock chan struct{}
	// clock faults that the node last acknowledged, which outlive its process; nil:
	// unknown
	ackedClocks  *wire.ClockSetting
	logSaved     <-chan struct{} // closed when the output of the latest process has ended
	stateUnknown bool            // a request to the Docker engine failed, so that state may be wrong
	powerDue     atomic.Bool     // a power loss was injected, but not carried out yet
	holds        atomic.Bool     // the node's disks may hold calls, which a kill must release

	// entering is held for reading while a command is started in the node's container, and for writing
	// while the container is being paused.
	entering sync.RWMutex

	// rulesLock is a lock, held while the agent's rules are changed.
	rulesLock  chan struct{}
	ackedRules string // rules that the agent last acknowledged, as JSON

	mu        sync.Mutex
	state     state
	life      int           // number of the node's current process, from 1
	exitCause string        // kind of the crash that torture is about to cause; "": none
	exited    chan struct{} // closed when the end of the current process is recorded
	awaited   time.Time     // since when a cure waits for the node to answer; zero: none does
	firstBoot time.Duration // time from the first start of a foreign node until it answered
	harm      harm
}

func newMember(w *World, name string) *member {
	m := &member{w: w, name: name, process: histories.Named(name), containerLock: make(chan struct{}, 1), ackedClocks: &wire.ClockSetting{}, rulesLock: make(chan struct{}, 1), ackedRules: string(histories.Encode(agent.Rules{}))}
	m.records = &recordKeeper{member: m}
	m.guest = native{m}
	return m
}

func (m *member) now() state {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.state
}

// currentLife returns the number of the node's current or last process. The first is 1.
func (m *member) currentLife() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.life
}

// setState changes the state of a running or paused node. If its process has ended
// meanwhile, nothing changes.
func (m *member) setState(s state) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.state == running || m.state == paused {
		m.state = s
	}
}

// errorf returns an error that begins with the node's name.
func (m *member) errorf(format string, args ...any) error {
	return fmt.Errorf("node "+m.name+": "+format, args...)
}

// call sends an HTTP request to the node by way of its agent, so that no fault of the
// network affects it. It returns the body of the answer. A status other than 2xx is an
// error.
func (m *member) call(ctx context.Context, method, path string, body []byte, timeout time.Duration) ([]byte, error) {
	r, err := m.link.ask(ctx, agent.Request{Call: &agent.Call{Method: method, Path: path, Body: body, Timeout: timeout}})
	switch {
	case err != nil:
		return nil, err
	case r.Answer.Status/100 != 2:
		return nil, fmt.Errorf("%s %s: HTTP status %d: %s", method, path, r.Answer.Status, strings.TrimSpace(string(r.Answer.Body)))
	}
	return r.Answer.Body, nil
}

// healthy waits until the node answers. It returns an error if the node's process has
// ended by itself, or when ctx ends. If the Docker engine has reported a start that did
// not happen, the run ends with an error.
func (m *member) healthy(ctx context.Context) error {
	pause := 5 * time.Millisecond
	idle, life := 0, m.currentLife() // consecutive queries that found this process not running
	for look := time.Now().Add(5 * time.Second); ; {
		err := m.guest.alive(ctx, time.Second)
		if err == nil {
			return nil
		}
		if m.now() == running && time.Now().After(look) {
			look = time.Now().Add(watchEvery)
			if c, err := engine.InspectContainer(ctx, m.w.cli, m.nodeID); err != nil || c.State.Running || life != m.currentLife() {
				idle, life = 0, m.currentLife()
			} else if idle++; idle == 2 {
				err := m.w.adviseDoctor(m.errorf("the docker engine at %s confirmed the start of the node's container, but the container is %s", m.w.info.Host, c.State.Status))
				m.w.fail(err)
				return err
			}
		}
		if m.now() == broken {
			return m.errorf("the node's process ended. See the log %s", store.Dir(m.w.cfg.Dir).NodePath(m.name, store.NodeLogName))
		}
		select {
		case <-ctx.Done():
			return m.errorf("no answer: %w", err)
		case <-m.w.failed:
			return m.w.failedErr
		case <-time.After(pause):
			pause = min(pause+pause/4, askEvery)
		}
	}
}

// followLog writes the output of the next process of the container with that ID to the log that open
// returns. saved is closed when the output has ended. If the process does not start, the caller must
// call forget.
func (w *World) followLog(ctx context.Context, id, name string, open func() (io.WriteCloser, error)) (forget func(), saved <-chan struct{}, err error) {
	conn, err := engine.Attach(ctx, w.cli, id, false)
	if err != nil {
		return func() {}, nil, err
	}
	f, err := open()
	if err != nil {
		w.fail(fmt.Errorf("node %s: %w", name, err))
		conn.Close()
		return func() {}, nil, err
	}
	ended := make(chan struct{})
	w.logs.Go(func() {
		defer close(ended)
		defer f.Close()
		defer conn.Close()
		defer context.AfterFunc(w.logsContext, conn.Close)()
		if err := demultiplex(f, conn.Reader); err != nil && w.ctx.Err() == nil {
			w.log.Warn("a node's log is cut short", zap.String("node", name), zap.Error(err))
		}
	})
	return conn.Close, ended, nil
}

// open opens a file in the node's directory for appending. If that fails, the run ends
// with an error, since records or data of the node would be lost.
func (m *member) open(name string) (*os.File, error) {
	f, err := store.Dir(m.w.cfg.Dir).NodeFile(m.name, name)
	if err != nil {
		m.w.fail(m.errorf("%w", err))
	}
	return f, err
}

// finish removes the node's container, and saves the node's disk and records. It works in
// every state of the node, even if parts of it were never created.
func (m *member) finish(ctx context.Context) error {
	var errs []error
	if m.nodeID != "" {
		m.expectExit("close")
		errs = append(errs, m.releasing(ctx, func() error {
			return retry(ctx, func() error { return engine.RemoveContainer(ctx, m.w.cli, m.nodeID) })
		}))
	}
	if m.link != nil {
		m.link.close()
	}
	if m.nodeID != "" {
		errs = append(errs, m.guest.saveDisk(ctx))
	}
	errs = append(errs, m.records.close())
	if err := errors.Join(errs...); err != nil {
		return m.errorf("%w", err)
	}
	return nil
}

// Address returns the address, host:port, at which clients reach the node.
func (w *World) Address(node string) string { return w.byName[node].address }

// invoke performs a client's operation. It returns the completion, and the Lamport time of the
// node's answer.
func (m *member) invoke(ctx context.Context, op histories.Op) (done histories.Op, after uint64) {
	// A published port accepts connections even if the node is down. So check the state
	// first: an operation that is not sent certainly has no effect.
	switch state, refusal := m.now(), m.refuseFinal(op); {
	case refusal != "":
		op.Error = refusal
	case state == down:
		op.Error = histories.NotReceived
	case state == broken:
		op.Error = m.endedError()
	default:
		return m.guest.invoke(ctx, op)
	}
	op.Type, op.Lamport = histories.Fail, 0
	return op, 0
}
