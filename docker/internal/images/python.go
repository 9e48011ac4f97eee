package images

import (
	"context"
	"fmt"
	"io"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/image"
)

// buildLabel marks the container of a build. Its value is the name of the image.
const buildLabel = "torture.build"

// compilePython returns the command that compiles Python's library to bytecode, or nil if root
// has no Python. Without bytecode, each start of a node compiles its imports for seconds. Like
// Debian's scripts, the command tolerates files that do not compile.
func compilePython(root *rootFS) []string {
	if !root.names["usr/bin/python3"] {
		return nil
	}
	const script = "import compileall, sys\nfor d in sys.argv[1:]: compileall.compile_dir(d, quiet=2)"
	return append([]string{"python3", "-c", script}, root.glob("usr/lib/python3*")...)
}

// importAfter runs a command on the files of an archive, in a container without a network. It
// imports the resulting files. A commit would keep the command as that of the image.
func (b *build) importAfter(ctx context.Context, archive io.Reader, command []string) (string, error) {
	lasting, cancel := outlasting(ctx)
	defer cancel()
	draft, err := b.importAs(lasting, archive, "")
	if err != nil {
		return "", err
	}
	defer b.cli.ImageRemove(lasting, draft, image.RemoveOptions{}) // on failure, List has the draft
	c, err := b.cli.ContainerCreate(lasting,
		&container.Config{Image: draft, Cmd: command, Tty: true, Labels: map[string]string{buildLabel: b.name}},
		&container.HostConfig{NetworkMode: "none", CapDrop: []string{"ALL"}}, nil, nil, "")
	if err != nil {
		return "", err
	}
	defer b.cli.ContainerRemove(lasting, c.ID, container.RemoveOptions{Force: true})
	if err := b.cli.ContainerStart(lasting, c.ID, container.StartOptions{}); err != nil {
		return "", err
	}
	if err := b.await(ctx, c.ID); err != nil {
		return "", fmt.Errorf("run %s in the image: %w", command[0], err)
	}
	files, err := b.cli.ContainerExport(ctx, c.ID)
	if err != nil {
		return "", err
	}
	defer files.Close()
	return b.importAs(ctx, files, b.name)
}

// await waits for the end of a container with a terminal. If it fails, the error has its output.
func (b *build) await(ctx context.Context, id string) error {
	ended, failed := b.cli.ContainerWait(ctx, id, container.WaitConditionNotRunning)
	select {
	case err := <-failed:
		return err
	case end := <-ended:
		if end.StatusCode == 0 {
			return nil
		}
		var text []byte
		if logs, err := b.cli.ContainerLogs(ctx, id, container.LogsOptions{ShowStdout: true}); err == nil {
			defer logs.Close()
			text, _ = io.ReadAll(logs)
		}
		return fmt.Errorf("exit status %d:\n%s", end.StatusCode, lastLines(string(text)))
	}
}
