// Package hunt searches the seeds of a target for a run that violates a guarantee, in
// this process or in several. The result does not depend on the number of processes. The
// package prints nothing, and writes files only through Keep.
package hunt

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/hunt/steer"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/targets"
)

// Hunt is a search through the seeds of a target. Run may be called once.
type Hunt struct {
	Target targets.Target
	Base   store.Manifest // values for all seeds; each seed draws the others
	// ClientsOnly judges only what clients saw, as for a system that records nothing about
	// itself.
	ClientsOnly bool
	Steady      bool // seeds draw no values: the others have their defaults

	First     uint64
	Stride    uint64        // difference between two successive seeds; 0: 1
	Seeds     int           // the maximum
	Limit     time.Duration // of the hunt, in real time; 0: none
	SeedLimit time.Duration // of one seed, in real time; 0: a minute
	Longer    string        // tells the user how to raise SeedLimit; may be ""
	Twice     int           // run every n-th seed twice and compare the histories; 0: none
	KeepGoing bool          // do not stop at the first seed found
	Workers   Workers

	// reports whether a seed is what the hunt searches; nil: invalid ones. Called
	// concurrently
	Wanted func(Seed) bool
	// Known reports whether all symptoms of a seed are those of known defects. Such a seed is not found, and
	// does not fail the hunt. If it has the verdict Seed.Otherwise, it counts with that one.
	// Known is called concurrently, and may be nil.
	Known func(Seed) bool
	// Judged is called for each seed that the tally counts, one at a time. It may be nil.
	Judged func(Seed)
	// Keep stores a seed that was found. With KeepGoing it is called for each such seed,
	// one at a time; otherwise for the lowest one, at the end. If Keep sets the seed's
	// Error, the seed counts as failed. It may be nil.
	Keep func(*Seed)
	// Again returns the command that repeats a seed, which the tally shows for each seed
	// that is not proven valid. It is called concurrently, and may be nil.
	Again func(seed uint64) string
	Beat  time.Duration // how often Each is called, in real time; 0: never
	Each  func(*Tally)  // shows progress; it must not keep the tally

	steering

	mu      sync.Mutex
	ended   sync.Cond // signals that there may be room for another run
	running int       // seeds in progress
	next    uint64
	tally   Tally
	errs    []error
	keeping sync.Mutex
}

// steering lets the command choose the seeds and the number of runs at once.
type steering = steer.Slot

// Manifest returns the manifest of a seed.
func (h *Hunt) Manifest(seed uint64) store.Manifest {
	m := h.Base
	m.Target, m.Seed = h.Target.Name, seed
	if !h.Steady {
		m = run.Draw(h.Target, m)
	}
	return m
}

// Run searches until it has found something or has tried all seeds. It then finishes the
// seeds in progress, so that the result does not depend on which worker was faster. When
// the time limit or ctx ends, seeds in progress are dropped and not counted, unless the
// worker has stored a run that is invalid or has an excused anomaly. An error means that a
// worker could not be started; the tally so far is returned with it.
func (h *Hunt) Run(ctx context.Context) (*Tally, error) {
	hunting, cancel := context.WithCancel(ctx)
	defer cancel()
	if h.Limit > 0 {
		hunting, cancel = context.WithTimeout(hunting, h.Limit)
		defer cancel()
	}
	hunting, timeUp := context.WithCancelCause(hunting)
	defer timeUp(nil)
	h.ended.L = &h.mu
	h.tally.Asked = h.Seeds
	began := time.Now()
	stop := h.report(began)
	if steer.Of(&h.steering).Capacity != nil {
		go h.poll(hunting, began, timeUp)
	}
	var wait sync.WaitGroup
	for range h.Workers.count() {
		wait.Add(1)
		go func() {
			defer wait.Done()
			if err := h.work(hunting); err != nil {
				h.mu.Lock()
				h.errs = append(h.errs, err)
				h.mu.Unlock()
				cancel()
			}
		}()
	}
	wait.Wait()
	stop()
	h.tally.Elapsed = time.Since(began)
	over := h.tally.Seeds == h.Seeds || h.enough()
	h.tally.conclude(ctx.Err() != nil && !over)
	err := errors.Join(h.errs...)
	if err == nil && h.Keep != nil && !h.KeepGoing && len(h.tally.Found) > 0 {
		h.tally.keep(h.Keep)
	}
	return &h.tally, err
}

