// Package sequence injects faults into a real system in rounds. A round is a short list of steps, which
// name nodes by their roles and wait for events. It leads to a situation that independent random
// faults seldom reach, such as a crash while a node installs a snapshot.
//
// rounds.go and cuts.go describe the sequences in the steps of steps.go. runner.go interprets the steps.
package sequence

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/nemesis"
)

// A kinds is a list of kinds of faults.
type kinds = []nemesis.Kind

var (
	crashes       = kinds{nemesis.Kill, nemesis.Power}
	restarts      = kinds{nemesis.Kill, nemesis.Power, nemesis.Stop}
	interruptions = kinds{nemesis.Partition, nemesis.Pause} // the victim's process lives on
	abrupt        = slices.Concat(interruptions, crashes)
	outages       = slices.Concat(interruptions, restarts)
	maintenance   = kinds{nemesis.Maintenance}
	delay         = kinds{nemesis.Delay}
	disk          = kinds{nemesis.Disk}
)

// A sequence is a way to draw rounds, with its demands on a run.
type sequence struct {
	name  string
	round func(*builder)
	nodes int     // least number of nodes
	needs []kinds // a run needs one kind of each list
	helps []kinds // one kind of each list adds variations
	reach reach

	lags  bool // a round waits for many writes, and for the events of snapshots
	hasty bool // a round must learn of a new leader at once
}

// A reach says how many nodes a sequence takes out of service at once.
type reach int

const (
	minorityOnly reach = iota
	mayStopAll         // some variations need the budget all
	mustStopTwo        // every round takes two nodes out of service
	mustStopAll        // every round needs the budget all
)

var sequences = []sequence{
	{name: "crash-in-maintenance", round: crashInMaintenance, nodes: 1, needs: []kinds{maintenance, crashes}, reach: mayStopAll},
	{name: "cut-in-maintenance", round: cutInMaintenance, nodes: 2, needs: []kinds{maintenance, interruptions}, helps: []kinds{interruptions}, reach: mayStopAll},
	{name: "crash-in-catch-up", round: crashInCatchUp, nodes: 2, needs: []kinds{crashes}, helps: []kinds{interruptions, maintenance}, reach: mayStopAll, lags: true},
	{name: "cut-in-catch-up", round: cutInCatchUp, nodes: 2, needs: []kinds{{nemesis.Partition}, restarts}, helps: []kinds{interruptions, disk, maintenance}, reach: mayStopAll, lags: true},
	{name: "cut-in-membership", round: cutInMembership, nodes: 3, needs: []kinds{{nemesis.Membership}, {nemesis.Partition}}, reach: mustStopTwo, hasty: true},
	{name: inRecovery, round: crashInRecovery, nodes: 1, needs: []kinds{crashes}, helps: []kinds{crashes, {nemesis.Stop}}, reach: mayStopAll},
	{name: firstStart, round: crashInFirstStart, nodes: 1, needs: []kinds{{nemesis.Kill}}, reach: mustStopAll},
	{name: "lag", round: lagBehind, nodes: 2, needs: []kinds{outages}, helps: []kinds{{nemesis.Partition}, restarts, maintenance}, reach: mayStopAll, lags: true},
	{name: "laggard-leads", round: laggardLeads, nodes: 3, needs: []kinds{outages}, helps: []kinds{outages, maintenance}, reach: mayStopAll, lags: true},
	{name: "damaged-leads", round: damagedLeads, nodes: 3, needs: []kinds{{nemesis.Corrupt}, outages}, helps: []kinds{{nemesis.Stop}, maintenance}, reach: mayStopAll},
	{name: "leader-returns", round: leaderReturns, nodes: 2, needs: []kinds{outages}, helps: []kinds{interruptions, maintenance}},
	{name: "amnesia", round: amnesia, nodes: 3, needs: []kinds{{nemesis.Power}, {nemesis.Partition, nemesis.Kill}}, helps: []kinds{interruptions}, reach: mustStopAll},
	{name: "failover", round: failover, nodes: 2, needs: []kinds{abrupt}, helps: []kinds{{nemesis.Partition}, delay}},
	{name: "churn", round: churn, nodes: 3, needs: []kinds{interruptions}, helps: []kinds{interruptions, delay}, hasty: true},
}

// LeaseMax is the longest wait for a failover. Leases of a minute are common.
const LeaseMax = 75 * time.Second

// PromptElection is the longest election that suits the other sequences. They wait twice as long, since elections vary.
const PromptElection = electionMax / 2

// Names returns the names of all sequences.
func Names() (names []string) {
	for _, s := range sequences {
		names = append(names, s.name)
	}
	return names
}

func lookup(name string) (sequence, bool) {
	i := slices.Index(Names(), name)
	if i < 0 {
		return sequence{}, false
	}
	return sequences[i], true
}

