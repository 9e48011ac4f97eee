package cluster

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
	"sync"
	"time"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/mount"
	"github.com/docker/docker/api/types/volume"

	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/internal/blackbox/fileowner"
	"github.com/torture-harness/torture/system"
)

// rootFilesDir is the directory of the temporary container with the single files of a read-only root.
const rootFilesDir = "/.torture"

// Storage makes the volumes of a foreign system's containers, and copies files into them.
type Storage struct {
	cl      *Cluster
	sharing sync.Mutex // held while shared volumes are filled, since the engine's concurrent copies into one would fail
}

// A filePlan says how the declared files get into a container of a foreign system.
//
// Volumes are filled through a temporary container that never runs. The engine copies an image's
// content and owner into a volume when it creates a container, and it copies no file into a container
// with a read-only root.
type filePlan struct {
	cl        *Cluster
	name      string // of the container on the engine
	node      system.Node
	host      *container.HostConfig
	volumes   []mount.Mount // of the temporary container
	inVolumes []system.File
	inRoot    []system.File // in the container's root file system
	shared    []string      // directories of the shared volumes
	copies    []string      // names of the volumes that replace mounted directories
}

// planFiles returns the plan for the files of n, and adds the mounts for them and for n.Scratch to host. data are
// the volumes of n.Data, which the caller mounts; planFiles changes their options.
func (st *Storage) planFiles(name string, n system.Node, data []mount.Mount, host *container.HostConfig) *filePlan {
	f := &filePlan{cl: st.cl, name: name, node: n, host: host, volumes: slices.Clone(data)}
	f.addShared()
	dirs := slices.Concat(n.Data, f.shared)
	for _, file := range n.Files {
		// A read-only root needs a volume for any directory.
		ownVolume := file.Hides || host.ReadonlyRootfs && !file.Inside(dirs)
		if dir := path.Clean(file.Path); ownVolume && strings.HasSuffix(file.Path, "/") && !slices.Contains(dirs, dir) {
			v := st.diskVolume(name+"-files-"+strconv.Itoa(len(dirs)), dir)
			dirs, f.volumes, host.Mounts = append(dirs, dir), append(f.volumes, v), append(host.Mounts, v)
			f.copies = append(f.copies, v.Source)
		}
	}
	for _, v := range f.volumes {
		v.VolumeOptions.NoCopy = hides(n, v.Target)
	}
	for _, file := range n.Files {
		if file.Inside(dirs) {
			f.inVolumes = append(f.inVolumes, file)
		} else {
			f.inRoot = append(f.inRoot, file)
		}
	}
	f.addScratch()
	return f
}

// hides reports whether a directory among the files of n hides the image's files at dir.
func hides(n system.Node, dir string) bool {
	return slices.ContainsFunc(n.Files, func(f system.File) bool { return f.Hides && path.Clean(f.Path) == path.Clean(dir) })
}

// addScratch adds the directories that are empty at each start. At a restart, a tmpfs takes the mode of
// the directory below it. A read-only root cannot get such a directory, so it gets volumes in memory.
func (f *filePlan) addScratch() {
	given := f.host.Tmpfs
	f.host.Tmpfs = map[string]string{}
	for i, dir := range f.node.Scratch {
		options := strings.TrimSuffix("mode=1777,"+given[dir], ",")
		below := system.File{Path: path.Clean(dir) + "/", Mode: 0o1777}
		if f.host.ReadonlyRootfs && f.cl.Podman { // there, it is the volume that would lose its mode
			f.host.Tmpfs[dir] = options
			continue
		}
		if f.host.ReadonlyRootfs {
			v := mount.Mount{Type: mount.TypeVolume, Source: f.name + "-scratch-" + strconv.Itoa(i), Target: dir, VolumeOptions: f.cl.Storage.memoryVolume(options)}
			v.VolumeOptions.NoCopy = true
			f.host.Mounts = append(f.host.Mounts, v)
			continue
		}
		f.host.Tmpfs[dir] = options
		if below.Inside(f.node.Data) {
			f.inVolumes = append(f.inVolumes, below)
		} else {
			f.inRoot = append(f.inRoot, below)
		}
	}
}

// diskVolume returns the mount of a volume on the engine's disk.
func (st *Storage) diskVolume(name, target string) mount.Mount {
	return mount.Mount{Type: mount.TypeVolume, Source: name, Target: target, VolumeOptions: &mount.VolumeOptions{Labels: engine.Labels(st.cl.Config.RunID)}}
}

