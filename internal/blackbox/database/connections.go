package database

import (
	"cmp"
	"context"
	"io"
	"maps"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/torture-harness/torture/internal/histories/outage"
	"github.com/torture-harness/torture/system"
)

// SpareConnections is the greatest number of connections to a server beyond those that a run needs. They replace the
// ones that clients abandon while the server hangs.
const SpareConnections = 32

// ErrTooManyConnections is the error of an operation that got no connection, since the run has reached its limit at that server.
const ErrTooManyConnections system.NoEffect = outage.TooManyConnections

// anyAddress stands for the addresses without a limit of their own.
const anyAddress = ""

// connections limits the connections of a run to each address. A connection counts until the server has closed it too.
// A server that hangs closes none, so a limit of the open ones would let the abandoned ones pile up there.
type connections struct {
	mu     sync.Mutex
	limits map[string]int
	counts map[string]int
	all    map[*net.TCPConn]bool
}

// SetLimit sets the greatest number of connections to an address.
func (c *connections) SetLimit(address string, limit int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.limits == nil {
		c.limits, c.counts, c.all = map[string]int{}, map[string]int{}, map[*net.TCPConn]bool{}
	}
	c.limits[address] = limit
}

// greatestLimit returns the greatest limit of the addresses that have their own, or else that of the others.
func (c *connections) greatestLimit() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	own := maps.Clone(c.limits)
	if len(own) > 1 {
		delete(own, anyAddress)
	}
	return slices.Max(slices.Collect(maps.Values(own)))
}

// dial returns a TCP connection. At the limit of the address, it waits for the end of another one, and
// returns ErrTooManyConnections if ctx ends first.
func (c *connections) dial(ctx context.Context, address string) (net.Conn, error) {
	const pause = 20 * time.Millisecond
	for !c.take(address) {
		select {
		case <-ctx.Done():
			return nil, ErrTooManyConnections
		case <-time.After(pause):
		}
	}
	// Frequent probes end an abandoned connection soon after its address has moved to another machine.
	dialer := net.Dialer{KeepAliveConfig: net.KeepAliveConfig{Enable: true, Idle: 2 * time.Second, Interval: 2 * time.Second, Count: 60}}
	conn, err := dialer.DialContext(ctx, "tcp", address)
	if err != nil {
		c.release(address, nil)
		return nil, err
	}
	socket := conn.(*net.TCPConn)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.all[socket] = true
	return &counted{Conn: socket, release: func() { c.release(address, socket) }}, nil
}

// take counts a connection, and reports whether the limit allows it.
func (c *connections) take(address string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.counts[address] >= cmp.Or(c.limits[address], c.limits[anyAddress]) {
		return false
	}
	c.counts[address]++
	return true
}

func (c *connections) release(address string, socket *net.TCPConn) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.counts[address]--
	delete(c.all, socket)
}

// close closes the connections that their servers have not closed.
func (c *connections) close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for socket := range c.all {
		socket.Close()
	}
}

// A counted is a connection whose Close only shuts down its sending side, and awaits the server's end in the background.
type counted struct {
	net.Conn // a *net.TCPConn
	release  func()

	reading sync.Mutex // is held during a Read
	mu      sync.Mutex
	closed  bool
}

// ifOpen calls f unless Close has been called.
func (c *counted) ifOpen(f func() error) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return net.ErrClosed
	}
	return f()
}

func (c *counted) Read(p []byte) (int, error) {
	err := c.ifOpen(func() error { c.reading.Lock(); return nil }) // as for most connections, Reads must not overlap
	if err != nil {
		return 0, err
	}
	defer c.reading.Unlock()
	return c.Conn.Read(p)
}

func (c *counted) SetDeadline(t time.Time) error {
	return c.ifOpen(func() error { return c.Conn.SetDeadline(t) })
}

func (c *counted) SetReadDeadline(t time.Time) error {
	return c.ifOpen(func() error { return c.Conn.SetReadDeadline(t) })
}

// Close ends a Read or a Write in progress, as that of any connection does. The errors of its steps only mean that the
// connection has ended already.
func (c *counted) Close() error {
	return c.ifOpen(func() error {
		c.closed = true
		_ = c.Conn.SetDeadline(time.Now())
		_ = c.Conn.(*net.TCPConn).CloseWrite()
		go func() {
			c.reading.Lock() // a Read in progress must see the deadline before it is lifted
			defer c.reading.Unlock()
			_ = c.Conn.SetReadDeadline(time.Time{})
			_, _ = io.Copy(io.Discard, c.Conn)
			c.Conn.Close()
			c.release()
		}()
		return nil
	})
}
