package cluster

import (
	"context"
	"fmt"
	"time"

	cerrdefs "github.com/containerd/errdefs"
	"github.com/docker/docker/api/types/container"
	"go.uber.org/zap"

	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/diskfault"
	"github.com/torture-harness/torture/system"
)

// Start starts the node's process, and adds a restart record if it is not the first. It
// returns when the process runs, which is before the node answers.
func (m *Member) Start(ctx context.Context) (err error) {
	if err := m.Thaw(ctx); err != nil {
		return err
	}
	life, cause := m.beginLife()
	started := func() {}
	if life > 1 {
		started = m.cl.supervisor.Restarting(ctx, m, cause)
	}
	alive, abandon := context.WithCancel(m.cl.Ctx)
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
	before := m.cl.clock.Stamp() // before all events of the new process
	if m.cl.Config.Foreign == nil {
		if err := m.cl.engineClock.share(ctx, m, before); err != nil {
			return m.Errorf("give the node the run's time: %w", err)
		}
	}
	if forget, m.LogSaved, err = m.cl.followLog(ctx, m.NodeID, m.Name, m.Guest.openLog); err != nil {
		return m.Errorf("follow the node's log: %w", err)
	}
	waiting, failed := m.cl.Engine.ContainerWait(alive, m.NodeID, container.WaitConditionNextExit)
	// Not cancelled with ctx: torture would not know whether the process has started.
	begin, cancel := engine.WithTimeout(m.cl.Ctx, m.cl.Engine, engine.Timeout)
	defer cancel()
	if err := waitError(failed); err != nil {
		return m.Errorf("monitor the node's process: %w", err)
	}
	watch := func() { m.watchExit(life, waiting, failed) }
	if err := m.cl.Engine.ContainerStart(begin, m.NodeID, container.StartOptions{}); err != nil {
		code, lacksCommand := m.nextLacksCommand(begin)
		if !lacksCommand {
			return m.Errorf("start: %w", err)
		}
		abandon()
		forget()
		<-m.LogSaved
		m.logRefusal(err)
		watch = func() { m.RecordExit(life, code) }
	}
	m.mu.Lock()
	m.state = Running
	m.mu.Unlock()
	if life > 1 {
		op := m.Op(histories.RestartRecord, histories.Restart{Life: life})
		op.Lamport = before
		m.cl.Out.Put(op, 0)
	}
	go watch()
	started()
	return nil
}

