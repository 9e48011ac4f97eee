package run

import (
	"context"
	"slices"

	"github.com/torture-harness/torture/checker"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/checker/probe"
	"github.com/torture-harness/torture/internal/checker/recovery"
	"github.com/torture-harness/torture/internal/checker/refusal"
	"github.com/torture-harness/torture/internal/histories/catchup"
	"github.com/torture-harness/torture/internal/targets/canary"
	"github.com/torture-harness/torture/system"
)

func (s ownNodes) final(g gen.Generator) gen.Generator { return s.tr.clock().final(g, s.tr.Manifest) }

// canaries returns nil, or a phase that only prolongs the load. A target declares the requests that its nodes must
// serve, and the checker availability judges them throughout the run.
func (s ownNodes) canaries() *canary.Phase {
	if s.tr.underLoad() == 0 {
		return nil
	}
	o := s.tr.recoveryOptions()
	o.UnderLoad, o.ReadOnly, o.Declares = s.tr.underLoad(), gen.ReadOnly, s.tr.requestOptions().Declares
	return canary.New(o, s.tr.Manifest.Rate)
}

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

// checksCanaries reports whether the workload's checker judges the results of the canaries. A permit may allow stale
// reads, which that checker could take for a loss if no later read follows.
func (tr *Trial) checksCanaries() bool {
	_, judges := tr.Workload.Checker(tr.params).(probe.Checker)
	return judges && tr.Target.SendsLastWrites && len(tr.Target.Permits) == 0 && !tr.ownWorkload() && realsystem.JudgeOf(tr.System) == nil
}

// checkGuarantees returns the result of the workload's checker c for h. If c does not judge the results of a
// recovery check in h, it lists them as unchecked.
func (tr *Trial) checkGuarantees(ctx context.Context, c checker.Checker, h histories.History) checker.Result {
	if tr.System == nil {
		return c.Check(ctx, h)
	}
	judging, judges := c.(probe.Checker)
	if judges {
		judging.Immediate = tr.traits().Immediate && !tr.allowsLag()
		c = judging
	}
	r := c.Check(ctx, h)
	if judges && catchup.FirstCanary(h) < h.Len() {
		return r
	}
	for i := range h.Len() {
		if h.Process(i) == histories.World && h.F(i) == recovery.CanaryRecord {
			return probe.Skipped(r, "the checker of this run does not get them")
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
	o.Declares = func(f, err string) bool {
		return refusal.Declared(tr.Workload.Requests, f, err) || slices.Contains(tr.Target.Answers, err) || o.Undeclared && err == string(system.Mismatch)
	}
	return o
}
