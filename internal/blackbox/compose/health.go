package compose

import (
	"time"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/system"
)

// healthcheck sets the probes Ready and Health of n, and its time for a start.
func (r *reader) healthcheck(s *service, n *system.Node, all []*service) {
	if s.product != nil && s.product.slow {
		n.Boot = histories.Duration(slowBoot)
	}
	h := s.HealthCheck
	switch {
	case h == nil:
		n.Healthcheck = waitsUntil(all, s, types.ServiceConditionHealthy)
		return
	case h.Disable || len(h.Test) > 0 && h.Test[0] == "NONE" || s.at("healthcheck", "test").invalid:
		n.Health = new(system.Probe)
		return
	case len(h.Test) == 0:
		n.Healthcheck = true
	case len(h.Test) > 1 && h.Test[0] == "CMD":
		n.Ready = &system.Probe{Exec: h.Test[1:]}
	case len(h.Test) > 1 && h.Test[0] == "CMD-SHELL":
		n.Ready = &system.Probe{Exec: append([]string{"/bin/sh", "-c"}, h.Test[1:]...)}
	default:
		r.wrong(s.at("healthcheck", "test"), "healthcheck has no command. Set test to a string, or to a list that starts with CMD or CMD-SHELL")
	}
	n.Health, n.Boot = n.Ready, max(n.Boot, histories.Duration(allowance(h)))
}

// slowBoot is the time for a start of the systems that often need more than system.DefaultBoot.
const slowBoot = 3 * time.Minute

// allowance returns the time after which the engine reports a container as unhealthy if h never
// succeeds. It is at least system.DefaultBoot after the start period.
func allowance(h *types.HealthCheckConfig) time.Duration {
	const day, mostRetries = 24 * time.Hour, 100_000 // keep the product in range
	or := func(d *types.Duration, usual time.Duration) time.Duration {
		if d == nil || *d <= 0 {
			return usual
		}
		return min(time.Duration(*d), day)
	}
	retries := uint64(3)
	if h.Retries != nil && *h.Retries > 0 {
		retries = min(*h.Retries, mostRetries)
	}
	return or(h.StartPeriod, 0) + min(max(or(h.Interval, 30*time.Second)*time.Duration(retries), system.DefaultBoot), day)
}

// shareBoot gives each member without a health check the longest boot time that a check in its tier allows.
// Files often have a health check only for the member that the others wait for.
func shareBoot(members []*service) {
	for _, s := range filter(members, func(s *service) bool { return s.HealthCheck == nil && s.get(extension, "boot") == nil }) {
		for _, other := range filter(members, s.sameTier) {
			if other.HealthCheck != nil && other.node.BootTime() > s.node.BootTime() {
				s.node.Boot = other.node.Boot
			}
		}
	}
}
