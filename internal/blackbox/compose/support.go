package compose

import (
	"cmp"
	"slices"
	"strings"

	"github.com/torture-harness/torture/internal/blackbox/treat"
)

// keys lists the supported keys of each mapping, by its path. * stands for a name that the
// user chooses, and a list has the keys of its elements. A mapping that is not listed may have any.
// A key that begins with ~ is ignored with a note.
type keys map[string]string

var topKeys = keys{
	"":                       "name include services volumes networks configs secrets",
	"volumes":                "*",
	"volumes.*":              "name labels driver ~driver_opts ~external",
	"networks":               "*",
	"networks.*":             "name labels driver attachable internal ipam enable_ipv4 ~enable_ipv6 ~driver_opts ~external",
	"networks.*.ipam":        "driver config ~options",
	"networks.*.ipam.config": "subnet gateway ~ip_range ~aux_addresses",
	"configs":                "*",
	"configs.*":              "name labels file content environment",
	"secrets":                "*",
	"secrets.*":              "name labels file environment",
}

var serviceKeys = keys{
	"": `image build platform entrypoint command environment env_file user working_dir init restart stop_signal
		stop_grace_period depends_on deploy scale expose ports tmpfs volumes volumes_from configs secrets healthcheck
		networks network_mode links hostname domainname container_name extends profiles x-torture
		ulimits cap_add cap_drop security_opt privileged sysctls shm_size read_only group_add runtime cgroup ipc
		mem_limit mem_reservation memswap_limit mem_swappiness oom_score_adj oom_kill_disable pids_limit
		cpus cpu_shares cpu_quota cpu_period cpuset extra_hosts dns dns_search dns_opt
		labels label_file annotations logging attach develop
		~pid ~tty ~stdin_open ~pull_policy ~pull_refresh_after ~external_links ~mac_address ~userns_mode ~uts ~cgroup_parent
		~blkio_config ~storage_opt ~cpu_count ~cpu_percent ~cpu_rt_period ~cpu_rt_runtime ~isolation ~use_api_socket`,
	"deploy":                        "replicas labels resources restart_policy mode ~placement ~update_config ~rollback_config ~endpoint_mode",
	"deploy.resources":              "limits reservations",
	"deploy.resources.reservations": "memory ~cpus",
	"env_file":                      "path required format",
	"networks":                      "*",
	"networks.*":                    "aliases ipv4_address priority ~ipv6_address ~link_local_ips ~mac_address ~driver_opts ~gw_priority ~interface_name",
	"volumes":                       "type source target read_only consistency bind volume tmpfs",
	"volumes.bind":                  "create_host_path selinux ~propagation ~recursive",
	"volumes.volume":                "labels ~nocopy ~subpath",
	"configs":                       "source target mode uid gid",
	"secrets":                       "source target mode uid gid",
}

// remedies says what to do about unsupported keys, by the key's own name.
var remedies = map[string]string{
	"external":   "Give the content by file or environment",
	"post_start": "Move the command to a service that torture treats as a job",
	"pre_start":  "Move the command to a service that torture treats as a job",
	"x-torture":  "Move it directly below a service",
}

// supported reports whether e is a supported key of the mapping at path. It records a mistake
// for e or for each unsupported key below it.
func (r *reader) supported(e *entry, path string, table keys) bool {
	allowed, listed := table[path]
	join := func(key string) string { return strings.Trim(path+"."+key, ".") }
	switch {
	case !listed || e.invalid || e.node.Tag == "!reset":
		return true
	case allowed == "*":
		path = join("*")
	case e.key == "" || slices.Contains(strings.Fields(allowed), e.key):
		path = join(e.key)
	case e.node.Tag == "!!bool" && e.node.Value == "false" && (e.key == "external" || slices.Contains(strings.Fields(allowed), "~"+e.key)):
		return true
	case e.key == "external" && slices.Contains(strings.Fields(allowed), "~external"):
		r.noteOnce(path, e, "external is ignored: a run creates its own %s", strings.TrimSuffix(path, ".*"))
		return true
	case e.key == "pid" && slices.Contains(strings.Fields(allowed), "~pid"):
		r.noteOnce("pid", e, "pid is ignored: each container sees only its own processes, since faults need that")
		return true
	case slices.Contains(strings.Fields(allowed), "~"+e.key):
		r.noteOnce(join(e.key), e, "%s is ignored", join(e.key))
		return true
	case e.key != extension && strings.EqualFold(e.key, extension) && e.node.Anchor == "":
		r.note(e, "%s is ignored. For torture's settings, write %s", e.key, extension)
		return true
	case strings.HasPrefix(e.key, "x-") && e.key != extension:
		return true
	case e.key == extension && e.node.Anchor != "": // for the services to refer to
		return true
	case path == "" && e.get("image") != nil:
		r.wrong(e, "%s looks like a service. Move it directly below services", e.key)
		return false
	default:
		r.wrong(e, "%s is not supported. %s", join(e.key), cmp.Or(remedies[e.key], "Remove it; docs/reference/compose.md lists the supported keys"))
		return false
	}
	for _, c := range e.children {
		r.supported(c, path, table)
	}
	return true
}

// checkSupport reports the unsupported keys of the services that run, and notes ignored drivers.
func (r *reader) checkSupport(services []*service) {
	if r.excess != nil {
		return
	}
	for _, s := range filter(services, func(s *service) bool { return s.kind != treat.Off }) {
		replaced := map[string]bool{}
		for _, layer := range s.layers {
			for _, e := range layer.children {
				if !replaced[e.key] {
					r.supported(e, "", serviceKeys)
					r.noteUnset(e)
					replaced[e.key] = e.node.Tag == "!reset" || e.node.Tag == "!override"
				}
			}
		}
	}
	for _, root := range r.merged {
		for _, e := range root.get("configs").all() {
			r.noteUnset(e)
		}
		for section, usual := range map[string]string{"volumes": "local", "networks": "bridge"} {
			for _, e := range root.get(section).all() {
				if driver := e.get("driver"); driver != nil && r.text(driver) != usual {
					r.noteOnce(section+".driver", driver, "driver %s is ignored: torture uses %s", r.text(driver), usual)
				}
			}
		}
	}
}
