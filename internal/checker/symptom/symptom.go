// Package symptom decides whether two anomalies, in the same run or in different ones, probably show the same
// defect. Hunts group their failures by it, and shrinking recognizes the failure that it must preserve.
package symptom

import (
	"cmp"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/extent"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/checker/kinds"
)

// A Key has the traits of an anomaly that tend to be equal in all runs of one defect.
type Key struct {
	Story   string // the anomaly's kind, as the function Story returns it
	Shape   string // of the damage, or ""
	Service string // that crashed or does not recover, or ""
	Cause   string // the name of a crash, a node's message with N in place of each number, or ""
}

// Compare returns a negative number if k precedes other in a fixed order, a positive one if it follows, and else 0.
func (k Key) Compare(other Key) int {
	return cmp.Or(cmp.Compare(k.Story, other.Story), cmp.Compare(k.Cause, other.Cause), cmp.Compare(k.Shape, other.Shape), cmp.Compare(k.Service, other.Service))
}

// undone stands for all kinds by which checkers report that acknowledged writes were undone. The workload decides among them.
const undone = "lost"

// Story returns the kind that stands for all kinds that tell the same story about damage of that shape. For example, a register
// with a dirty read has a stale read or no linearization, depending on the calls around it.
func Story(kind, shape string) string {
	switch {
	case shape == string(extent.Gaps) && kinds.TraitsOf(kind).Undoes:
		return undone
	case shape != "" && kind == "stale-read":
		return kinds.Nonlinearizable
	}
	return kind
}

// Exit is the kind of anomaly of a process in a container that has ended by itself. Its log may give it a name.
const Exit = "unplanned-crash"

// IsCrash reports whether an anomaly of this kind means that a process has ended by itself.
func IsCrash(kind string) bool { return kinds.TraitsOf(kind).Crash != kinds.NoCrash }

// panicFollows is the greatest number of lines from a logger's fatal line to its panic. The logger may write a stack
// between them. A line further back probably belongs to another defect.
const panicFollows = 100

// Announces reports whether the anomaly line is a fatal line in the log of a process, and crash is the end of
// that process for this reason. The two then tell the same story. The crash either quotes that line, or a line soon after it
// with its message, as when a logger writes a fatal line and then panics.
func Announces(line, crash checker.Anomaly) bool {
	if !IsCrash(crash.Kind) {
		return false
	}
	logged, ok := fact.Logged.In(line.Facts)
	quotes, _ := fact.Quotes.In(crash.Facts)
	return ok && slices.ContainsFunc(quotes, func(q fact.Quote) bool {
		_, message, _ := strings.Cut(q.Text, ": ")
		distance := q.Number - logged.Number
		repeats := message != "" && 0 < distance && distance <= panicFollows && strings.Contains(logged.Text, message)
		return q.Node == line.Key && (distance == 0 || repeats)
	})
}

// IsFatal reports whether a is a crash or a fatal log line.
func IsFatal(a checker.Anomaly) bool {
	_, logged := fact.Logged.In(a.Facts)
	return logged || IsCrash(a.Kind)
}

// A Run has the anomalies of one history.
type Run struct {
	extents   *extent.Index
	anomalies []checker.Anomaly
}

// In returns the Run of these anomalies of h.
func In(h histories.History, anomalies []checker.Anomaly) Run {
	return Run{extent.NewIndex(h, anomalies), anomalies}
}

// Damage returns the whole damage of which a is a part.
func (r Run) Damage(a checker.Anomaly) extent.Damage { return r.extents.Of(a) }

// Announced returns the crash that the anomaly line announces. ok is false if there is none.
func (r Run) Announced(line checker.Anomaly) (crash checker.Anomaly, ok bool) {
	i := slices.IndexFunc(r.anomalies, func(crash checker.Anomaly) bool { return Announces(line, crash) })
	if i < 0 {
		return crash, false
	}
	return r.anomalies[i], true
}

// unnamed is the cause of a crash without a name. It is not empty, since a line of --known without a text covers all crashes.
const unnamed = "(no cause in the log)"

// Of returns the key of a, which is an anomaly of r. A fatal log line has the name and the service of the crash that it announces.
func (r Run) Of(a checker.Anomaly) Key {
	facts, shape := r.crashFacts(a), string(r.Damage(a).Shape)
	k := Key{Story: Story(a.Kind, shape), Shape: shape}
	if name, ok := fact.Crash.In(facts); ok {
		k.Cause = cmp.Or(name, unnamed)
	} else {
		k.Cause = generalized(message(a))
	}
	if shape == "" { // beside damage, a silent service shows in only some runs of a defect
		k.Service, _ = fact.Service.In(facts)
	}
	return k
}

// crashFacts returns the facts of the crash that a announces, or else those of a.
func (r Run) crashFacts(a checker.Anomaly) fact.Map {
	if crash, announced := r.Announced(a); announced {
		return crash.Facts
	}
	return a.Facts
}

// With returns the anomalies of r that have the key k. A key without a service stands for all services.
func (r Run) With(k Key) (found []checker.Anomaly) {
	for _, a := range r.anomalies {
		if Story(a.Kind, k.Shape) != k.Story {
			continue
		}
		own := r.Of(a)
		if own.Shape == k.Shape && own.Cause == k.Cause && (k.Service == "" || own.Service == k.Service) {
			found = append(found, a)
		}
	}
	return found
}
