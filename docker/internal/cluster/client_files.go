package cluster

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"

	cerrdefs "github.com/containerd/errdefs"

	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/internal/base/shell"
	"github.com/torture-harness/torture/system"
)

// clientFilesMax limits the size of all files that the clients' container gets, in bytes.
const clientFilesMax = 512 << 20

// programFiles returns the files for the container with that ID which the client's command names.
func (h *clientHost) programFiles(ctx context.Context, id string) ([]system.File, error) {
	c, err := engine.InspectContainer(ctx, h.cl.Engine, id)
	if err != nil {
		return nil, err
	}
	return namedFiles(h.program, path.Join("/", c.Config.WorkingDir), func(name string) bool {
		_, err := h.cl.Engine.ContainerStatPath(ctx, id, name)
		return cerrdefs.IsNotFound(err)
	})
}

// namedFiles returns what the command of p names, for a container with the working directory workDir.
// Files and directories below p.Dir replace those of the image. Any other file is taken only if the
// container lacks it, since /bin/sh means the image's shell.
func namedFiles(p system.Program, workDir string, lacks func(path string) bool) (files []system.File, err error) {
	room := int64(clientFilesMax)
	add := func(from, to string) error {
		info, err := os.Stat(from)
		if err != nil || !info.Mode().IsRegular() {
			return nil // a directory, or a link that leads nowhere
		}
		if room -= info.Size(); room < 0 {
			return fmt.Errorf("with %s, the files that --client names exceed %d MiB. Put them into the image", from, clientFilesMax>>20)
		}
		content, err := os.ReadFile(from)
		files = append(files, system.File{Path: to, Mode: 0o755, Content: system.Bytes(content)}) // for any user; Windows has no bit for executables
		return err
	}
	for _, name := range shell.PathsIn(p.Command) {
		from, to := filepath.Join(p.Dir, name), path.Join(workDir, name)
		if path.IsAbs(name) {
			from, to = name, name
		}
		switch info, missing := os.Stat(from); {
		case missing != nil:
		case info.IsDir() && filepath.IsLocal(name):
			err = fs.WalkDir(os.DirFS(from), ".", func(below string, _ fs.DirEntry, err error) error {
				if err != nil {
					return err
				}
				return add(filepath.Join(from, below), path.Join(to, below))
			})
		case filepath.IsLocal(name) || lacks(to):
			err = add(from, to)
		}
		if err != nil {
			return nil, err
		}
	}
	return files, nil
}
