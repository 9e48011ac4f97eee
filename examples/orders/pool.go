package main

import (
	"context"
	"errors"
	"net"
	"sync"
	"time"
)

const (
	// maxIdle is how long an unused connection is trusted.
	maxIdle = 2 * time.Second
	// maxPoolWait keeps callers from getting a connection too late to use it.
	maxPoolWait = 300 * time.Millisecond
)

var errBusy = errors.New("too busy")

// dial connects within a second. Each call has its own resolver, so that it
// never joins a lookup whose packets were lost.
func dial(ctx context.Context, network, addr string) (net.Conn, error) {
	d := net.Dialer{Timeout: time.Second, Resolver: new(net.Resolver)}
	return d.DialContext(ctx, network, addr)
}

// pool lends out a limited number of connections. Unlike pgxpool, which can
// hold the slot of a silent connection for 15 seconds, it frees a slot at once.
type pool[C any] struct {
	open  func(context.Context) (C, error)
	close func(C)
	slots chan struct{}

	// opening admits one attempt to connect at a time, with a rest after a
	// failure, so that a recovering server is not swamped.
	opening sync.Mutex

	mu   sync.Mutex
	idle []idleConn[C] // The most recently used one is last.
}

// idleConn is a connection that waits in a pool.
type idleConn[C any] struct {
	conn  C
	since time.Time
}

// use runs f with a connection. If f fails, the idle connections are dropped
// along with that one, since they have probably met the same fate.
func (p *pool[C]) use(ctx context.Context, f func(C) error) (err error) {
	wait, cancel := context.WithTimeout(ctx, maxPoolWait)
	defer cancel()
	select {
	case p.slots <- struct{}{}:
		defer func() { <-p.slots }()
	case <-wait.Done():
		return errBusy
	}
	conn, ok := p.take()
	for ; !ok && !p.opening.TryLock(); conn, ok = p.take() {
		if wait.Err() != nil {
			return errBusy
		}
		time.Sleep(10 * time.Millisecond)
	}
	if !ok {
		if conn, err = p.open(ctx); err != nil {
			time.AfterFunc(100*time.Millisecond, p.opening.Unlock)
			return err
		}
		p.opening.Unlock()
	}
	err = f(conn)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.idle = append(p.idle, idleConn[C]{conn, time.Now()})
	if err != nil {
		for _, c := range p.idle {
			go p.close(c.conn)
		}
		p.idle = nil
	}
	return err
}

// take drops stale connections and returns the freshest one, if any is left.
func (p *pool[C]) take() (conn C, ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for len(p.idle) > 0 && time.Since(p.idle[0].since) > maxIdle {
		go p.close(p.idle[0].conn)
		p.idle = p.idle[1:]
	}
	if n := len(p.idle); n > 0 {
		conn, ok, p.idle = p.idle[n-1].conn, true, p.idle[:n-1]
	}
	return conn, ok
}
