package docker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/torture-harness/torture/docker/internal/cluster"
	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/docker/internal/parallel"
	"github.com/torture-harness/torture/docker/internal/volatile"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/crashpoint"
	"github.com/torture-harness/torture/internal/nemesis/ledger"
	"github.com/torture-harness/torture/nemesis"
)

// linger is the time for which victims run on with frozen disks. An answer that needs no further
// change of the disk then reaches its client, as it could before a real crash.
const linger = 25 * time.Millisecond

// crashPoints delays kills and power losses until a victim makes a chosen call to its disk, or has sent a message.
type crashPoints struct {
	inWorld
	// postponed has the ids of active faults that wait for their crash points. World.mu guards it, since
	// it changes together with the active faults.
	postponed map[string]bool

	mu         sync.Mutex
	turns      *pointTurns            // of a foreign system
	rendezvous map[string]*rendezvous // by the id of the crash
}

func newCrashPoints(in inWorld) *crashPoints {
	cp := &crashPoints{inWorld: in, postponed: map[string]bool{}, rendezvous: map[string]*rendezvous{}}
	if f := in.cluster.Config.Foreign; f != nil {
		cp.turns = newPointTurns(f.Seed)
	}
	return cp
}

// A strike is the outcome of a fault's wait for its crash point.
type strike struct {
	point  nemesis.Point
	frozen []string // victims whose disks were to freeze

	sent    *nemesis.Sent     // in place of point, if the fault has waited for a message
	trapped []*cluster.Member // victims whose output was to stop after it
}

// atPoint reports whether f falls at a crash point: a call of the disk, or a message.
func atPoint(f nemesis.Fault) bool { return f.Params.Trigger != nil && f.Params.Trigger.AtVictim() }

// postpone keeps the fault f, which was just injected, from its victims if it must wait for a crash
// point. Any other fault falls at once. The caller must hold World.mu.
func (cp *crashPoints) postpone(f nemesis.Fault) {
	if atPoint(f) {
		cp.postponed[f.ID] = true
		cp.expectCommand(f)
	} else {
		cp.fall(f)
	}
	// The engine cannot pause a process whose disk holds a call, and would then not kill it either.
	paused := func(node string) bool { return len(ledger.On(cp.w.faults.Enacted(), node, nemesis.Pause)) > 0 }
	for _, other := range cp.w.faults.Active {
		if cp.postponed[other.ID] && slices.ContainsFunc(cp.w.faults.Struck(other), paused) {
			cp.fall(other)
		}
	}
}

// fall lets the fault f take effect at the next adjustment of its victims. The caller must hold World.mu.
func (cp *crashPoints) fall(f nemesis.Fault) {
	delete(cp.postponed, f.ID)
	if f.Kind == nemesis.Power {
		for _, name := range cp.w.faults.Struck(f) {
			cp.w.power.schedule(name)
		}
	}
}

// fallen returns faults without those that wait for a crash point. The caller must hold World.mu.
func (cp *crashPoints) fallen(faults []nemesis.Fault) []nemesis.Fault {
	return slices.DeleteFunc(slices.Clone(faults), func(f nemesis.Fault) bool { return cp.postponed[f.ID] })
}

// awaitPoint waits until a victim of f reaches the fault's crash point, or until the limit for that.
// It then freezes the victims' disks or stops their output, and lets f fall. The caller must enact f even
// after an error. The result is nil for a cure, and if f has no crash point.
func (cp *crashPoints) awaitPoint(f nemesis.Fault, inject bool) (s *strike, err error) {
	if !inject || !atPoint(f) {
		return nil, nil
	}
	cp.w.enacted() // other faults can be observed meanwhile
	victims := slices.DeleteFunc(cp.w.victims(f), func(m *cluster.Member) bool { return !m.HasGate() })
	limit := engine.Timeout + surveyMax + max(pointWaitMax, time.Duration(f.Params.Trigger.Within))
	if f.Erases() { // the engine replaces the container of each victim
		limit += time.Duration(len(victims)) * engine.Timeout
	}
	ctx, cancel := context.WithTimeout(cp.cluster.Ctx, limit)
	defer cancel()
	if afterSend(f) {
		s, err = cp.stopAfterSend(ctx, f)
		victims = nil // no disk is frozen
	} else {
		s, err = cp.freezeAtPoint(ctx, f, victims)
	}
	cp.forgetCommand(f)

	cp.w.mu.Lock()
	_, active := cp.w.faults.Find(f.ID)
	if active && cp.postponed[f.ID] {
		cp.fall(f)
	}
	delete(cp.postponed, f.ID)
	cp.w.change()
	cp.w.mu.Unlock()
	if !active { // no kill follows
		err = errors.Join(err, parallel.Each(victims, func(m *cluster.Member) error { return m.Thaw(ctx) }))
	}
	return s, err
}

