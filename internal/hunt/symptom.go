package hunt

import (
	"cmp"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/symptom"
	"github.com/torture-harness/torture/internal/histories/timeline"
	"github.com/torture-harness/torture/internal/report/story"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/report"
)

// A Symptom is one way in which a run is invalid, or a standstill. Runs that show one defect tend to have the same
// Anomaly, Shape, Cause and Service.
type Symptom struct {
	Anomaly string `json:"anomaly"` // the kind of anomaly
	// Standstill is true if the symptom is no anomaly, but leaves a checker without a verdict because the system stood still.
	// Anomaly is then "standstill", and Cause is the path of the checker. A standstill follows no other symptom.
	Standstill bool `json:"standstill,omitempty"`
	// Shape is the pattern of the damage, such as "tail" if all writes after some time are missing. It is "" if no pattern applies.
	Shape string `json:"shape,omitempty"`
	// Service is the service that crashed or does not recover, in a system with different services.
	Service string `json:"service,omitempty"`
	// Crash is true if a process has ended by itself, or has logged a fatal line. If that line announces the
	// exit, only its symptom has Crash, and the symptom of the exit follows it.
	Crash bool `json:"crash,omitempty"`
	// Cause is the name of a crash, such as "SIGSEGV in apply", or "(no cause in the log)". For a panic or a fatal
	// log line without such a name, it is the message, with N in place of each number. It is "" for other anomalies.
	Cause string `json:"cause,omitempty"`

	Faults []string `json:"faults,omitempty"` // sorted kinds of the faults that began before the anomaly's last operation
	// Sentence is the checker's description of the anomaly in this run.
	Sentence string `json:"sentence,omitempty"`
	// Follows is the symptom of which this one may be a consequence. That is the run's first one, or the first one
	// with this shape. It is nil for the run's first symptom.
	Follows *Symptom `json:"follows,omitempty"`
}

// Symptoms returns the distinct symptoms of the history h, whose result is r. They are sorted by
// anomaly, cause, shape and service. All but one follow another, usually that of the earliest anomaly. Permitted anomalies have none.
func Symptoms(h histories.History, r checker.Result) (all []Symptom) {
	if r.Verdict != checker.Invalid {
		return nil
	}
	violated, faults := run.Kinds(r), timeline.Of(h).Faults
	anomalies := slices.DeleteFunc(slices.Clone(r.Anomalies), func(a checker.Anomaly) bool { return !slices.Contains(violated, a.Kind) })
	keys := symptom.In(h, anomalies)
	anomalies = story.ExplainedFirst(story.Run{History: h, Checker: r.Checker}, anomalies)
	if len(anomalies) == 0 {
		return nil
	}
	announcer := func(crash checker.Anomaly) int {
		return slices.IndexFunc(anomalies, func(line checker.Anomaly) bool { return symptom.Announces(line, crash) })
	}
	of := func(a checker.Anomaly) Symptom {
		key := keys.Of(a)
		return Symptom{
			Anomaly: a.Kind, Shape: key.Shape, Service: key.Service,
			Crash: symptom.IsFatal(a) && announcer(a) < 0,
			Cause: key.Cause, Faults: faultsBefore(a, faults),
		}
	}
	first := new(of(anomalies[max(0, announcer(anomalies[0]))]))
	leads := map[string]Symptom{} // of the damage that has another shape than the first, and so is no part of it
	for _, a := range anomalies {
		shape := keys.Of(a).Shape
		if _, seen := leads[shape]; !seen && shape != "" && first.Shape != "" && shape != first.Shape {
			same := slices.DeleteFunc(slices.Clone(anomalies), func(other checker.Anomaly) bool { return keys.Of(other).Shape != shape })
			leads[shape] = of(story.ExplainedFirst(story.Run{History: h, Checker: r.Checker}, same)[0])
		}
	}
	for _, a := range anomalies {
		s := of(a)
		if i := announcer(a); i >= 0 {
			s.Follows = new(of(anomalies[i]))
		} else if lead, ok := leads[s.Shape]; ok && !slices.Equal(lead.identity(), s.identity()) {
			s.Follows = new(lead)
		}
		s.Sentence = report.Plain(a.Why, sentenceMax)
		all = append(all, s)
		if s.Cause != "" && r.Truncated[a.Kind] > 0 {
			s.Cause = unreported
			all = append(all, s)
		}
	}
	slices.SortStableFunc(all, func(a, b Symptom) int {
		return cmp.Or(slices.Compare(a.identity(), b.identity()), len(a.Faults)-len(b.Faults))
	})
	same := func(a, b Symptom) bool { return slices.Equal(a.identity(), b.identity()) }
	all = slices.CompactFunc(all, same)
	for i, s := range all {
		if same(s, *first) {
			first.Faults, all[i].Follows = s.Faults, nil // another anomaly of that symptom may have had fewer
		} else if s.Follows == nil || same(*s.Follows, *first) {
			all[i].Follows = first
		}
	}
	return all
}

// identity returns the fields in which two symptoms of a run differ.
func (s Symptom) identity() []string {
	return []string{s.Anomaly, s.Cause, s.Shape, s.Service}
}

// sentenceMax limits the length of Symptom.Sentence, in characters.
const sentenceMax = 300

// faultsBefore returns the sorted kinds of the faults that began before the last operation of a.
func faultsBefore(a checker.Anomaly, faults timeline.Faults) (kinds []string) {
	for _, f := range faults {
		if len(a.Ops) == 0 || f.Inject <= slices.Max(a.Ops) {
			kinds = append(kinds, f.Kind)
		}
	}
	slices.Sort(kinds)
	return slices.Compact(kinds)
}

// unreported is the cause of the anomalies that a result has no room for. They may have any message.
const unreported = "(further messages)"
