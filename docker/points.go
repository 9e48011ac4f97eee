package docker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/docker/internal/parallel"
	"github.com/torture-harness/torture/docker/internal/volatile"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/nemesis/ledger"
)

// linger is the time for which victims run on with frozen disks. An answer that needs no further
// change of the disk then reaches its client, as it could before a real crash.
const linger = 25 * time.Millisecond

// A strike is the outcome of a fault's wait for its crash point.
type strike struct {
	point  nemesis.Point
	frozen []string // victims whose disks were to freeze
}

// atPoint reports whether f falls at a crash point on the disk.
func atPoint(f nemesis.Fault) bool {
	return f.Params.Trigger != nil && f.Params.Trigger.On == nemesis.OnDisk
}

// postpone keeps the fault f, which was just injected, from its victims if it must wait for a crash
// point. Any other fault falls at once. The caller must hold w.mu.
func (w *World) postpone(f nemesis.Fault) {
	if atPoint(f) {
		w.postponed[f.ID] = true
	} else {
		w.fall(f)
	}
	// The engine cannot pause a process whose disk holds a call, and would then not kill it either.
	paused := func(node string) bool { return len(ledger.On(w.faults.Enacted(), node, nemesis.Pause)) > 0 }
	for _, other := range w.faults.Active {
		if w.postponed[other.ID] && slices.ContainsFunc(w.faults.Struck(other), paused) {
			w.fall(other)
		}
	}
}

// fall lets the fault f take effect at the next adjustment of its victims. The caller must hold w.mu.
func (w *World) fall(f nemesis.Fault) {
	delete(w.postponed, f.ID)
	if f.Kind == nemesis.Power {
		for _, name := range w.faults.Struck(f) {
			w.byName[name].powerDue.Store(true)
		}
	}
}

// fallen returns faults without those that wait for a crash point. The caller must hold w.mu.
func (w *World) fallen(faults []nemesis.Fault) []nemesis.Fault {
	return slices.DeleteFunc(slices.Clone(faults), func(f nemesis.Fault) bool { return w.postponed[f.ID] })
}

// awaitPoint waits until a victim of f reaches the fault's crash point, or until the limit for that.
// It then freezes the disks of all victims, and lets f fall. The caller must enact f even after an
// error. The result is nil for a cure, and if f has no crash point.
func (w *World) awaitPoint(f nemesis.Fault, inject bool) (*strike, error) {
	if !inject || !atPoint(f) {
		return nil, nil
	}
	w.enacted() // other faults can be observed meanwhile
	w.mu.Lock()
	names := w.faults.Struck(f)
	w.mu.Unlock()
	var victims []*member
	for _, name := range names {
		if m := w.byName[name]; m.hasGate() {
			victims = append(victims, m)
		}
	}
	ctx, cancel := context.WithTimeout(w.ctx, engine.Timeout+surveyMax+max(pointWaitMax, time.Duration(f.Params.Trigger.Within)))
	defer cancel()
	s, err := w.freezeAtPoint(ctx, f, victims)

	w.mu.Lock()
	_, active := w.faults.Find(f.ID)
	if active && w.postponed[f.ID] {
		w.fall(f)
	}
	delete(w.postponed, f.ID)
	w.change()
	w.mu.Unlock()
	if !active { // no kill follows
		err = errors.Join(err, parallel.Each(victims, func(m *member) error { return m.thaw(ctx) }))
	}
	return s, err
}

