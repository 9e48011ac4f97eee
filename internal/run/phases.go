package run

import (
	"slices"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/internal/nemesis/drill"
	"github.com/torture-harness/torture/internal/targets/canary"
	"github.com/torture-harness/torture/internal/targets/relief"
	"github.com/torture-harness/torture/internal/targets/rounds"
	"github.com/torture-harness/torture/internal/targets/workload"
	"github.com/torture-harness/torture/nemesis"
)

// mainPhase returns the generator of the clients' load and of the faults.
func (tr *Trial) mainPhase(start histories.Time, canaries *canary.Phase) gen.Generator {
	m := tr.Manifest
	work := tr.Workload.Ops(tr.params)
	if m.ReadShare != nil {
		work = gen.Reads(*m.ReadShare, work)
	}
	work = tr.withFreshSets(tr.sized(work))
	if own := tr.Workload.Canaries; own != nil {
		canaries.Use(own(tr.params))
	} else {
		work = canaries.Follow(work)
	}
	if tr.relief() != nil && m.MaxOutage != nil {
		w := relief.Workload{
			Declares: tr.requestOptions().Declares, ManyKeys: slices.Contains(m.Variants, variant.ManyKeys),
			WritesOnce: slices.Contains(m.Variants, variant.WriteOnce) || workload.Of("", m.Workload).WritesOnce,
		}
		work = relief.FollowUp(work, *m.MaxOutage, w)
		if w.ManyKeys { // a compare-and-set expects the size that belongs to a key, which a follow-up may change
			work = tr.sized(work)
		}
	}
	switch {
	case len(m.Load) > 0:
		work = gen.Load(start, m.Load, work)
	case m.Rate < store.RateMax:
		work = gen.Rate(m.Rate, work)
	}
	work = tr.rationed(work)
	if g := tr.sequencePhase(start, work); g != nil {
		return g
	}
	faults := tr.Schedule
	switch {
	case tr.drills():
		faults = drill.Generator(m)
	case tr.Script != nil:
		faults = tr.subject().aim(nemesis.Script(tr.Script, start.Add(m.TimeLimit)))
	case len(tr.kinds) > 0:
		drawn := tr.faults
		if drawn.Start = start; drawn.Pace != nil {
			return drawn.With(gen.Clients(work))
		}
		faults = drawn.Generator() // it watches clients' operations
		if m.TimeLimitMax > m.TimeLimit {
			return tr.withOvertime(start, work, faults)
		}
	}
	return gen.Any(gen.Clients(gen.TimeLimit(m.TimeLimit-m.Quiet, work)), faults)
}

// rationed returns work with fewer reads, if their results grow throughout the run.
func (tr *Trial) rationed(work gen.Generator) gen.Generator {
	if tr.Workload.Grows && tr.Manifest.ReadShare == nil {
		return rationReads(work)
	}
	return work
}

// finalPhases returns the pause for recovery and the final operations, or nil if the workload has
// none.
func (tr *Trial) finalPhases(canaries *canary.Phase, load *loadSwitch) []gen.Generator {
	m := tr.Manifest
	final := tr.Workload.FinalPhase(tr.params)
	if final == nil {
		return nil
	}
	if reads := tr.recoveryReads(); reads != nil || tr.watchesRecovery() {
		return []gen.Generator{&earlyRecovery{system: realSystem{tr}, canaries: canaries, load: load, reads: reads, final: final}}
	}
	final = tr.subject().final(tr.provisional(final))
	return []gen.Generator{gen.Sleep(m.Recovery), gen.Clients(gen.TimeLimit(tr.finalPatience(), final))}
}

// finalPatience returns for how long clients repeat final operations that a node does not answer.
func (tr *Trial) finalPatience() time.Duration { return tr.Manifest.Recovery + 20*tr.Manifest.Timeout }

// extendedPatience returns finalPatience plus the time that an early end of the recovery may have saved. It limits
// each read of the read-back, the workload's CatchUp, and the catch-up of replicas.
func (tr *Trial) extendedPatience() time.Duration {
	if tr.recoveryReads() != nil {
		return tr.finalPatience() + tr.Manifest.Recovery
	}
	return tr.finalPatience()
}

// phases returns the generator of a whole run that replays no operations of clients, up to the
// canaries. These may be nil. The loop can end the main phase with load, unless that is nil.
func (tr *Trial) phases(start histories.Time, canaries *canary.Phase, load *loadSwitch) gen.Generator {
	main := tr.mainPhase(start, canaries)
	if main != nil && load != nil {
		main = &switched{load, tr, start, main}
	}
	g := gen.Phases(append(tr.withAftermath(start, main, canaries), tr.finalPhases(canaries, load)...)...)
	if reads := tr.finalReads(); reads != nil {
		g = rounds.After(g, tr.readBack(reads))
	}
	if last := tr.withLastWrites(tr.catchUp(), canaries); last != nil {
		g = rounds.After(g, tr.sized(last))
	}
	if tr.underLoad() > 0 {
		return canaries.Hurry(g)
	}
	return g
}
