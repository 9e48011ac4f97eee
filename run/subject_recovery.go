package run

import (
	"context"
	"slices"

	"github.com/torture-harness/torture/checker"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/data/catchup"
	"github.com/torture-harness/torture/internal/data/variant"
	"github.com/torture-harness/torture/internal/judge/recovery"
	"github.com/torture-harness/torture/internal/judge/refusal"
	"github.com/torture-harness/torture/internal/workloads/canary"
	"github.com/torture-harness/torture/system"
)

func (s ownNodes) final(g gen.Generator) gen.Generator { return s.tr.clock().final(g, s.tr.Manifest) }

// canaries returns nil, since a target declares the requests that its nodes must serve. The checker
// availability judges them throughout the run.
func (ownNodes) canaries() *canary.Phase { return nil }

// final gives a silent cluster the whole time, since a real system may need that long for an election.
func (s realSystem) final(g gen.Generator) gen.Generator {
	return s.limited(0, &untilServed{final: g, round: g})
}

// limited returns the final operations g, with limits that count from the given time. With 0, they count from the first operation.
func (s realSystem) limited(began histories.Time, g gen.Generator) gen.Generator {
	m := s.tr.Manifest
	return &givingUp{final: g, failed: m.Recovery + m.Timeout, silent: s.tr.finalPatience(), began: began}
}

// canaries sends no more requests than the first phase of the load, since the baseline may have had no more.
func (s realSystem) canaries() *canary.Phase {
	m := s.tr.Manifest
	if len(m.Load) > 0 {
		m.Rate = min(m.Rate, m.Load[0].Rate)
	}
	p := canary.New(s.tr.recoveryOptions(), m.Rate)
	if s.tr.checksCanaries() {
		p.Check(s.tr.rationed)
	}
	return p
}

// checksCanaries reports whether the workload's checker judges the results of the canaries. If each key is
// written only once, the canaries would write the same new keys as the last writes.
func (tr *Trial) checksCanaries() bool {
	t := tr.traits()
	suitsModel := t.OpenEndedIfStale || slices.Contains(strictModels, tr.Manifest.Model)
	sound := !tr.allowsLag() || tr.Workload.Builtin() && suitsModel && len(tr.Target.Permits) == 0
	return tr.sendsLastWrites() && t.OpenEnded && sound && !slices.Contains(tr.params.Variants, variant.WriteOnce)
}

// checkEarlyFirst returns the result of c for h. If h is already invalid before its canaries, it returns the result for that part.
func checkEarlyFirst(ctx context.Context, c checker.Checker, h histories.History) checker.Result {
	r := c.Check(ctx, h)
	if r.Verdict == checker.Valid {
		return r
	}
	if before, ok := catchup.BeforeCanaries(h); ok {
		if early := c.Check(ctx, before); early.Verdict == checker.Invalid {
			return early
		}
	}
	return r
}

// recoveryOptions returns the settings of the test of recovery.
func (tr *Trial) recoveryOptions() recovery.Options {
	o := recovery.Options{Nodes: tr.Nodes, Recovery: tr.Manifest.Recovery, Refusals: tr.Workload.Refusals(tr.params)}
	if tr.System == nil {
		return o
	}
	o.Patience, o.UnderLoad, o.MinOps, o.Rate = tr.finalPatience(), tr.underLoad(), tr.minOps(), tr.Manifest.Rate
	o.ReadOnly, o.Undeclared, o.External = gen.ReadOnly, tr.ownWorkload(), tr.Place.External
	o.WordedErrors = recovery.HasWordedErrors(tr.Manifest.DiskVersion)
	o.Declares = func(f, err string) bool {
		return refusal.Declared(tr.Workload.Requests, f, err) || slices.Contains(tr.Target.Answers, err) || o.Undeclared && err == string(system.Mismatch)
	}
	return o
}