// report calls Each periodically until stop is called.
func (h *Hunt) report(began time.Time) (stop func()) {
	if h.Beat <= 0 {
		return func() {}
	}
	done, over := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(over)
		tick := time.NewTicker(h.Beat)
		defer tick.Stop()
		for {
			select {
			case <-done:
				return
			case <-tick.C:
				h.mu.Lock()
				h.tally.Elapsed = time.Since(began)
				h.Each(&h.tally)
				h.mu.Unlock()
			}
		}
	}()
	return func() { close(done); <-over }
}

// capacityEvery is the interval at which a waiting worker asks whether the capacity has risen.
const capacityEvery = 250 * time.Millisecond

// poll wakes a waiting worker periodically, until ctx ends. It calls timeUp once only the reserved time is left.
func (h *Hunt) poll(ctx context.Context, began time.Time, timeUp context.CancelCauseFunc) {
	tick := time.NewTicker(capacityEvery)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			h.ended.Signal()
		}
		h.mu.Lock()
		if reserve := steer.Of(&h.steering).Reserve; reserve != nil && h.Limit > 0 && time.Since(began) >= h.Limit-reserve() {
			timeUp(context.DeadlineExceeded)
		}
		h.mu.Unlock()
	}
}

// enough reports whether the hunt may stop.
func (h *Hunt) enough() bool { return !h.KeepGoing && len(h.tally.Found)+h.tally.Failed > 0 }

func (h *Hunt) work(ctx context.Context) error {
	s := &simulator{start: h.Workers.starter(h.Target), limit: cmp.Or(h.SeedLimit, time.Minute), longer: h.Longer}
	defer s.close()
	for {
		m, ok := h.take(ctx)
		if !ok {
			return nil
		}
		err := s.ready()
		declined := err == nil && h.try(ctx, s, m)
		h.release()
		if err != nil || declined {
			return err
		}
	}
}

// try performs the run m, and adds its result. It reports whether the worker has declined the run instead.
func (h *Hunt) try(ctx context.Context, s *simulator, m store.Manifest) (declined bool) {
	again := h.Twice > 0 && (m.Seed-h.First)/max(h.Stride, 1)%uint64(h.Twice) == 0
	perform := s.simulate
	if again {
		perform = s.twice
	}
	res, err := perform(ctx, h.request(m))
	if errors.Is(err, steer.ErrOver) {
		return true
	}
	hasAnomaly := res.Verdict == checker.Invalid || len(res.Excused) > 0
	if recorded := res.Run != "" && hasAnomaly; ctx.Err() != nil && !recorded {
		return false // it may be half a seed: nobody waits for it
	}
	if err != nil {
		res = Seed{Seed: m.Seed, Error: err.Error()}
	}
	res.Manifest = m
	h.add(res, again)
	return false
}

func (h *Hunt) request(m store.Manifest) Request { return Request{Manifest: m, Clients: h.ClientsOnly} }

// add adds the result of a seed. again is set if it was run twice.
func (h *Hunt) add(res Seed, again bool) {
	res = res.Counted(h.Known)
	found := res.Error == "" && !res.Known && h.wanted(res)
	if h.Again != nil && res.Repeat == "" && (res.Error != "" || res.Verdict != checker.Valid || len(res.Unproven) > 0) {
		res.Repeat = h.Again(res.Seed)
	}
	if found && h.KeepGoing && h.Keep != nil {
		h.keeping.Lock()
		h.Keep(&res)
		h.keeping.Unlock()
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.tally.add(res, again)
	res.Gaps = nil // the tally has them
	if found {
		h.tally.Found = append(h.tally.Found, res)
	}
	if h.Judged != nil {
		h.Judged(res)
	}
}

func (h *Hunt) wanted(s Seed) bool {
	if h.Wanted != nil {
		return h.Wanted(s)
	}
	return s.Verdict == checker.Invalid
}

// take returns the next run as soon as there is room for it. If ok is set, the caller must call release.
func (h *Hunt) take(ctx context.Context) (m store.Manifest, ok bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	controls := steer.Of(&h.steering)
	for controls.Capacity != nil && h.running >= controls.Capacity() {
		h.ended.Wait() // the end of ctx ends the runs in progress
	}
	if ctx.Err() != nil || h.enough() || h.next >= uint64(h.Seeds) {
		return m, false
	}
	h.next++
	h.running++
	if controls.Next != nil {
		return controls.Next(), true
	}
	return h.Manifest(h.First + (h.next-1)*max(h.Stride, 1)), true
}

func (h *Hunt) release() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.running--
	h.ended.Broadcast()
}
