package compose

import (
	"cmp"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/torture-harness/torture/system"
)

// mount adds the volumes, tmpfs, configs and secrets of s to n.
func (r *reader) mount(s *service, n *system.Node, all []*service) {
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
		dir, _, _ := strings.Cut(spec, ":")
		n.Scratch = append(n.Scratch, target(r.item(s, "tmpfs", dir), dir))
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
	}
	fresh := r.freshDirectories(s, n, all)
	for dir := range fresh {
		c.mounts[dir] = true
	}
	for _, v := range s.Volumes {
		r.volume(s, v, n, c, fresh, all)
	}
	r.checkShared(s, *n)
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
	flagged origin = "is in --data"
	ofImage origin = "is a volume of the image"
)

// freshDirectories returns the directories of n that must not get the host's files, since an earlier
// docker compose up may have left its data there.
func (r *reader) freshDirectories(s *service, n *system.Node, all []*service) map[string]origin {
	fresh := map[string]origin{}
	bindsFiles := func(v types.ServiceVolumeConfig) bool {
		return v.Type == types.VolumeTypeBind && !r.ofMachine(v) && filled(v.Source)
	}
	if ref := n.Image.Ref; ref != "" && r.volumes != nil && slices.ContainsFunc(s.Volumes, bindsFiles) {
		if _, known := r.imageVolumes[ref]; !known {
			image := n.Image
			for _, builder := range filter(all, func(other *service) bool { return other.Build != nil && other.Image == ref }) {
				image.Build = r.build(builder, ref) // so that it is not pulled
			}
			r.imageVolumes[ref] = r.volumes(image)
		}
		for _, dir := range r.imageVolumes[ref] {
			fresh[dir] = ofImage
		}
	}
	for _, dir := range n.Data {
		fresh[dir] = listed
	}
	for _, node := range s.nodes {
		for _, dir := range r.settings.Data.All(node, s.handles()...) {
			if s.kind.IsNode() {
				fresh[path.Clean(dir)] = flagged
			}
		}
	}
	return fresh
}

func (r *reader) volume(s *service, v types.ServiceVolumeConfig, n *system.Node, c *copier, fresh map[string]origin, all []*service) {
	at := r.item(s, "volumes", v.Target)
	if v.Type == types.VolumeTypeVolume && v.Source != "" && r.declared("volumes", v.Source) == nil {
		r.wrong(at, "volume %s is not declared. Add it to the top-level volumes", v.Source)
	}
	switch inherited, inherits := r.inheritance(s, v, all); {
	case v.Type == types.VolumeTypeTmpfs:
		n.Scratch = append(n.Scratch, v.Target)
	case isEngineSocket(v):
		r.note(at, "service %s does not get the engine's socket, with which it could act on other containers", s.Name)
	case r.ofMachine(v):
		r.note(at, "%s belongs to the machine, and is not mounted", v.Source)
	case r.shares[r.storage(v)]:
		r.share(at, v, n, c)
	case inherits:
		if n.Inherits = append(n.Inherits, inherited); !v.ReadOnly && !isFileName(v.Target) {
			n.Data = append(n.Data, v.Target)
		}
	case v.Type == types.VolumeTypeVolume:
		n.Data = append(n.Data, v.Target)
		r.noteShared(at, s, v, all)
	case v.Type == types.VolumeTypeBind:
		r.bind(at, s, v, n, c, fresh, all)
	default:
		r.wrong(at, "a mount of type %s is not supported. Use volume, bind or tmpfs", v.Type)
	}
}

// bind adds a bind mount to n, as a data directory or as a copy.
func (r *reader) bind(at *entry, s *service, v types.ServiceVolumeConfig, n *system.Node, c *copier, fresh map[string]origin, all []*service) {
	// A node cannot have written to a read-only mount. Some images have a volume for their configuration.
	why := fresh[v.Target]
	isData := why == listed || why == flagged || why == ofImage && !v.ReadOnly
	folders, empty := skeleton(v.Source)
	switch {
	case missing(v.Source) && v.Bind != nil && !bool(v.Bind.CreateHostPath):
		r.wrong(at, "%s does not exist. Check the path, which is relative to the compose file", v.Source)
	case missing(v.Source) && !isData && (v.ReadOnly || isFileName(v.Target)):
		r.note(at, "%s does not exist, so %s is an empty directory, as in docker compose", v.Source, v.Target)
		r.check(at, c.add(system.File{Path: v.Target + "/", Hides: true}))
	case empty && (isData || !v.ReadOnly):
		n.Data = append(n.Data, v.Target)
		for _, folder := range folders {
			r.check(at, c.add(system.File{Path: path.Join(v.Target, folder) + "/", Mode: 0o777}))
		}
		r.noteOnce("empty directory", at, "%s is missing or empty, so %s is a new data directory. The same holds for each such mount", v.Source, v.Target)
		r.noteShared(at, s, v, all)
	case isData && filled(v.Source):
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
		if !r.check(at, c.copy(v.Source, v.Target)) || !strings.HasSuffix(c.files[first].Path, "/") {
			return
		}
		if c.files[first].Hides = true; !v.ReadOnly && s.kind.IsNode() && !isConfiguration(v.Target) {
			r.noteOnce("copy "+v.Target, at, "each node gets its own copy of %s, which a power loss spares. If the node keeps its data there, pass --data %[1]s", v.Target)
		}
	}
}

// check reports whether err is nil. Otherwise it records a mistake.
func (r *reader) check(at *entry, err error) bool {
	if err != nil {
		r.wrong(at, "%v", err)
	}
	return err == nil
}

// mounts reports whether s has a mount at dir.
func (s *service) mounts(dir string) bool {
	return slices.ContainsFunc(s.Volumes, func(v types.ServiceVolumeConfig) bool { return v.Target == dir })
}

// attach adds a config or a secret to the files.
func (r *reader) attach(at *entry, section string, ref types.FileReferenceConfig, object types.FileObjectConfig, c *copier) {
	declared, first := r.declared(section, ref.Source), len(c.files)
	if declared == nil {
		r.wrong(at, "%s is not declared. Add it to the top-level %s", ref.Source, section)
		return
	}
	var err error
	switch value, set := r.scopes[declared.file].env[object.Environment]; {
	case object.File != "":
		err = c.copy(object.File, ref.Target)
	case object.Environment != "" && !set:
		r.wrong(declared.near("environment"), "variable %s is not set. Export it, or add it to .env", object.Environment)
		return
	default:
		err = c.add(system.File{Path: ref.Target, Content: system.Bytes(cmp.Or(object.Content, value))})
	}
	if !r.check(declared.near("file"), err) {
		return
	}
	f := &c.files[first]
	if section == "secrets" {
		r.addSecret(string(f.Content))
	}
	if f.Mode = f.Mode&0o111 | 0o444; ref.Mode != nil {
		f.Mode = uint32(*ref.Mode) & 0o777
	}
	id := func(key, text string) uint32 {
		number, err := strconv.ParseUint(cmp.Or(text, "0"), 10, 32)
		if err != nil {
			r.wrong(at.near(key), "%s is %q: want a number", key, text)
		}
		return uint32(number)
	}
	f.UID, f.GID = id("uid", ref.UID), id("gid", ref.GID)
}
