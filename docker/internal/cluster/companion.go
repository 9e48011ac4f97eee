package cluster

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
	"github.com/torture-harness/torture/internal/blackbox/runlog"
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

// A companion is a job or a bystander: a container beside the nodes, which gets no faults.
type companion struct {
	cl   *Cluster
	node system.Node
	job  bool
	id   string // of the container; set before started

	blueprint blueprint // of the container
	sidecar   *sidecar

	started event
	ready   event       // its probe has succeeded; a job is also ready at its end
	done    event       // a job has ended with 0
	busy    atomic.Bool // a job waits for no dependency any more, and is not done
}

// Companions are the jobs and bystanders of a cluster.
type Companions struct {
	cl      *Cluster
	all     []*companion
	running sync.WaitGroup // goroutines that create and run their containers, and that of the clients
}

// addCompanions adds the jobs and bystanders of a foreign system, and their time for the start.
func (cl *Cluster) addCompanions() {
	s := cl.System()
	for i, n := range slices.Concat(s.Jobs, s.Bystanders) {
		c := &companion{cl: cl, node: n, job: i < len(s.Jobs), started: newEvent(), ready: newEvent(), done: newEvent()}
		cl.Companions.all, cl.upTimeout = append(cl.Companions.all, c), cl.upTimeout+c.limit()+listenPatience
	}
}

// named returns the job or bystander with that name, or nil.
func (cs *Companions) named(name string) *companion {
	if i := slices.IndexFunc(cs.all, func(c *companion) bool { return c.node.Name == name }); i >= 0 {
		return cs.all[i]
	}
	return nil
}

// start runs the jobs, the bystanders and the clients' container in the background. The
// agents must run.
func (cs *Companions) start() {
	background := func(work func(context.Context) error) {
		cs.running.Go(func() {
			if err := work(cs.cl.Ctx); err != nil && cs.cl.Ctx.Err() == nil {
				cs.cl.Fail(err)
			}
		})
	}
	for _, c := range cs.all {
		if c.job {
			background(c.runJob)
		} else {
			cs.running.Go(func() { c.runBystander(cs.cl.Ctx) })
		}
	}
	if cs.cl.clientHost != nil {
		background(cs.cl.clientHost.start)
	}
}

// limit returns the time in which a job must end, or a bystander must become ready. Many jobs sleep
// first, or wait for the nodes.
func (c *companion) limit() time.Duration {
	if !c.job || c.node.Boot != 0 {
		return c.node.BootTime()
	}
	var boot time.Duration
	for _, n := range c.cl.System().Nodes {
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
	return fmt.Errorf("%s %s: %w%s", kind, c.node.Name, fmt.Errorf(format, args...), runlog.Quote(store.Dir(c.cl.Config.Dir), c.node.Name, store.NodeLogName))
}

// prepare creates the container, and waits for its dependencies.
func (c *companion) prepare(ctx context.Context) error {
	cl := c.cl
	n, err := cl.Companions.Inherit(ctx, c.node)
	if err == nil {
		name := cl.Name(engine.RoleCompanion, n.Name)
		err = cl.Throttle.Do(func() (err error) {
			if c.blueprint, err = cl.planPlain(ctx, name, n, engineLog); err != nil {
				return err
			}
			c.sidecar, err = cl.createSidecar(ctx, cl.Name(engine.RoleAgent, engine.RoleCompanion, n.Name), n, &c.blueprint.host)
			if err != nil {
				return err
			}
			return c.create(ctx, name)
		})
	}
	if err == nil {
		err = cl.Companions.awaitDependencies(ctx, n.After)
	}
	if err != nil {
		return c.errorf("%w", err)
	}
	return nil
}

// create creates a container with that name from c.blueprint.
func (c *companion) create(ctx context.Context, name string) (err error) {
	config := containerConfig(c.blueprint.node, c.cl.Config.Nodes)
	config.AttachStdout, config.AttachStderr, config.Labels = true, true, c.cl.Labels(engine.RoleCompanion)
	c.id, err = c.cl.createPlain(ctx, name, c.blueprint, config)
	return err
}

// runOnce starts the container, and returns its exit code when its log is complete. Meanwhile it
// probes the container, if another one waits for that.
func (c *companion) runOnce(ctx context.Context) (code int, err error) {
	cl := c.cl
	var probing sync.WaitGroup
	defer probing.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	err = cl.Throttle.Do(func() error { return c.sidecar.start(ctx) })
	if err != nil {
		return 0, err
	}
	forget, logged, err := cl.followLog(ctx, c.id, c.node.Name, func() (io.WriteCloser, error) { return cl.nodeLogs.Open(c.node.Name, store.NodeLogName) })
	if err != nil {
		return 0, fmt.Errorf("follow its log: %w", err)
	}
	waiting, failed := cl.Engine.ContainerWait(ctx, c.id, container.WaitConditionNextExit)
	if err = waitError(failed); err == nil {
		err = cl.Throttle.Do(func() error { return cl.Engine.ContainerStart(ctx, c.id, container.StartOptions{}) })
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
		return int(r.StatusCode), c.sidecar.stop(ctx)
	case err := <-failed:
		return 0, fmt.Errorf("monitor its process: %w", err)
	}
}

// awaitedReady reports whether some container starts only when c is ready.
func (c *companion) awaitedReady() bool {
	s := c.cl.System()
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
		} else if c.cl.Rest(ctx, AskEvery) != nil {
			return
		}
	}
}

// ask performs p. A probe over the network needs the agent of a node in one of the container's networks.
func (c *companion) ask(ctx context.Context, p system.Probe) error {
	if p.Exec != nil {
		return c.cl.Commands.exec(ctx, c.id, p.Exec)
	}
	found, err := engine.InspectContainer(ctx, c.cl.Engine, c.sidecar.id)
	if err != nil {
		return err
	}
	for _, m := range c.cl.Foreigners() {
		for _, own := range m.NICs {
			if e := found.NetworkSettings.Networks[c.cl.Networks.name(own.network)]; e != nil && e.IPAddress != "" {
				return m.askAt(ctx, fmt.Sprintf("%s:%d", e.IPAddress, cmp.Or(p.Port, c.node.Port)), p, CallTimeout)
			}
		}
	}
	return errors.New("it shares no network with a node")
}

// awaitDependencies waits until all conditions hold.
func (cs *Companions) awaitDependencies(ctx context.Context, all []system.Dependency) error {
	for _, d := range all {
		var started, ready, done event
		if c := cs.named(d.Node); c != nil {
			started, ready, done = c.started, c.ready, c.done
		} else {
			m := cs.cl.Foreigner(d.Node)
			started, ready = m.started, m.ready
		}
		met := started
		if d.Done {
			met = done
		} else if d.Ready {
			met = ready
		}
		if err := cs.cl.await(ctx, met); err != nil {
			return fmt.Errorf("wait for %s: %w", d.Node, err)
		}
	}
	return nil
}

// await waits for e. It returns an error if the run or ctx ends first.
func (cl *Cluster) await(ctx context.Context, e event) error {
	select {
	case <-e.happened:
		return nil
	case <-cl.failed:
		return cl.failedErr
	case <-ctx.Done():
		return ctx.Err()
	}
}
