package docker

import (
	"archive/tar"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/mount"
	"github.com/klauspost/compress/zstd"
	"go.uber.org/zap"

	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/system"
)

// disksDir is the directory in which the agent has the volumes of a foreign node, by number.
const disksDir = "/disks"

// memoryVolume returns the options of a volume in memory. Syncs on a disk that all nodes share
// would make the speed of runs vary tenfold.
func (m *foreign) memoryVolume(options string) *mount.VolumeOptions {
	return &mount.VolumeOptions{
		Labels:       engine.Labels(m.w.cfg.RunID),
		DriverConfig: &mount.Driver{Name: "local", Options: map[string]string{"type": "tmpfs", "device": "tmpfs", "o": options}},
	}
}

// volumes returns a mount for each data directory of the node.
func (m *foreign) volumes() (all []mount.Mount) {
	for i, dir := range m.node.Data {
		all = append(all, mount.Mount{Type: mount.TypeVolume, Source: m.w.name(m.name, strconv.Itoa(i)), Target: dir, VolumeOptions: m.memoryVolume("mode=0777")})
	}
	return all
}

func (m *foreign) scratch() map[string]string {
	dirs := map[string]string{}
	for _, dir := range m.node.Scratch {
		dirs[dir] = "mode=1777"
	}
	return dirs
}

// equipAgent mounts the volumes in the agent's container too, which keeps their content while the
// node is down.
func (m *foreign) equipAgent(ctx context.Context, host *container.HostConfig) error {
	for i, v := range m.volumes() {
		v.Target = path.Join(disksDir, strconv.Itoa(i))
		host.Mounts = append(host.Mounts, v)
	}
	if m.w.cfg.Foreign.Writeback == "" || len(m.node.Data) == 0 {
		return nil
	}
	return m.equipForPower(ctx, host)
}

// prepareDisks fills the volumes, and returns the mounts for the node's container. The engine
// copies an image's content and owner into a volume when it creates a container. So one is
// created that never runs.
func (m *foreign) prepareDisks(ctx context.Context) ([]mount.Mount, error) {
	if len(m.node.Data) == 0 {
		return nil, nil
	}
	w, config, name := m.w, m.config(), m.w.name(m.name, "disks")
	config.Labels = engine.Labels(w.cfg.RunID)
	creating, done := uncancelled(ctx)
	defer done()
	created, err := w.cli.ContainerCreate(creating, config, &container.HostConfig{NetworkMode: "none", Mounts: m.volumes(), Tmpfs: m.scratch()}, nil, nil, name)
	if w.noteUnconfirmed(name, err); err != nil {
		return nil, m.errorf("create: %w", err)
	}
	if err := errors.Join(m.copyFiles(ctx, created.ID, true), engine.RemoveContainer(ctx, w.cli, created.ID)); err != nil {
		return nil, err
	}
	if m.mounts == "" {
		return m.volumes(), nil
	}
	return m.mountVolatile(ctx)
}

// copyFiles copies the node's files into a container: those inside its data directories if data
// is true, else the others.
func (m *foreign) copyFiles(ctx context.Context, id string, data bool) error {
	files := slices.Clone(m.node.Files)
	for _, dir := range m.node.Scratch { // at a restart, a tmpfs takes the mode of the directory below it
		files = append(files, system.File{Path: path.Clean(dir) + "/", Mode: 0o1777})
	}
	files = slices.DeleteFunc(files, func(f system.File) bool { return f.Inside(m.node.Data) != data })
	if len(files) == 0 {
		return nil
	}
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	for _, f := range files {
		h := &tar.Header{Typeflag: tar.TypeReg, Name: f.Path[1:], Mode: int64(cmp.Or(f.Mode, 0o644)), Size: int64(len(f.Content)), ModTime: m.w.base}
		if strings.HasSuffix(f.Path, "/") {
			h.Typeflag, h.Mode = tar.TypeDir, int64(cmp.Or(f.Mode, 0o755))
		}
		err := w.WriteHeader(h)
		if err == nil {
			_, err = io.WriteString(w, string(f.Content))
		}
		if err != nil {
			return m.errorf("file %s: %w", f.Path, err)
		}
	}
	if err := errors.Join(w.Close(), m.w.cli.CopyToContainer(ctx, id, "/", &archive, container.CopyToContainerOptions{})); err != nil {
		return m.errorf("copy files into the container: %w", err)
	}
	return nil
}

// saveDisk writes the data directories to one archive, since they have folders, links and owners.
func (m *foreign) saveDisk(ctx context.Context) (err error) {
	if len(m.node.Data) == 0 {
		return nil
	}
	f, err := m.open(store.DiskName)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	var content io.ReadCloser
	if err := retry(ctx, func() (err error) {
		content, _, err = m.w.cli.CopyFromContainer(ctx, m.agentID, disksDir)
		return err
	}); err != nil {
		return fmt.Errorf("save the node's disk: %w", err)
	}
	defer content.Close()
	packed, err := zstd.NewWriter(f, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1))
	if err != nil {
		return err
	}
	archive := tar.NewWriter(packed)
	return errors.Join(m.copyDisks(archive, tar.NewReader(content)), archive.Close(), packed.Close())
}

// copyDisks copies the entries of disksDir, and gives them the paths that they have for the
// node. It leaves out files that would exceed diskMax.
func (m *foreign) copyDisks(to *tar.Writer, from *tar.Reader) error {
	rename := func(name string) string {
		for i, dir := range m.node.Data {
			if rest, ok := strings.CutPrefix("/"+name, fmt.Sprintf("%s/%d/", disksDir, i)); ok {
				return path.Join(dir[1:], rest)
			}
		}
		return ""
	}
	for room := diskMax; ; {
		h, err := from.Next()
		if err == io.EOF {
			return nil
		} else if err != nil {
			return err
		}
		if h.Name = rename(h.Name); h.Name == "" {
			continue
		}
		if h.Size > room {
			m.w.log.Warn("a file is not saved, because the node's disk is too large", zap.String("node", m.name), zap.String("file", h.Name))
			continue
		}
		if h.Typeflag == tar.TypeLink {
			h.Linkname = rename(h.Linkname)
		}
		room, h.Format = room-h.Size, tar.FormatPAX
		if err := to.WriteHeader(h); err != nil {
			return err
		}
		if _, err := io.Copy(to, from); err != nil {
			return err
		}
	}
}
