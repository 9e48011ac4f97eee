package run

import (
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/internal/data/catchup"
	"github.com/torture-harness/torture/internal/data/jobs"
	"github.com/torture-harness/torture/targets"
)

// jobsPatience multiplies the time limit of the rereads of eventual-set, whose elements may be background jobs. A
// broker may hold those of a killed worker for minutes: Celery on Redis looks for them every 100 s.
const jobsPatience = 3

// jobsTimeouts is the part of the wait for jobs that does not depend on the recovery time, as a multiple of the timeout. With the
// defaults, the wait equals that of eventual-set. A short timeout of redelivery hardly shortens it, since a broker may check it rarely.
const jobsTimeouts = 65

// drainRecoveries is the least time limit of a queue's drain, as a multiple of the recovery time. Each failed dequeue may
// hide an element for one recovery time, and the drain calls a missing element lost near its limit.
const drainRecoveries = 5

// awaitsJobs reports whether the run has the workload jobs. Its rereads take the place of the pause for recovery,
// so that they see when the backlog has drained.
func (tr *Trial) awaitsJobs() bool {
	return tr.System != nil && tr.Workload.Builtin() && tr.Workload.Name == jobs.Name && tr.Workload.CatchUp != nil
}

// catchUpLimit returns the time for which the workload's CatchUp may wait for data.
func (tr *Trial) catchUpLimit() time.Duration {
	switch {
	case tr.Workload.Name == targets.EventualSet && tr.Manifest.DefaultRecovery:
		return jobsPatience * tr.extendedPatience()
	case tr.Workload.Builtin() && tr.Workload.Name == "queue":
		return max(tr.extendedPatience(), drainRecoveries*tr.Manifest.Recovery)
	case tr.awaitsJobs():
		return 2*tr.Manifest.Recovery + jobsTimeouts*tr.Manifest.Timeout
	}
	return tr.extendedPatience()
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
