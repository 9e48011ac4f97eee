// Package verdict makes the verdict on a run or a file from the result of its checkers. Decide applies
// one ordered table of rules, which docs/internals/verdicts.md describes.
//
// A rule reads the circumstances, the history, and the kinds, ops and facts of anomalies. It never reads a
// sentence, and makes its own only after it has decided.
package verdict

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/checker/downtime"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/checker/failover"
	"github.com/torture-harness/torture/internal/checker/reason"
	"github.com/torture-harness/torture/internal/histories/timeline"
	"github.com/torture-harness/torture/targets"
)

// Circumstances are what the rules know besides the history. The history itself has its completeness.
type Circumstances struct {
	Manifest store.Manifest
	Nodes    []string
	Permits  []targets.Permit // those that hold under the run's flags

	WithHealth  bool // only the first part of the result judges the guarantees of the workload
	RealTime    bool // the nodes ran on a machine, and so may have been late
	External    bool // torture did not start the system
	LeaderProbe bool // the system declares a probe for its leader

	RoundTrips   time.Duration // two round trips between nodes
	NodeTimeout  time.Duration // the time that the nodes' timeouts leave for messages
	FinalTimeout time.Duration // the time that nodes may take to serve the final operations
	Outlast      time.Duration // the time for which a node must still fail after an overload

	// Requests gives the errors of requests their meaning. It is zero for a file.
	Requests downtime.Options
	// Servers has the settings by which the surveys of a real system are read.
	Servers failover.Options

	Ongoing      bool   // the run still goes on
	BrokenClient bool   // a defect of the client has ended the run
	Cut          string // the reason to give for an incomplete history; "" for a general one

	File         bool   // the history is a file, without the directory of its run
	ReadsRecords bool   // the checker of the file reads the records of nodes
	Program      string // the name of torture in commands
}

// A Judge is a checker whose results go through Decide. Trial.Checker of package run returns one, so that
// a caller that knows how the run ended can add that.
type Judge struct {
	Checker checker.Checker
	Circumstances
}

// Check implements checker.Checker.
func (j Judge) Check(ctx context.Context, h histories.History) checker.Result {
	return Decide(j.Checker.Check(ctx, h), h, j.Circumstances)
}

// Decide returns the final result for h, given that of its checkers. It does not modify r.
func Decide(r checker.Result, h histories.History, c Circumstances) checker.Result {
	e := decide(r, h, c)
	e.measureOutages()
	e.tellFailover()
	return e.r
}

// decide applies the rules.
func decide(r checker.Result, h histories.History, c Circumstances) *evidence {
	e := &evidence{Circumstances: c, h: h, r: r}
	e.because(Reasons(r)...)
	for _, rule := range rules {
		if rule.when(e) {
			e.apply(rule)
		}
	}
	if e.r.Verdict == checker.Vacuous {
		e.because(append(Reasons(e.r), reason.Of(writeError(h), nil)...)...)
	}
	e.listTestedWrites()
	return e
}

// measureOutages adds the outages that clients saw to the figures of the result. That of a file gets the figure only
// if there are outages, since many files have no times.
func (e *evidence) measureOutages() {
	if e.Ongoing {
		return
	}
	o := e.Requests
	if o.Declares == nil {
		o = downtime.OfFile()
		o.Undeclared = true
	}
	if all := downtime.Outages(e.h, o, e.Manifest.MaxOutage); len(all) > 0 || !e.File {
		stats := map[string]any{downtime.OutagesStat: all}
		maps.Copy(stats, e.r.Stats)
		e.r.Stats = stats
	}
}

// tellFailover adds the summary of a drill, or of a run in which a server was promoted, to the figures of the result.
func (e *evidence) tellFailover() {
	if e.Ongoing || e.File {
		return
	}
	summary, ok := failover.Summarize(e.h, e.r, e.Servers)
	if ok && (e.Manifest.Drill != nil || summary.Promotions != nil) {
		e.r.Stats[failover.Stat] = summary // measureOutages has made a new map
	}
}

// listTestedWrites lists the writes after the recovery as checked if the workload's checker has a verdict, and
// otherwise as unchecked.
func (e *evidence) listTestedWrites() {
	for _, part := range e.r.Parts {
		nodes, tested := part.Stats[reason.TestedStat].([]string)
		if !tested {
			continue
		}
		what := reason.TestedWrites + " at " + strings.Join(nodes, ", ")
		if v := e.r.Parts[0].Verdict; v == checker.Valid || v == checker.Invalid {
			e.r.Checked = append(slices.Clip(e.r.Checked), what)
		} else {
			e.r.Unchecked = append(slices.Clip(e.r.Unchecked), what+": the workload's checker has no verdict")
		}
	}
}

