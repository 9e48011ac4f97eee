package report

import (
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
)

// fileLines is the approximate number of lines for the anomalies of a file. The first
// anomaly of each kind is shown even beyond it.
const fileLines = 30

// Minimal is a short history that has one anomaly of a long one by itself.
type Minimal struct {
	File    string `json:"path,omitempty"`    // path of the history; "" if none was saved
	Ops     int    `json:"ops,omitempty"`     // its length
	Command string `json:"command,omitempty"` // command that checks it
	Why     string `json:"why,omitempty"`     // why none was saved
}

// minimalOf returns the minimal history of a, or nil if none was sought.
func (in Input) minimalOf(a checker.Anomaly) *Minimal {
	i := slices.IndexFunc(in.Result.Anomalies, func(b checker.Anomaly) bool {
		return a.Kind == b.Kind && a.Why == b.Why && a.Key == b.Key && slices.Equal(slices.Compact(slices.Clone(b.Ops)), a.Ops)
	})
	if i < 0 || i >= len(in.Minimal) {
		return nil
	}
	return &in.Minimal[i]
}

// ofFile reports whether the history is that of a file, and not of a run.
func (in Input) ofFile() bool { return in.Manifest.Target == "" }

// fileAnomalies writes the first anomaly of each kind in r in full, and as many others as fit
// into fileLines.
func (t text) fileAnomalies(r checker.Result) {
	kinds, lines := len(firstOfEachKind(r.Anomalies)), fileLines
	shown := 0
	for _, a := range oneOfEachKindFirst(asEvidence(t.in, r.Anomalies)) {
		block := &strings.Builder{}
		text{block, t.in}.evidence(a, callsShown)
		if lines -= 1 + strings.Count(block.String(), "\n"); lines < 0 && shown >= kinds {
			break
		}
		fmt.Fprintln(t)
		t.evidence(a, callsShown) // a terminal gets another layout than the block
		shown++
	}
	if more := total(r) - shown; more > 0 {
		where := ""
		if len(r.Anomalies) > shown {
			where = fmt.Sprintf(": --json and --report list up to %d of each kind", checker.CasesMax)
		}
		fmt.Fprintf(t, "\n%s\n", t.paint(dim, fmt.Sprintf("… and %s more%s", number(more), where)))
	}
}

// Evidence returns the anomalies of in.Result as Text shows those of a file: each with its calls,
// its steps and its minimal history.
func Evidence(in Input) string {
	var b strings.Builder
	for _, a := range asEvidence(in, in.Result.Anomalies) {
		text{&b, in}.evidence(a, callsShown)
	}
	return b.String()
}

// lastSteps is the number of steps that end a shortened list. The last ones draw the conclusion.
const lastSteps = 3

// steps writes steps of an anomaly, numbered from first.
func (t text) steps(steps []string, first int) {
	for i, step := range steps {
		t.hanging(fmt.Sprintf("  %d. ", first+i), plain(clip(step, 600)))
	}
}

// evidence writes an anomaly with its calls, its steps and its minimal history. It shows
// about most calls and most steps.
func (t text) evidence(a checker.Anomaly, most int) {
	head, tail := a.Steps, []string(nil)
	if len(a.Steps) > most+1 { // the remark about omitted steps takes a line too
		head, tail = a.Steps[:most-lastSteps], a.Steps[len(a.Steps)-lastSteps:]
	}
	t.heading(a)
	t.calls(a, a.Why+" "+strings.Join(slices.Concat(head, tail), " "), most+min(len(head), 1)) // n steps of a chain name n+1 calls
	t.steps(head, 1)
	if tail != nil {
		fmt.Fprintf(t, "  %s\n", t.paint(dim, "… "+plural(len(a.Steps)-most, "more step")))
		t.steps(tail, len(a.Steps)-lastSteps+1)
	}
	t.timeouts(a)
	switch m := t.in.minimalOf(a); {
	case m == nil:
	case m.File == "":
		fmt.Fprintf(t, "  %s\n", t.paint(dim, "no minimal history: "+plain(m.Why)))
	default:
		fmt.Fprintf(t, "  %s %s\n", t.paint(dim, "minimal history, "+plural(m.Ops, "op")+":"), plain(m.Command))
	}
}

// timeouts writes the sentences of Timeouts.
func (t text) timeouts(a checker.Anomaly) {
	for _, s := range Timeouts(t.in, a) {
		t.hanging("  ", "note: "+s)
	}
}

// ruledOut returns a sentence about the consistency models that the anomalies in r rule out,
// or "".
func ruledOut(r checker.Result) string {
	not, stronger := r.Not, r.AlsoNot
	for _, part := range r.Parts {
		if len(not) == 0 {
			if s := ruledOut(part); s != "" {
				return s
			}
		}
	}
	if len(not) == 0 {
		return ""
	}
	s := "rules out: " + strings.Join(not, ", ")
	if len(stronger) > 0 {
		s += ", and " + plural(len(stronger), "stronger model")
	}
	return s
}