// freezeAtPoint chooses the crash point of f, and returns when the disks of the victims are frozen.
// Once one victim has reached the point, the others freeze after a round trip to their agents.
func (cp *crashPoints) freezeAtPoint(ctx context.Context, f nemesis.Fault, victims []*cluster.Member) (*strike, error) {
	if cp.cluster.Config.Foreign == nil || cp.cluster.Config.Foreign.Writeback == "" {
		return nil, errors.New("a crash point needs a real system whose cluster was started with volatile disks")
	}
	censuses, err := cp.takeCensus(ctx, victims)
	cp.mu.Lock()
	survey := cp.turns.survey(f, censuses, time.Duration(cp.cluster.Now()))
	cp.mu.Unlock()
	if err == nil && survey > 0 && cp.outwait(ctx, f, victims, nil, nil, survey) {
		censuses, err = cp.takeCensus(ctx, victims)
	}
	if err != nil {
		return nil, err
	}
	cp.mu.Lock()
	if f.Erases() {
		for site := range cp.turns.activity(crashpoint.FirstStart).calls {
			cp.turns.seen[site] = true
		}
	}
	p, limit := cp.turns.next(f, censuses, time.Duration(cp.cluster.Now()))
	command := cp.rendezvous[f.ID]
	cp.mu.Unlock()
	if command != nil {
		cp.outwait(ctx, f, victims, command.due, nil, pointWaitMin)
	}
	if f.Erases() {
		if limit, err = cp.w.firstStarts.erase(ctx, limit); err != nil {
			return nil, err
		}
	}
	s := &strike{point: nemesis.Point{Call: p.Call, File: p.File, Side: sideOf(p), Within: histories.Duration(limit)}}

	begun := time.Now()
	var first sync.Once
	reached := make(chan struct{})
	note := func(m *cluster.Member, hit *volatile.Hit) {
		if hit != nil {
			first.Do(func() {
				s.point.Call, s.point.File, s.point.Node, s.point.Path = hit.Call, hit.File, m.Name, hit.Path
				close(reached)
			})
		}
	}
	var watching sync.WaitGroup
	unarmed := parallel.Each(victims, func(m *cluster.Member) error {
		m.Holds.Store(true)
		if _, err := m.AskGate(ctx, volatile.GateRequest{Fault: f.ID, Arm: &p}); err != nil {
			return m.Errorf("arm the crash point: %w", err)
		}
		watching.Go(func() {
			state, _ := m.AskGate(ctx, volatile.GateRequest{Fault: f.ID, Await: true}) // Freeze reports the hit again
			note(m, state.Hit)
		})
		return nil
	})
	command.proceed()
	if f.Erases() && unarmed == nil {
		unarmed = parallel.Each(cp.cluster.Members, func(m *cluster.Member) error { return cp.w.settle(ctx, m) })
	}
	cutShort := unarmed != nil || !cp.outwait(ctx, f, victims, reached, command.over(), limit)
	if f.Erases() && !cutShort {
		cp.outwait(ctx, f, victims, whenDone(&watching), nil, stragglersMax)
	}
	waited := time.Since(begun)
	unfrozen := parallel.Each(victims, func(m *cluster.Member) error {
		state, err := m.AskGate(ctx, volatile.GateRequest{Fault: f.ID, Freeze: true})
		if err != nil {
			return m.Errorf("freeze the disks: %w", err)
		}
		note(m, state.Hit)
		return nil
	})
	watching.Wait()
	_ = cp.cluster.Rest(ctx, linger)
	for _, m := range victims {
		if m.State() == cluster.Running {
			s.frozen = append(s.frozen, m.Name)
		}
	}

	cp.mu.Lock()
	defer cp.mu.Unlock()
	switch {
	case s.point.Node != "":
		cp.turns.seen[volatile.Site{Call: s.point.Call, File: s.point.File}] = true
	case cutShort:
		cp.turns.giveBack(f.Kind, p)
	}
	cp.turns.waited, cp.turns.missed = cp.turns.waited+waited, s.point.Node == "" && !cutShort
	s.point.Seen, s.point.Waited = cp.turns.points(), histories.Duration(waited.Round(time.Millisecond))
	return s, errors.Join(unarmed, unfrozen)
}

// outwait waits until reached or passed is closed, or for the time limit. It returns false if the wait has lost
// its purpose before: f has been cured or has fallen, or other faults keep all victims down.
// A pause of a victim makes f fall. The victims count against the budget during the wait, which may outlast the
// time limit.
func (cp *crashPoints) outwait(ctx context.Context, f nemesis.Fault, victims []*cluster.Member, reached, passed <-chan struct{}, limit time.Duration) bool {
	for timeout := time.After(limit); ; {
		ls, _, changed := cp.w.held()
		cp.w.mu.Lock()
		_, active := cp.w.faults.Find(f.ID)
		waiting := active && cp.postponed[f.ID]
		cp.w.mu.Unlock()
		canReach := func(m *cluster.Member) bool { return !ls.intent(m.Name).down && m.State() != cluster.Broken }
		if !waiting || !slices.ContainsFunc(victims, canReach) {
			return false
		}
		select {
		case <-changed:
		case <-reached:
			return true
		case <-passed:
			return true
		case <-timeout:
			return true
		case <-ctx.Done():
			return false
		}
	}
}

// takeCensus notes the sites that the nodes have reached, and returns the census of each victim.
func (cp *crashPoints) takeCensus(ctx context.Context, victims []*cluster.Member) (found []volatile.Census, err error) {
	err = parallel.Each(cp.cluster.Members, func(m *cluster.Member) error {
		if !m.HasGate() {
			return nil
		}
		state, err := cp.censusOf(ctx, m)
		if err != nil {
			return m.Errorf("list the crash points: %w", err)
		}
		cp.mu.Lock()
		defer cp.mu.Unlock()
		cp.turns.note(*state.Census)
		if slices.Contains(victims, m) {
			found = append(found, *state.Census)
		}
		return nil
	})
	return found, err
}

// addStrike adds s, which may be nil, to the evidence of its fault. The victims have been observed.
func (cp *crashPoints) addStrike(ctx context.Context, s *strike, e *nemesis.Evidence) {
	if s == nil {
		return
	}
	if s.sent != nil {
		e.Sent = s.sent
		return
	}
	e.Point = &s.point
	for _, name := range s.frozen {
		if !slices.ContainsFunc(e.Checks, func(c nemesis.Check) bool { return c.Node == name }) {
			continue // another fault hides this one there
		}
		c := nemesis.Check{Node: name, Want: "the disks were frozen until the crash"}
		state, err := cp.cluster.ByName[name].AskGate(ctx, volatile.GateRequest{})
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
