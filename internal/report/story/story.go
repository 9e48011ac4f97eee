// Package story explains a broken guarantee in a few sentences: how large the whole damage is, which node
// did what, in which role, under which faults, and which rule that breaks.
//
// An explanation states only what the history shows. It puts faults next to an anomaly in time,
// and never calls one its cause. It quotes the system under test, so callers must escape it.
//
// An explanation rests on an anomaly's kind, ops and facts, and on the history. If these do not
// suffice for a sentence, it quotes the checker's own. Only retell.go reads that sentence.
package story

import (
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/checker/extent"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/record"
)

const (
	sentencesMax = 5
	opsMax       = 64 // ops of an anomaly that are looked at
)

// Run is the record from which an explanation is built.
type Run struct {
	History  histories.History
	Checker  string   // name of the checker that found the anomalies without a Part; some rules depend on it
	Services []string // compose services of n1, n2, …, if any
	Foreign  bool     // the clients are not those of torture's own nodes, and may report outcomes wrongly

	Simulated  bool             // the run took place in the simulator
	Conditions store.Conditions // its links and clocks without faults
}

// Sentence is a sentence of an explanation. If it has steps, Text is their heading.
type Sentence struct {
	Text     string
	Steps    []Step
	Timeline bool // the steps lead to the anomaly that the sentence before sums up
}

// Step is an event that led to an anomaly. Without a time, it is a remark about the events.
type Step struct {
	Time, Text string
	Vital      bool // the event is a part of the anomaly itself
	Crash      bool // the event is a crash or a restart, which the faults tell too
}

// String returns the sentence with its steps on one line.
func (s Sentence) String() string {
	if len(s.Steps) == 0 {
		return s.Text
	}
	var clauses []string
	for _, step := range s.Steps {
		if step.Time != "" {
			step.Text = "at " + step.Time + " " + step.Text
		}
		clauses = append(clauses, step.Text)
	}
	return s.Text + " " + strings.Join(clauses, "; ") + "."
}

// Explain returns the sentences that explain one of the anomalies, or nil if there is none. The
// others may add a sentence. For a kind without a known rule, one sentence may be all.
func Explain(r Run, anomalies []checker.Anomaly) []Sentence {
	if len(anomalies) == 0 {
		return nil
	}
	damage := extent.NewIndex(r.History, anomalies)
	anomalies = explainedFirst(r, anomalies, damage)
	s := newScene(newCluster(r), anomalies[0])
	if r.byJudge(s.Anomaly) {
		return s.retoldFromJudge()
	}
	whole, explained := sentences(s.measured(damage).wholeDamage()+s.soleWriter()), s.toldAs()
	told := s.events(templates[kinds.TraitsOf(explained.Kind).Story])
	told = slices.Concat(told, sentences(s.duringMigration(), s.primaries(), s.surge()), s.fromLogs())
	told = append(told, slices.Concat(sentences(s.damages()), s.faults(), sentences(s.versionsThen()))...)
	rule := r.rule(explained)
	if rule != "" {
		rule = "The broken rule (" + clip(s.Kind, 60) + "): " + rule
	}
	closing := sentences(rule, s.doubt(anomalies))
	for _, more := range []func() string{func() string { return s.precursor(anomalies[1:]) }, s.compaction, s.leader} {
		if len(told)+len(closing) < sentencesMax {
			told = append(told, sentences(more())...)
		}
	}
	return slices.Concat(whole, told, closing)
}

// toldAs returns the anomaly with the kind whose template and rule explain it.
func (s *scene) toldAs() checker.Anomaly {
	a := s.Anomaly
	if _, sole := s.failedWrite(); sole && s.traits().Story != kinds.Revived {
		a.Kind = "revived"
	}
	return a
}

// ExplainedFirst returns a copy of the anomalies that begins with the one that Explain tells, if
// possible a plain one with a rule. Of torture's own nodes it takes the earliest, because later ones
// tend to be its symptoms.
func ExplainedFirst(r Run, anomalies []checker.Anomaly) []checker.Anomaly {
	return explainedFirst(r, anomalies, extent.NewIndex(r.History, anomalies))
}

func explainedFirst(r Run, anomalies []checker.Anomaly, damage *extent.Index) []checker.Anomaly {
	if len(anomalies) == 0 {
		return nil
	}
	plain := func(a checker.Anomaly) bool { return r.rule(a) != "" && !kinds.TraitsOf(a.Kind).Secondary }
	best := max(0, slices.IndexFunc(anomalies, plain))
	for i, a := range anomalies {
		if !r.Foreign && plain(a) && a.Kind != "unavailable" && a.Kind != "stalled" && evident(a) < evident(anomalies[best]) {
			best = i
		}
	}
	lostAtNode := func(a checker.Anomaly) bool { return fact.LostAtNode.In(a.Facts) }
	if i := slices.IndexFunc(anomalies, lostAtNode); i >= 0 && r.Foreign && anomalies[best].Kind == "stale" {
		best = i
	}
	if r.Foreign && len(anomalies) > 1 {
		best = withinDamage(r.History, damage, anomalies, best)
	}
	return slices.Concat(anomalies[best:best+1], anomalies[:best], anomalies[best+1:])
}

