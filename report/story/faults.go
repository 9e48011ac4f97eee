package story

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/diskfault"
	"github.com/torture-harness/torture/nemesis"
)

const (
	faultsMax = 3                      // faults in an explanation; one more if that is all of them
	together  = 500 * time.Millisecond // crashes that are this close, and overlap, are told as one
)

// disturbance is a fault or an outage.
type disturbance struct {
	from, to int // the ops between which it may have had an effect; to may be histories.Never
	nodes    []string
	mild     bool // it keeps no node from working, or was not verified
	lasting  bool // a node lost its memory, which can show much later
	text     func() string
}

// faults returns a sentence about the faults that are nearest to the anomaly, in the order of time.
func (s *scene) faults() string {
	if len(s.ops) == 0 && len(s.nodes) == 0 || s.h.Len() == 0 {
		return ""
	}
	all := slices.Concat(s.injected(), s.crashes())
	if len(all) == 0 {
		return s.calm() + s.links()
	}
	total, more := len(all), ""
	if all = s.nearest(all); len(all) < total {
		more = fmt.Sprintf(" (the nearest %d of %d)", len(all), total)
	}
	slices.SortStableFunc(all, func(a, b disturbance) int { return cmp.Compare(a.from, b.from) })
	var clauses []string
	for _, d := range all {
		clauses = append(clauses, d.text())
	}
	if len(s.ops) == 0 || s.unending {
		return "Faults in the run" + more + ": " + strings.Join(clauses, "; ") + s.links()
	}
	return "Faults until then" + more + ": " + strings.Join(clauses, "; ") + s.links()
}

// nearest returns the disturbances to tell. Runs of real systems are seldom shrunk, so a severe fault
// during the anomaly displaces those that were over before it.
func (s *scene) nearest(all []disturbance) []disturbance {
	over := func(d disturbance) bool { return d.to < s.first }
	if s.Foreign && slices.ContainsFunc(all, func(d disturbance) bool { return !over(d) && !d.mild }) {
		all = slices.DeleteFunc(all, func(d disturbance) bool { return over(d) && !d.lasting })
	}
	most := faultsMax
	if s.Foreign && len(s.ops) > 1 && s.h.Final(s.last) { // the whole run precedes a final read
		most--
	}
	if len(all) <= most+1 {
		return all
	}
	slices.SortStableFunc(all, func(a, b disturbance) int { return cmp.Compare(s.distance(a), s.distance(b)) })
	return all[:most]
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
	return "; the simulated network could " + list(verbs) + " messages at any time"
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

// distance ranks d: the less, the more a reader wants to know of it. It is the time to the
// nearest op of the anomaly, with penalties.
func (s *scene) distance(d disturbance) time.Duration {
	gap := func(i int) time.Duration {
		return max(0, s.between(i, d.from), s.between(min(d.to, s.h.Len()-1), s.begin(i)))
	}
	near := gap(s.last)
	if len(s.ops) > 0 && s.h.Final(s.last) { // the time of a final read says nothing
		near = gap(s.ops[0])
	}
	for _, i := range s.ops {
		if !s.h.Final(i) && s.h.Time(i) > 0 {
			near = min(near, gap(i))
		}
	}
	if d.to < s.first {
		near = 2*near + time.Second
	}
	if d.lasting {
		near /= 3
	}
	if d.mild {
		near = 2*near + time.Second
	}
	if !slices.ContainsFunc(d.nodes, func(n string) bool { return slices.Contains(s.nodes, n) }) {
		near = 2*near + 2*time.Second
	}
	return near
}

// injected returns the faults, except those that failed and those that crash records tell better.
func (s *scene) injected() (all []disturbance) {
	for _, iv := range s.h.Intervals() {
		if done := s.h.Pair(iv.Inject); !s.matters(iv.Inject) || done >= 0 && s.h.Type(done) == histories.Fail {
			continue
		}
		type lenient nemesis.Fault // without its strict UnmarshalJSON
		f := nemesis.Fault(decode[lenient](iv.Value))
		d := disturbance{from: iv.Inject, to: histories.Never, nodes: victims(f), text: func() string { return s.fault(f, iv) }}
		if iv.CuredWell && iv.Over >= 0 {
			d.to = iv.Over
		}
		next, _ := slices.BinarySearchFunc(s.outages, d.from, func(o outage, i int) int { return cmp.Compare(o.crash, i) })
		if crashVerbs[iv.Kind] != "" && (iv.Verified && len(s.outages) > 0 || next < len(s.outages) &&
			s.outages[next].Kind == iv.Kind && s.outages[next].crash <= d.to && slices.Contains(f.Targets, s.outages[next].node)) {
			continue
		}
		if toldAsDamage(iv) {
			continue
		}
		d.mild = !iv.Verified || f.Kind != nemesis.Partition && f.Kind != nemesis.Pause
		if f.Kind == nemesis.Disk && iv.Verified {
			d.mild, d.lasting = f.Params.Shape == diskfault.Slow, diskfault.Fails(f.Params.Shape)
		}
		if f.Kind == nemesis.Maintenance && iv.Verified { // an event rather than a period
			d.to, d.mild = iv.InForce, false
		}
		all = append(all, d)
	}
	return all
}

// fault returns a clause about f. Its times are those in which f is known to have been in force.
func (s *scene) fault(f nemesis.Fault, iv histories.Interval) string {
	if !iv.Verified {
		on := ""
		if v := victims(f); len(v) > 0 {
			on = " for " + s.names(v, iv.Inject)
		}
		return fmt.Sprintf("a %s fault was requested%s %s, but not verified", clip(iv.Kind, 30), on, s.at(iv.Inject))
	}
	// Roles are those at the first time that is told. A fault may end a role before it is verified.
	ended := f.Kind == nemesis.Membership || slices.ContainsFunc(victims(f), func(n string) bool {
		return s.roleAt(n, iv.Inject).leads() && !s.roleAt(n, iv.InForce).leads()
	})
	late := !s.matters(iv.InForce) || iv.Cure >= 0 && iv.Cure < iv.InForce
	from := iv.InForce
	if ended || late {
		from = iv.Inject
	}
	what := s.effect(f, from)
	if as := occasion(f); as != "" {
		what += ", " + as + ","
	}
	early := slices.ContainsFunc(s.ops, func(i int) bool { return iv.Inject < i && i < iv.InForce })
	switch {
	case f.Kind == nemesis.Maintenance:
		return what + " " + s.at(iv.Inject)
	case late:
		return fmt.Sprintf("%s (injected %s, verified %s)", what, s.at(iv.Inject), s.at(iv.InForce))
	case iv.Cure < 0 || !s.matters(iv.Cure):
		what += " since " + s.time(iv.InForce)
	default:
		what += " between " + s.time(iv.InForce) + " and " + s.time(iv.Cure)
	}
	if early || ended {
		what += " (injected " + s.at(iv.Inject) + ")"
	}
	if iv.Cure >= 0 && s.matters(iv.Cure) && !iv.CuredWell {
		what += " (its end was not verified)"
	}
	return what
}

// crashVerbs has the verb for each kind of crash; "was" becomes "were" for several nodes.
var crashVerbs = map[string]string{
	"kill":                    "was killed",
	"stop":                    "was shut down",
	"power":                   "lost power (and any unsynced writes)",
	histories.CrashPanic:      "panicked",
	histories.CrashOOM:        "ran out of memory",
	histories.CrashExternal:   "was ended from outside the run",
	histories.CrashSupervised: "exited unprompted",
	diskfault.Exit:            "exited because of the faulty disk",
	diskfault.Repair:          "was killed for the repair of the disk",
	histories.CrashRemoved:    "ended after its removal from the cluster",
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
		d := disturbance{from: g[0].crash, lasting: true}
		for _, o := range g {
			d.nodes, d.to = append(d.nodes, o.node), max(d.to, o.restart)
		}
		d.text = func() string { return s.outage(g, d) + s.lostName(g) }
		all = append(all, d)
	}
	return all
}

