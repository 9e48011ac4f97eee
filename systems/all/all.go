// Package all lists the real systems that come with torture.
//
// This package is part of torture's implementation, and is not meant for users.
package all

import (
	"github.com/torture-harness/torture/systems/etcd"
	"github.com/torture-harness/torture/systems/postgres"
	"github.com/torture-harness/torture/systems/redis"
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
	}
	return c
}
