// Package all lists the targets that torture includes. The list is explicit, so it does not
// depend on which packages a program imports.
//
// This package is part of torture's implementation, and is not meant for users.
package all

import (
	_ "embed"
	"encoding/json"
	"fmt"

	"github.com/torture-harness/torture/targets"
	twophase "github.com/torture-harness/torture/targets/2pc"
	"github.com/torture-harness/torture/targets/breaker"
	"github.com/torture-harness/torture/targets/causal"
	"github.com/torture-harness/torture/targets/chain"
	"github.com/torture-harness/torture/targets/crdt"
	"github.com/torture-harness/torture/targets/fifo"
	"github.com/torture-harness/torture/targets/gossip"
	"github.com/torture-harness/torture/targets/idempotency"
	"github.com/torture-harness/torture/targets/primary"
	"github.com/torture-harness/torture/targets/raft"
	"github.com/torture-harness/torture/targets/retry"
	"github.com/torture-harness/torture/targets/shard"
	"github.com/torture-harness/torture/targets/total"
)

// measured has the results of the measurements of all targets, as the command torture
// bench --all --json printed them.
//
//go:embed measured.json
var measured []byte

// Targets returns all targets (algorithms to test) that torture includes. Each has the
// results of its measurements, which the command torture bench made.
func Targets() targets.Catalogue {
	var all []targets.Measured
	if err := json.Unmarshal(measured, &all); err != nil {
		panic(fmt.Sprintf("targets/all/measured.json: %v", err)) // it is part of the program
	}
	c := listed()
	for i := range c {
		c[i].Builtin = true
		for _, m := range all {
			if m.Target == c[i].Name {
				c[i].Measured = append(c[i].Measured, m)
			}
		}
	}
	return c
}

// listed returns all targets (algorithms to test) that torture includes, without the
// results of their measurements.
func listed() targets.Catalogue {
	return targets.Catalogue{
		breaker.Target,
		causal.Target,
		chain.Target,
		crdt.Target,
		fifo.Target,
		gossip.Target,
		idempotency.Target,
		primary.Target,
		raft.Target,
		retry.Target,
		shard.Hash,
		shard.Range,
		shard.Ring,
		total.Target,
		twophase.Target,
	}
}
