package cluster

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/blackbox/runlog"
	"github.com/torture-harness/torture/system"
)

// launch ends the run at the first node that does not start, so that no other node waits for it.
func (m *ForeignNode) launch(ctx context.Context) (err error) {
	defer func() {
		if err != nil && ctx.Err() == nil {
			m.cl.Fail(err)
		}
	}()
	n, err := m.cl.Companions.Inherit(ctx, m.Node)
	if err != nil {
		return m.Errorf("%w", err)
	}
	if err := m.cl.Throttle.Do(func() error { return m.Create(ctx, n) }); err != nil {
		return err
	}
	if err := m.cl.Companions.awaitDependencies(ctx, n.After); err != nil {
		return m.Errorf("%w", err)
	}
	if err := m.cl.Throttle.Do(func() error { return m.Start(ctx) }); err != nil {
		return err
	}
	m.started.fire()
	begun := time.Now()
	if err := m.awaitProbe(ctx, "alive", m.Node.Alive); err != nil {
		return err
	}
	m.FirstBoot = time.Since(begun)
	m.listening.fire()
	if p := m.Node.Ready; p != nil {
		if err := m.awaitProbe(ctx, "ready", *p); err != nil {
			return err
		}
	}
	m.ready.fire()
	return nil
}

// awaitProbe waits until p, the probe with that name, succeeds after the node's first start. The boot
// time counts from the end of the jobs that were at work meanwhile.
func (m *ForeignNode) awaitProbe(ctx context.Context, name string, p system.Probe) error {
	boot := m.Traits().Recovery
	defer m.awaited.Store(nil)
	for giveUp := time.Now().Add(boot); ; {
		m.awaited.Store(&probeWait{name, giveUp})
		err := m.Ask(ctx, p, CallTimeout)
		if err == nil {
			return nil
		}
		if err := m.cl.Rest(ctx, AskEvery); err != nil {
			return err
		}
		switch {
		case m.State() == Broken:
			return m.startError("the process ended before it was " + name)
		case m.cl.Companions.jobsAreBusy():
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
func (m *ForeignNode) blockedJob() string {
	for _, job := range m.cl.System().Jobs {
		if awaitsReady(job, m.Name) {
			return fmt.Sprintf(". If the probe needs the job %s, let that job wait only for the node's start, as with the condition service_started", job.Name)
		}
	}
	return ""
}

// startError returns an error that names the node and quotes the end of its log.
func (m *ForeignNode) startError(what string) error {
	if m.finished.Load() {
		what += fmt.Sprintf(". It ended with exit code 0. If it is a service of a compose file that runs only once, pass --treat %s=job", m.Node.Role)
	}
	return fmt.Errorf("node %s (%s): %s%s", m.Name, m.Node.Role, what, runlog.Quote(store.Dir(m.cl.Config.Dir), m.Name, store.NodeLogName))
}

// startFailure is like Failure, for the time before the run begins. It ends the run if a node has
// turned out to be a job, which no checker must blame for its end.
func (cl *Cluster) startFailure() error {
	for _, m := range cl.Foreigners() {
		if m.State() == Broken && m.finished.Load() {
			cl.Fail(m.startError("the process ended before the run began"))
		}
	}
	return cl.Failure()
}
