package run

import (
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/internal/catchup"
	"github.com/torture-harness/torture/internal/rounds"
	"github.com/torture-harness/torture/targets"
)

// jobsPatience multiplies the time limit of the rereads of eventual-set, whose elements may be background jobs. A
// broker may hold those of a killed worker for minutes: Celery on Redis looks for them every 100 s.
const jobsPatience = 3

// withCatchUp returns g, followed by the operations of the workload's CatchUp, if it has one.
func (tr *Trial) withCatchUp(g gen.Generator) gen.Generator {
	if tr.Workload.CatchUp == nil {
		return g
	}
	markFinal := func(op gen.Op) gen.Op {
		op.Final = true
		return op
	}
	p := tr.params
	p.CatchUpLimit = tr.extendedPatience()
	if tr.Workload.Name == targets.EventualSet && tr.Manifest.DefaultRecovery {
		p.CatchUpLimit *= jobsPatience
	}
	catchUp := tr.Workload.CatchUp(p)
	if catchUp == nil {
		return g
	}
	return rounds.After(g, gen.Clients(gen.TimeLimit(p.CatchUpLimit, gen.Map(markFinal, catchUp))))
}

// provisional returns the final operations with the mark of reads that may lag, if the workload's CatchUp can
// repeat them. A recovery time that the user has chosen is a deadline, so the reads then stay without the mark.
func (tr *Trial) provisional(final gen.Generator) gen.Generator {
	if !tr.Manifest.DefaultRecovery || tr.Workload.CatchUp == nil || tr.ownWorkload() || !tr.allowsLag() {
		return final
	}
	return gen.Map(func(op gen.Op) gen.Op { return catchup.With(op, catchup.Overdue, false) }, final)
}
