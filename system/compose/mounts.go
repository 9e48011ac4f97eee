package compose

import (
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/torture-harness/torture/system"
)

// mount adds the volumes, tmpfs, configs and secrets of s to n.
func (r *reader) mount(s *service, n *system.Node) {
	c := &copier{mounts: map[string]bool{}, contents: r.contents}
	target := func(at *entry, dir string) string {
		if dir = path.Clean(dir); !path.IsAbs(dir) || dir == "/" {
			r.wrong(at, "the target %q is invalid: want an absolute path below /", dir)
		} else if c.mounts[dir] {
			r.wrong(at, "%s is mounted twice. Remove one mount", dir)
		}
		c.mounts[dir] = true
		return dir
	}
	for _, spec := range s.Tmpfs {
		dir, options, _ := strings.Cut(spec, ":")
		at := r.item(s, "tmpfs", dir)
		if options != "" {
			r.wrong(at, "options of tmpfs are not supported. Remove :%s", options)
		}
		n.Scratch = append(n.Scratch, target(at, dir))
	}
	for i, v := range s.Volumes {
		s.Volumes[i].Target = target(r.item(s, "volumes", path.Clean(v.Target)), v.Target)
	}
	attach := func(section, dir string, ref types.FileReferenceConfig, object types.FileObjectConfig) {
		at := r.item(s, section, ref.Source)
		if ref.Target = cmp.Or(ref.Target, ref.Source); !path.IsAbs(ref.Target) {
			ref.Target = path.Join(dir, ref.Target)
		}
		ref.Target = target(at, ref.Target)
		r.attach(at, section, ref, object, c)
	}
	for _, ref := range s.Configs {
		attach("configs", "/", types.FileReferenceConfig(ref), types.FileObjectConfig(r.project.Configs[ref.Source]))
	}
	for _, ref := range s.Secrets {
		attach("secrets", "/run/secrets", types.FileReferenceConfig(ref), types.FileObjectConfig(r.project.Secrets[ref.Source]))
		r.note(r.root.near("secrets", ref.Source), "the run's directory will hold secret %s in plain text", ref.Source)
	}
	fresh := r.freshDirectories(s, n)
	for dir := range fresh {
		c.mounts[dir] = true
	}
	for _, v := range s.Volumes {
		r.volume(s, v, n, c, fresh)
	}
	slices.Sort(n.Data)
	n.Data = slices.Compact(n.Data)
	for _, dir := range n.Scratch {
		if slices.Contains(n.Data, dir) && s.get(extension, "data") != nil {
			r.wrong(s.at(extension, "data"), "%s is both data and tmpfs. Remove one of them", dir)
		}
	}
	n.Files = slices.SortedFunc(slices.Values(c.files), func(a, b system.File) int { return cmp.Compare(a.Path, b.Path) })
}

// An origin is the reason why a directory gets a fresh volume.
type origin string

const (
	listed  origin = "is in x-torture.data"
	ofImage origin = "is a volume of the image"
)

// freshDirectories returns the directories of n that must not get the host's files, since an earlier
// docker compose up may have left its data there.
func (r *reader) freshDirectories(s *service, n *system.Node) map[string]origin {
	fresh := map[string]origin{}
	bindsFiles := func(v types.ServiceVolumeConfig) bool { return v.Type == types.VolumeTypeBind && filled(v.Source) }
	if n.Image.Ref != "" && slices.ContainsFunc(s.Volumes, bindsFiles) {
		for _, dir := range r.volumes(n.Image) {
			fresh[dir] = ofImage
		}
	}
	for _, dir := range n.Data {
		fresh[dir] = listed
	}
	return fresh
}

