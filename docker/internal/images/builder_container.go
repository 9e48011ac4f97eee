package images

import (
	"archive/tar"
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"path"
	"strings"
	"time"

	"github.com/distribution/reference"
	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/client"
	"github.com/docker/docker/pkg/stdcopy"
)

// officialImages is the home of Docker's official images. The variable imageMirrorEnv replaces it.
const (
	officialImages = "docker.io/library"
	imageMirrorEnv = "TORTURE_IMAGE_MIRROR"
)

// A containerBuilder runs the tools of a container. It shares no files with this machine, so the
// engine may be in a virtual machine.
type containerBuilder struct {
	cli *client.Client
	id  string
}

// inContainer calls work with a new container of an official image, such as debian:bookworm-slim.
// reason says why this machine cannot do the work.
func (b *build) inContainer(ctx context.Context, official string, reason error, work func(builder) error) error {
	ref := path.Join(cmp.Or(os.Getenv(imageMirrorEnv), officialImages), official)
	if _, err := reference.ParseNormalizedNamed(ref); err != nil {
		return fmt.Errorf("%s=%s: want the beginning of an image's name, such as %s", imageMirrorEnv, os.Getenv(imageMirrorEnv), officialImages)
	}
	b.say(fmt.Sprintf("%v, so the build runs in a container of %s", reason, ref))
	image, err := b.findOrPull(ctx, ref)
	if err != nil {
		return fmt.Errorf("%w, and the image %s cannot be pulled: %w. Set %s to a mirror of %s, or name an image instead of the recipe",
			reason, ref, err, imageMirrorEnv, officialImages)
	}
	lasting, cancel := outlasting(ctx)
	defer cancel()
	// cat ends with its input, so the engine removes the container even if this process is killed.
	created, err := b.cli.ContainerCreate(lasting, &container.Config{
		Image: image, Entrypoint: []string{"cat"}, AttachStdin: true, OpenStdin: true, StdinOnce: true,
		Env: builderEnv(), Labels: map[string]string{buildLabel: b.name},
	}, &container.HostConfig{AutoRemove: true, NetworkMode: builderNetwork()}, nil, nil, "")
	if err != nil {
		return fmt.Errorf("create a container of %s: %w", ref, err)
	}
	c := containerBuilder{b.cli, created.ID}
	input, err := b.cli.ContainerAttach(lasting, c.id, container.AttachOptions{Stream: true, Stdin: true, Stdout: true})
	if err == nil {
		defer input.Close()
		err = b.cli.ContainerStart(lasting, c.id, container.StartOptions{})
	}
	defer b.cli.ContainerRemove(lasting, c.id, container.RemoveOptions{Force: true, RemoveVolumes: true})
	if err == nil {
		err = c.prepare(ctx)
	}
	if err != nil {
		return fmt.Errorf("start a container of %s: %w", ref, err)
	}
	return work(c)
}

// findOrPull returns the ID of the image ref for the engine's own architecture.
func (b *build) findOrPull(ctx context.Context, ref string) (string, error) {
	platform := "linux/" + b.arch
	if id, err := findFor(ctx, b.cli, ref, platform); id != "" || err != nil {
		return id, err
	}
	return pull(ctx, b.cli, ref, platform, b.say)
}

const containerWorkDir = "/build"

func (containerBuilder) workDir() string { return containerWorkDir }

// prepare gives the container its working directory and this machine's certificates.
func (c containerBuilder) prepare(ctx context.Context) error {
	return c.copyIn(ctx, func(root *rootFS) {
		root.dir(containerWorkDir[1:], 0o755, 0)
		if bundle := hostCertificates(); bundle != nil {
			root.file(certificatesFile[1:], 0o644, bundle)
		}
	})
}

func (c containerBuilder) write(ctx context.Context, files map[string]string) error {
	return c.copyIn(ctx, func(root *rootFS) {
		for name, text := range files {
			entry := path.Join(containerWorkDir[1:], name)
			if strings.HasSuffix(name, "/") {
				root.dir(entry, 0o755, 0)
			} else {
				root.file(entry, 0o644, []byte(text))
			}
		}
	})
}

// copyIn adds the entries that fill writes to the container's file system.
func (c containerBuilder) copyIn(ctx context.Context, fill func(*rootFS)) error {
	var archive bytes.Buffer
	root := emptyRootFS(&archive)
	fill(root)
	if err := root.close(); err != nil {
		return err
	}
	return c.cli.CopyToContainer(ctx, c.id, "/", &archive, container.CopyToContainerOptions{})
}

func (c containerBuilder) read(ctx context.Context, name string) (content []byte, err error) {
	err = c.eachFile(ctx, name, func(file io.Reader) (err error) {
		content, err = io.ReadAll(file)
		return err
	})
	return content, err
}

// eachFile calls visit with the file of that name, or with each file of that directory.
func (c containerBuilder) eachFile(ctx context.Context, name string, visit func(io.Reader) error) error {
	archive, _, err := c.cli.CopyFromContainer(ctx, c.id, path.Join(containerWorkDir, name))
	if err != nil {
		return err
	}
	defer archive.Close()
	for r := tar.NewReader(archive); ; {
		h, err := r.Next()
		if err == io.EOF {
			return nil
		}
		if err == nil && h.Typeflag == tar.TypeReg {
			err = visit(r)
		}
		if err != nil {
			return fmt.Errorf("copy %s out of the build's container: %w", name, err)
		}
	}
}

func (c containerBuilder) run(ctx context.Context, env []string, command ...string) (string, error) {
	var stdout, stderr strings.Builder
	if err := c.exec(ctx, env, command, &stdout, &stderr); err != nil {
		return "", commandError(command, err, stdout.String()+stderr.String())
	}
	return stdout.String(), nil
}

// exec returns an error unless the command exits with 0.
func (c containerBuilder) exec(ctx context.Context, env, command []string, stdout, stderr io.Writer) error {
	created, err := c.cli.ContainerExecCreate(ctx, c.id, container.ExecOptions{
		Cmd: command, Env: env, WorkingDir: containerWorkDir, AttachStdout: true, AttachStderr: true,
	})
	if err != nil {
		return err
	}
	outputs, err := c.cli.ContainerExecAttach(ctx, created.ID, container.ExecAttachOptions{})
	if err != nil {
		return err
	}
	defer outputs.Close()
	defer context.AfterFunc(ctx, outputs.Close)()
	if _, err := stdcopy.StdCopy(stdout, stderr, outputs.Reader); err != nil {
		return err
	}
	for {
		switch state, err := c.cli.ContainerExecInspect(ctx, created.ID); {
		case err != nil:
			return err
		case state.Running: // the outputs may end before the engine has the exit code
			time.Sleep(20 * time.Millisecond)
		case state.ExitCode != 0:
			return fmt.Errorf("exit status %d", state.ExitCode)
		default:
			return nil
		}
	}
}

func (c containerBuilder) unpack(ctx context.Context, dir string, add func(io.Reader) error) error {
	const script = `mkdir unpacked; for p in "$1"/*.deb; do dpkg-deb --fsys-tarfile "$p" >"unpacked/${p##*/}"; done`
	if _, err := c.run(ctx, nil, "sh", "-ec", script, "sh", dir); err != nil {
		return err
	}
	return c.eachFile(ctx, "unpacked", add)
}
