package docker

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/real/runlog"
	"github.com/torture-harness/torture/system"
)

// askEvery is the pause between two questions to a foreign node that does not serve yet.
const askEvery = 100 * time.Millisecond

// launch ends the run at the first node that does not start, so that no other node waits for it.
func (m *foreign) launch(ctx context.Context) (err error) {
	defer func() {
		if err != nil && ctx.Err() == nil {
			m.w.fail(err)
		}
	}()
	n, err := m.w.inherit(ctx, m.node)
	if err != nil {
		return m.errorf("%w", err)
	}
	if err := m.w.jobs.Do(func() error { return m.create(ctx, n) }); err != nil {
		return err
	}
	if err := m.w.awaitDependencies(ctx, n.After); err != nil {
		return m.errorf("%w", err)
	}
	if err := m.w.jobs.Do(func() error { return m.start(ctx) }); err != nil {
		return err
	}
	m.started.fire()
	begun := time.Now()
	if err := m.awaitProbe(ctx, "alive", m.node.Alive); err != nil {
		return err
	}
	m.mu.Lock()
	m.firstBoot = time.Since(begun)
	m.mu.Unlock()
	m.listening.fire()
	if p := m.node.Ready; p != nil {
		if err := m.awaitProbe(ctx, "ready", *p); err != nil {
			return err
		}
	}
	m.ready.fire()
	return nil
}

// awaitProbe waits until p, the probe with that name, succeeds after the node's first start. The boot
// time counts from the end of the jobs that were at work meanwhile.
func (m *foreign) awaitProbe(ctx context.Context, name string, p system.Probe) error {
	boot := m.traits().recovery
	defer m.awaited.Store(nil)
	for giveUp := time.Now().Add(boot); ; {
		m.awaited.Store(&probeWait{name, giveUp})
		err := m.ask(ctx, p, callTimeout)
		if err == nil {
			return nil
		}
		if err := m.w.rest(ctx, askEvery); err != nil {
			return err
		}
		switch {
		case m.now() == broken:
			return m.startError("the process ended before it was " + name)
		case m.w.jobsAreBusy():
			giveUp = time.Now().Add(boot)
		case time.Now().Before(giveUp):
		case strings.Contains(err.Error(), "connection refused"):
			return m.startError(fmt.Sprintf("not %s after %v: %v. Check the port, listen on 0.0.0.0 and not on loopback, or declare a longer boot time", name, boot, err))
		default:
			return m.startError(fmt.Sprintf("not %s after %v: %v. Check the probe, or declare a longer boot time%s", name, boot, err, m.blockedJob()))
		}
	}
}

// blockedJob returns a sentence about a job that waits until the node is ready, or "".
func (m *foreign) blockedJob() string {
	for _, job := range m.w.system().Jobs {
		if awaitsReady(job, m.name) {
			return fmt.Sprintf(". If the probe needs the job %s, let that job wait only for the node's start, as with the condition service_started", job.Name)
		}
	}
	return ""
}

// rest waits for the time d. It returns an error if the run or ctx ends first.
func (w *World) rest(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-w.failed:
		return w.failedErr
	case <-ctx.Done():
		return ctx.Err()
	}
}

// startError returns an error that names the node and quotes the end of its log.
func (m *foreign) startError(what string) error {
	if m.finished.Load() {
		what += fmt.Sprintf(". It ended with exit code 0. If it is a service of a compose file that runs only once, pass --treat %s=job", m.node.Role)
	}
	return fmt.Errorf("node %s (%s): %s%s", m.name, m.node.Role, what, runlog.Quote(store.Dir(m.w.cfg.Dir), m.name, store.NodeLogName))
}

// startFailure is like failure, for the time before the run begins. It ends the run if a node has
// turned out to be a job, which no checker must blame for its end.
func (w *World) startFailure() error {
	for _, m := range w.foreigners() {
		if m.now() == broken && m.finished.Load() {
			w.fail(m.startError("the process ended before the run began"))
		}
	}
	return w.failure()
}

// foreigners returns the foreign guests, which are all guests or none.
func (w *World) foreigners() (all []*foreign) {
	for _, m := range w.members {
		if f, ok := m.guest.(*foreign); ok {
			all = append(all, f)
		}
	}
	return all
}
