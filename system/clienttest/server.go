package clienttest

import (
	"net"
	"sync"
	"time"
)

// silence is how long a silent server lets the client wait, and perhaps send again.
const silence = 100 * time.Millisecond

// server is a listener on the loopback interface, with the script of its answers.
type server struct {
	net.Listener
	stop    func()
	stopped chan struct{}

	mu     sync.Mutex
	conns  []net.Conn
	count  int
	next   step
	giveUp func() // ends the context of the client's operation
}

func listen() (*server, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	s := &server{Listener: l, stopped: make(chan struct{})}
	s.stop = sync.OnceFunc(func() {
		l.Close()
		s.hangUp()
		close(s.stopped)
	})
	return s, nil
}

// Accept returns the next connection, and keeps it for hangUp.
func (s *server) Accept() (net.Conn, error) {
	c, err := s.Listener.Accept()
	if err == nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.conns = append(s.conns, c)
	}
	return c, err
}

func (s *server) hangUp() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range s.conns {
		c.Close()
	}
	s.conns = nil
}

// expect sets the reaction to the next request. A repetition of that request succeeds.
func (s *server) expect(st step, giveUp func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.next, s.giveUp = st, giveUp
}

func (s *server) requests() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.count
}

func (s *server) script() string {
	s.mu.Lock()
	st, giveUp := s.next, s.giveUp
	s.next = step{}
	s.count++
	s.mu.Unlock()
	switch {
	case st.hangUp:
		s.hangUp()
	case st.silent:
		time.AfterFunc(silence, giveUp)
		<-s.stopped
	}
	return st.message
}
