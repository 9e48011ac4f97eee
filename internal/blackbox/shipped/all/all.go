// Package all lists the real systems that come with torture.
package all

import (
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/blackbox/shipped/etcd"
	"github.com/torture-harness/torture/internal/blackbox/shipped/postgres"
	"github.com/torture-harness/torture/internal/blackbox/shipped/redis"
	"github.com/torture-harness/torture/internal/checker/probe"
	"github.com/torture-harness/torture/targets"
)

// Systems returns the target of each system.
func Systems() targets.Catalogue {
	c := targets.Catalogue{
		etcd.Target,
		postgres.Target,
		redis.Target,
	}
	for i := range c {
		c[i].Builtin, c[i].SendsLastWrites = true, true
		c[i].Workloads = judgingProbe(c[i].Workloads)
	}
	return c
}

// judgingProbe returns a copy of workloads whose checkers also judge the results of the recovery check.
func judgingProbe(workloads []targets.Workload) []targets.Workload {
	all := slices.Clone(workloads)
	for i, w := range workloads {
		all[i].Checker = func(p targets.Params) checker.Checker { return probe.Judging(w.Checker(p)) }
	}
	return all
}