// freezeAtPoint chooses the crash point of f, and returns when the disks of the victims are frozen.
func (w *World) freezeAtPoint(ctx context.Context, f nemesis.Fault, victims []*member) (*strike, error) {
	if w.cfg.Foreign == nil || w.cfg.Foreign.Writeback == "" {
		return nil, errors.New("a crash point needs a real system whose cluster was started with volatile disks")
	}
	censuses, err := w.takeCensus(ctx, victims)
	w.mu.Lock()
	survey := w.turns.survey(f, censuses, time.Duration(w.Now()))
	w.mu.Unlock()
	if err == nil && survey > 0 && w.outwait(ctx, f, victims, nil, survey) {
		censuses, err = w.takeCensus(ctx, victims)
	}
	if err != nil {
		return nil, err
	}
	w.mu.Lock()
	p, limit := w.turns.next(f, censuses, time.Duration(w.Now()))
	w.mu.Unlock()
	s := &strike{point: nemesis.Point{Call: p.Call, File: p.File, Side: sideOf(p), Within: histories.Duration(limit)}}

	begun := time.Now()
	var first sync.Once
	reached := make(chan struct{})
	note := func(m *member, hit *volatile.Hit) {
		if hit != nil {
			first.Do(func() {
				s.point.Call, s.point.File, s.point.Node, s.point.Path = hit.Call, hit.File, m.name, hit.Path
				close(reached)
			})
		}
	}
	var watching sync.WaitGroup
	unarmed := parallel.Each(victims, func(m *member) error {
		m.holds.Store(true)
		if _, err := m.askGate(ctx, volatile.GateRequest{Fault: f.ID, Arm: &p}); err != nil {
			return m.errorf("arm the crash point: %w", err)
		}
		watching.Go(func() {
			state, _ := m.askGate(ctx, volatile.GateRequest{Fault: f.ID, Await: true}) // Freeze reports the hit again
			note(m, state.Hit)
		})
		return nil
	})
	cutShort := unarmed != nil || !w.outwait(ctx, f, victims, reached, limit)
	waited := time.Since(begun)
	unfrozen := parallel.Each(victims, func(m *member) error {
		state, err := m.askGate(ctx, volatile.GateRequest{Fault: f.ID, Freeze: true})
		if err != nil {
			return m.errorf("freeze the disks: %w", err)
		}
		note(m, state.Hit)
		return nil
	})
	watching.Wait()
	_ = w.rest(ctx, linger)
	for _, m := range victims { // without w.mu, which holders of m.mu wait for
		if m.now() == running {
			s.frozen = append(s.frozen, m.name)
		}
	}

	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case s.point.Node != "":
		w.turns.seen[volatile.Site{Call: s.point.Call, File: s.point.File}] = true
	case cutShort:
		w.turns.giveBack(f.Kind, p)
	}
	w.turns.waited, w.turns.missed = w.turns.waited+waited, s.point.Node == "" && !cutShort
	s.point.Seen, s.point.Waited = w.turns.points(), histories.Duration(waited.Round(time.Millisecond))
	return s, errors.Join(unarmed, unfrozen)
}

// outwait waits until reached is closed, or for the time limit. It returns false if the wait has lost
// its purpose before: f has been cured or has fallen, or other faults keep all victims down.
func (w *World) outwait(ctx context.Context, f nemesis.Fault, victims []*member, reached <-chan struct{}, limit time.Duration) bool {
	for timeout := time.After(limit); ; {
		ls, _, changed := w.held()
		w.mu.Lock()
		_, active := w.faults.Find(f.ID)
		waiting := active && w.postponed[f.ID]
		w.mu.Unlock()
		canReach := func(m *member) bool { return !ls.intent(m.name).down && m.now() != broken }
		if !waiting || !slices.ContainsFunc(victims, canReach) {
			return false
		}
		select {
		case <-changed:
		case <-reached:
			return true
		case <-timeout:
			return true
		case <-ctx.Done():
			return false
		}
	}
}

// takeCensus notes the sites that the nodes have reached, and returns the census of each victim.
func (w *World) takeCensus(ctx context.Context, victims []*member) (found []volatile.Census, err error) {
	err = parallel.Each(w.members, func(m *member) error {
		if !m.hasGate() {
			return nil
		}
		state, err := m.askGate(ctx, volatile.GateRequest{Census: true})
		if err != nil {
			return m.errorf("list the crash points: %w", err)
		}
		w.mu.Lock()
		defer w.mu.Unlock()
		w.turns.note(*state.Census)
		if slices.Contains(victims, m) {
			found = append(found, *state.Census)
		}
		return nil
	})
	return found, err
}

// hasGate reports whether the node has volatile disks.
func (m *member) hasGate() bool {
	f, ok := m.guest.(*foreign)
	return ok && f.mounts != ""
}

// countCalls resumes or suspends the census of the node's calls. A failure only skews the turns of
// the crash points.
func (m *member) countCalls(ctx context.Context, on bool) {
	if m.hasGate() {
		_, _ = m.askGate(ctx, volatile.GateRequest{Count: &on})
	}
}

// addStrike adds s, which may be nil, to the evidence of its fault. The victims have been observed.
func (w *World) addStrike(ctx context.Context, s *strike, e *nemesis.Evidence) {
	if s == nil {
		return
	}
	e.Point = &s.point
	for _, name := range s.frozen {
		if !slices.ContainsFunc(e.Checks, func(c nemesis.Check) bool { return c.Node == name }) {
			continue // another fault hides this one there
		}
		c := nemesis.Check{Node: name, Want: "the disks were frozen until the crash"}
		state, err := w.byName[name].askGate(ctx, volatile.GateRequest{})
		switch c.OK = state.Frozen; {
		case err != nil:
			c.Got = err.Error()
		case !state.Frozen:
			c.Got = "they take changes"
		case s.point.Node == name:
			c.Got = fmt.Sprintf("frozen %s (%s)", s.point, s.point.Path)
		default:
			c.Got = fmt.Sprintf("frozen after %s, when %s had reached the point %s", s.point.Waited, cmp.Or(s.point.Node, "no victim"), s.point)
		}
		e.Checks = append(e.Checks, c)
	}
}
