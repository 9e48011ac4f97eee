package compose

import (
	"cmp"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/torture-harness/torture/internal/blackbox/treat"
	"github.com/torture-harness/torture/system"
)

// borrowVolumes adds the mounts that volumes_from names to each service.
func (r *reader) borrowVolumes(services []*service) {
	own := map[string][]types.ServiceVolumeConfig{}
	for _, s := range services {
		own[s.Name] = s.Volumes
	}
	for _, s := range services {
		for _, spec := range s.VolumesFrom {
			name, mode, _ := strings.Cut(spec, ":")
			at := s.at("volumes_from")
			if name == "container" {
				r.wrong(at, "volumes_from names a container outside of the file. Name a service")
			}
			if !r.spend(at.file, at.line, weight{values: len(own[name])}) {
				return
			}
			for _, v := range own[name] {
				if v.ReadOnly = v.ReadOnly || mode == "ro"; !s.mounts(v.Target) {
					s.Volumes = append(slices.Clip(s.Volumes), v)
				}
			}
		}
	}
}

// storage returns a name for the source of v that is the same in all services, or "" if no other mount
// can have that source.
func (r *reader) storage(v types.ServiceVolumeConfig) string {
	switch {
	case v.Type == types.VolumeTypeBind:
		return filepath.ToSlash(filepath.Clean(v.Source))
	case v.Type == types.VolumeTypeVolume && v.Source != "" && v.Volume != nil:
		return path.Join("volume "+cmp.Or(r.project.Volumes[v.Source].Name, v.Source), v.Volume.Subpath)
	case v.Type == types.VolumeTypeVolume && v.Source != "":
		return "volume " + cmp.Or(r.project.Volumes[v.Source].Name, v.Source)
	}
	return ""
}

// inheritance returns the job's directory of which s gets a copy for its mount v, if there is one. Such a job
// writes to the same storage, and s depends on it. Of several jobs, the last one counts, since it inherits from the others.
func (r *reader) inheritance(s *service, v types.ServiceVolumeConfig, all []*service) (found system.Inheritance, ok bool) {
	storage, last := r.storage(v), ""
	for _, job := range all {
		if job.kind != treat.Job || job == s || storage == "" || !r.awaits(s.Name, job.Name) || ok && !r.awaits(job.Name, last) {
			continue
		}
		awaited := waitsUntil(all, job, types.ServiceConditionCompletedSuccessfully) || waitsUntil(all, job, types.ServiceConditionHealthy)
		for _, w := range job.Volumes {
			below, within := strings.CutPrefix(storage+"/", r.storage(w)+"/")
			if !within || w.ReadOnly || r.storage(w) == "" || r.ofMachine(w) || isEngineSocket(w) {
				continue
			}
			// A job that only starts first, and has the host's files, most likely just reads them.
			if v.Type == types.VolumeTypeBind && !awaited && !missing(v.Source) {
				if _, empty := skeleton(v.Source); !empty {
					continue
				}
			}
			// The job need not create a folder that only s mounts.
			if below != "" && !isFileName(v.Target) && !v.ReadOnly && missing(v.Source) {
				continue
			}
			found, last, ok = system.Inheritance{Job: job.nodes[0], From: path.Join(w.Target, below), To: v.Target}, job.Name, true
		}
	}
	return found, ok
}

// noteShared adds a note if several containers mount the storage of the data directory v, since each gets
// its own. A service that inherits the directory from the job s does not count.
func (r *reader) noteShared(at *entry, s *service, v types.ServiceVolumeConfig, all []*service) {
	storage := r.storage(v)
	shares := func(other *service) bool {
		heir := s.kind == treat.Job && r.awaits(other.Name, s.Name)
		return other != s && !heir && slices.ContainsFunc(other.Volumes, func(w types.ServiceVolumeConfig) bool { return r.storage(w) == storage })
	}
	if storage != "" && !r.said[storage] && (len(s.nodes) > 1 || slices.ContainsFunc(all, shares)) {
		remedy := ". To share them, list " + v.Target + " in x-torture.shared"
		if r.private[storage] {
			remedy = ""
		}
		r.noteOnce(storage, at, "%s is shared in the file, but each container gets its own %s. None sees the files of another%s", storage, v.Target, remedy)
	}
}
