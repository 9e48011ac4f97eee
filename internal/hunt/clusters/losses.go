package clusters

import (
	"slices"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/hunt"
	"github.com/torture-harness/torture/internal/hunt/hunts"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/targets/workload"
	"github.com/torture-harness/torture/nemesis"
)

// This file makes the hunt of a database test its likeliest losses before all else.

// likeliestLosses are the first leads of a database. Most databases replicate asynchronously by default, and
// many are tuned not to sync. A primary that is cut off goes on acknowledging writes, whereas a killed one has sent most of them.
var likeliestLosses = []lead{
	{first: true, defect: workload.LossyFailover, needs: nemesis.Partition, only: []nemesis.Kind{nemesis.Partition},
		sequence: "failover", elects: true, awaitsLease: true, nodes: replicated, loses: true},
	{first: true, defect: workload.NoSync, needs: nemesis.Power, aim: atAll, busy: true, loses: true},
}

// owes reports whether l aims at a likely loss that is still to be tested. A lead is given up after leadTries, since
// the system may be unable to have its fault.
func (q *Queue) owes(l *lane) bool {
	return l.lead.first && !q.exposed[l.lead.defect] && !l.tested && l.judged < leadTries
}

// dueLoss returns the first of the lanes that is owed and has no run in progress, or nil.
func (q *Queue) dueLoss(lanes []*lane) *lane {
	i := slices.IndexFunc(lanes, func(l *lane) bool { return q.owes(l) && l.running == 0 && l.tries < leadTries })
	if i < 0 {
		return nil
	}
	return lanes[i]
}

// noteLoss notes the run o of a lane, in which some fault was verified or not. A primary that has stayed away
// for a whole lease is tested, although its run is vacuous if no replica has taken over.
func (q *Queue) noteLoss(l *lane, s hunt.Seed, o *conduct.Outcome, verified bool) {
	if !l.lead.first || s.Error != "" || o.State == store.Interrupted {
		return
	}
	l.judged++
	outlasted := s.Verdict == checker.Vacuous && l.lead.awaitsLease && (!q.failsOver || outlastsLease(o.History))
	l.tested = l.tested || verified && (outlasted || s.Verdict == checker.Valid || s.Verdict == checker.Invalid)
	if verified && outlasted && !q.overlooks(l.lead.defect) {
		q.exposed[l.lead.defect] = true
	}
}

// shortfall returns the likely losses that the hunt has not tested so far, or nil.
func (q *Queue) shortfall() *hunts.Shortfall {
	var short hunts.Shortfall
	for _, l := range q.lanes {
		if l.lead.first {
			m := q.plan.follow(l.lead, 0)
			runs := 1
			if q.owes(l) {
				runs += l.judged // these have not tested it
			}
			short.Needs += time.Duration(runs) * max(m.TimeLimit, m.TimeLimitMax)
		}
		if q.owes(l) {
			short.Untested = append(short.Untested, l.lead.defect.Name())
		}
	}
	if short.Untested == nil {
		return nil
	}
	short.Needs = short.Needs.Truncate(time.Minute) + time.Minute // the clusters must start, too
	short.Seeds = len(q.plan.cycle)
	return &short
}