// Usable returns those of the kinds that the named sequence can inject.
func Usable(name string, all []nemesis.Kind) []nemesis.Kind {
	s, _ := lookup(name)
	return among(all, slices.Concat(slices.Concat(s.needs, s.helps)...))
}

// DefaultBudget returns the node budget of a run with the named sequence, unless the user gives one.
func DefaultBudget(name string) string {
	if s, _ := lookup(name); s.reach >= mustStopTwo {
		return "all"
	}
	return "minority"
}

// Overtime returns for how long a run may go on after its time limit, to finish its last round.
func Overtime(name string) time.Duration {
	if name == "failover" {
		return LeaseMax + 40*time.Second
	}
	return 40 * time.Second
}

// Check returns an error unless the named sequence can take the place of the random faults of p.
func Check(name string, p nemesis.Plan) error {
	s, known := lookup(name)
	if !known {
		return fmt.Errorf("--sequence %q is unknown: want one of %s", name, strings.Join(Names(), ", "))
	}
	if why := s.obstacle(p); why != "" {
		return fmt.Errorf("--sequence %s %s", name, why)
	}
	return nil
}

// declarations has a sentence for each kind of fault that a system must declare.
var declarations = map[nemesis.Kind]string{
	nemesis.Membership:  ". A compose file must declare it in x-torture.members",
	nemesis.Maintenance: ". A compose file must declare it in x-torture.admin",
}

// obstacle returns the reason why s is impossible under p, or "".
func (s sequence) obstacle(p nemesis.Plan) string {
	if len(p.Nodes) < s.nodes {
		return fmt.Sprintf("needs %d nodes or more, and the system has %d: add nodes", s.nodes, len(p.Nodes))
	}
	for _, need := range s.needs {
		if len(among(p.Kinds, need)) == 0 {
			return fmt.Sprintf("needs the fault %s: add it to --nemesis%s", either(need), declarations[need[0]])
		}
	}
	for _, k := range p.Kinds {
		if t, ok := p.Triggers[k]; ok && t.On != nemesis.OnDisk {
			return fmt.Sprintf("waits for its own events: leave out --trigger %s", t)
		}
	}
	unused := except(p.Kinds, Usable(s.name, p.Kinds))
	switch {
	case len(unused) > 0:
		return fmt.Sprintf("never injects %s: change --nemesis", either(unused))
	case p.Aim.String() != "":
		return "chooses its own victims: leave out --aim"
	case s.reach == mustStopAll && !mayStop(p, p.Nodes...):
		return fmt.Sprintf("takes all nodes out of service, which --budget %s forbids: pass --budget all", p.Budget)
	case s.reach == mustStopTwo && !mayStopTwo(p):
		return fmt.Sprintf("takes two nodes out of service, which --budget %s forbids: raise it", p.Budget)
	case !slices.ContainsFunc(p.Nodes, func(n string) bool { return mayStop(p, n) }):
		return fmt.Sprintf("takes a node out of service, which --budget %s forbids: raise it", p.Budget)
	case slices.Contains(p.Kinds, nemesis.Maintenance) && len(commandsOf(p.Cluster)) == 0:
		return "has no command for the fault maintenance: declare one in x-torture.admin"
	}
	return ""
}

// mayStop reports whether the budget of p lets all these nodes be down at once.
func mayStop(p nemesis.Plan, nodes ...string) bool {
	return p.Budget.Allows(p.Cluster, nemesis.Fault{Kind: nemesis.Kill, Targets: nodes})
}

func mayStopTwo(p nemesis.Plan) bool {
	return slices.ContainsFunc(p.Nodes, func(a string) bool {
		return slices.ContainsFunc(p.Nodes, func(b string) bool { return a != b && mayStop(p, a, b) })
	})
}

func either(ks kinds) string {
	words := make([]string, len(ks))
	for i, k := range ks {
		words[i] = string(k)
	}
	return strings.Join(words, " or ")
}

// where returns the elements of all for which keep is true, in a new slice.
func where[T any](all []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(all), func(x T) bool { return !keep(x) })
}

// preferring is like where, but returns all if it would keep none.
func preferring[T any](all []T, keep func(T) bool) []T {
	if some := where(all, keep); len(some) > 0 {
		return some
	}
	return all
}

func among[T comparable](all, some []T) []T {
	return where(all, func(x T) bool { return slices.Contains(some, x) })
}

func except[T comparable](all, some []T) []T {
	return where(all, func(x T) bool { return !slices.Contains(some, x) })
}

// including returns a list with the elements of all and with x. It does not modify all.
func including[T comparable](all []T, x T) []T {
	if slices.Contains(all, x) {
		return all
	}
	return append(slices.Clip(all), x)
}
