package story

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/histories/diskfault"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/internal/histories/timeline"
	"github.com/torture-harness/torture/nemesis"
)

const (
	faultsMax = 3                      // the nearest faults are told; if there is only one more, all are
	linesMax  = 6                      // faults in an explanation, with those of further kinds that struck the anomaly's nodes
	together  = 500 * time.Millisecond // crashes that are this close, and overlap, are told as one
)

// disturbance is a fault or an outage.
type disturbance struct {
	from, to int // the ops between which it may have had an effect; to may be histories.Never
	nodes    []string
	cutOff   []string // of a partition: the nodes that have lost the most links
	mild     bool     // it keeps no node from working, or was not verified
	lasting  bool     // a node lost its memory, which can show much later
	crash    bool     // it is an outage
	exits    int      // the number of its crashes that torture did not inject
	kind     string
	text     func() string // a clause with its times
	effect   func() string // a clause without them
}

// faults returns a sentence about the faults that bear on the anomaly, in the order of time. If there are
// several, each is a step.
func (s *scene) faults() []Sentence {
	if len(s.ops) == 0 && len(s.nodes) == 0 || s.h.Len() == 0 {
		return nil
	}
	c := s.chooseFaults()
	if len(c.told) == 0 {
		return sentences(strings.Join(appendSome([]string{s.calm()}, s.links()), "; "))
	}
	var steps []Step
	for _, d := range c.told {
		steps = append(steps, Step{Text: d.text()})
	}
	for _, d := range c.later {
		steps = append(steps, Step{Text: "after the anomaly, " + d.text()})
	}
	if links := s.links(); links != "" {
		steps = append(steps, Step{Text: links})
	}
	if len(steps) == 1 {
		return sentences(c.heading + ": " + steps[0].Text)
	}
	return []Sentence{{Text: c.heading + ":", Steps: steps}}
}

// links returns a clause about what the simulated network does to messages without a fault, or "".
func (c *cluster) links() string {
	var verbs []string
	if c.Conditions.Loss > 0 {
		verbs = append(verbs, "lose")
	}
	if c.Conditions.Twice > 0 {
		verbs = append(verbs, "duplicate")
	}
	if c.Conditions.Mean > 0 && !c.Conditions.FIFO {
		verbs = append(verbs, "reorder")
	}
	if len(verbs) == 0 {
		return ""
	}
	return "the simulated network could " + list(verbs) + " messages at any time"
}

// matters reports whether op i is early enough to bear on the anomaly.
func (s *scene) matters(i int) bool { return i <= s.last || s.unending }

// calm returns the sentence for a history without a fault that torture can read.
func (s *scene) calm() string {
	for _, i := range slices.Backward(s.nemesis) {
		if s.matters(i) {
			what := strings.TrimSuffix(clip(s.h.F(i), 40)+" "+value(s.h.Value(i)), " null")
			return fmt.Sprintf("The last entry of the nemesis until then was %s (%s) %s", what, s.h.Type(i), s.at(i))
		}
	}
	if len(s.nemesis) == 0 {
		return "The history has no injected fault"
	}
	return "No fault had been injected until then"
}

// injected returns the faults, except those that failed or missed, and those that records of crashes or versions tell better.
func (s *scene) injected() (all []disturbance) {
	for _, iv := range s.line.Faults {
		if !s.matters(iv.Inject) || iv.Failed || s.line.Missed(iv) {
			continue
		}
		if iv.Traits().UserCommand {
			all = append(all, s.drill(iv))
			continue
		}
		f := specOf(iv)
		d := disturbance{from: iv.Possibly.From, to: iv.Possibly.To, nodes: victims(f), cutOff: mostCutOff(f), text: func() string { return s.fault(f, iv) + s.lostAfterFailedSync(iv) + s.broken(iv) }}
		d.kind, d.effect = iv.Kind, func() string {
			if !iv.Verified {
				return fmt.Sprintf("a %s fault was requested, but not verified", clip(iv.Kind, 30))
			}
			return s.effect(f, iv.Inject)
		}
		next, _ := slices.BinarySearchFunc(s.outages, d.from, func(o outage, i int) int { return cmp.Compare(o.crash, i) })
		if crashVerbs[iv.Kind] != "" && (iv.Verified && len(s.outages) > 0 || next < len(s.outages) &&
			s.outages[next].Kind == iv.Kind && s.outages[next].crash <= d.to && slices.Contains(f.Targets, s.outages[next].node)) {
			continue
		}
		if toldAsDamage(iv) || migrates(f) || f.Kind == nemesis.Upgrade && iv.Verified {
			continue
		}
		d.mild = !iv.Verified || !faultkind.Cuts(f.Kind) && !faultkind.Suspends(f.Kind) && !faultkind.Of(f.Kind).Connections
		if f.Kind == nemesis.Disk && iv.Verified {
			d.mild, d.lasting = f.Params.Shape == diskfault.Slow, diskfault.Fails(f.Params.Shape)
		}
		if faultkind.Maintains(f.Kind) && iv.Verified { // an event rather than a period
			d.to, d.mild = iv.InForce, false
			if named := decode[string](f.Params.Value); s.known[named] { // such as the node to replace
				d.nodes = append(d.nodes, named)
			}
		}
		all = append(all, d)
	}
	return append(all, s.migrated()...)
}

