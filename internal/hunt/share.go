package hunt

import (
	"cmp"
	"context"
	"sync"
	"time"

	"github.com/torture-harness/torture/targets"
)

// Simulate does one request with a worker. See [Worker.Simulate] for its error.
type Simulate func(context.Context, Request) (Seed, error)

// Job is work that Workers share.
type Job struct {
	Of     targets.Catalogue // the targets to simulate
	Limit  time.Duration     // of one simulation, in real time; 0: a minute
	Longer string            // tells the user how to raise Limit; may be ""
	N      int               // number of parts
	// Do does part i. It is called concurrently.
	Do func(ctx context.Context, i int, simulate Simulate) error
	// Each shows progress after each part. It may be nil, and is not called concurrently.
	Each func(done, all int)
}

// Share does all parts of j, in their order as far as possible. It returns after the first error,
// or when ctx ends, and finishes the parts in progress before.
func (w Workers) Share(ctx context.Context, j Job) error {
	var (
		mu         sync.Mutex // of what follows
		next, done int
		failed     error
		wait       sync.WaitGroup
	)
	take := func() (i int, ok bool) {
		mu.Lock()
		defer mu.Unlock()
		if next == j.N || failed != nil || ctx.Err() != nil {
			return 0, false
		}
		next++
		return next - 1, true
	}
	for range min(w.count(), j.N) {
		wait.Go(func() {
			s := simulator{start: w.starter(j.Of...), limit: cmp.Or(j.Limit, time.Minute), longer: j.Longer}
			defer s.close()
			for i, ok := take(); ok; i, ok = take() {
				err := j.Do(ctx, i, s.simulate)
				mu.Lock()
				if done++; failed == nil {
					failed = err
				}
				if j.Each != nil {
					j.Each(done, j.N)
				}
				mu.Unlock()
			}
		})
	}
	wait.Wait()
	return failed
}
