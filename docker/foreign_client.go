package docker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/torture-harness/torture/docker/internal/parallel"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/system"
)

const (
	// connectTimeout limits the start of a client. It is not part of an operation's timeout.
	connectTimeout = 30 * time.Second
	// silencesMax is the number of final operations in a row that a client program may leave
	// unanswered at one node.
	silencesMax = 5
	// removedTimeout limits an operation at a node that has been removed.
	removedTimeout = 300 * time.Millisecond
)

// A clientPool has the clients of one node that have no operation in progress.
type clientPool struct {
	silences atomic.Int32 // final operations in a row without an answer of the client program

	mu    sync.Mutex
	bound map[histories.Process]system.Client
	spare []system.Client // no process has used them yet
}

// take removes and returns the client of process p, or else a spare one, or else nil.
func (s *clientPool) take(p histories.Process) system.Client {
	s.mu.Lock()
	defer s.mu.Unlock()
	c := s.bound[p]
	delete(s.bound, p)
	if c == nil && len(s.spare) > 0 {
		c, s.spare = s.spare[0], s.spare[1:]
	}
	return c
}

func (s *clientPool) keep(p histories.Process, c system.Client) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.bound == nil {
		s.bound = map[histories.Process]system.Client{}
	}
	s.bound[p] = c
}

func (s *clientPool) addSpare(c system.Client) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.spare = append(s.spare, c)
}

// retire removes and returns the client of process p, or nil.
func (s *clientPool) retire(p histories.Process) system.Client {
	s.mu.Lock()
	defer s.mu.Unlock()
	c := s.bound[p]
	delete(s.bound, p)
	return c
}

// takeUsed removes and returns the client of the latest process, or nil.
func (s *clientPool) takeUsed() (histories.Process, system.Client) {
	s.mu.Lock()
	latest := histories.Process(0)
	for p := range s.bound {
		latest = max(latest, p)
	}
	s.mu.Unlock()
	return latest, s.retire(latest)
}

// close closes all clients, and returns the error of one that turns out to be broken.
func (s *clientPool) close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range s.bound {
		s.spare = append(s.spare, c)
	}
	errs := make([]error, len(s.spare))
	_ = parallel.N(len(errs), func(i int) error {
		errs[i] = closeClient(s.spare[i])
		return nil
	})
	s.bound, s.spare = nil, nil
	return cmp.Or(errs...)
}

// closeClient returns an error only if c turns out to be broken. Other errors say nothing about
// the run.
func closeClient(c system.Client) error {
	if err := c.Close(); errors.Is(err, system.ErrBroken) {
		return err
	}
	return nil
}

// closeClients closes the clients of all foreign nodes. No operation may be in progress.
func (w *World) closeClients() (broken error) {
	for _, m := range w.foreigners() {
		broken = cmp.Or(broken, m.pool.close())
	}
	return broken
}

// askRemovedNodes returns an error that wraps system.ErrBroken if a read still succeeds after the
// containers of all nodes have been removed. This finds a client that talks to another cluster,
// even if no fault has halted all nodes, and it cannot disturb the system. It uses clients
// of the run, since they may have learned other addresses from the nodes.
func (w *World) askRemovedNodes(ctx context.Context) error {
	all := w.foreigners()
	errs := make([]error, len(all))
	_ = parallel.N(len(all), func(i int) error {
		m, op := all[i], w.cfg.Foreign.First
		var c system.Client
		if op.Process, c = m.pool.takeUsed(); c == nil {
			return nil
		}
		op.Type, op.Node = histories.Invoke, m.name
		limited, cancel := context.WithTimeout(ctx, removedTimeout)
		defer cancel()
		_, err := c.Do(limited, op)
		_ = c.Close() // a client need not cope with a node that is gone
		if err == nil {
			errs[i] = fmt.Errorf("%w: a %s at %s succeeded after all nodes had been removed, so it talks to something else than these nodes. "+
				"Make it connect only to the addresses in its requests, and not to one that the system advertises. Turn its cache off", system.ErrBroken, op.F, m.name)
		}
		return nil
	})
	return cmp.Or(errs...)
}

// connect returns a new client of the node. If there is none, the run ends with an error.
func (m *foreign) connect(ctx context.Context) (system.Client, error) {
	cfg := m.w.cfg
	e := system.Endpoint{Node: m.name, Address: m.address, Nodes: map[string]string{}, Workload: cfg.Foreign.Workload, Flags: cfg.Options.Flags}
	for _, other := range m.w.foreigners() {
		for _, name := range other.node.Names() {
			e.Nodes[name] = other.address
		}
	}
	limited, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	c, err := cfg.Foreign.Connect(limited, e)
	if err != nil && ctx.Err() == nil {
		m.w.fail(fmt.Errorf("start a client for %s: %w", m.name, err))
	}
	return c, err
}

func (m *foreign) invoke(ctx context.Context, op histories.Op) (done histories.Op, _ uint64) {
	c := m.pool.take(op.Process)
	if c == nil {
		var err error
		if c, err = m.connect(ctx); err != nil {
			done, _ = system.Complete(op, nil, system.NoEffect(histories.NotReceived))
			return done, 0
		}
	}
	limited, cancel := context.WithTimeout(ctx, m.w.cfg.Timeout)
	defer cancel()
	result, err := c.Do(limited, op)
	m.pool.keep(op.Process, c)
	done, broken := system.Complete(op, result, err)
	switch {
	case ctx.Err() != nil:
	case broken != nil:
		m.w.fail(broken)
	case starved(err):
		m.w.fail(fmt.Errorf("a client of %s lacks file descriptors, local ports or memory: %w", m.name, err))
	case !op.Final || !errors.Is(err, system.ErrSilent):
		m.pool.silences.Store(0)
	case m.pool.silences.Add(1) == silencesMax:
		m.w.fail(fmt.Errorf("the client program answered none of %d final operations at %s within %v. Either it or the node hangs. "+
			`Make it give up after the request's "timeout" and answer info, or raise --timeout%s`, silencesMax, m.name, m.w.cfg.Timeout, m.quote(store.ClientLogName)))
	}
	// After an unknown outcome, the process has no further operations at any node. After a failed
	// final operation, a client that never reconnects must not make the node look unrecovered.
	if done.Type == histories.Info || done.Type == histories.Fail && op.Final {
		for _, other := range m.w.foreigners() {
			if c := other.pool.retire(op.Process); c != nil {
				if err := closeClient(c); err != nil {
					m.w.fail(err)
				}
			}
		}
	}
	return done, 0
}
