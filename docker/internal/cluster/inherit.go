package cluster

import (
	"archive/tar"
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"github.com/docker/docker/api/types/container"

	"github.com/torture-harness/torture/system"
)

// Inherit waits for the containers from which n gets files, and returns n prepared for planFiles. Inherited
// files have become Files. Inherits keeps only the directories, each of which lies in a volume.
//
// A job must have ended, unless n starts when the job is ready: such a job may wait for n.
func (cs *Companions) Inherit(ctx context.Context, n system.Node) (system.Node, error) {
	if err := cs.awaitEarlierUsers(ctx, n); err != nil {
		return n, err
	}
	var files []system.File
	var dirs []system.Inheritance
	for _, h := range n.Inherits {
		early := awaitsReady(n, h.Job)
		if err := cs.awaitDependencies(ctx, []system.Dependency{{Node: h.Job, Ready: early, Done: !early}}); err != nil {
			return n, err
		}
		f, err := cs.readTop(ctx, h)
		if err != nil {
			return n, fmt.Errorf("read %s of the job %s: %w", h.From, h.Job, err)
		}
		if strings.HasSuffix(f.Path, "/") {
			dirs, f.Hides = append(dirs, h), !f.Inside(n.Data)
		}
		files = append(files, f)
	}
	n.Files, n.Inherits = slices.Concat(files, n.Files), dirs
	return n, nil
}

// readTop returns h.From under the path h.To: a file, or a directory without its content.
func (cs *Companions) readTop(ctx context.Context, h system.Inheritance) (f system.File, err error) {
	content, _, err := cs.cl.Engine.CopyFromContainer(ctx, cs.named(h.Job).id, h.From)
	if err != nil {
		return f, err
	}
	defer content.Close()
	archive := tar.NewReader(content)
	top, err := archive.Next()
	if err != nil {
		return f, err
	}
	f = system.File{Path: path.Clean(h.To), Mode: uint32(top.Mode & 0o7777), UID: uint32(top.Uid), GID: uint32(top.Gid)}
	switch top.Typeflag {
	case tar.TypeDir:
		f.Path += "/"
	case tar.TypeReg:
		var text []byte
		text, err = io.ReadAll(archive)
		f.Content = system.Bytes(text)
	default:
		err = errors.New("want a file or a directory")
	}
	return f, err
}

// copyInherited copies directories of jobs into a container, with owners and links. It streams them,
// since a job may have formatted a large data file.
func (cs *Companions) copyInherited(ctx context.Context, id string, dirs []system.Inheritance) error {
	roots, err := cs.cl.Storage.copyRoots(ctx, id)
	if err != nil {
		return err
	}
	for _, h := range dirs {
		root := rootOf(roots, h.To)
		content, _, err := cs.cl.Engine.CopyFromContainer(ctx, cs.named(h.Job).id, h.From)
		if err == nil {
			moved, to := io.Pipe()
			go func() {
				to.CloseWithError(moveArchive(tar.NewWriter(to), tar.NewReader(content), relativeTo(root, h.To)))
			}()
			err = cs.cl.Engine.CopyToContainer(ctx, id, root, moved, container.CopyToContainerOptions{})
			moved.Close()
			content.Close()
		}
		if err != nil {
			return fmt.Errorf("copy %s of the job %s to %s: %w", h.From, h.Job, h.To, err)
		}
	}
	return nil
}

// moveArchive copies the content of one directory from its archive, and moves it to the relative path dir.
func moveArchive(to *tar.Writer, from *tar.Reader, dir string) error {
	top, err := from.Next() // the directory itself; Podman calls a volume "/"
	if err != nil {
		return err
	}
	prefix := strings.TrimSuffix(top.Name, "/") + "/"
	move := func(name string) string { return path.Join(dir, strings.TrimPrefix(name, prefix)) }
	for {
		h, err := from.Next()
		if err == io.EOF {
			return to.Close()
		} else if err != nil {
			return err
		}
		h.Name, h.Format = move(h.Name), tar.FormatPAX
		if h.Typeflag == tar.TypeLink {
			h.Linkname = move(h.Linkname)
		}
		if err := to.WriteHeader(h); err != nil {
			return err
		}
		if _, err := io.Copy(to, from); err != nil {
			return err
		}
	}
}