func (r *reader) volume(s *service, v types.ServiceVolumeConfig, n *system.Node, c *copier, fresh map[string]origin) {
	// A node cannot have written to a read-only mount. Some images have a volume for their configuration.
	why := fresh[v.Target]
	oldData := why == listed || why == ofImage && !v.ReadOnly
	switch at := r.item(s, "volumes", v.Target); {
	case v.Type == types.VolumeTypeTmpfs:
		n.Scratch = append(n.Scratch, v.Target)
	case v.Type == types.VolumeTypeVolume:
		n.Data = append(n.Data, v.Target)
		if v.Source == "" {
			return
		}
		if r.root.get("volumes", v.Source) == nil {
			r.wrong(at, "volume %s is not declared. Add it to the top-level volumes", v.Source)
		}
		r.own(at, s, cmp.Or(r.project.Volumes[v.Source].Name, v.Source), "volume "+v.Source, v.Target)
	case v.Type != types.VolumeTypeBind:
		r.wrong(at, "a mount of type %s is not supported. Use volume, bind or tmpfs", v.Type)
	case !v.ReadOnly && vacant(v.Source):
		n.Data = append(n.Data, v.Target)
		r.own(at, s, v.Source, "the missing or empty directory "+v.Source, v.Target)
		r.note(at, "%s is missing or empty, so %s is a new data directory", v.Source, v.Target)
	case oldData && filled(v.Source):
		n.Data = append(n.Data, v.Target)
		remedy := "remove it from that list"
		if why == ofImage {
			remedy = "add :ro"
		}
		r.note(at, "%s %s, so it gets a fresh volume without the files of %s. If the node needs them, %s", v.Target, why, v.Source, remedy)
	default:
		for _, dir := range slices.Sorted(maps.Keys(fresh)) {
			if below, ok := strings.CutPrefix(dir, v.Target+"/"); ok && filled(filepath.Join(v.Source, below)) && !s.mounts(dir) {
				r.note(at, "%s %s, so it gets a fresh volume without the files of %s", dir, fresh[dir], filepath.Join(v.Source, below))
			}
		}
		first := len(c.files)
		if err := c.copy(v.Source, v.Target); err != nil {
			r.wrong(at, "%v", err)
		} else if !v.ReadOnly && strings.HasSuffix(c.files[first].Path, "/") {
			r.note(at, "each node gets its own copy of %s, which a power loss spares. Add :ro, or list %[1]s in x-torture.data", v.Target)
		}
	}
}

// own records that s keeps data in the storage with that id, and reports if anyone else does.
func (r *reader) own(at *entry, s *service, id, name, target string) {
	if r.owned[id] || len(s.nodes) > 1 {
		r.wrong(at, "%s is shared, which torture does not support. Write only %s, which gives each node its own volume", name, target)
	}
	r.owned[id] = true
}

// vacant reports whether dir is missing, or is an empty directory.
func vacant(dir string) bool {
	entries, err := os.ReadDir(dir)
	if err != nil {
		_, err = os.Stat(dir)
		return errors.Is(err, fs.ErrNotExist)
	}
	return len(entries) == 0
}

// filled reports whether dir is a directory that has files, or that cannot be listed.
func filled(dir string) bool {
	info, err := os.Stat(dir)
	return err == nil && info.IsDir() && !vacant(dir)
}

// mounts reports whether s has a mount at dir.
func (s *service) mounts(dir string) bool {
	return slices.ContainsFunc(s.Volumes, func(v types.ServiceVolumeConfig) bool { return v.Target == dir })
}

// attach adds a config or a secret to the files.
func (r *reader) attach(at *entry, section string, ref types.FileReferenceConfig, object types.FileObjectConfig, c *copier) {
	declared, first := r.root.get(section, ref.Source), len(c.files)
	var err error
	switch value, set := r.env[object.Environment]; {
	case declared == nil:
		r.wrong(at, "%s is not declared. Add it to the top-level %s", ref.Source, section)
		return
	case object.File != "":
		err = c.copy(object.File, ref.Target)
	case object.Environment != "" && !set:
		r.wrong(declared.near("environment"), "variable %s is not set. Export it, or add it to .env", object.Environment)
		return
	default:
		err = c.add(system.File{Path: ref.Target, Content: system.Bytes(cmp.Or(object.Content, value))})
	}
	switch {
	case err != nil:
		r.wrong(declared.near("file"), "%v", err)
	case ref.Mode != nil:
		c.files[first].Mode = uint32(*ref.Mode) & 0o777
	default:
		c.files[first].Mode = c.files[first].Mode&0o111 | 0o444
	}
}