// Reasons returns the reasons for the verdict of r.
func Reasons(r checker.Result) []reason.Reason { return reason.Of(r.Why, r.Reasons) }

// A rule is a row of the table.
type rule struct {
	code   string // of its reason; results store it, so it never changes
	effect effect
	when   func(*evidence) bool
	// covers selects the anomalies, if the effect is about anomalies. timely and onward are as in reason.Rule.
	covers func(e *evidence, a checker.Anomaly, timely bool) bool
	onward bool
	// says returns the sentence of the reason or the note, given the anomaly if there is one.
	says   func(*evidence, checker.Anomaly) string
	states func(*evidence, checker.Anomaly) (string, any) // a fact that a note adds; may be nil
	skips  func(*evidence) string                         // an entry for Result.Unchecked, or ""; may be nil
}

// An effect is what a rule does to a result.
type effect string

const (
	permit  effect = "permit"  // the anomalies are listed as permitted, and do not count
	unknown effect = "unknown" // the anomalies are withheld, and their checkers have no verdict
	vacuous effect = "vacuous" // the anomalies are withheld, and their checkers are vacuous
	excuse  effect = "excuse"  // like unknown, and the result lists the kinds as excused
	note    effect = "note"    // the anomalies stand, and get a likely cause
	void    effect = "void"    // the whole result is replaced by the verdict unknown
)

// settingAside has the effects that remove anomalies.
var settingAside = map[effect]reason.Effect{permit: reason.Permit, unknown: reason.Unknown, vacuous: reason.Vacuous, excuse: reason.Excuse}

// evidence is what the rules read, and the result so far.
type evidence struct {
	Circumstances
	h histories.History
	r checker.Result

	cached *timeline.Timeline
	// These are nil until the rule overload needs them.
	requests []request
	streaks  map[scope][]streak
}

// timeline returns the timeline of the history, which most verdicts do not need.
func (e *evidence) timeline() *timeline.Timeline {
	if e.cached == nil {
		e.cached = timeline.Of(e.h)
	}
	return e.cached
}

// because sets the reasons of the result.
func (e *evidence) because(reasons ...reason.Reason) {
	e.r.Why, e.r.Reasons = reason.Fields(reasons...)
}

// apply changes the result by a rule whose circumstances hold.
func (e *evidence) apply(rule rule) {
	why := func(a checker.Anomaly) reason.Reason { return reason.Reason{Code: rule.code, Why: rule.says(e, a)} }
	switch {
	case rule.effect == void:
		e.because(why(checker.Anomaly{}))
		e.r = checker.Result{Checker: e.r.Checker, Why: e.r.Why, Reasons: e.r.Reasons}
	case rule.effect == note:
		e.note(rule)
	case rule.covers != nil:
		covers := func(a checker.Anomaly, timely bool) bool { return rule.covers(e, a, timely) }
		e.r = e.r.SetAside(reason.Rule[checker.Anomaly]{Effect: settingAside[rule.effect], Covers: covers, Onward: rule.onward, Because: why})
	case e.r.Verdict != checker.Invalid: // the rule is about the verdict, and cannot refute an anomaly
		e.r.Verdict = map[effect]checker.Verdict{unknown: checker.Unknown, vacuous: checker.Vacuous}[rule.effect]
		e.because(append([]reason.Reason{why(checker.Anomaly{})}, Reasons(e.r)...)...)
	}
	if rule.skips == nil {
		return
	}
	if what := rule.skips(e); what != "" {
		e.r.Unchecked = append(slices.Clip(e.r.Unchecked), what)
	}
}

// note adds the rule's sentence to each listed anomaly that it covers. If such an anomaly is a reason for the
// verdict, the sentence becomes one too.
func (e *evidence) note(rule rule) {
	e.r.Anomalies = slices.Clone(e.r.Anomalies)
	for i, a := range e.r.Anomalies {
		if !rule.covers(e, a, false) {
			continue
		}
		sentence, facts := rule.says(e, a), fact.Builder{Map: maps.Clone(a.Facts)}
		if rule.states != nil {
			facts.Add(rule.states(e, a))
		}
		e.r.Anomalies[i].Why, e.r.Anomalies[i].Facts = a.Why+"; "+sentence, facts.Map
		reasons, added := Reasons(e.r), reason.Reason{Code: a.Kind, Why: sentence}
		if at := slices.IndexFunc(reasons, func(r reason.Reason) bool { return r.Code == a.Kind }); at >= 0 && !slices.Contains(reasons, added) {
			e.because(slices.Insert(reasons, at+1, added)...)
		}
	}
}
