package docker

import (
	"context"
	"fmt"
	"io"

	cerrdefs "github.com/containerd/errdefs"
	"github.com/docker/docker/api/types/container"

	"github.com/torture-harness/torture/docker/internal/engine"
)

// openLifeline creates the image with the given files, and starts the run's lifeline from
// it. Another run may remove the image before the lifeline's container exists. Then
// openLifeline creates the image again.
func (w *World) openLifeline(ctx context.Context, files []engine.File) error {
	var id string
	err := error(nil)
	for range attempts {
		if w.image, err = engine.EnsureImage(ctx, w.cli, files, w.log); err != nil {
			return err
		}
		if id, err = w.createLifeline(ctx); !cerrdefs.IsNotFound(err) {
			break
		}
	}
	if err != nil {
		return fmt.Errorf("create the container that marks the run as active: %w", err)
	}
	conn, err := engine.Attach(ctx, w.cli, id, true)
	if err != nil {
		return fmt.Errorf("attach to the container that marks the run as active: %w", err)
	}
	w.logs.Go(func() {
		defer conn.Close()
		defer context.AfterFunc(w.logsContext, conn.Close)()
		_, _ = io.Copy(io.Discard, conn.Reader)
	})
	if err := w.cli.ContainerStart(ctx, id, container.StartOptions{}); err != nil {
		return fmt.Errorf("start the container that marks the run as active: %w", err)
	}
	return nil
}

// createLifeline creates the lifeline's container. It runs an agent, which gets no
// requests and ends when its input is closed.
func (w *World) createLifeline(ctx context.Context) (id string, err error) {
	ctx, cancel := uncancelled(ctx)
	defer cancel()
	created, err := w.cli.ContainerCreate(ctx, &container.Config{
		Image: w.image, Cmd: agentCommand(), User: fmt.Sprintf("%d:%d", engine.NodeUser, engine.NodeUser),
		OpenStdin: true, StdinOnce: true, AttachStdin: true, AttachStdout: true, AttachStderr: true, Labels: w.labels(engine.RoleLifeline),
	}, &container.HostConfig{
		NetworkMode: "none", CapDrop: []string{"ALL"}, ReadonlyRootfs: true, SecurityOpt: []string{"no-new-privileges"},
		LogConfig: container.LogConfig{Type: "none"},
	}, nil, nil, w.name(engine.RoleLifeline))
	w.noteUnconfirmed(w.name(engine.RoleLifeline), err)
	return created.ID, err
}
