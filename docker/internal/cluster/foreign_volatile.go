package cluster

import (
	"context"
	"path"
	"slices"
	"strconv"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/mount"

	"github.com/torture-harness/torture/docker/internal/agent"
)

// mountsDir is the directory in which the agent mounts volatile disks. These mounts propagate
// to the engine's machine, from where the node's container binds them.
const mountsDir = "/mounts"

// powerNeeds follows the errors of an engine that cannot provide volatile disks.
const powerNeeds = "The faults power and disk, and --trigger disk and --sync-time, need /dev/fuse, the capability SYS_ADMIN and shared mounts, which rootless engines and Docker Desktop may lack. Leave them out there"

// A VolatileError is the error of a step that needs the engine's support for volatile disks.
type VolatileError struct{ cause error }

func (e VolatileError) Error() string { return e.cause.Error() + ". " + powerNeeds }
func (e VolatileError) Unwrap() error { return e.cause }

// equipForPower lets the agent mount file systems that the node sees.
func (m *ForeignNode) equipForPower(ctx context.Context, host *container.HostConfig) error {
	v, err := m.cl.Storage.createVolume(ctx, m.cl.Name(m.Name, "mounts"), m.cl.Storage.memoryVolume("shared"))
	if err != nil {
		return m.Errorf("%w", err)
	}
	m.mounts = v.Mountpoint
	host.Mounts = append(host.Mounts,
		mount.Mount{Type: mount.TypeVolume, Source: v.Name, Target: "/held"}, // the engine mounts only volumes in use
		mount.Mount{Type: mount.TypeBind, Source: m.mounts, Target: mountsDir, BindOptions: &mount.BindOptions{Propagation: mount.PropagationRShared}})
	host.Devices = []container.DeviceMapping{{PathOnHost: "/dev/fuse", PathInContainer: "/dev/fuse", CgroupPermissions: "rw"}}
	host.CapAdd = append(host.CapAdd, "SYS_ADMIN", "DAC_OVERRIDE", "FOWNER", "CHOWN", "FSETID")
	host.SecurityOpt = append(host.SecurityOpt, "apparmor=unconfined") // the default profile forbids mounting
	return nil
}

// MountVolatile has the agent put a volatile disk over each volume, and returns the mounts for
// the node's container.
func (m *ForeignNode) MountVolatile(ctx context.Context) (all []mount.Mount, err error) {
	f := m.cl.Config.Foreign
	for i, dir := range m.Node.Data {
		n := strconv.Itoa(i)
		seed := f.Seed ^ uint64(slices.Index(m.cl.Config.Nodes, m.Name))<<48 ^ uint64(i)<<56
		disk := agent.Mount{Backing: path.Join(DisksDir, n), At: path.Join(mountsDir, n), Writeback: f.Writeback, Seed: seed, SyncTime: f.SyncTime}
		if _, err := m.Link.Ask(ctx, agent.Request{Mount: &disk}); err != nil {
			return nil, m.Errorf("mount a disk for %s: %w", dir, VolatileError{err})
		}
		all = append(all, mount.Mount{Type: mount.TypeBind, Source: path.Join(m.mounts, n), Target: dir})
	}
	return all, nil
}