// memoryVolume returns the options of a volume in memory. Syncs on a disk that all nodes share
// would make the speed of runs vary tenfold.
func (st *Storage) memoryVolume(options string) *mount.VolumeOptions {
	return &mount.VolumeOptions{
		Labels:       engine.Labels(st.cl.Config.RunID),
		DriverConfig: &mount.Driver{Name: "local", Options: map[string]string{"type": "tmpfs", "device": "tmpfs", "o": options}},
	}
}

// createVolume creates the named volume, unless it exists.
func (st *Storage) createVolume(ctx context.Context, name string, o *mount.VolumeOptions) (volume.Volume, error) {
	ctx, done := Uncancelled(ctx)
	defer done()
	request := volume.CreateOptions{Name: name, Labels: o.Labels}
	if d := o.DriverConfig; d != nil {
		request.Driver, request.DriverOpts = d.Name, d.Options
	}
	v, err := st.cl.Engine.VolumeCreate(ctx, request)
	if err != nil {
		st.cl.noteUnconfirmed(name, err)
		return v, fmt.Errorf("create the volume %s: %w", name, err)
	}
	return v, nil
}

// fillVolumes copies the files that lie in volumes. It must precede the creation of the container. more, if not nil, may add
// to the volumes: it gets the ID of the temporary container.
func (f *filePlan) fillVolumes(ctx context.Context, more func(id string) error) error {
	if f.host.ReadonlyRootfs && len(f.inRoot) > 0 {
		if err := f.bindRootFiles(ctx); err != nil {
			return err
		}
	}
	if len(f.volumes) == 0 {
		return nil
	}
	cl, name := f.cl, f.name+"-disks"
	if f.shared != nil {
		cl.Storage.sharing.Lock()
		defer cl.Storage.sharing.Unlock()
	}
	config := containerConfig(f.node, cl.Config.Nodes)
	config.Labels, config.Entrypoint = engine.Labels(cl.Config.RunID), []string{"/.torture-none"}
	created, err := cl.CreateContainer(ctx, name, config, &container.HostConfig{NetworkMode: "none", Mounts: f.volumes, Tmpfs: f.host.Tmpfs}, nil)
	if err != nil {
		return fmt.Errorf("create: %w", err)
	}
	if err := cl.Storage.initVolumes(ctx, created.ID); err != nil {
		return err
	}
	for i, file := range f.inVolumes {
		if !file.Hides {
			continue
		}
		// A mount follows a link of the image, but the copy of a directory would replace it.
		if at, err := cl.Engine.ContainerStatPath(ctx, created.ID, path.Clean(file.Path)); err == nil && at.LinkTarget != "" {
			f.inVolumes[i].Path = at.LinkTarget + "/"
		}
	}
	if err = cl.Companions.copyInherited(ctx, created.ID, f.node.Inherits); err == nil {
		err = cl.Storage.CopyFiles(ctx, created.ID, f.inVolumes)
	}
	if err == nil {
		err = cl.Storage.openToAll(ctx, created.ID, f.shared)
	}
	if err == nil && more != nil {
		err = more(created.ID)
	}
	return errors.Join(err, engine.RemoveContainer(ctx, cl.Engine, created.ID))
}

// bindRootFiles moves the files of a read-only root into a volume, and bind-mounts each at its path.
func (f *filePlan) bindRootFiles(ctx context.Context) error {
	files := f.cl.Storage.diskVolume(f.name+"-files", rootFilesDir)
	v, err := f.cl.Storage.createVolume(ctx, files.Source, files.VolumeOptions)
	if err != nil {
		return err
	}
	f.volumes = append(f.volumes, files)
	for i, file := range f.inRoot {
		f.host.Mounts = append(f.host.Mounts, mount.Mount{Type: mount.TypeBind, Source: path.Join(v.Mountpoint, strconv.Itoa(i)), Target: file.Path})
		file.Path = path.Join(rootFilesDir, strconv.Itoa(i))
		f.inVolumes = append(f.inVolumes, file)
	}
	f.inRoot = nil
	return nil
}

// A blueprint describes a container whose volumes have been filled. A later container with the same blueprint
// finds the volumes as the earlier one has left them.
type blueprint struct {
	node      system.Node
	host      container.HostConfig
	rootFiles []system.File // the files outside of volumes, which each container gets anew
	copies    []string      // as in filePlan
}

