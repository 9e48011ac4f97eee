package cluster

import (
	"context"
	"fmt"
	"hash/fnv"

	"github.com/docker/docker/api/types/mount"

	"github.com/torture-harness/torture/system"
)

// sharedVolume returns the writable mount of v. It lies on the engine's disk, since a volume in memory
// loses its files while no container with it runs.
func (st *Storage) sharedVolume(v system.SharedVolume) mount.Mount {
	h := fnv.New64a() // the name may have any characters
	h.Write([]byte(v.Name))
	return st.diskVolume(st.cl.Name("shared", fmt.Sprintf("%x", h.Sum64())), v.Path)
}

// addShared adds the shared volumes of the plan's node.
func (f *filePlan) addShared() {
	for _, v := range f.node.Shared {
		m := f.cl.Storage.sharedVolume(v)
		f.volumes = append(f.volumes, m)
		f.shared = append(f.shared, v.Path)
		m.ReadOnly = v.ReadOnly
		f.host.Mounts = append(f.host.Mounts, m)
	}
}

// awaitEarlierUsers delays the creation of a container with shared volumes until its dependencies have
// started. The first image with files at the path of a volume fills it, so the order must be that of docker compose.
func (cs *Companions) awaitEarlierUsers(ctx context.Context, n system.Node) error {
	if len(n.Shared) == 0 {
		return nil
	}
	var started []system.Dependency
	for _, d := range n.After {
		started = append(started, system.Dependency{Node: d.Node})
	}
	return cs.awaitDependencies(ctx, started)
}
