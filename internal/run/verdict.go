package run

import (
	"slices"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/run/verdict"
	"github.com/torture-harness/torture/internal/targets/registers"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

// judge returns c with the rules of verdicts. If withHealth is true, c combines the checker of the
// workload with those that follow it.
func (tr *Trial) judge(c checker.Checker, withHealth bool) verdict.Judge {
	m := tr.Manifest
	j := verdict.Judge{Checker: c, Circumstances: verdict.Circumstances{
		Manifest: m, Nodes: tr.Nodes, Permits: tr.permits(), WithHealth: withHealth,
		RealTime: tr.clock().mayBeLate(), External: tr.Place.External,
		LeaderProbe: tr.System != nil && slices.ContainsFunc(tr.System.Nodes, func(n system.Node) bool { return n.Leader != nil }),
		RoundTrips:  (2 * tr.roundTrip()).Round(time.Millisecond), NodeTimeout: m.Timeout,
		FinalTimeout: tr.finalPatience(), Outlast: max(silentMin, 2*m.Recovery), Requests: tr.requestOptions(),
	}}
	if tr.System != nil {
		j.Servers = tr.failoverOptions()
	}
	if tr.Target.Patience != nil {
		j.NodeTimeout = tr.Target.Patience(tr.params.Options)
	}
	return j
}

// permits returns the target's permits that hold in the trial. It removes those that would excuse a violation of
// the trial's model of registers, and those that an exploration forbids. For a model of sessions it adds one for
// stale reads: the model allows them, but the checkers of the target's own invariants would report them.
func (tr *Trial) permits() []targets.Permit {
	m, all := tr.Manifest, slices.Clone(tr.Target.Permits)
	if holdsRegistersTo(tr.Workload, m.Model) {
		all = slices.DeleteFunc(all, func(p targets.Permit) bool { return registers.Forbids(m.Model, p.Anomaly) })
		if registers.OfSessions(m.Model) {
			all = append(all, targets.Permit{Anomaly: "stale-read"})
		}
	}
	return slices.DeleteFunc(all, func(p targets.Permit) bool {
		return !targets.Holds(p.When, m.Flags) || m.Explored != nil && slices.Contains(m.Explored.Forbidden, p.Anomaly)
	})
}

// roundTripMin is the time of a message and its answer within one rack.
const roundTripMin = time.Millisecond

// roundTrip returns the mean time of a message and its answer on the slowest link, without
// faults. It includes the service times of both nodes, and one sync.
func (tr *Trial) roundTrip() time.Duration {
	m := tr.Manifest
	oneWay := farther[m.Latency] + m.ServiceTime
	if c := m.Conditions; c != nil {
		oneWay += time.Duration(float64(c.Floor+c.Mean) * max(c.Spread, 1))
	}
	return max(2*oneWay+m.SyncTime, roundTripMin)
}
