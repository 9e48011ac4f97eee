package compose

import (
	"fmt"
	"path"
	"slices"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/torture-harness/torture/internal/blackbox/treat"
	"github.com/torture-harness/torture/system"
)

// A use is one mount of a volume or of a directory of the host.
type use struct {
	by *service
	types.ServiceVolumeConfig
}

// planShares decides which storage the services really share. The services must have their nodes.
func (r *reader) planShares(services []*service) {
	uses, order := map[string][]use{}, []string{}
	for _, s := range services {
		for _, v := range s.Volumes {
			if storage := r.storage(v); storage != "" {
				v.Target = path.Clean(v.Target)
				uses[storage], order = append(uses[storage], use{s, v}), append(order, storage)
			}
		}
	}
	r.shares, r.private = map[string]bool{}, map[string]bool{}
	for _, storage := range distinct(order) {
		all := uses[storage]
		asked := slices.ContainsFunc(all, func(u use) bool { return u.by.lists("shared", u.Target) })
		r.private[storage] = slices.ContainsFunc(all, r.isPrivate)
		if !asked && !r.needsShare(all, services) || r.private[storage] || !r.startsEmpty(all[0]) {
			continue
		}
		r.shares[storage] = true
		r.noteShare(storage, all)
	}
}

// needsShare reports whether the users of one storage seem to exchange files. The members of a cluster
// often mount one directory without doing so, and a share would spare their data from faults.
func (r *reader) needsShare(uses []use, services []*service) bool {
	var users, lasting []*service // lasting are the users that outlive the jobs
	written := false
	copySuffices := true // each lasting user can get a copy of the files that a job has prepared
	for _, u := range uses {
		users, written = append(users, u.by), written || !u.ReadOnly
		if u.by.kind != treat.Job {
			_, inherits := r.inheritance(u.by, u.ServiceVolumeConfig, services)
			lasting, copySuffices = append(lasting, u.by), copySuffices && inherits
		}
	}
	users, lasting = distinct(users), distinct(lasting)
	exchanged := containers(lasting) > 1 && slices.ContainsFunc(uses, func(u use) bool { return u.by.kind != treat.Job && !u.ReadOnly })
	hasOwnNode := slices.ContainsFunc(lasting, func(s *service) bool { return s.kind.IsNode() && s.part != partStore })
	switch {
	case !written || containers(users) < 2 || !hasOwnNode:
		return false
	case r.application:
		return exchanged || !copySuffices
	}
	// A job fills a volume for a single server that does not wait for it.
	jobWrites := slices.ContainsFunc(uses, func(u use) bool {
		return u.by.kind == treat.Job && !u.ReadOnly && !r.awaits(u.by.Name, lasting[0].Name)
	})
	return jobWrites && !copySuffices && containers(lasting) == 1 && uses[0].Type == types.VolumeTypeVolume
}

// lists reports whether a list of directories in the x-torture of s has dir.
func (s *service) lists(key, dir string) bool {
	keys, _ := s.Extensions[extension].(map[string]any)
	dirs, isList := keys[key].([]any)
	if !isList {
		dirs = []any{keys[key]}
	}
	return slices.ContainsFunc(dirs, func(listed any) bool { return path.Clean(fmt.Sprint(listed)) == dir })
}

// isPrivate reports whether the user has made the target of u a data directory.
func (r *reader) isPrivate(u use) bool {
	flagged := func(node string) bool {
		return slices.ContainsFunc(r.settings.Data.All(node, u.by.handles()...), func(dir string) bool { return path.Clean(dir) == u.Target })
	}
	return u.by.lists("data", u.Target) || u.by.kind.IsNode() && slices.ContainsFunc(u.by.nodes, flagged)
}

// startsEmpty reports whether the source of u is a volume, or a directory of the host without files.
func (r *reader) startsEmpty(u use) bool {
	if u.Type == types.VolumeTypeVolume {
		return true
	}
	mustExist := missing(u.Source) && u.Bind != nil && !bool(u.Bind.CreateHostPath)
	if mustExist || isEngineSocket(u.ServiceVolumeConfig) || r.ofMachine(u.ServiceVolumeConfig) || isFileName(u.Target) {
		return false
	}
	_, empty := skeleton(u.Source)
	return empty
}

func (r *reader) noteShare(storage string, uses []use) {
	var users []*service
	for _, u := range uses {
		users = append(users, u.by)
	}
	r.note(r.item(uses[0].by, "volumes", uses[0].Target),
		"%s is shared by %s. The faults power, disk and corrupt spare it, as do crash points, and no partition separates its users",
		storage, joinNames(distinct(users), "", ", "))
}

// share adds v to the shared volumes of n, with the folders that it has on the host.
func (r *reader) share(at *entry, v types.ServiceVolumeConfig, n *system.Node, c *copier) {
	n.Shared = append(n.Shared, system.SharedVolume{Name: r.storage(v), Path: v.Target, ReadOnly: v.ReadOnly})
	if v.Type == types.VolumeTypeBind {
		folders, _ := skeleton(v.Source)
		for _, folder := range folders {
			r.check(at, c.add(system.File{Path: path.Join(v.Target, folder) + "/", Mode: 0o777}))
		}
	}
}

// checkShared records a mistake for each directory in x-torture.shared that n cannot share.
func (r *reader) checkShared(s *service, n system.Node) {
	keys, _ := s.Extensions[extension].(map[string]any)
	if keys["shared"] == nil {
		return
	}
	for _, dir := range (setting{r, s, []string{extension, "shared"}, keys["shared"]}).directories() {
		isPrivate := slices.ContainsFunc(s.Volumes, func(v types.ServiceVolumeConfig) bool { return v.Target == dir && r.private[r.storage(v)] })
		if !n.Shares(dir) && !isPrivate {
			r.wrong(s.at(extension, "shared"),
				"%s cannot be shared. Mount a named volume or an empty directory there", dir)
		}
	}
}
