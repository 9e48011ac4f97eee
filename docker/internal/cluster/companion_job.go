package cluster

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/system"
)

const (
	// jobTime is the time that a job has besides the boot time of the nodes.
	jobTime = time.Minute
	// listenPatience limits a job's wait until the nodes are alive, since they may need the job for that.
	listenPatience = 5 * time.Second
	// slowJob is the time after which the user is told that the run waits for a job.
	slowJob = 10 * time.Second
)

// runJob runs a job until it has ended with 0.
func (c *companion) runJob(ctx context.Context) error {
	if err := c.prepare(ctx); err != nil {
		return err
	}
	c.busy.Store(true)
	defer c.busy.Store(false)
	if err := c.awaitListeners(ctx); err != nil {
		return err
	}
	limited, cancel := context.WithTimeout(ctx, c.limit())
	defer cancel()
	slow := time.AfterFunc(slowJob, func() { c.cl.Config.Say(fmt.Sprintf("waiting for the job %s, at most %v", c.node.Name, c.limit())) })
	defer slow.Stop()
	for failure := 0; ; {
		code, err := c.runOnce(limited)
		switch {
		case err == nil && code == 0:
			c.ready.fire()
			c.done.fire()
			return nil
		case err == nil && !c.node.Restart:
			return c.errorf("it ended with exit code %d. If the system needs no such job, pass --treat %s=off", code, c.node.Role)
		case err == nil:
			failure, err = code, c.cl.Rest(limited, RestartDelay)
		}
		switch {
		case err == nil:
		case limited.Err() == nil:
			return c.errorf("%w", err)
		case failure != 0:
			return c.errorf("no attempt succeeded within %v, and the last one ended with exit code %d%s. Declare a longer boot time, or pass --treat %s=off if the system needs no such job",
				c.limit(), failure, c.cl.unreadyNodes(), c.node.Role)
		default:
			return c.errorf("it has not ended after %v%s. If it runs for good, pass --treat %s=bystander, or %[3]s=node for a member of the cluster. Otherwise declare a longer boot time",
				c.limit(), c.cl.unreadyNodes(), c.node.Role)
		}
	}
}

// awaitListeners gives the nodes that a job is likely to call a short time to open their ports. These
// are its dependencies. A job that declares none, and that nothing waits for, probably calls any node.
func (c *companion) awaitListeners(ctx context.Context) error {
	cl := c.cl
	unordered := len(c.node.After) == 0 && !engine.Awaited(cl.System())[c.node.Name]
	called := slices.DeleteFunc(cl.Foreigners(), func(m *ForeignNode) bool {
		if unordered {
			return len(m.Node.After)+len(m.Node.Inherits) > 0 // such a node may start only after the job
		}
		return !slices.ContainsFunc(c.node.After, func(d system.Dependency) bool { return d.Node == m.Name })
	})
	for _, m := range called {
		if err := cl.await(ctx, m.started); err != nil {
			return err
		}
	}
	patience, cancel := context.WithTimeout(ctx, listenPatience)
	defer cancel()
	for _, m := range called {
		_ = cl.await(patience, m.listening) // the job starts anyway
	}
	return cl.Failure()
}

// unreadyNodes returns a clause about the nodes that have started and do not pass their probes, or "".
func (cl *Cluster) unreadyNodes() string {
	var names []string
	for _, m := range cl.Foreigners() {
		if m.started.over() && !m.ready.over() {
			names = append(names, m.Name)
		}
	}
	if names == nil {
		return ""
	}
	return " (not ready either: " + strings.Join(names, ", ") + ")"
}

// jobsAreBusy reports whether a job is at work. The probes of a node may need its result.
func (cs *Companions) jobsAreBusy() bool {
	return slices.ContainsFunc(cs.all, func(c *companion) bool { return c.busy.Load() })
}

// awaitJobs waits until all jobs have ended with 0.
func (cs *Companions) awaitJobs(ctx context.Context) error {
	var all []system.Dependency
	for _, n := range cs.cl.System().Jobs {
		all = append(all, system.Dependency{Node: n.Name, Done: true})
	}
	return cs.awaitDependencies(ctx, all)
}
