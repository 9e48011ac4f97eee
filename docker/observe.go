package docker

import (
	"context"
	"slices"
	"time"

	"github.com/torture-harness/torture/docker/internal/cluster"
	"github.com/torture-harness/torture/docker/internal/parallel"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/nemesis"
)

// An observation tests whether a fault affects a node. Without a node it is a control,
// which tests that the fault affects nothing else.
type observation struct {
	node string
	// check gets the active faults. It returns the results, or the ids of other faults
	// that hide the effect.
	check func(leases) (checks []nemesis.Check, holders []string)
}

// observe tests at the victims whether f has an effect or, if inForce is false, whether
// the effect is over. It adds the results to e.
func (w *World) observe(ctx context.Context, f nemesis.Fault, inForce bool, e *nemesis.Evidence) {
	all := w.families[f.Kind].observations(ctx, f, inForce)
	checks := make([][]nemesis.Check, len(all))
	holders := make([][]string, len(all))
	_ = parallel.N(len(all), func(i int) error {
		checks[i], holders[i] = w.checkUntilStable(ctx, f, inForce, all[i])
		return nil
	})
	hit := false
	for i, l := range all {
		hit = hit || l.node != "" && len(checks[i]) > 0
	}
	if inForce && !hit {
		checks = nil // controls alone prove nothing about f
	}
	e.Checks, e.Holders = append(e.Checks, slices.Concat(checks...)...), slices.Concat(holders...)
	slices.Sort(e.Holders)
	e.Holders = slices.Compact(e.Holders)
}

// atTargets returns an observation for each target of f, which consists of check.
func (w *World) atTargets(f nemesis.Fault, check func(*cluster.Member, leases) []nemesis.Check) (all []observation) {
	for _, name := range f.Targets {
		all = append(all, observation{name, func(ls leases) ([]nemesis.Check, []string) { return check(w.cluster.ByName[name], ls), nil }})
	}
	return all
}

// checkUntilStable repeats the observation l until it succeeds, for at most
// cluster.DefaultRecovery. It also accepts a failure if no other fault began or ended during the
// observation. If other faults hide the effect of f, it returns their ids as holders.
func (w *World) checkUntilStable(ctx context.Context, f nemesis.Fault, inForce bool, l observation) (checks []nemesis.Check, holders []string) {
	for giveUp := time.Now().Add(cluster.DefaultRecovery); ; time.Sleep(50 * time.Millisecond) {
		ls, version, calm := w.snapshot()
		holders = ls.holders(f, l.node)
		if inForce {
			holders = ls.hidden(f, l.node)
		}
		if holders = append(holders, w.membership.absence(f, l.node)...); len(holders) > 0 {
			return nil, holders
		}
		if checks, holders = l.check(ls); len(holders) > 0 {
			return nil, holders
		}
		bad := slices.ContainsFunc(checks, func(c nemesis.Check) bool { return !c.OK })
		if bad {
			if holders = w.corrupt.keptDownBy(ctx, f, l.node); holders != nil {
				return nil, holders
			}
		}
		if disk := ls.diskFault(l.node); bad && disk.ID != "" && f.Kind != nemesis.Disk && !linked(f.Kind) {
			return nil, []string{disk.ID} // the node may have given up on its disk
		}
		_, now, still := w.snapshot()
		if !bad || calm && still && version == now || ctx.Err() != nil || time.Now().After(giveUp) {
			return checks, nil
		}
	}
}

// verdict returns a check that succeeds if seen equals inForce. want describes the effect
// of the fault, and got the observation. If inForce is false, the check expects "not " +
// want.
func verdict(node, peer, want, got string, seen, inForce bool) nemesis.Check {
	if !inForce {
		want = faultkind.WantNot + want
	}
	return nemesis.Check{Node: node, Peer: peer, Want: want, Got: got, OK: seen == inForce}
}
