package compose

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"path"
	"reflect"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"
)

// engine returns system.Node.Engine for s: the settings that torture passes to the engine without using them.
func (r *reader) engine(s *service) json.RawMessage {
	var limits, reserved types.Resource
	if s.Deploy != nil {
		limits, reserved = *cmp.Or(s.Deploy.Resources.Limits, &limits), *cmp.Or(s.Deploy.Resources.Reservations, &reserved)
	}
	cpus := cmp.Or(float32(limits.NanoCPUs), s.CPUS)
	settings := map[string]any{
		"Ulimits": ulimits(s), "CapAdd": s.CapAdd, "CapDrop": s.CapDrop, "SecurityOpt": r.security(s), "Privileged": s.Privileged,
		"Sysctls": s.Sysctls, "ShmSize": int64(s.ShmSize), "ReadonlyRootfs": s.ReadOnly, "GroupAdd": s.GroupAdd, "Tmpfs": tmpfsOptions(s),
		"Memory": int64(cmp.Or(limits.MemoryBytes, s.MemLimit)), "MemoryReservation": int64(cmp.Or(reserved.MemoryBytes, s.MemReservation)),
		"MemorySwap": int64(s.MemSwapLimit), "MemorySwappiness": int64(s.MemSwappiness), "OomScoreAdj": s.OomScoreAdj, "OomKillDisable": s.OomKillDisable,
		"NanoCpus": int64(math.Round(float64(cpus)*1e3)) * 1e6, "CpuShares": s.CPUShares, "CpuQuota": s.CPUQuota, "CpuPeriod": s.CPUPeriod,
		"CpusetCpus": s.CPUSet, "PidsLimit": cmp.Or(limits.Pids, s.PidsLimit), "Runtime": s.Runtime, "CgroupnsMode": s.Cgroup,
		"ExtraHosts": slices.Sorted(slices.Values(s.ExtraHosts.AsList(":"))), "Dns": s.DNS, "DnsSearch": s.DNSSearch, "DnsOptions": s.DNSOpts,
	}
	switch s.Ipc {
	case "", "private", "shareable", "none":
		settings["IpcMode"] = s.Ipc
	default:
		r.note(s.at("ipc"), "ipc: %s is ignored: each container has its own shared memory", s.Ipc)
	}
	if s.Privileged {
		r.noteOnce("privileged", s.at("privileged"), "a privileged container has full access to the engine's machine, as in docker compose")
	}
	maps.DeleteFunc(settings, func(_ string, value any) bool {
		v := reflect.ValueOf(value)
		return v.IsZero() || (v.Kind() == reflect.Slice || v.Kind() == reflect.Map) && v.Len() == 0
	})
	if len(settings) == 0 {
		return nil
	}
	text, _ := json.Marshal(settings) // numbers, strings, and collections of them
	return text
}

func ulimits(s *service) (all []map[string]any) {
	for _, name := range slices.Sorted(maps.Keys(s.Ulimits)) {
		if u := s.Ulimits[name]; u != nil {
			all = append(all, map[string]any{"Name": name, "Soft": cmp.Or(u.Single, u.Soft), "Hard": cmp.Or(u.Single, u.Hard)})
		}
	}
	return all
}

// security returns security_opt, with the content of a seccomp profile in place of its path.
func (r *reader) security(s *service) (all []string) {
	for _, option := range s.SecurityOpt {
		rest, ok := strings.CutPrefix(option, "seccomp")
		if file := strings.TrimLeft(rest, "=:"); ok && file != "unconfined" && file != "builtin" && r.excess == nil {
			at := s.at("security_opt")
			profile, err := readText(r.scopes[s.at().file].path(file))
			if r.spend(at.file, at.line, weight{bytes: len(profile)}); err != nil || !json.Valid([]byte(profile)) {
				r.wrong(at, "the seccomp profile %s is not a readable file of JSON. Check the path, which is relative to the compose file", file)
			}
			option = "seccomp=" + profile
		}
		all = append(all, option)
	}
	return all
}

// tmpfsOptions returns the options of those tmpfs mounts that have any, by directory.
func tmpfsOptions(s *service) map[string]string {
	all := map[string]string{}
	for _, spec := range s.Tmpfs {
		if dir, options, _ := strings.Cut(spec, ":"); options != "" {
			all[path.Clean(dir)] = options
		}
	}
	for _, v := range s.Volumes {
		var options []string
		if v.Tmpfs != nil && v.Tmpfs.Size != 0 {
			options = append(options, fmt.Sprintf("size=%d", v.Tmpfs.Size))
		}
		if v.Tmpfs != nil && v.Tmpfs.Mode != 0 {
			options = append(options, fmt.Sprintf("mode=%o", v.Tmpfs.Mode))
		}
		if options != nil && v.Type == types.VolumeTypeTmpfs {
			all[v.Target] = strings.Join(options, ",")
		}
	}
	return all
}
