package docker

import (
	"context"
	"fmt"
	"time"

	cerrdefs "github.com/containerd/errdefs"
	"github.com/docker/docker/api/types/container"
	"go.uber.org/zap"

	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/diskfault"
)

// start starts the node's process, and adds a restart record if it is not the first. It
// returns when the process runs, which is before the node answers.
func (m *member) start(ctx context.Context) (err error) {
	if err := m.thaw(ctx); err != nil {
		return err
	}
	m.mu.Lock()
	m.life++
	life, cause := m.life, m.exitCause
	m.exitCause, m.exited = "", make(chan struct{})
	m.mu.Unlock()
	if life > 1 {
		m.guest.restarting(ctx, life, cause)
	}
	resumeClock := m.prepareClock(ctx)
	alive, abandon := context.WithCancel(m.w.ctx)
	forget := func() {}
	defer func() {
		if err != nil {
			abandon()
			forget()
			m.mu.Lock()
			m.life-- // the process did not start
			m.mu.Unlock()
		}
	}()
	if forget, m.logSaved, err = m.w.followLog(ctx, m.nodeID, m.name, m.guest.openLog); err != nil {
		return m.errorf("follow the node's log: %w", err)
	}
	before := m.w.clock.Stamp() // before all events of the new process
	waiting, failed := m.w.cli.ContainerWait(alive, m.nodeID, container.WaitConditionNextExit)
	// Not cancelled with ctx: torture would not know whether the process has started.
	begin, cancel := context.WithTimeout(m.w.ctx, engine.Timeout)
	defer cancel()
	if err := waitError(failed); err != nil {
		return m.errorf("monitor the node's process: %w", err)
	}
	if err := m.w.cli.ContainerStart(begin, m.nodeID, container.StartOptions{}); err != nil {
		return m.errorf("start: %w", err)
	}
	m.mu.Lock()
	m.state = running
	m.mu.Unlock()
	if life > 1 {
		op := m.op(histories.RestartRecord, histories.Restart{Life: life})
		op.Lamport = before
		m.w.out.put(op, 0)
	}
	go m.watchExit(life, waiting, failed)
	resumeClock()
	return nil
}

// waitError returns the error of a request to wait for a container's end, if the request
// has failed at once, or else nil.
func waitError(failed <-chan error) error {
	select {
	case err := <-failed:
		return err
	default:
		return nil
	}
}

// watchExit waits until the node's process ends, and then calls recordExit. life is the
// number of the process.
func (m *member) watchExit(life int, waiting <-chan container.WaitResponse, failed <-chan error) {
	select {
	case r := <-waiting:
		m.recordExit(life, int(r.StatusCode))
	case err := <-failed:
		if m.w.ctx.Err() == nil {
			m.w.fail(m.w.diagnose(m.errorf("monitor the node's process: %w", err)))
		}
	}
}

// recordExit adds a record of the end of a node's process to the history. Before that, it
// saves the process's own records, which get smaller Lamport times. If the process was
// ended from outside, or for lack of memory, the run ends with an error.
func (m *member) recordExit(life, code int) {
	ctx, cancel := context.WithTimeout(m.w.ctx, engine.Timeout)
	defer cancel()
	go m.countCalls(m.w.ctx, false)
	last, err := m.guest.drain(ctx)
	if err != nil && m.w.ctx.Err() == nil {
		m.w.log.Warn("the last records of a life may come late", zap.String("node", m.name), zap.Error(err))
	}
	m.mu.Lock()
	planned, exited := m.exitCause, m.exited
	m.mu.Unlock()
	kind := m.guest.crashKind(life, code, planned)
	if kind != planned && kind != histories.CrashRemoved {
		if c, err := engine.InspectContainer(ctx, m.w.cli, m.nodeID); err == nil && c.State.OOMKilled {
			kind = histories.CrashOOM
		} else if kind != histories.CrashExternal && m.diskExcuses(ctx, life) {
			kind = diskfault.Exit
		}
		m.w.log.Warn("a node ended by itself", zap.String("node", m.name), zap.Int("life", life), zap.Int("code", code), zap.String("kind", kind))
	}
	m.mu.Lock() // so that no restart is recorded before the crash
	m.state = down
	m.w.setRole(m.name, histories.Role{})
	m.w.out.put(m.op(histories.CrashRecord, histories.Crash{Kind: kind}), last)
	if planned == "" && kind != histories.CrashSupervised && kind != histories.CrashRemoved && kind != diskfault.Exit {
		m.state = broken
		m.noteEnd(kind)
	}
	m.mu.Unlock()
	close(exited)
	switch kind {
	case histories.CrashSupervised, diskfault.Exit:
		m.restart()
	case histories.CrashExternal:
		m.w.fail(&Disturbed{fmt.Sprintf("%s was ended from outside, with exit code %d", m.name, code)})
	case histories.CrashOOM:
		m.w.fail(m.outOfMemory())
	}
}

