package docker

import (
	"context"
	"errors"
	"time"

	"github.com/torture-harness/torture/docker/agent"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/host/wire"
)

// settle starts, stops, pauses or resumes the node's process, and sets its clocks, as the
// active faults require. If the faults change meanwhile, it continues until the node's
// state matches the latest ones.
func (m *member) settle(ctx context.Context) error {
	return m.withContainer(ctx, func() error { return m.settleLocked(ctx) })
}

// withContainer calls do while it holds m.containerLock, so that no other fault starts or ends the
// node's process meanwhile.
func (m *member) withContainer(ctx context.Context, do func() error) error {
	select {
	case m.containerLock <- struct{}{}:
	case <-ctx.Done():
		return m.errorf("gave up: another fault, start or stop of the node is still in progress: %w", ctx.Err())
	}
	defer func() { <-m.containerLock }()
	return do()
}

func (m *member) settleLocked(ctx context.Context) error {
	var err error
	for refused := 0; ; {
		if m.stateUnknown && m.now() != broken {
			if lookup := m.refreshState(ctx); lookup != nil {
				return errors.Join(err, lookup)
			}
			m.stateUnknown = false
		}
		ls, _, changed := m.w.held()
		want := ls.intent(m.name)
		switch s, diskStep := m.now(), m.diskStep(ls); {
		case s == broken:
			return nil
		case diskStep != nil:
			err = diskStep(ctx)
		case m.powerDue.CompareAndSwap(true, false):
			if err = m.guest.losePower(ctx); err != nil {
				m.powerDue.Store(true)
			}
		case want.down && s != down && want.gently:
			err = m.stop(ctx, changed)
		case want.down && s != down:
			err = m.kill(ctx, "kill")
		case want.down, s == down && ls.diskFault(m.name).ID != "", s == down && m.seat.parked.Load():
			return nil
		case s == down:
			err = m.start(ctx)
		case !want.paused && s == paused:
			err = m.unpause(ctx)
		case s == running && (m.ackedClocks == nil || !equal(ls.clockSetting(m.name), *m.ackedClocks)):
			err = m.setClocks(ctx, ls.clockSetting(m.name))
		case want.paused && s == running:
			err = m.pause(ctx)
		default:
			return nil
		}
		if err != nil {
			m.stateUnknown = true
			if refused++; refused == attempts || ctx.Err() != nil {
				return err
			}
		}
	}
}

// setClocks replaces the clock faults of the node by those in s.
func (m *member) setClocks(ctx context.Context, s wire.ClockSetting) error {
	if f, ok := m.guest.(*foreign); ok {
		return f.shiftClock(ctx, s)
	}
	if err := m.healthy(ctx); err != nil {
		return err
	}
	m.ackedClocks = nil
	if _, err := m.call(ctx, "PUT", wire.Clocks, histories.Encode(s), time.Second); err != nil {
		return m.errorf("set the node's clocks: %w", err)
	}
	m.ackedClocks = &s
	return nil
}

// obey makes the agent disturb the node's network traffic as the active faults require.
func (m *member) obey(ctx context.Context) error {
	select {
	case m.rulesLock <- struct{}{}:
	case <-ctx.Done():
		return m.errorf("gave up: another change of the node's network rules is still in progress: %w", ctx.Err())
	}
	defer func() { <-m.rulesLock }()
	ls, version, _ := m.w.held()
	rules := ls.rules(m.name, m.w.cfg.Nodes)
	text := string(histories.Encode(rules))
	if text == m.ackedRules {
		return nil
	}
	rules.Version = version
	r, err := m.link.ask(ctx, agent.Request{Rules: &rules})
	if err == errLost { // sending the same rules twice is harmless
		r, err = m.link.ask(ctx, agent.Request{Rules: &rules})
	}
	if r.Tampered {
		err = m.failTampered()
	}
	if err != nil {
		m.ackedRules = "unknown"
		return m.errorf("rules: %w", err)
	}
	m.ackedRules = text
	return nil
}