// specOf returns as much of the description of f as is well-formed.
func specOf(f timeline.Fault) nemesis.Fault {
	type lenient nemesis.Fault // without its strict UnmarshalJSON
	return nemesis.Fault(decode[lenient](f.Value))
}

// fault returns a clause about f. Its times are those in which f is known to have been in force.
// A fault of connections is told from its injection on.
func (s *scene) fault(f nemesis.Fault, iv timeline.Fault) string {
	if !iv.Verified {
		on := ""
		if v := victims(f); len(v) > 0 {
			on = " for " + s.names(v, iv.Inject)
		}
		return fmt.Sprintf("a %s fault was requested%s %s, but not verified", clip(iv.Kind, 30), on, s.at(iv.Inject))
	}
	// Roles are those at the first time that is told. A fault may end a role before it is verified.
	ended := faultkind.Removes(f.Kind) || slices.ContainsFunc(victims(f), func(n string) bool {
		return s.roleAt(n, iv.Inject).leads() && !s.roleAt(n, iv.InForce).leads()
	})
	late := !s.matters(iv.InForce) || iv.Cure >= 0 && iv.Cure < iv.InForce
	since := iv.InForce
	if faultkind.Of(f.Kind).Connections { // such a fault breaks connections before its verification has ended
		since = iv.Inject
	}
	from := since
	if ended || late {
		from = iv.Inject
	}
	what := s.effect(f, from)
	if as := occasion(f); as != "" {
		what += ", " + as + ","
	}
	early := slices.ContainsFunc(s.ops, func(i int) bool { return iv.Inject < i && i < iv.InForce })
	switch {
	case faultkind.Maintains(f.Kind):
		return what + " " + s.at(iv.Inject)
	case late:
		return fmt.Sprintf("%s (injected %s, verified %s)", what, s.at(iv.Inject), s.at(iv.InForce))
	case iv.Cure < 0 || !s.matters(iv.Cure):
		what += " since " + s.time(since)
	default:
		what += " between " + s.time(since) + " and " + s.time(iv.Cure)
	}
	if since != iv.Inject && (early || ended) {
		what += " (possibly since " + s.time(iv.Inject) + ", when its injection began)"
	}
	if iv.Cure >= 0 && s.matters(iv.Cure) && !iv.CuredWell {
		what += " (its end was not verified)"
	}
	return what
}

// crashVerbs has the verb for each kind of crash; "was" becomes "were" for several nodes.
var crashVerbs = withVerbsOfFaults(map[string]string{
	histories.CrashPanic:      "panicked",
	histories.CrashOOM:        "ran out of memory",
	histories.CrashExternal:   "was ended from outside the run",
	histories.CrashSupervised: "exited unprompted",
	diskfault.Exit:            "exited because of the faulty disk",
	diskfault.Repair:          "was killed for the repair of the disk",
	histories.CrashRemoved:    "ended after its removal from the cluster",
})

// withVerbsOfFaults adds the verb of each kind of fault that has one to verbs, and returns that map.
func withVerbsOfFaults(verbs map[string]string) map[string]string {
	for _, t := range faultkind.All() {
		if t.Verb != "" {
			verbs[t.Name] = t.Verb
		}
	}
	return verbs
}

// crashes returns the outages of nodes, except a crash that is the anomaly itself.
func (s *scene) crashes() (all []disturbance) {
	var groups [][]outage
	for _, o := range s.downtimes() {
		if n := len(groups) - 1; n >= 0 && s.joins(groups[n], o) {
			groups[n] = append(groups[n], o)
		} else {
			groups = append(groups, []outage{o})
		}
	}
	for _, g := range groups {
		d := disturbance{from: g[0].crash, lasting: true, crash: true}
		for _, o := range g {
			if d.nodes, d.to = append(d.nodes, o.node), max(d.to, o.restart); o.unprompted() {
				d.exits += 1 + len(o.relapses)
			}
		}
		d.text = func() string { return s.outage(g, d) + s.lostName(g) + s.lostInOutage(g) }
		d.kind, d.effect = g[0].Kind, func() string { return s.subject(d.nodes, g[0].crash-1, s.crashVerb(g[0])) }
		all = append(all, d)
	}
	return all
}

