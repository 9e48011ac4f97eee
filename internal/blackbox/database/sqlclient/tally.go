package sqlclient

import (
	"context"
	"errors"
	"math"
	"net"
	"sync"

	"github.com/torture-harness/torture/internal/histories/outage"
	"github.com/torture-harness/torture/system"
)

// This file bounds the connections of a run. A server keeps a closed connection until its statement ends. So while
// commits wait for a replica, each timeout takes one more connection, and the server would soon have none for other users.

const (
	// spareMax is the number of connections that a run may have at a running server, beyond one for each client.
	spareMax = 20
	// spareMin is the least such number with which a run begins at a server that has few free connections.
	spareMin = 4
)

// The errors of operations that the client has not sent, since the server keeps too many abandoned statements.
const (
	errBacklog      system.NoEffect = "too-many-waiting-writes"
	errNoConnection system.NoEffect = outage.TooManyWaitingConnections
)

// A tally counts the connections of a run at one address. It assumes that the server still keeps each
// connection that has broken, until the server shows that it keeps fewer.
type tally struct {
	limit      int           // of open and abandoned connections together, with that of a scout
	waitingMax int           // of abandoned connections; then writes stop, so that reads keep some connections
	scout      chan struct{} // has an element while a login uses the last connection, to ask the server

	mu        sync.Mutex
	open      int // sessions and logins in progress
	abandoned int // no less than the server keeps
	broken    int // all connections that have ever been abandoned
}

// newTally returns the tally of a server that has room for the clients, and for spare further connections.
func newTally(clients, spare int) *tally {
	return &tally{limit: clients + spare, waitingMax: spare / 2, scout: make(chan struct{}, 1)}
}

// openTally returns the tally of a server that nobody has inspected. It bounds only the abandoned writes. Its
// first write asks the server for these, since the clients of another driver may have left some.
func openTally() *tally {
	return &tally{limit: math.MaxInt, waitingMax: spareMax, abandoned: spareMax}
}

// admit opens a session by login, unless that would exceed the limit. The session counts until its Close.
func (t *tally) admit(ctx context.Context, login Login) (Session, error) {
	err := t.take()
	if err != nil {
		return t.admitScout(ctx, login)
	}
	s, err := login(ctx)
	if err == nil {
		return &counted{Session: s, tally: t}, nil
	}
	if e, ok := errors.AsType[*net.OpError](err); ctx.Err() == nil || ok && e.Op == "dial" {
		t.release()
	} else { // the login still waits at the server
		t.abandon()
	}
	return nil, err
}

// admitScout asks the server how many connections it still keeps. It keeps its session if there is room after all.
func (t *tally) admitScout(ctx context.Context, login Login) (Session, error) {
	select {
	case t.scout <- struct{}{}:
		defer func() { <-t.scout }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	s, err := login(ctx)
	if err != nil {
		return nil, err
	}
	err = t.recount(ctx, s)
	if err == nil {
		err = t.take()
	}
	if err != nil {
		s.Close()
		return nil, err
	}
	return &counted{Session: s, tally: t}, nil
}

// mayWrite returns errBacklog while the server of s keeps too many abandoned connections.
func (t *tally) mayWrite(ctx context.Context, s Session) error {
	if !t.backlogged() {
		return nil
	}
	err := t.recount(ctx, s)
	if err != nil {
		return uncommitted{err}
	}
	if t.backlogged() {
		return errBacklog
	}
	return nil
}

// recount lowers the number of abandoned connections to what the server of s can still keep. A server that refuses the question keeps none.
func (t *tally) recount(ctx context.Context, s Session) error {
	t.mu.Lock()
	before := t.broken
	t.mu.Unlock()
	busy, err := s.Busy(ctx)
	if err != nil && (s.Broken() || ctx.Err() != nil) {
		return err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.abandoned = min(t.abandoned, busy+t.broken-before)
	return nil
}

func (t *tally) backlogged() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.abandoned >= t.waitingMax
}

// take counts a further open connection, or returns errNoConnection. It leaves one for a scout.
func (t *tally) take() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.open+t.abandoned >= t.limit-1 {
		return errNoConnection
	}
	t.open++
	return nil
}

func (t *tally) release() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.open--
}

func (t *tally) abandon() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.open, t.abandoned, t.broken = t.open-1, t.abandoned+1, t.broken+1
}

// A counted session is part of a tally.
type counted struct {
	Session
	tally  *tally
	closed bool
}

func (s *counted) Close() {
	if s.closed {
		return
	}
	s.closed = true
	broken := s.Broken()
	s.Session.Close()
	if broken {
		s.tally.abandon()
	} else {
		s.tally.release()
	}
}

// tallyAt returns the tally of an address.
func (d *Driver) tallyAt(address string) *tally {
	t, ok := d.tallies.Load(address)
	if !ok {
		t, _ = d.tallies.LoadOrStore(address, openTally())
	}
	return t.(*tally)
}
