package cluster

import (
	"archive/tar"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/mount"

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

// createPlain creates a container without an agent, which no fault can strike. It has the networks,
// names, settings, directories and files of n. Its data directories keep their content after its end.
// name is the engine's name of the container. createPlain completes config and host.
func (cl *Cluster) createPlain(ctx context.Context, name string, n system.Node, config *container.Config, host *container.HostConfig) (id string, err error) {
	if err := applySettings(host, n); err != nil {
		return "", err
	}
	var data []mount.Mount
	for i, dir := range n.Data {
		data = append(data, cl.Storage.diskVolume(name+"-"+strconv.Itoa(i), dir))
	}
	f := cl.Storage.planFiles(name, n, data, host)
	if err := f.fillVolumes(ctx, func(id string) error { return cl.Storage.openToAll(ctx, id, n.Data) }); err != nil {
		return "", err
	}
	host.Mounts = slices.Concat(data, host.Mounts)
	config.Hostname = n.Names()[0]
	created, err := cl.Networks.createConnected(ctx, name, config, host, engine.Attachments(cl.System(), n), n.Names())
	if err != nil {
		return "", fmt.Errorf("create: %w", err)
	}
	if err := cl.checkWarnings(n.Name, created.Warnings); err != nil {
		return "", err
	}
	return created.ID, f.fillRoot(ctx, created.ID)
}

// openToAll lets every user write to those directories of a container that have the owner and the mode
// of a new volume.
func (st *Storage) openToAll(ctx context.Context, id string, dirs []string) error {
	var opened []system.File
	for _, dir := range dirs {
		content, _, err := st.cl.Engine.CopyFromContainer(ctx, id, dir)
		if err != nil {
			return fmt.Errorf("read %s: %w", dir, err)
		}
		h, err := tar.NewReader(content).Next()
		content.Close()
		if err != nil {
			return fmt.Errorf("read %s: %w", dir, err)
		}
		if h.Uid == 0 && h.Mode&0o777 == 0o755 {
			opened = append(opened, system.File{Path: dir + "/", Mode: 0o777})
		}
	}
	return st.CopyFiles(ctx, id, opened)
}
