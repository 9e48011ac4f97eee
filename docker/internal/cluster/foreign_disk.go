package cluster

import (
	"archive/tar"
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"strconv"
	"strings"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/mount"
	"github.com/klauspost/compress/zstd"
	"go.uber.org/zap"

	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/histories/store"
)

// DisksDir is the directory in which the agent has the volumes of a foreign node, by number.
const DisksDir = "/disks"

// volumes returns a mount for each data directory of the node.
func (m *ForeignNode) volumes() (all []mount.Mount) {
	for i, dir := range m.Node.Data {
		all = append(all, mount.Mount{Type: mount.TypeVolume, Source: m.cl.Name(m.Name, strconv.Itoa(i)), Target: dir, VolumeOptions: m.cl.Storage.memoryVolume("mode=0777")})
	}
	return all
}

// equipAgent mounts the volumes in the agent's container too, which keeps their content while the
// node is down. It also adds the node's settings for the network.
func (m *ForeignNode) equipAgent(ctx context.Context, host *container.HostConfig) error {
	if err := applySettings(&m.Settings, m.Node); err != nil {
		return m.Errorf("%w", err)
	}
	engine.MoveNetworkSettings(&m.Settings, host)
	err := m.cl.fences.pinNames(ctx, m.Node.Role, host)
	if err != nil {
		return m.Errorf("%w", err)
	}
	for i, v := range m.volumes() {
		v.Target = path.Join(DisksDir, strconv.Itoa(i))
		host.Mounts = append(host.Mounts, v)
	}
	m.cl.supervisor.Equip(m, host)
	if m.cl.Config.Foreign.Writeback == "" || len(m.Node.Data) == 0 {
		return nil
	}
	return m.equipForPower(ctx, host)
}

// saveDisk writes the data directories to one archive, since they have folders, links and owners.
func (m *ForeignNode) saveDisk(ctx context.Context) (err error) {
	if len(m.Node.Data) == 0 {
		return nil
	}
	f, err := m.open(store.DiskName)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	var content io.ReadCloser
	if err := Retry(ctx, func() (err error) {
		content, _, err = m.cl.Engine.CopyFromContainer(ctx, m.AgentID, DisksDir)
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

// copyDisks copies the entries of DisksDir, and gives them the paths that they have for the
// node. It leaves out files that would exceed diskMax.
func (m *ForeignNode) copyDisks(to *tar.Writer, from *tar.Reader) error {
	rename := func(name string) string {
		for i, dir := range m.Node.Data {
			if rest, ok := strings.CutPrefix("/"+name, fmt.Sprintf("%s/%d/", DisksDir, i)); ok {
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
			m.cl.Log.Warn("a file is not saved, because the node's disk is too large", zap.String("node", m.Name), zap.String("file", h.Name))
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
