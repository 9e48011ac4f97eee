package cluster

import (
	"context"
	"fmt"

	"github.com/docker/docker/api/types/container"

	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/system"
)

// A sidecar is the agent of a job, a bystander or the clients' container. It injects no faults. It only owns the
// container's network namespace, so that the fence is up before the container's first instruction.
//
// A sidecar runs only as long as its container does, since scripts wait for the name of a job to appear or vanish.
type sidecar struct {
	cl       *Cluster
	id       string
	name     string // of the container that it serves
	role     string
	settings container.HostConfig // of that container

	// These belong to the present process.
	link    *Link
	unwatch context.CancelFunc
}

// createSidecar creates the sidecar for a container of n, with the networks and names of n. name is the engine's
// name of the sidecar. createSidecar changes the container's settings, so that it joins the sidecar.
func (cl *Cluster) createSidecar(ctx context.Context, name string, n system.Node, settings *container.HostConfig) (*sidecar, error) {
	host := agentSettings()
	engine.MoveNetworkSettings(settings, host)
	err := cl.fences.pinNames(ctx, n.Role, host)
	if err != nil {
		return nil, err
	}
	config := cl.agentConfig(n.Names()[0], []string{"GOMAXPROCS=1"})
	created, err := cl.Networks.createConnected(ctx, name, config, host, engine.Attachments(cl.System(), n), n.Names())
	if err != nil {
		return nil, fmt.Errorf("create its agent: %w", err)
	}
	settings.NetworkMode = container.NetworkMode("container:" + created.ID)
	return &sidecar{cl: cl, id: created.ID, name: n.Name, role: n.Role, settings: *settings}, nil
}

// start starts the sidecar, and returns when its fence is up.
func (s *sidecar) start(ctx context.Context) error {
	cl := s.cl
	s.link = NewPlainLink(cl.Engine, s.id)
	context.AfterFunc(cl.Ctx, s.link.Close)
	err := s.link.Attach(ctx)
	if err != nil {
		return fmt.Errorf("attach to its agent: %w", err)
	}
	watching, unwatch := context.WithCancel(cl.Ctx)
	s.unwatch = unwatch
	ended, failed := cl.Engine.ContainerWait(watching, s.id, container.WaitConditionNextExit)
	err = waitError(failed)
	if err == nil {
		err = cl.Engine.ContainerStart(ctx, s.id, container.StartOptions{})
	}
	if err != nil {
		return fmt.Errorf("start its agent: %w", err)
	}
	go func() {
		select {
		case r := <-ended:
			if watching.Err() == nil { // the container has lost its network
				cl.Fail(&Disturbed{fmt.Sprintf("the agent of %s has ended, with exit code %d", s.name, r.StatusCode)})
			}
		case <-failed: // the cluster notices a lost engine
		}
	}()
	return cl.fences.raise(ctx, s.link, s.role, s.settings)
}

// stop ends the sidecar, whose container must have ended. That frees its names and addresses.
func (s *sidecar) stop(ctx context.Context) error {
	s.cl.fences.retire(s.link)
	s.unwatch()
	s.link.Close()
	err := s.cl.Engine.ContainerStop(ctx, s.id, container.StopOptions{Timeout: new(0)})
	if err != nil {
		return fmt.Errorf("stop its agent: %w", err)
	}
	return nil
}
