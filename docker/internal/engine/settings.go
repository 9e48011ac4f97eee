package engine

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/docker/docker/api/types/container"
)

// allowedSettings are the fields of HostConfig that system.Node.Engine may have. A list of forbidden
// fields would miss those of later engines.
var allowedSettings = strings.Fields(`
	CapAdd CapDrop CgroupnsMode CpuPeriod CpuQuota CpuShares CpusetCpus Dns DnsOptions DnsSearch ExtraHosts GroupAdd
	IpcMode Memory MemoryReservation MemorySwap MemorySwappiness NanoCpus OomKillDisable OomScoreAdj PidsLimit
	Privileged ReadonlyRootfs Runtime SecurityOpt ShmSize Sysctls Tmpfs Ulimits`)

// refusals say why some other fields are not allowed.
var refusals = map[string]string{
	"NetworkMode":   "faults need the container in the run's networks",
	"Links":         "faults need the container in the run's networks",
	"PidMode":       "a kill must end all of the container's processes, and no others",
	"RestartPolicy": "a killed node must stay down",
	"AutoRemove":    "a killed node must start again",
	"Binds":         "containers must not write to the host",
	"Mounts":        "containers must not write to the host",
	"Devices":       "containers must not write to the host",
	"VolumesFrom":   "containers share no storage",
}

// CPUPeriod is the engine's default period of a limit on processor time, in µs.
const CPUPeriod = 100_000

// ApplySettings adds the settings in text, the JSON of system.Node.Engine, to host. The error names each
// setting that is not allowed.
func ApplySettings(host *container.HostConfig, text json.RawMessage) error {
	if len(text) == 0 {
		return nil
	}
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(text, &fields); err != nil {
		return errors.New("the engine settings are not a JSON object")
	}
	var errs []error
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		if why := refusals[name]; why != "" {
			errs = append(errs, fmt.Errorf("the engine setting %s is not allowed, since %s. Remove it", name, why))
		} else if !slices.Contains(allowedSettings, name) {
			errs = append(errs, fmt.Errorf("the engine setting %s is not supported: want one of %s", name, strings.Join(allowedSettings, ", ")))
		}
	}
	if err := json.Unmarshal(text, host); err != nil {
		errs = append(errs, fmt.Errorf("engine settings: %w", err))
	}
	if host.IpcMode.IsHost() || host.IpcMode.IsContainer() {
		errs = append(errs, fmt.Errorf("the engine setting IpcMode is %q, but shared memory must end with its node. Remove it", host.IpcMode))
	}
	if host.CgroupnsMode.IsHost() {
		errs = append(errs, errors.New(`the engine setting CgroupnsMode is "host", but containers must not share the host's namespaces. Remove it`))
	}
	if host.NanoCPUs > 0 { // unlike a quota, the engine refuses more than its machine has
		host.CPUPeriod, host.CPUQuota, host.NanoCPUs = CPUPeriod, host.NanoCPUs/(1e9/CPUPeriod), 0
	}
	return errors.Join(errs...)
}

// MoveNetworkSettings moves the settings of a network namespace from a node's container to its
// agent's, which owns that namespace.
func MoveNetworkSettings(node, agent *container.HostConfig) {
	agent.ExtraHosts, agent.DNS, agent.DNSSearch, agent.DNSOptions = node.ExtraHosts, node.DNS, node.DNSSearch, node.DNSOptions
	node.ExtraHosts, node.DNS, node.DNSSearch, node.DNSOptions = nil, nil, nil, nil
	ofNetwork := func(name, _ string) bool { return strings.HasPrefix(name, "net.") }
	agent.Sysctls = maps.Clone(node.Sysctls)
	maps.DeleteFunc(agent.Sysctls, func(name, value string) bool { return !ofNetwork(name, value) })
	maps.DeleteFunc(node.Sysctls, ofNetwork)
}

// AdministersNetwork reports whether a container with these settings can change its packet filter.
func AdministersNetwork(host container.HostConfig) bool {
	return host.Privileged || slices.ContainsFunc(host.CapAdd, func(name string) bool {
		name = strings.TrimPrefix(strings.ToUpper(name), "CAP_")
		return name == "NET_ADMIN" || name == "ALL"
	})
}

// IsPlainRuntime reports whether a runtime runs a container's programs as processes of the engine's kernel. Under gVisor or
// in a virtual machine, the PID namespace holds a sandbox instead, and packets bypass the firewall of the network namespace.
func IsPlainRuntime(runtime string) bool {
	return slices.Contains([]string{"", "runc", "crun", "youki", "oci", "nvidia", "io.containerd.runc.v2", "io.containerd.runtime.v1.linux"}, runtime)
}
