package tcpfault

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strconv"
	"sync"
	"time"

	"github.com/torture-harness/torture/nemesis"
)

// A message of a probe is a letter, followed by a random token. The server notes the token, and answers
// with one byte. The letter inquiry instead asks whether the server has noted the token.
type (
	message [1 + len(token{})]byte
	token   [8]byte
)

// letters has the first byte of the messages that test each kind of fault.
var letters = map[nemesis.Kind]byte{nemesis.Reset: 'r', nemesis.ReplyLoss: 'l', nemesis.Blackhole: 'b'}

const inquiry, yes, no = '?', 'y', 'n'

// undisturbedWait limits the steps of a probe that no fault disturbs.
const undisturbedWait = 2 * time.Second

// A Prober performs probes, and answers those of other agents. Its zero value is ready to use.
type Prober struct {
	mu      sync.Mutex
	serving bool
	noted   map[token]bool
	held    map[string]net.Conn
}

// Serve begins to answer probes at the port, until the process ends. Further calls do nothing.
func (p *Prober) Serve(port uint16) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.serving {
		return nil
	}
	l, err := net.Listen("tcp4", ":"+strconv.Itoa(int(port)))
	if err != nil {
		return fmt.Errorf("answer probes of connections: %w", err)
	}
	p.serving, p.noted = true, map[token]bool{}
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			go p.answer(c)
		}
	}()
	return nil
}

func (p *Prober) answer(c net.Conn) {
	defer c.Close()
	for {
		var m message
		if _, err := io.ReadFull(c, m[:]); err != nil {
			return
		}
		_, _ = c.Write([]byte{p.note(m)}) // after an error, the next read fails too
	}
}

// note returns the answer to m.
func (p *Prober) note(m message) byte {
	p.mu.Lock()
	defer p.mu.Unlock()
	t := token(m[1:])
	switch {
	case m[0] != inquiry:
		p.noted[t] = true
	case !p.noted[t]:
		return no
	default:
		delete(p.noted, t)
	}
	return yes
}

// Hold opens the connection probe.Held to the server at the port.
func (p *Prober) Hold(ctx context.Context, probe Probe, port uint16) error {
	c, err := dial(ctx, probe, port)
	if err == nil {
		p.keep(probe.Held, c)
	}
	return err
}

// Try sends one request to the server at the port, and then asks over a new connection whether it has arrived.
// A held connection stays open only if it was silent, so that a later probe can see its end. If the
// connection probe.Held is not open, Try uses a new one.
func (p *Prober) Try(ctx context.Context, probe Probe, port uint16) (o Outcome, err error) {
	c := p.take(probe.Held)
	if c == nil {
		if c, err = dial(ctx, probe, port); err != nil {
			return o, err
		}
	}
	m := message{letters[probe.Kind]}
	rand.Read(m[1:])
	switch _, err := exchange(c, m, probe.Wait); {
	case err == nil:
		o.Reply = Answered
	case errors.Is(err, os.ErrDeadlineExceeded):
		o.Reply = Silence
	default:
		o.Reply = Reset
	}
	if o.Reply == Silence && probe.Held != "" {
		p.keep(probe.Held, c)
	} else {
		defer c.Close()
	}

	second, err := dial(ctx, probe, port)
	if err != nil {
		return o, fmt.Errorf("a request got %s, and a new connection failed: %w", o.Reply, err)
	}
	defer second.Close()
	m[0] = inquiry
	answer, err := exchange(second, m, undisturbedWait)
	o.Delivered = answer == yes
	return o, err
}

// keep stores c under the name, and closes an earlier connection of that name.
func (p *Prober) keep(name string, c net.Conn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.held == nil {
		p.held = map[string]net.Conn{}
	}
	if earlier := p.held[name]; earlier != nil {
		earlier.Close()
	}
	p.held[name] = c
}

// take removes the held connection with the name, and returns it. It returns nil if there is none.
func (p *Prober) take(name string) net.Conn {
	p.mu.Lock()
	defer p.mu.Unlock()
	c := p.held[name]
	delete(p.held, name)
	return c
}

func dial(ctx context.Context, probe Probe, port uint16) (net.Conn, error) {
	d := net.Dialer{Timeout: undisturbedWait, KeepAlive: -1}
	return d.DialContext(ctx, "tcp4", net.JoinHostPort(probe.Address, strconv.Itoa(int(port))))
}

// exchange sends m, and returns the answer.
func exchange(c net.Conn, m message, wait time.Duration) (byte, error) {
	_ = c.SetDeadline(time.Now().Add(wait)) // it fails only for a closed connection, like the write
	if _, err := c.Write(m[:]); err != nil {
		return 0, err
	}
	var answer [1]byte
	_, err := io.ReadFull(c, answer[:])
	return answer[0], err
}