// downtimes returns the outages that matter. A crash at the instant of a restart prolongs the
// outage before it.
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
		latest[o.node] = len(all)
		all = append(all, o)
	}
	return all
}

func (s *scene) joins(group []outage, o outage) bool {
	return len(group) < opsMax && !slices.ContainsFunc(group, func(g outage) bool {
		return g.Kind != o.Kind || g.node == o.node || g.restart < o.crash || s.between(g.crash, o.crash) > together ||
			s.back(g.restart) != s.back(o.restart)
	})
}

// back reports whether a restart happened, and early enough to be told.
func (s *scene) back(restart int) bool { return restart != histories.Never && s.matters(restart) }

// outage returns a clause about nodes that crashed together.
func (s *scene) outage(group []outage, d disturbance) string {
	o := group[0]
	verb := cmp.Or(crashVerbs[o.Kind], strings.TrimSuffix("crashed ("+clip(o.Kind, 30)+")", " ()"))
	if s.exitedDamaged(o) {
		verb = "refused to run with a damaged file (" + clip(o.Kind, 30) + ")"
	}
	when, by := s.at(o.crash), "at"
	if last := group[len(group)-1].crash; s.time(last) != s.time(o.crash) {
		when = "between " + s.time(o.crash) + " and " + s.time(last)
	}
	if len(group) > 1 {
		by = "by"
	} else if p := decode[nemesis.Place](o.At); p.Before == "sync" && p.Handler != "start" {
		when += ", just before a sync of its disk,"
	}
	if as := s.occasionOf(o); as != "" {
		when = strings.TrimSuffix(when, ",") + ", " + as + ","
	}
	if point := s.point(group); point != "" {
		when += ", " + point + ","
	}
	text := s.subject(d.nodes, o.crash-1, verb) + " " + when
	if len(group) == 1 && o.again {
		text = strings.TrimSuffix(text, ",") + ", and again during its next start,"
	}
	if !s.back(d.to) {
		return text + " and had not restarted yet"
	}
	return text + " and restarted " + by + " " + s.time(d.to)
}
