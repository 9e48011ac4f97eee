package compose

import (
	"cmp"
	"slices"
	"strings"
)

// keys lists the supported keys of each mapping, by its path. * stands for a name that the
// user chooses, and a list has the keys of its elements. A mapping that is not listed may have any.
type keys map[string]string

var topKeys = keys{
	"":           "name services volumes networks configs secrets",
	"volumes":    "*",
	"volumes.*":  "name labels driver",
	"networks":   "*",
	"networks.*": "name labels driver attachable",
	"configs":    "*",
	"configs.*":  "name labels file content environment",
	"secrets":    "*",
	"secrets.*":  "name labels file environment",
}

var serviceKeys = keys{
	"": `image build entrypoint command environment env_file user working_dir init restart stop_signal
		stop_grace_period depends_on deploy scale expose ports tmpfs volumes configs secrets healthcheck
		networks hostname container_name extends profiles x-torture
		labels label_file annotations logging attach develop`,
	"deploy":       "replicas labels",
	"env_file":     "path required",
	"networks":     "*",
	"networks.*":   "aliases",
	"volumes":      "type source target read_only consistency bind",
	"volumes.bind": "create_host_path selinux",
	"configs":      "source target mode",
	"secrets":      "source target mode",
}

// remedies says what to do about unsupported keys, by the key's own name.
var remedies = map[string]string{
	"include":        "Merge the files with docker compose config",
	"network_mode":   "Remove it: each node needs its own address in torture's network",
	"links":          "Remove it: nodes resolve all services and their network aliases",
	"extra_hosts":    "Use the names of services, or network aliases",
	"ipv4_address":   "Use the service's name: torture chooses the addresses",
	"ipv6_address":   "Use the service's name: torture chooses the addresses",
	"ipam":           "Remove it: torture chooses the addresses",
	"external":       "Remove it: a run creates all that it uses",
	"volumes_from":   "Give each service its own volume",
	"restart_policy": "Use restart",
	"pull_policy":    "Remove it: torture pulls only images that the engine lacks",
	"platform":       "Remove it, and pull the image with docker pull --platform",
	"uid":            "Use mode: copied files belong to root",
	"gid":            "Use mode: copied files belong to root",
	"x-torture":      "Move it directly below a service",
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
	case strings.HasPrefix(e.key, "x-") && e.key != extension:
		return true
	case e.key == extension && e.node.Anchor != "": // for the services to refer to
		return true
	case path == "" && e.get("image") != nil:
		r.wrong(e, "%s looks like a service. Move it directly below services", e.key)
		return false
	default:
		r.wrong(e, "%s is not supported. %s", join(e.key), cmp.Or(remedies[e.key], "Remove it; docs/compose.md lists the supported keys"))
		return false
	}
	for _, c := range e.children {
		r.supported(c, path, table)
	}
	return true
}

// checkSupport reports the unsupported keys of the services, and unsupported drivers.
func (r *reader) checkSupport(services []*service) {
	for _, s := range services {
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
	for _, e := range r.root.get("configs").all() {
		r.noteUnset(e)
	}
	for section, usual := range map[string]string{"volumes": "local", "networks": "bridge"} {
		for _, e := range r.root.get(section).all() {
			if driver := e.get("driver"); driver != nil && r.text(driver) != usual {
				r.wrong(driver, "driver %s is not supported. Remove it, or use %s", r.text(driver), usual)
			}
		}
	}
}
