package engine

import (
	"context"
	"time"

	"github.com/docker/docker/api/types/events"
	"github.com/docker/docker/api/types/filters"
	"github.com/docker/docker/client"

	"github.com/torture-harness/torture/docker/internal/host/wire"
)

// oomEventWait limits the wait for an OOM event that follows the exit. On a busy machine, such an event is about 0.1 s late.
const oomEventWait = time.Second

// OOMKilled reports whether the kernel has killed the process of a container for lack of memory. The process must
// have ended. The result is false if the engine does not answer.
//
// The engine may learn of the exit before its cause, and then leaves State.OOMKilled false. So if SIGKILL has
// ended a container with a memory limit, OOMKilled also waits briefly for the engine's OOM event.
func OOMKilled(ctx context.Context, cli *client.Client, id string) bool {
	c, err := InspectContainer(ctx, cli, id)
	if err != nil {
		return false
	}
	hasLimit := c.HostConfig != nil && c.HostConfig.Memory > 0
	if c.State.OOMKilled || c.State.ExitCode != wire.ExitKilled || !hasLimit {
		return c.State.OOMKilled
	}
	ctx, cancel := context.WithTimeout(ctx, oomEventWait)
	defer cancel()
	ooms, failed := cli.Events(ctx, events.ListOptions{
		Since:   c.State.StartedAt,
		Filters: filters.NewArgs(filters.Arg("container", id), filters.Arg("event", string(events.ActionOOM))),
	})
	select {
	case <-ooms:
		return true
	case <-failed: // also when ctx ends
		return false
	}
}
