package run

import (
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/internal/histories/catchup"
	"github.com/torture-harness/torture/internal/targets/workload"
)

// traits returns the traits of the run's workload. A user's workload has none if they are only for the built-in one.
func (tr *Trial) traits() workload.Traits {
	return workload.Of("", tr.Workload.Name).For(tr.Workload.Builtin())
}

// watchesRecovery reports whether the workload's CatchUp takes the place of the pause for recovery.
func (tr *Trial) watchesRecovery() bool {
	return tr.System != nil && tr.Workload.CatchUp != nil && tr.traits().WatchesRecovery
}

// catchUpLimit returns the time for which the workload's CatchUp may wait for data.
func (tr *Trial) catchUpLimit() time.Duration {
	m, limit := tr.Manifest, tr.traits().CatchUpLimit
	if limit == nil {
		return tr.extendedPatience()
	}
	return limit(workload.Waits{
		Usual: tr.extendedPatience(), Recovery: m.Recovery, Timeout: m.Timeout,
		DefaultRecovery: m.DefaultRecovery, Builtin: tr.Workload.Builtin(), WatchesRecovery: tr.watchesRecovery(),
	})
}

// catchUp returns the operations of the workload's CatchUp, or nil if it has none.
func (tr *Trial) catchUp() gen.Generator {
	if tr.Workload.CatchUp == nil {
		return nil
	}
	p := tr.params
	p.CatchUpLimit = tr.catchUpLimit()
	catchUp := tr.Workload.CatchUp(p)
	if catchUp == nil {
		return nil
	}
	return asFinal(p.CatchUpLimit, catchUp)
}

// asFinal returns the operations of g as final operations of clients, for a limited time.
func asFinal(limit time.Duration, g gen.Generator) gen.Generator {
	return gen.Clients(gen.TimeLimit(limit, gen.Map(func(op gen.Op) gen.Op {
		op.Final = true
		return op
	}, g)))
}

// provisional returns the final operations with the mark of reads that may lag, if the workload's CatchUp can
// repeat them. A recovery time that the user has chosen is a deadline, so the reads then stay without the mark.
func (tr *Trial) provisional(final gen.Generator) gen.Generator {
	if !tr.Manifest.DefaultRecovery || tr.Workload.CatchUp == nil || tr.ownWorkload() || !tr.allowsLag() {
		return final
	}
	return gen.Map(func(op gen.Op) gen.Op { return catchup.With(op, catchup.Overdue, false) }, final)
}
