package clusters

import (
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/internal/histories/targetkind"
	"github.com/torture-harness/torture/internal/targets/workload"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/targets"
)

// This file has the leads for applications, whose defects lie between their services.

// applicationLeads has the leads that reveal most first. Broken connections on all links interrupt
// requests at every step. The leads with outages spare the entry, so that its answers show how it copes.
// Kills wait for a send, since the window of a dual write is short.
var applicationLeads = []lead{
	{defect: workload.BlindRedelivery, needs: nemesis.ReplyLoss, helps: nemesis.Reset, aim: atAll, brief: true, weight: 3},
	{needs: nemesis.Partition, helps: nemesis.Pause, behind: true, outage: true, weight: 3},
	{defect: workload.KeyApart, needs: nemesis.Reset, behind: true, brief: true, weight: 2},
	{defect: workload.DualWrite, needs: nemesis.Kill, sends: true, brief: true, weight: 3},
	{needs: nemesis.Delay, aim: atOne, brief: true, weight: 3},
	{needs: nemesis.Blackhole, helps: nemesis.ReplyLoss, behind: true, outage: true, weight: 2},
	{needs: nemesis.Kill, helps: nemesis.Stop, behind: true, outage: true, weight: 2},
}

// rolesBehind returns the roles behind the entry of a user's system, or nil if it is no application.
func rolesBehind(t targets.Target, given store.Manifest) (roles []string) {
	if !targetkind.Of(given).UserDeclared {
		return nil
	}
	s := t.System(targets.Params{})
	internal := slices.Concat(slices.Collect(maps.Values(realsystem.Dependencies(s)))...)
	for _, n := range s.Nodes {
		if slices.Contains(internal, n.Name) {
			roles = append(roles, n.Role)
		}
	}
	return slices.Compact(roles)
}

// BreaksConnections reports whether a hunt of t draws faults of connections unasked. It does for an
// application, and for the workloads that test applications. given has the services and the workloads of the hunt.
func BreaksConnections(t targets.Target, given store.Manifest) bool {
	return rolesBehind(t, given) != nil || hasWorkload(t, given, testsApplication)
}

// isPlainApplication reports whether t has services behind its entry, and none that may be a cluster.
// A system may be a cluster if it has a leader, or a service with three nodes.
func isPlainApplication(t targets.Target, given store.Manifest) bool {
	return targetkind.Of(given).UserDeclared && t.Primary == "" && realsystem.IsPlainApplication(t.System(targets.Params{}))
}

// candidateLeads returns the leads that suit the system, in the order of their first seeds. A cluster that
// merely relies on another service keeps its own leads first. A plain application has no use for the leads
// about leaders and laggards.
// With a workload that tests applications, the leads for applications always come first.
// A database begins with its likeliest losses, unless the hunt tests an upgrade.
// A system needs a quorum if any of the hunt's workloads does.
func (p *Plan) candidateLeads() []lead {
	general := slices.Clone(allLeads)
	if !hasWorkload(p.target, p.given, func(w workload.Traits) bool { return !w.NeedsNoQuorum() }) {
		general = slices.Insert(general, 0, overlappingOutages)
	}
	if _, isDatabase := p.database(); isDatabase && !slices.ContainsFunc(p.given.Nemesis, faultkind.HasSteps) {
		general = slices.Concat(likeliestLosses, general)
	}
	if !BreaksConnections(p.target, p.given) {
		return general
	}
	behind := rolesBehind(p.target, p.given)
	own := slices.Clone(applicationLeads)
	general = slices.DeleteFunc(general, func(l lead) bool { return l.needs == nemesis.Delay }) // own has that lead too
	for i, l := range own {
		if l.behind {
			own[i].aim = strings.Join(behind, ",")
		}
		if !hasWorkload(p.target, p.given, func(w workload.Traits) bool { return w.Shows(l.defect) }) {
			own[i].defect = ""
		}
	}
	own = append(p.workerLeads(), own...)
	switch {
	case p.application:
		needsReplicas := func(l lead) bool { return l.nodes >= replicated || l.aim == atLeader }
		return append(own, slices.DeleteFunc(general, needsReplicas)...)
	case hasWorkload(p.target, p.given, testsApplication):
		return append(own, general...)
	}
	return slices.Concat(general, own)
}

// hasWorkload reports whether a hunt of t has a workload whose traits fit. given has the workloads of the hunt.
func hasWorkload(t targets.Target, given store.Manifest, fits func(workload.Traits) bool) bool {
	return slices.ContainsFunc(strings.Split(strings.ReplaceAll(given.Workload, " ", ""), ","), func(name string) bool {
		builtin := slices.ContainsFunc(t.Workloads, func(w targets.Workload) bool { return w.Name == name && w.Builtin() })
		return fits(workload.Of("", name).For(builtin))
	})
}

func testsApplication(w workload.Traits) bool { return w.Application }

// outageInterval makes faults last up to 8 s, which outlasts the timeouts and the retries of most services.
const outageInterval = 2 * time.Second

// openLoopClients is the largest number of clients in a run with outages.
const openLoopClients = 64

// withOpenLoop returns m with enough clients to keep up its rate while each request takes a second. Real
// users do not wait for each other, and a storm of retries feeds on their load.
func (p *Plan) withOpenLoop(m store.Manifest) store.Manifest {
	if p.given.Clients == 0 && bearsManyClients(m) {
		m.Clients = max(m.Clients, min(int(m.Rate), openLoopClients))
	}
	return m
}

// drawRate draws the operations per second for a real system. A request to an application passes through several
// services, and so takes more processor time than one to a store. Its defects need no high load.
// So a plain application gets 40 to 100.
func (p *Plan) drawRate(r *rand.Rand, busy bool) float64 {
	if p.application {
		return math.Round(magnitude(r, 40, 100))
	}
	return realRate(r, busy)
}

// mayAwaitSends reports whether crashes may wait for a message. That needs the same privileges as a reset.
func (p *Plan) mayAwaitSends() bool {
	return p.given.Triggers == nil && slices.Contains(p.given.Nemesis, string(nemesis.Reset))
}