// outOfMemory returns the error of a run in which the kernel has killed the node for lack of memory. Even
// with a declared limit this is no anomaly, since a run needs memory for what is otherwise on disk.
func (m *member) outOfMemory() error {
	if f, ok := m.guest.(*foreign); ok && f.settings.Memory > 0 {
		what := fmt.Sprintf("%s was killed because it exceeded its memory limit of %d MiB. Raise the limit", m.name, f.settings.Memory>>20)
		if len(f.node.Data) > 0 && f.mounts == "" { // the agent holds volatile disks
			what += ": the node's data directories are in memory, and count too"
		}
		return &Disturbed{what}
	}
	return &Disturbed{fmt.Sprintf("%s was killed because memory ran out", m.name)}
}

// restartDelay is the pause before a process that may end by itself is started again.
const restartDelay = 500 * time.Millisecond

// restart starts the node's process again, unless a fault keeps it down.
func (m *member) restart() {
	if m.w.rest(m.w.ctx, restartDelay) != nil {
		return
	}
	if err := m.settle(m.w.ctx); err != nil && m.w.ctx.Err() == nil {
		m.w.fail(err)
	}
}

// op returns a record of kind f about the node.
func (m *member) op(f string, value any) histories.Op {
	return histories.Op{Process: m.process, Type: histories.Info, F: f, Value: histories.Encode(value)}
}

// kill kills the node's process, even a paused one, and waits for its end. cause becomes
// the kind of the recorded crash.
func (m *member) kill(ctx context.Context, cause string) error {
	exited := m.expectExit(cause)
	// A conflict means that the process has already ended, and watchExit will record it.
	err := m.releasing(ctx, func() error { return m.w.cli.ContainerKill(ctx, m.nodeID, "SIGKILL") })
	if err != nil && !cerrdefs.IsConflict(err) {
		return m.errorf("kill: %w", err)
	}
	return m.awaitExit(ctx, exited)
}

// refreshState corrects m.state with the Docker engine's description of the container. It
// is needed after a failed request, since the state may differ from the one that torture
// assumed. If the process has ended, refreshState waits until that is recorded.
func (m *member) refreshState(ctx context.Context) error {
	c, err := engine.InspectContainer(ctx, m.w.cli, m.nodeID)
	if err != nil {
		return err
	}
	m.mu.Lock()
	exited, thought := m.exited, m.state
	if thought == running || thought == paused {
		switch {
		case c.State.Paused:
			m.state = paused
		case c.State.Running:
			m.state = running
		}
	}
	m.mu.Unlock()
	if c.State.Running || thought == down {
		return nil
	}
	return m.awaitExit(ctx, exited)
}

// expectExit announces that torture is about to end the node's process. cause becomes the
// kind of the recorded crash, unless another was announced before. exited is closed when
// the end of the process is recorded.
func (m *member) expectExit(cause string) (exited <-chan struct{}) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.exitCause == "" {
		m.exitCause = cause
	}
	return m.exited
}

// awaitExit waits until exited, a result of expectExit, is closed.
func (m *member) awaitExit(ctx context.Context, exited <-chan struct{}) error {
	select {
	case <-exited:
		return nil
	case <-m.w.failed:
		return m.w.failedErr
	case <-ctx.Done():
		return m.errorf("the node's process has not ended: %w", ctx.Err())
	}
}

// stop asks the node's process to end, and waits for that. It kills the process after
// its grace period, or as soon as the active faults no longer ask for a graceful stop. changed
// is closed when the active faults change.
func (m *member) stop(ctx context.Context, changed <-chan struct{}) error {
	exited := m.expectExit("stop")
	m.countCalls(ctx, false)
	if err := m.w.cli.ContainerKill(ctx, m.nodeID, m.guest.traits().stopSignal); err != nil && !cerrdefs.IsConflict(err) {
		return m.errorf("stop: %w", err)
	}
	if m.now() == paused {
		// A paused process handles the signal only after it is resumed. Some engines have
		// already resumed it, so the error is ignored.
		_ = m.w.cli.ContainerUnpause(ctx, m.nodeID)
		m.setState(running)
	}
	grace := time.NewTimer(m.guest.traits().grace)
	defer grace.Stop()
	for {
		select {
		case <-exited:
			return nil
		case <-changed:
			var ls leases
			ls, _, changed = m.w.held()
			if want := ls.intent(m.name); want.down && want.gently {
				continue
			}
		case <-grace.C:
		case <-ctx.Done():
			return m.errorf("stop: %w", ctx.Err())
		}
		return m.kill(ctx, "stop")
	}
}

// pause suspends the node's process, which keeps its memory.
func (m *member) pause(ctx context.Context) error {
	if err := m.freeze(ctx); err != nil {
		return m.errorf("pause: %w", err)
	}
	m.setState(paused)
	return nil
}

func (m *member) unpause(ctx context.Context) error {
	if err := m.w.cli.ContainerUnpause(ctx, m.nodeID); err != nil {
		return m.errorf("unpause: %w", err)
	}
	m.setState(running)
	return nil
}
