package clients

import (
	"cmp"
	"errors"
	"sync"
	"sync/atomic"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/system"
)

// A pool has the clients of one node that have no operation in progress.
type pool struct {
	silences atomic.Int32 // final operations in a row without an answer of the client program

	mu    sync.Mutex
	bound map[histories.Process]system.Client
	spare []system.Client // no process has used them yet
}

// take removes and returns the client of process p, or else a spare one, or else nil.
func (s *pool) take(p histories.Process) system.Client {
	s.mu.Lock()
	defer s.mu.Unlock()
	c := s.bound[p]
	delete(s.bound, p)
	if c == nil && len(s.spare) > 0 {
		c, s.spare = s.spare[0], s.spare[1:]
	}
	return c
}

func (s *pool) keep(p histories.Process, c system.Client) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.bound == nil {
		s.bound = map[histories.Process]system.Client{}
	}
	s.bound[p] = c
}

func (s *pool) addSpare(c system.Client) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.spare = append(s.spare, c)
}

// spares returns the number of clients that no process has used yet.
func (s *pool) spares() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.spare)
}

// retire removes and returns the client of process p, or nil.
func (s *pool) retire(p histories.Process) system.Client {
	s.mu.Lock()
	defer s.mu.Unlock()
	c := s.bound[p]
	delete(s.bound, p)
	return c
}

// takeUsed removes and returns the client of the latest process, or nil.
func (s *pool) takeUsed() (histories.Process, system.Client) {
	s.mu.Lock()
	defer s.mu.Unlock()
	latest := histories.Process(0)
	for p := range s.bound {
		latest = max(latest, p)
	}
	c := s.bound[latest]
	delete(s.bound, latest)
	return latest, c
}

// close closes all clients, and returns the error of one that turns out to be broken.
func (s *pool) close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range s.bound {
		s.spare = append(s.spare, c)
	}
	all := s.spare
	s.bound, s.spare = nil, nil
	return each(all, closeClient)
}

// closeClient returns an error only if c turns out to be broken. Other errors say nothing about
// the run.
func closeClient(c system.Client) error {
	if err := c.Close(); errors.Is(err, system.ErrBroken) {
		return err
	}
	return nil
}

// each calls f for all items at once, and returns the error of the first item that has one.
func each[T any](items []T, f func(T) error) error {
	errs := make([]error, len(items))
	var all sync.WaitGroup
	for i, item := range items {
		all.Go(func() { errs[i] = f(item) })
	}
	all.Wait()
	return cmp.Or(errs...)
}