// downtimes returns the outages that matter. A crash at the instant of a restart prolongs the
// outage before it. So does an unprompted crash soon after the restart from another.
func (s *scene) downtimes() (all []outage) {
	latest := map[string]int{}
	for _, o := range s.outages {
		if !s.matters(o.crash) || o.crash == s.last && len(s.ops) == 1 {
			continue
		}
		if i, ok := latest[o.node]; ok && s.timed() && all[i].Kind == o.Kind && all[i].restart < o.crash && s.between(all[i].restart, o.crash) == 0 {
			all[i].restart, all[i].again = o.restart, true
			continue
		}
		if i, ok := latest[o.node]; ok && s.timed() && all[i].Kind == o.Kind && all[i].restart < o.crash && o.unprompted() && s.between(all[i].restart, o.crash) <= restartNear {
			all[i].restart, all[i].relapses = o.restart, append(all[i].relapses, o.crash)
			continue
		}
		latest[o.node] = len(all)
		all = append(all, o)
	}
	return all
}

func (s *scene) joins(group []outage, o outage) bool {
	return len(group) < opsMax && !slices.ContainsFunc(group, func(g outage) bool {
		return g.Kind != o.Kind || g.node == o.node || g.relapses != nil || o.relapses != nil || g.restart < o.crash || s.between(g.crash, o.crash) > together ||
			s.back(g.restart) != s.back(o.restart) || s.upgradedIn(g) != s.upgradedIn(o)
	})
}

// back reports whether a restart happened, and early enough to be told.
func (s *scene) back(restart int) bool { return restart != histories.Never && s.matters(restart) }

// crashVerb returns the verb for the crash that begins o.
func (s *scene) crashVerb(o outage) string {
	if s.exitedDamaged(o) {
		return "refused to run with a damaged file (" + clip(o.Kind, 30) + ")"
	}
	if version := s.upgradedIn(o); version != "" {
		return cmp.Or(crashVerbs[o.Kind], "was down") + " for the upgrade to " + version
	}
	return cmp.Or(crashVerbs[o.Kind], strings.TrimSuffix("crashed ("+clip(o.Kind, 30)+")", " ()"))
}

// outage returns a clause about nodes that crashed together.
func (s *scene) outage(group []outage, d disturbance) string {
	o := group[0]
	verb := s.crashVerb(o)
	when, by := s.at(o.crash), "at"
	if n := len(o.relapses); n > 0 {
		return fmt.Sprintf("%s %s between %s and %s", s.subject(d.nodes, o.crash-1, verb), plural.Count(n+1, "time"), s.time(o.crash), s.time(o.relapses[n-1]))
	}
	if last := group[len(group)-1].crash; s.time(last) != s.time(o.crash) {
		when = "between " + s.time(o.crash) + " and " + s.time(last)
	}
	if len(group) > 1 {
		by = "by"
	} else if p := decode[nemesis.Place](o.At); p.Before == "sync" && p.Handler != "start" {
		when += ", just before a sync of its disk,"
	}
	if start := s.duringRestart(group); start != "" {
		when = strings.TrimSuffix(when, ",") + ", " + start + ","
	}
	if as := s.occasionOf(o); as != "" {
		when = strings.TrimSuffix(when, ",") + ", " + as + ","
	}
	if point := s.point(group); point != "" {
		when = strings.TrimSuffix(when, ",") + ", " + point + ","
	}
	text := s.subject(d.nodes, o.crash-1, verb) + " " + when
	if len(group) == 1 && o.again {
		text = strings.TrimSuffix(text, ",") + ", and again during its next start,"
	}
	switch {
	case s.back(d.to):
		return text + " and restarted " + by + " " + s.time(d.to)
	case !slices.ContainsFunc(group, func(o outage) bool { return o.restart != histories.Never }):
		return text + " and did not restart in the run"
	}
	return text + " and had not restarted before the anomaly"
}

// duringRestart returns a phrase about the nodes of group that were still starting when they crashed, or "".
func (s *scene) duringRestart(group []outage) string {
	var nodes []string
	for _, o := range group {
		if _, ok := s.starting(o.node, o.crash); ok {
			nodes = append(nodes, clip(o.node, 40))
		}
	}
	switch {
	case nodes == nil:
		return ""
	case len(nodes) < len(group):
		return "during the restart of " + list(sorted(nodes))
	}
	return byNumber(len(nodes), "during its restart", "during their restart")
}

// starting is Timeline.Starting for real processes. A simulated node starts in no time.
func (c *cluster) starting(node string, i int) (restart int, ok bool) {
	if c.Simulated {
		return 0, false
	}
	return c.line.Starting(node, i)
}
