package clusters

import (
	"cmp"
	"slices"
	"strings"

	"github.com/torture-harness/torture/internal/histories/outage"
	"github.com/torture-harness/torture/internal/histories/targetkind"
	"github.com/torture-harness/torture/internal/hunt/hunts"
	"github.com/torture-harness/torture/internal/nemesis/sequence"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

// A declaration is a key of x-torture that lets a hunt reach more.
type declaration struct {
	key   string
	what  string // completes "declare …"
	gain  string // a sentence about its effect
	lines string // its value in YAML, with placeholders in angle brackets

	lacking bool            // the system does not have it, and could
	serves  func(lead) bool // reports whether a lead needs it, or aims better with it
	at      []system.Node   // the nodes whose services get it
}

// uses returns a function that reports whether a lead injects faults of one of these kinds.
func uses(kinds ...nemesis.Kind) func(lead) bool {
	return func(l lead) bool {
		if l.sequence == "" {
			return slices.Contains(kinds, l.needs)
		}
		usable := sequence.Usable(l.sequence, kinds)
		return slices.ContainsFunc(usable, func(k nemesis.Kind) bool { return l.only == nil || slices.Contains(l.only, k) })
	}
}

// overrideFile returns the lines of a compose file that add d to its services.
func (d declaration) overrideFile() string {
	const indent = "\n      "
	text := "services:"
	for _, n := range slices.CompactFunc(slices.Clone(d.at), func(a, b system.Node) bool { return a.Role == b.Role }) {
		text += "\n  " + cmp.Or(n.Service, n.Role) + ":\n    x-torture:" + indent + d.key + ":" + strings.ReplaceAll(d.lines, "\n", indent)
	}
	return text
}

// membersOf returns the nodes of s that form a service with the node at index i.
func membersOf(s system.System, i int) (members []system.Node) {
	var roles []string
	for _, n := range s.Nodes {
		roles = append(roles, n.Role)
	}
	services := outage.Services(roles)
	for j, n := range s.Nodes {
		if services[j] == services[max(0, i)] {
			members = append(members, n)
		}
	}
	return members
}

// statefulService returns the nodes of the service that most likely keeps the state of s. Its signs are a data directory,
// then a port that only other services use, and then its size.
func statefulService(s system.System) (best []system.Node) {
	signs := func(members []system.Node) []int {
		n, behind := members[0], 0
		if n.Internal && !n.Portless {
			behind = 1
		}
		if len(n.Data) > 0 {
			return []int{1, len(members)}
		}
		return []int{0, behind, len(members)}
	}
	for i := range s.Nodes {
		if members := membersOf(s, i); best == nil || slices.Compare(signs(members), signs(best)) > 0 {
			best = members
		}
	}
	return best
}

// declarations returns the declarations for the user's system s.
func (p *Plan) declarations(s system.System) []declaration {
	stateful, entry := statefulService(s), membersOf(s, slices.IndexFunc(s.Nodes, func(n system.Node) bool { return !n.Internal }))
	lacks := func(k nemesis.Kind) bool { return !slices.Contains(p.given.Nemesis, string(k)) }
	offers := func(k nemesis.Kind) bool { return slices.Contains(p.target.Offered(), k) }
	mayElect := !p.application && len(stateful) > 1
	return []declaration{{
		key: "data", what: "the directory in which the service keeps its state",
		gain:    "The hunt then tests power losses, which discard unsynced writes there",
		lines:   " [/<directory>]",
		lacking: lacks(nemesis.Power) && len(stateful[0].Data) == 0, serves: uses(nemesis.Power), at: stateful,
	}, {
		key: "admin", what: "a command that takes a snapshot or compacts the log",
		gain:    "The hunt then crashes and isolates nodes during that command, and restarts them from its result",
		lines:   "\n  snapshot: <command> # runs in the container",
		lacking: !offers(nemesis.Maintenance), serves: uses(nemesis.Maintenance), at: stateful,
	}, {
		key: "leader", what: "a probe that succeeds only at the leader",
		gain:    "The hunt then aims at the leader, and times faults to elections",
		lines:   " {exec: <command>} # or {path: /status, want: leader}",
		lacking: mayElect && p.target.Primary == "", serves: func(l lead) bool { return l.aim == atLeader || l.elects }, at: stateful,
	}, {
		key: "answers-within", what: "the time within which the service promises to answer or refuse a request",
		gain:    "The hunt then checks for timely responses while a dependency is down",
		lines:   " 1s # replace it by the promise of your service",
		lacking: p.application && entry[0].AnswersWithin == 0, serves: func(l lead) bool { return l.outage }, at: entry,
	}, {
		key: "settings", what: "short intervals of snapshots, and give the service ${SNAPSHOT_EVERY:-10000} as its interval",
		gain:    "Short runs then reach snapshots, and lagging nodes must install them",
		lines:   "\n  SNAPSHOT_EVERY: [10000, 100, 10]",
		lacking: !p.variables.Declared, serves: func(l lead) bool { return l.lags }, at: stateful,
	}, {
		key: "survives", what: "that the system survives errors of its disk, if it promises that",
		gain:    "The hunt then makes writes and syncs fail, and fills the disk",
		lines:   " [disk] # and the kinds that are listed already",
		lacking: lacks(nemesis.Disk) && !lacks(nemesis.Power), serves: uses(nemesis.Disk), at: stateful,
	}, {
		key: "members", what: "the commands that list, remove and add a member",
		gain:    "The hunt then changes the members under load, and under partitions",
		lines:   "\n  list: <command>\n  remove: <command> $$TORTURE_TARGET\n  add: <command> $$TORTURE_TARGET",
		lacking: mayElect && len(stateful) >= replicated && !offers(nemesis.Membership), serves: uses(nemesis.Membership), at: stateful,
	}}
}

// bestDeclaration returns the missing declaration that would serve the largest share of a hunt's seeds. Leads for which
// futile is true do not count. It returns nil unless the system is the user's own, and the hunt chooses its own aims.
func (p *Plan) bestDeclaration(futile func(lead) bool) (best *hunts.Declaration) {
	if !targetkind.Of(p.given).UserDeclared || len(p.leads) == 0 || p.given.Aim != "" || p.given.Sequence != "" {
		return nil
	}
	most := 0
	for _, d := range p.declarations(p.target.System(targets.Params{})) {
		seeds := 0
		for _, l := range p.candidateLeads() {
			possible := l.nodes <= p.size() && (l.variants == nil || len(p.workloadsWith(l.variants, p.given)) > 0)
			if d.lacking && d.serves(l) && possible && !futile(l) {
				seeds += max(1, l.weight)
			}
		}
		if seeds > most {
			best, most = &hunts.Declaration{Key: d.key, Advice: "declare " + d.what + ". " + d.gain, Lines: d.overrideFile()}, seeds
		}
	}
	return best
}
