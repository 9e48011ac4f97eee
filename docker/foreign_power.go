package docker

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strconv"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/mount"
	"github.com/docker/docker/api/types/volume"

	"github.com/torture-harness/torture/docker/agent"
	"github.com/torture-harness/torture/nemesis"
)

// mountsDir is the directory in which the agent mounts volatile disks. These mounts propagate
// to the engine's machine, from where the node's container binds them.
const mountsDir = "/mounts"

// powerNeeds follows the errors of an engine that cannot provide volatile disks.
const powerNeeds = "The faults power and disk, and --trigger disk, need /dev/fuse, the capability SYS_ADMIN and shared mounts, which rootless engines and Docker Desktop may lack. Leave them out there"

// equipForPower lets the agent mount file systems that the node sees.
func (m *foreign) equipForPower(ctx context.Context, host *container.HostConfig) error {
	ctx, done := uncancelled(ctx)
	defer done()
	o := m.w.memoryVolume("shared")
	v, err := m.w.cli.VolumeCreate(ctx, volume.CreateOptions{Name: m.w.name(m.name, "mounts"), Driver: o.DriverConfig.Name, DriverOpts: o.DriverConfig.Options, Labels: o.Labels})
	if err != nil {
		return m.errorf("create a volume: %w", err)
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

// mountVolatile has the agent put a volatile disk over each volume, and returns the mounts for
// the node's container.
func (m *foreign) mountVolatile(ctx context.Context) (all []mount.Mount, err error) {
	f := m.w.cfg.Foreign
	for i, dir := range m.node.Data {
		n := strconv.Itoa(i)
		seed := f.Seed ^ uint64(slices.Index(m.w.cfg.Nodes, m.name))<<48 ^ uint64(i)<<56
		disk := agent.Mount{Backing: path.Join(disksDir, n), At: path.Join(mountsDir, n), Writeback: f.Writeback, Seed: seed}
		if _, err := m.link.ask(ctx, agent.Request{Mount: &disk}); err != nil {
			return nil, m.errorf("mount a disk for %s: %w. %s", dir, err, powerNeeds)
		}
		all = append(all, mount.Mount{Type: mount.TypeBind, Source: path.Join(m.mounts, n), Target: dir})
	}
	return all, nil
}

// syncDisks makes all writes so far durable. Scripts that set a node up rarely sync, and a real
// machine would have written their files long before a power loss. Later writes are counted.
func (m *foreign) syncDisks(ctx context.Context) error {
	if _, err := m.link.ask(ctx, agent.Request{Sync: true}); err != nil {
		return m.errorf("sync the disks: %w", err)
	}
	if err := m.countWrites(ctx, m.currentLife()); err != nil {
		return m.errorf("count the writes to the disks: %w", err)
	}
	return nil
}

func (m *foreign) losePower(ctx context.Context) error {
	if m.w.cfg.Foreign.Writeback == "" {
		return m.errorf("power: the cluster was started without volatile disks")
	}
	if s := m.now(); s == running || s == paused {
		if err := m.kill(ctx, "power"); err != nil {
			return err
		}
	}
	r, err := m.link.ask(ctx, agent.Request{Power: true})
	if err != nil {
		return m.errorf("power: %w", err)
	}
	m.lost.Store(r.Lost)
	further, err := resultOf(r)
	m.lostNames.Store(&further.Names)
	return err
}

// addLostNames adds to e the changes of directories that the node's last power loss has undone.
func (m *foreign) addLostNames(e *nemesis.Evidence) {
	disks := m.lostNames.Load()
	if disks == nil {
		return
	}
	for i, names := range *disks {
		e.LostNames += names.Count
		for _, n := range names.Some {
			change := "replacement"
			if !n.Back {
				change = "creation"
			} else if !n.Gone {
				change = "removal"
			}
			e.Names = append(e.Names, nemesis.LostName{Node: m.name, Path: path.Join(m.node.Data[i], n.Path), Change: change})
		}
	}
}

// checkUnsynced needs only an answer of the disk after a cure, since the new process writes again.
func (m *foreign) checkUnsynced(ctx context.Context, inForce bool) nemesis.Check {
	c := nemesis.Check{Node: m.name, Want: "what was not synced is lost"}
	r, err := m.link.ask(ctx, agent.Request{Disk: true})
	switch {
	case err != nil:
		c.Got = err.Error()
	case inForce && r.Disk.Unsynced > 0:
		c.Got = fmt.Sprintf("%d unsynced bytes are left", r.Disk.Unsynced)
	default:
		c.Got, c.OK = fmt.Sprintf("%d bytes lost", m.lost.Load()), true
	}
	return c
}
