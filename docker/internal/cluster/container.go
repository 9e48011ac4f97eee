package cluster

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/mount"
	"github.com/docker/docker/api/types/network"
	"go.uber.org/zap"

	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/system"
)

// containerConfig returns the process of a foreign system's container. nodes are the names of all nodes.
func containerConfig(n system.Node, nodes []string) *container.Config {
	c := &container.Config{
		Image: n.Image.ID, Entrypoint: n.Entrypoint, Cmd: n.Command, User: n.User, WorkingDir: n.WorkingDir,
		Env:         slices.Concat([]string{"TORTURE_NODE=" + n.Name, "TORTURE_NODES=" + strings.Join(nodes, ",")}, n.Env),
		Healthcheck: &container.HealthConfig{Test: []string{"NONE"}},
	}
	if n.Entrypoint != nil && len(n.Entrypoint) == 0 {
		c.Entrypoint = []string{""} // the engine's way to remove that of the image
	}
	return c
}

// applySettings adds the engine's settings for the container of n to host, without networks and mounts.
// By default the container has the engine's usual capabilities: many images start as root, give their
// data away and step down.
func applySettings(host *container.HostConfig, n system.Node) error {
	host.Init = &n.Init
	return engine.ApplySettings(host, n.Engine)
}

// planPlain fills the volumes of a container for createPlain, and returns its blueprint. The container has the settings,
// directories and files of n. Its data directories keep their content after its end. The names of its volumes begin with name.
func (cl *Cluster) planPlain(ctx context.Context, name string, n system.Node, log container.LogConfig) (blueprint, error) {
	host := &container.HostConfig{LogConfig: log}
	if err := applySettings(host, n); err != nil {
		return blueprint{}, err
	}
	var data []mount.Mount
	for i, dir := range n.Data {
		data = append(data, cl.Storage.diskVolume(name+"-"+strconv.Itoa(i), dir))
	}
	f := cl.Storage.planFiles(name, n, data, host)
	if err := f.fillVolumes(ctx, func(id string) error { return cl.Storage.openToAll(ctx, id, n.Data) }); err != nil {
		return blueprint{}, err
	}
	host.Mounts = slices.Concat(data, host.Mounts)
	return f.blueprint(), nil
}

// createPlain creates a container that no fault can strike. The settings of b must be a result of createSidecar.
// name is the engine's name of the container. createPlain completes config.
func (cl *Cluster) createPlain(ctx context.Context, name string, b blueprint, config *container.Config) (id string, err error) {
	n := b.node
	if cl.Podman { // Docker copies the sidecar's host name, and refuses another one
		config.Hostname = n.Names()[0]
	}
	created, err := cl.CreateContainer(ctx, name, config, &b.host, nil)
	if err != nil {
		return "", fmt.Errorf("create: %w", err)
	}
	if err := cl.checkWarnings(n.Name, created.Warnings); err != nil {
		return "", err
	}
	return created.ID, cl.Storage.CopyFiles(ctx, created.ID, b.rootFiles)
}

// CreateContainer creates a container and its volumes. Close removes them if they have the run's labels,
// even if ctx ends during the request. endpoints may be nil. CreateContainer may change config and host.
func (cl *Cluster) CreateContainer(ctx context.Context, name string, config *container.Config, host *container.HostConfig, endpoints *network.NetworkingConfig) (container.CreateResponse, error) {
	if cl.Podman {
		if err := cl.adaptToPodman(ctx, config, host); err != nil {
			return container.CreateResponse{}, err
		}
	}
	ctx, done := Uncancelled(ctx)
	defer done()
	created, err := cl.Engine.ContainerCreate(ctx, config, host, endpoints, nil, name)
	cl.noteUnconfirmed(name, err)
	return created, err
}

// Uncancelled returns a context for a request that creates an object on the Docker
// engine. Cancelling ctx does not cancel such a request: the engine might still carry it
// out, and nobody would remove the object. The deadline is that of ctx, but at most
// engine.TimeoutMax from now. If ctx has already ended, so has the result.
func Uncancelled(ctx context.Context) (context.Context, context.CancelFunc) {
	until := time.Now().Add(engine.TimeoutMax)
	if limit, ok := ctx.Deadline(); ok && limit.Before(until) {
		until = limit
	}
	made, cancel := context.WithDeadline(context.WithoutCancel(ctx), until)
	if ctx.Err() != nil {
		cancel() // no new request may begin
	}
	return made, cancel
}

// Confined returns the settings of a container without capabilities, and with a read-only file
// system.
func Confined() *container.HostConfig {
	return &container.HostConfig{CapDrop: []string{"ALL"}, ReadonlyRootfs: true, SecurityOpt: []string{"no-new-privileges"}}
}

// checkWarnings returns an error if the Docker engine warns that it does not enforce a
// limit, such as Config.CPUs. Without that limit, the run would measure something else.
// Other warnings are logged. name is that of the node.
func (cl *Cluster) checkWarnings(name string, warnings []string) error {
	for _, warning := range warnings {
		if discardsLimit(warning) {
			return fmt.Errorf("node %s: the docker engine at %s does not enforce a limit: %q. Omit --cpus or the declared limit, or delegate its controller to a rootless engine", name, cl.info.Host, warning)
		}
		cl.Log.Warn("the docker engine warns", zap.String("node", name), zap.String("warning", warning))
	}
	return nil
}

// discardsLimit reports whether the Docker engine's warning says that it ignores a limit.
// Engines also warn about ignored settings of other kinds.
func discardsLimit(warning string) bool {
	w := strings.ToLower(warning)
	limits := []string{"limit", "quota", "period", "cpuset", "shares"}
	return strings.Contains(w, "discarded") && slices.ContainsFunc(limits, func(l string) bool { return strings.Contains(w, l) })
}
