package hunt

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/targets"
)

// Worker simulates seeds, one after the other. It is used by one goroutine.
type Worker interface {
	// Simulate does r. If the seed itself fails, the reason is in Seed.Error. An error
	// means that the worker is no longer usable, which is also so after a Seed with Stuck
	// set. If ctx ends, Simulate soon returns its cause.
	Simulate(ctx context.Context, r Request) (Seed, error)
	// Close ends the worker.
	Close()
}

// Workers are the workers of a hunt. The zero value is one worker in this process.
type Workers struct {
	Count int                    // number of workers
	Start func() (Worker, error) // starts one; called concurrently. nil: one worker in this process
}

func (w Workers) count() int {
	if w.Start == nil {
		return 1
	}
	return max(w.Count, 1)
}

// starter returns the function that starts a worker for these targets.
func (w Workers) starter(of ...targets.Target) func() (Worker, error) {
	if w.Start != nil {
		return w.Start
	}
	return func() (Worker, error) { return Here(&conduct.Conductor{Targets: of}) }
}

// simulator has a worker, and replaces it when it is no longer usable.
type simulator struct {
	start  func() (Worker, error)
	limit  time.Duration // of one simulation, in real time
	longer string        // tells the user how to raise limit; may be ""
	worker Worker        // nil: not started yet
}

func (s *simulator) close() {
	if s.worker != nil {
		s.worker.Close()
	}
	s.worker = nil
}

// ready starts a worker if there is none.
func (s *simulator) ready() (err error) {
	if s.worker == nil {
		s.worker, err = s.start()
	}
	return err
}

func (s *simulator) simulate(ctx context.Context, r Request) (Seed, error) {
	if err := s.ready(); err != nil {
		return Seed{}, err
	}
	late := fmt.Sprintf("not finished after %v of real time", s.limit)
	if s.longer != "" {
		late += ": " + s.longer
	}
	ctx, cancel := context.WithTimeoutCause(ctx, s.limit, errors.New(late))
	defer cancel()
	res, err := s.worker.Simulate(ctx, r)
	if err != nil || res.Stuck {
		s.close()
	}
	return res, err
}

// twice simulates a seed twice, and returns an error in res if the histories differ.
func (s *simulator) twice(ctx context.Context, r Request) (res Seed, err error) {
	dir, err := os.MkdirTemp("", "torture-twice-*")
	if err != nil {
		return res, err
	}
	defer os.RemoveAll(dir)
	paths := [2]string{filepath.Join(dir, "first.jsonl"), filepath.Join(dir, "second.jsonl")}
	var hashes [2]string
	for i, path := range paths {
		r.History, r.Hash = path, true
		if res, err = s.simulate(ctx, r); err != nil {
			return res, err
		}
		hashes[i] = res.Hash
		if res.Stuck && s.ready() != nil {
			return res, nil // nobody is left to do it again
		}
	}
	if hashes[0] == hashes[1] {
		return res, nil
	}
	where := "the histories differ, but cannot be read: "
	first, _, err1 := store.ReadFile(paths[0], histories.ReadOptions{})
	second, _, err2 := store.ReadFile(paths[1], histories.ReadOptions{})
	if err := errors.Join(err1, err2); err != nil {
		where += err.Error()
	} else {
		where = conduct.Compare(first, second)
	}
	res.Error = "not deterministic: run twice, " + where + "\n" + conduct.Impure
	return res, nil
}
