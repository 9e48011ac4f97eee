package hunt

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/fact"
	"github.com/torture-harness/torture/internal/kinds"
	"github.com/torture-harness/torture/internal/timeline"
	"github.com/torture-harness/torture/report"
	"github.com/torture-harness/torture/report/story"
	"github.com/torture-harness/torture/run"
)

// A Symptom is one way in which a run is invalid. Runs that show one defect tend to have the same
// Anomaly and Cause.
type Symptom struct {
	Anomaly string `json:"anomaly"` // its kind
	// Former is the kind that earlier revisions gave the anomaly, if that was another one.
	Former string `json:"former,omitempty"`
	// Cause is the message of a panic, a crash or a fatal log line, with N in place of each number.
	// It is "" for other anomalies.
	Cause  string   `json:"cause,omitempty"`
	Faults []string `json:"faults,omitempty"` // sorted kinds of the faults that began before the anomaly's last operation
	// Sentence is the checker's description of the anomaly in this run.
	Sentence string `json:"sentence,omitempty"`
	// Follows is the symptom of the run's first anomaly, of which this one may be a consequence. It is nil for
	// that symptom itself.
	Follows *Symptom `json:"follows,omitempty"`
}

// Symptoms returns the distinct symptoms of the history h, whose result is r. They are sorted by
// anomaly and cause. All but one follow that of the earliest anomaly. Permitted anomalies have none.
func Symptoms(h histories.History, r checker.Result) (all []Symptom) {
	if r.Verdict != checker.Invalid {
		return nil
	}
	violated, faults := run.Kinds(r), timeline.Of(h).Faults
	anomalies := slices.DeleteFunc(slices.Clone(r.Anomalies), func(a checker.Anomaly) bool { return !slices.Contains(violated, a.Kind) })
	var first *Symptom
	for _, a := range story.ExplainedFirst(story.Run{History: h, Checker: r.Checker}, anomalies) {
		s := Symptom{Anomaly: a.Kind, Former: kinds.Former(a.Kind, a.Facts), Cause: generalized(message(a)), Faults: faultsBefore(a, faults)}
		if first == nil {
			first = new(s)
		}
		s.Sentence = report.Plain(a.Why, sentenceMax)
		all = append(all, s)
		if s.Cause != "" && r.Truncated[a.Kind] > 0 {
			s.Cause = unreported
			all = append(all, s)
		}
	}
	slices.SortStableFunc(all, func(a, b Symptom) int {
		return cmp.Or(cmp.Compare(a.Anomaly, b.Anomaly), cmp.Compare(a.Cause, b.Cause), len(a.Faults)-len(b.Faults))
	})
	same := func(a, b Symptom) bool { return a.Anomaly == b.Anomaly && a.Cause == b.Cause }
	all = slices.CompactFunc(all, same)
	for i, s := range all {
		if same(s, *first) {
			first.Faults = s.Faults // another anomaly of that symptom may have had fewer
		} else {
			all[i].Follows = first
		}
	}
	return all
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

// lastWords matches the line with which a program reports its end.
var lastWords = regexp.MustCompile(`(?i)\b(panic|fatal|assert(ion)?|abort(ed|ing)?)\b|Exception\b|Error:`)

// message returns the text that a node gave for the anomaly a, or "".
func message(a checker.Anomaly) string {
	if text, ok := fact.Panic.In(a.Facts); ok {
		return text
	}
	if line, ok := fact.Logged.In(a.Facts); ok {
		return line.Text
	}
	for _, line := range slices.Backward(a.Log) {
		if inTrace := strings.HasPrefix(line, " ") || strings.HasPrefix(line, "\t"); !inTrace && lastWords.MatchString(line) {
			return line
		}
	}
	if len(a.Log) == 0 {
		return ""
	}
	return a.Log[len(a.Log)-1]
}

var (
	// number matches a number with its signs and separators, such as a time, an address or a hash.
	number = regexp.MustCompile(`[-+]?\b(0x)?[0-9a-fA-F]*[0-9][0-9a-fA-F]*([-:.,/T][0-9a-fA-F]*[0-9][0-9a-fA-F]*)*Z?|[0-9]+`)
	// stamp matches the numbers with which a line of a log begins.
	stamp = regexp.MustCompile(`^(\W*N\b[\])]?\s*)+`)
)

// causeMax limits the length of a cause, in characters.
const causeMax = 160

// generalized returns a message without the parts that differ between two runs with one defect.
func generalized(message string) string {
	text := stamp.ReplaceAllString(number.ReplaceAllString(message, "N"), "")
	characters := []rune(strings.Join(strings.Fields(text), " "))
	return strings.TrimSpace(string(characters[:min(len(characters), causeMax)]))
}