// beginLife counts a new process, and returns its number. cause is the kind of the crash by which torture
// ended the one before, or "".
func (m *Member) beginLife() (life int, cause string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.life++
	cause = m.exitCause
	m.exitCause, m.exited = "", make(chan struct{})
	return m.life, cause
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

// watchExit waits until the node's process ends, and then calls RecordExit. life is the
// number of the process.
func (m *Member) watchExit(life int, waiting <-chan container.WaitResponse, failed <-chan error) {
	select {
	case r := <-waiting:
		m.RecordExit(life, int(r.StatusCode))
	case err := <-failed:
		if m.cl.Ctx.Err() == nil {
			m.cl.Fail(m.cl.diagnose(m.Errorf("monitor the node's process: %w", err)))
		}
	}
}

// RecordExit adds a record of the end of a node's process to the history. Before that, it
// saves the process's own records, which get smaller Lamport times. If the process was
// ended from outside, or for lack of memory, the run ends with an error.
func (m *Member) RecordExit(life, code int) {
	ctx, cancel := engine.WithTimeout(m.cl.Ctx, m.cl.Engine, engine.Timeout)
	defer cancel()
	go m.CountCalls(m.cl.Ctx, false)
	last, err := m.Guest.drain(ctx)
	if err != nil && m.cl.Ctx.Err() == nil {
		m.cl.Log.Warn("the last records of a life may come late", zap.String("node", m.Name), zap.Error(err))
	}
	m.mu.Lock()
	planned, exited := m.exitCause, m.exited
	m.mu.Unlock()
	kind := m.Guest.crashKind(life, code, planned)
	if kind != planned {
		kind = m.cl.supervisor.ExplainExit(ctx, m, Exit{life, code, kind})
	}
	m.mu.Lock() // so that no restart is recorded before the crash
	m.state = Down
	m.cl.Roster.setRole(m.Name, histories.Role{})
	m.cl.Out.Put(m.Op(histories.CrashRecord, histories.Crash{Kind: kind}), last)
	if planned == "" && kind != histories.CrashSupervised && kind != histories.CrashRemoved && kind != diskfault.Exit {
		m.state = Broken
		m.cl.supervisor.Broke(m, kind)
	}
	m.mu.Unlock()
	close(exited)
	switch kind {
	case histories.CrashSupervised, diskfault.Exit:
		m.cl.supervisor.Restart(m)
	case histories.CrashExternal:
		m.cl.Fail(&Disturbed{fmt.Sprintf("%s was ended from outside, with exit code %d", m.Name, code)})
	case histories.CrashOOM:
		m.cl.Fail(m.outOfMemory())
	}
}

// outOfMemory returns the error of a run in which the kernel has killed the node for lack of memory. Even
// with a declared limit this is no anomaly, since a run needs memory for what is otherwise on disk.
func (m *Member) outOfMemory() error {
	if f, ok := m.Guest.(*ForeignNode); ok && f.Settings.Memory > 0 {
		what := fmt.Sprintf("%s was killed because it exceeded its memory limit of %d MiB. Raise the limit", m.Name, f.Settings.Memory>>20)
		if len(f.Node.Data) > 0 && f.mounts == "" { // the agent holds volatile disks
			what += ": the node's data directories are in memory, and count too"
		}
		return &Disturbed{what}
	}
	return &Disturbed{fmt.Sprintf("%s was killed because memory ran out", m.Name)}
}

// Restarts reports whether the process of n is started again after it has ended with code.
func Restarts(n system.Node, code int) bool { return n.Restart && (code != 0 || !n.OnFailure) }

// RestartDelay is the pause before a process that may end by itself is started again.
const RestartDelay = 500 * time.Millisecond

// Op returns a record of kind f about the node.
func (m *Member) Op(f string, value any) histories.Op {
	return histories.Op{Process: m.process, Type: histories.Info, F: f, Value: histories.Encode(value)}
}

// Kill kills the node's process, even a paused one, and waits for its end. cause becomes
// the kind of the recorded crash.
func (m *Member) Kill(ctx context.Context, cause string) error {
	exited := m.ExpectExit(cause)
	// A conflict means that the process has already ended, and watchExit will record it.
	err := m.releasing(ctx, func() error { return m.cl.Engine.ContainerKill(ctx, m.NodeID, "SIGKILL") })
	if err != nil && !cerrdefs.IsConflict(err) {
		return m.Errorf("kill: %w", err)
	}
	return m.AwaitExit(ctx, exited)
}

// RefreshState corrects the node's state with the Docker engine's description of the container. It
// is needed after a failed request, since the state may differ from the one that torture
// assumed. If the process has ended, RefreshState waits until that is recorded.
func (m *Member) RefreshState(ctx context.Context) error {
	c, err := engine.InspectContainer(ctx, m.cl.Engine, m.NodeID)
	if err != nil {
		return err
	}
	m.mu.Lock()
	exited, thought := m.exited, m.state
	if thought == Running || thought == Paused {
		switch {
		case c.State.Paused:
			m.state = Paused
		case c.State.Running:
			m.state = Running
		}
	}
	m.mu.Unlock()
	if c.State.Running || thought == Down {
		return nil
	}
	return m.AwaitExit(ctx, exited)
}

// ExpectExit announces that torture is about to end the node's process. cause becomes the
// kind of the recorded crash, unless another was announced before. exited is closed when
// the end of the process is recorded.
func (m *Member) ExpectExit(cause string) (exited <-chan struct{}) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.exitCause == "" {
		m.exitCause = cause
	}
	return m.exited
}

// AwaitExit waits until exited, a result of ExpectExit, is closed.
func (m *Member) AwaitExit(ctx context.Context, exited <-chan struct{}) error {
	select {
	case <-exited:
		return nil
	case <-m.cl.failed:
		return m.cl.failedErr
	case <-ctx.Done():
		return m.Errorf("the node's process has not ended: %w", ctx.Err())
	}
}

// Pause suspends the node's process, which keeps its memory.
func (m *Member) Pause(ctx context.Context) error {
	if err := m.Freeze(ctx); err != nil {
		return m.Errorf("pause: %w", err)
	}
	m.SetState(Paused)
	return nil
}

func (m *Member) Unpause(ctx context.Context) error {
	if err := m.cl.Engine.ContainerUnpause(ctx, m.NodeID); err != nil {
		return m.Errorf("unpause: %w", err)
	}
	m.SetState(Running)
	return nil
}