// HasRule reports whether an explanation can state the rule that an anomaly breaks. It can for
// each kind that a checker of this module reports, if a.Part names that checker.
func HasRule(a checker.Anomaly) bool {
	return Run{}.rule(a) != ""
}

// evident returns the op at which an anomaly shows, or histories.Never if that takes the whole run.
func evident(a checker.Anomaly) int {
	if len(a.Ops) == 0 || fact.AtEnd.In(a.Facts) {
		return histories.Never
	}
	return slices.Max(a.Ops)
}

// events returns one or two sentences about the anomaly and what led to it.
func (s *scene) events(t template) []Sentence {
	if s.bySessions() && len(s.ops) > 1 {
		return s.chainOfCalls()
	}
	if s.vanishes() && s.protocol.kinds == nil {
		return sentences(dirtyRead(s)...)
	}
	var told []string
	traced := s.protocol.kinds != nil && len(s.ops) > 0
	if traced {
		told = appendSome(nil, s.violation())
	}
	if told == nil && t != nil {
		told = t(s)
		if lost := s.lostAtNodes(); lost != "" && len(told) > 0 {
			told[len(told)-1] += ". " + lost
		}
	}
	if told == nil && !traced {
		if conflict := s.conflict(); conflict != nil {
			return conflict
		}
	}
	retold := told == nil
	if retold {
		told = []string{capital(s.reason())}
	}
	if traced && s.traits().Story != kinds.Unrecovered && s.traits().Crash != kinds.Panic {
		if leadUp := s.leadUp(); leadUp != nil {
			s.traced = true
			return append(sentences(strings.Join(told, ". ")), leadUp...)
		}
	}
	if retold {
		told = appendSome(told, s.witnesses(told[0]))
	}
	return slices.Concat(sentences(told...), s.otherCalls(), s.transfers())
}

// sentences returns a sentence for each text that is not empty.
func sentences(texts ...string) (all []Sentence) {
	for _, text := range texts {
		if text != "" {
			all = append(all, Sentence{Text: text + "."})
		}
	}
	return all
}

func appendSome(sentences []string, s string) []string {
	if s == "" {
		return sentences
	}
	return append(sentences, s)
}

// scene is an anomaly in its run.
type scene struct {
	*cluster
	checker.Anomaly
	ops         []int    // those of Ops that are in the history, in its order
	first, last int      // the part of the history that matters; all of it if there are no ops
	nodes       []string // nodes that take part
	unending    bool     // the anomaly is about the rest of the run, so later faults matter too
	protocol    protocol
	decoded     []record.Record   // by op; see recordAt
	harm        extent.Damage     // the whole damage, once it is measured
	traced      bool              // the lead-up has been told
	labels      map[string]string // result of requestsByID
}

func newScene(c *cluster, a checker.Anomaly) *scene {
	s := &scene{cluster: c, Anomaly: a, last: c.h.Len() - 1, protocol: c.protocolOf(a.Part)}
	for _, i := range a.Ops[:min(len(a.Ops), opsMax)] {
		if i >= 0 && i < c.h.Len() {
			s.ops = append(s.ops, i)
			s.nodes = appendSome(s.nodes, c.node(i))
		}
	}
	slices.Sort(s.ops)
	if s.ops = slices.Compact(s.ops); len(s.ops) > 0 {
		s.first, s.last = s.begin(s.ops[0]), s.ops[len(s.ops)-1]
	}
	for _, n := range fact.Nodes.In(a.Facts) {
		if c.known[n] {
			s.nodes = append(s.nodes, n)
		}
	}
	s.unending = fact.AtEnd.In(a.Facts) && len(s.ops) > 0 && !c.h.Final(s.last)
	return s
}

// precursor returns a sentence about the latest anomaly of another kind that the nodes' own
// records show before this one, or "".
func (s *scene) precursor(others []checker.Anomaly) string {
	var latest *scene
	for _, a := range others {
		o := newScene(s.cluster, a)
		shared := slices.ContainsFunc(o.nodes, func(n string) bool { return slices.Contains(s.nodes, n) })
		if o.Kind != s.Kind && shared && len(s.ops) > 0 && len(o.ops) > 0 && !o.onlyClients() && o.last < s.last &&
			(latest == nil || o.last > latest.last) {
			latest = o
		}
	}
	if latest == nil {
		return ""
	}
	return "An earlier anomaly is " + latest.Kind + ": " + latest.reason()
}

// onlyClients reports whether the anomaly has ops, and all belong to clients.
func (s *scene) onlyClients() bool {
	return len(s.ops) > 0 && !slices.ContainsFunc(s.ops, func(i int) bool { return !s.h.Process(i).Client() })
}
