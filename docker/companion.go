package docker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/docker/docker/api/types/container"

	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/real/runlog"
	"github.com/torture-harness/torture/system"
)

// An event happens once. Any number of goroutines may wait for it.
type event struct {
	happened chan struct{}
	fire     func()
}

func newEvent() event {
	happened := make(chan struct{})
	return event{happened, sync.OnceFunc(func() { close(happened) })}
}

func (e event) over() bool {
	select {
	case <-e.happened:
		return true
	default:
		return false
	}
}

// A companion is a job or a bystander: a container beside the nodes, without an agent.
type companion struct {
	w    *World
	node system.Node
	job  bool
	id   string // of the container; set before started

	started event
	ready   event       // its probe has succeeded; a job is also ready at its end
	done    event       // a job has ended with 0
	busy    atomic.Bool // a job waits for no dependency any more, and is not done
}

// addCompanions adds the jobs and bystanders of a foreign system, and their time for the start.
func (w *World) addCompanions() {
	s := w.system()
	for i, n := range slices.Concat(s.Jobs, s.Bystanders) {
		c := &companion{w: w, node: n, job: i < len(s.Jobs), started: newEvent(), ready: newEvent(), done: newEvent()}
		w.companions, w.upTimeout = append(w.companions, c), w.upTimeout+c.limit()+listenPatience
	}
}

// companion returns the job or bystander with that name, or nil.
func (w *World) companion(name string) *companion {
	if i := slices.IndexFunc(w.companions, func(c *companion) bool { return c.node.Name == name }); i >= 0 {
		return w.companions[i]
	}
	return nil
}

// startCompanions runs the jobs, the bystanders and the clients' container in the background. The
// agents must run.
func (w *World) startCompanions() {
	background := func(work func(context.Context) error) {
		w.accompanying.Go(func() {
			if err := work(w.ctx); err != nil && w.ctx.Err() == nil {
				w.fail(err)
			}
		})
	}
	for _, c := range w.companions {
		if c.job {
			background(c.runJob)
		} else {
			w.accompanying.Go(func() { c.runBystander(w.ctx) })
		}
	}
	if w.clientHost != nil {
		background(w.clientHost.start)
	}
}

// limit returns the time in which a job must end, or a bystander must become ready. Many jobs sleep
// first, or wait for the nodes.
func (c *companion) limit() time.Duration {
	if !c.job || c.node.Boot != 0 {
		return c.node.BootTime()
	}
	var boot time.Duration
	for _, n := range c.w.system().Nodes {
		boot = max(boot, n.BootTime())
	}
	return boot + jobTime
}

// errorf returns an error that names the container and quotes the end of its log.
func (c *companion) errorf(format string, args ...any) error {
	kind := "bystander"
	if c.job {
		kind = "job"
	}
	return fmt.Errorf("%s %s: %w%s", kind, c.node.Name, fmt.Errorf(format, args...), runlog.Quote(store.Dir(c.w.cfg.Dir), c.node.Name, store.NodeLogName))
}

// prepare creates the container, and waits for its dependencies.
func (c *companion) prepare(ctx context.Context) error {
	w := c.w
	n, err := w.inherit(ctx, c.node)
	if err == nil {
		config := containerConfig(n, w.cfg.Nodes)
		config.AttachStdout, config.AttachStderr, config.Labels = true, true, w.labels(engine.RoleCompanion)
		err = w.jobs.Do(func() (err error) {
			c.id, err = w.createPlain(ctx, w.name(engine.RoleCompanion, n.Name), n, config, &container.HostConfig{LogConfig: engineLog})
			return err
		})
	}
	if err == nil {
		err = w.awaitDependencies(ctx, n.After)
	}
	if err != nil {
		return c.errorf("%w", err)
	}
	return nil
}