// blueprint returns the container of f. It must follow fillVolumes.
func (f *filePlan) blueprint() blueprint { return blueprint{f.node, *f.host, f.inRoot, f.copies} }

// CopyTime returns the modification time of copied files. It is a whole second before the run by the
// engine's clock, so that a file which a node has written has another one.
func (st *Storage) CopyTime() time.Time {
	return st.cl.engineClock.began().Truncate(time.Second).Add(-time.Second)
}

// CopyFiles copies files into the container with that ID, and into its volumes.
func (st *Storage) CopyFiles(ctx context.Context, id string, files []system.File) error {
	if len(files) == 0 {
		return nil
	}
	roots, err := st.copyRoots(ctx, id)
	if err != nil {
		return err
	}
	user := sync.OnceValues(func() (system.File, error) { return st.userOf(ctx, id) })
	byRoot := map[string][]system.File{}
	for _, f := range files {
		if f.UID == fileowner.ContainerUser {
			owner, err := user()
			if err != nil {
				return err
			}
			f.UID, f.GID = owner.UID, owner.GID
		}
		root := rootOf(roots, f.Path)
		byRoot[root] = append(byRoot[root], f)
	}
	for root, some := range byRoot {
		if err := st.copyBelow(ctx, id, root, some); err != nil {
			return err
		}
	}
	return nil
}

// userOf returns a File with the UID and the GID of a container's user. The engine's own option for this
// looks for the user's name on the engine's machine in some versions.
func (st *Storage) userOf(ctx context.Context, id string) (owner system.File, err error) {
	c, err := engine.InspectContainer(ctx, st.cl.Engine, id)
	if err != nil {
		return owner, fmt.Errorf("ask for the container's user: %w", err)
	}
	read := func(file string) string {
		const tableMax = 1 << 20
		content, _, err := st.cl.Engine.CopyFromContainer(ctx, id, file)
		if err != nil {
			return "" // an image with a numeric user needs no such file
		}
		defer content.Close()
		archive := tar.NewReader(content)
		_, _ = archive.Next()
		text, _ := io.ReadAll(io.LimitReader(archive, tableMax))
		return string(text)
	}
	owner.UID, owner.GID = fileowner.IDs(c.Config.User, read("/etc/passwd"), read("/etc/group"))
	return owner, nil
}

// copyBelow copies files in one request. They all lie in the container's directory root.
func (st *Storage) copyBelow(ctx context.Context, id, root string, files []system.File) error {
	var archive bytes.Buffer
	to := tar.NewWriter(&archive)
	for _, f := range files {
		h := &tar.Header{
			Typeflag: tar.TypeReg, Name: relativeTo(root, f.Path), Mode: int64(cmp.Or(f.Mode, 0o644)), Uid: int(f.UID), Gid: int(f.GID),
			Size: int64(len(f.Content)), ModTime: st.CopyTime(),
		}
		if strings.HasSuffix(f.Path, "/") {
			h.Typeflag, h.Mode = tar.TypeDir, int64(cmp.Or(f.Mode, 0o755))
		}
		err := to.WriteHeader(h)
		if err == nil {
			_, err = io.WriteString(to, string(f.Content))
		}
		if err != nil {
			return fmt.Errorf("file %s: %w", f.Path, err)
		}
	}
	if err := errors.Join(to.Close(), st.cl.Engine.CopyToContainer(ctx, id, root, &archive, container.CopyToContainerOptions{})); err != nil {
		return fmt.Errorf("copy files into the container: %w", err)
	}
	return nil
}

// openToAll lets every user write to those directories of a container that have the owner and the mode
// of a new volume.
func (st *Storage) openToAll(ctx context.Context, id string, dirs []string) error {
	var opened []system.File
	for _, dir := range dirs {
		content, _, err := st.cl.Engine.CopyFromContainer(ctx, id, dir)
		if err != nil {
			return fmt.Errorf("read %s: %w", dir, err)
		}
		h, err := tar.NewReader(content).Next()
		content.Close()
		if err != nil {
			return fmt.Errorf("read %s: %w", dir, err)
		}
		ownedByRoot := h.Uid == 0 || st.cl.Podman // Podman names the container's user as the owner of every file
		if ownedByRoot && h.Mode&0o777 == 0o755 {
			opened = append(opened, system.File{Path: dir + "/", Mode: 0o777, UID: uint32(h.Uid)})
		}
	}
	return st.CopyFiles(ctx, id, opened)
}