// runOnce starts the container, and returns its exit code when its log is complete. Meanwhile it
// probes the container, if another one waits for that.
func (c *companion) runOnce(ctx context.Context) (code int, err error) {
	w := c.w
	var probing sync.WaitGroup
	defer probing.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	forget, logged, err := w.followLog(ctx, c.id, c.node.Name, func() (io.WriteCloser, error) { return w.nodeLogs.Open(c.node.Name, store.NodeLogName) })
	if err != nil {
		return 0, fmt.Errorf("follow its log: %w", err)
	}
	waiting, failed := w.cli.ContainerWait(ctx, c.id, container.WaitConditionNextExit)
	if err = waitError(failed); err == nil {
		err = w.jobs.Do(func() error { return w.cli.ContainerStart(ctx, c.id, container.StartOptions{}) })
	}
	if err != nil {
		forget()
		return 0, fmt.Errorf("start: %w", err)
	}
	c.started.fire()
	if c.node.Ready == nil && !c.job {
		c.ready.fire()
	} else if c.node.Ready != nil && c.awaitedReady() {
		probing.Go(func() { c.probe(ctx) })
	}
	select {
	case r := <-waiting:
		select {
		case <-logged:
		case <-time.After(logsTimeout):
		}
		return int(r.StatusCode), nil
	case err := <-failed:
		return 0, fmt.Errorf("monitor its process: %w", err)
	}
}

// awaitedReady reports whether some container starts only when c is ready.
func (c *companion) awaitedReady() bool {
	s := c.w.system()
	return slices.ContainsFunc(slices.Concat(s.Nodes, s.Jobs, s.Bystanders), func(n system.Node) bool { return awaitsReady(n, c.node.Name) })
}

// awaitsReady reports whether n starts as soon as the named container is ready.
func awaitsReady(n system.Node, name string) bool {
	return slices.ContainsFunc(n.After, func(d system.Dependency) bool { return d.Node == name && d.Ready && !d.Done })
}

// probe repeats the probe Ready until it succeeds or ctx ends.
func (c *companion) probe(ctx context.Context) {
	for !c.ready.over() {
		if c.ask(ctx, *c.node.Ready) == nil {
			c.ready.fire()
		} else if c.w.rest(ctx, askEvery) != nil {
			return
		}
	}
}

// ask performs p. A probe over the network needs the agent of a node in one of the container's networks.
func (c *companion) ask(ctx context.Context, p system.Probe) error {
	if p.Exec != nil {
		return c.w.exec(ctx, c.id, p.Exec)
	}
	found, err := engine.InspectContainer(ctx, c.w.cli, c.id)
	if err != nil {
		return err
	}
	for _, m := range c.w.foreigners() {
		for _, own := range m.nics {
			if e := found.NetworkSettings.Networks[c.w.networkName(own.network)]; e != nil && e.IPAddress != "" {
				return m.askAt(ctx, fmt.Sprintf("%s:%d", e.IPAddress, cmp.Or(p.Port, c.node.Port)), p, callTimeout)
			}
		}
	}
	return errors.New("it shares no network with a node")
}

// restarts reports whether the process of n is started again after it has ended with code.
func restarts(n system.Node, code int) bool { return n.Restart && (code != 0 || !n.OnFailure) }

// awaitDependencies waits until all conditions hold.
func (w *World) awaitDependencies(ctx context.Context, all []system.Dependency) error {
	for _, d := range all {
		var started, ready, done event
		if c := w.companion(d.Node); c != nil {
			started, ready, done = c.started, c.ready, c.done
		} else {
			m := w.byName[d.Node].guest.(*foreign)
			started, ready = m.started, m.ready
		}
		met := started
		if d.Done {
			met = done
		} else if d.Ready {
			met = ready
		}
		if err := w.await(ctx, met); err != nil {
			return fmt.Errorf("wait for %s: %w", d.Node, err)
		}
	}
	return nil
}

// await waits for e. It returns an error if the run or ctx ends first.
func (w *World) await(ctx context.Context, e event) error {
	select {
	case <-e.happened:
		return nil
	case <-w.failed:
		return w.failedErr
	case <-ctx.Done():
		return ctx.Err()
	}
}
