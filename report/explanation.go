package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/base/layout"
	"github.com/torture-harness/torture/internal/report/story"
)

// Explanation returns a few sentences about an anomaly of a run that broke a
// guarantee. For any other run, it returns nil.
func Explanation(in Input) (sentences []string) {
	for _, s := range explainRun(in) {
		sentences = append(sentences, s.String())
	}
	return sentences
}

// explainRun is like Explanation, but keeps the steps of a sentence apart.
func explainRun(in Input) []story.Sentence {
	if in.Result.Verdict != checker.Invalid {
		return nil
	}
	anomalies := withoutStats(in.Result).Anomalies
	if !in.explains(anomalies) {
		return nil
	}
	return explain(in, anomalies)
}

// explains reports whether the anomalies get an explanation. Without roles and faults, that of a file may only repeat the anomaly.
func (in Input) explains(anomalies []checker.Anomaly) bool {
	hasSteps := func(a checker.Anomaly) bool { return len(a.Steps) > 0 }
	hasRule := func(a checker.Anomaly) bool {
		a.Part = cmp.Or(a.Part, in.Result.Checker)
		return story.HasRule(a)
	}
	return !in.ofFile() || !slices.ContainsFunc(anomalies, hasSteps) && slices.ContainsFunc(anomalies, hasRule)
}

func storyRun(in Input) story.Run {
	m := in.Manifest
	r := story.Run{History: in.History, Checker: in.Result.Checker, Services: servicesOrAddresses(in), Foreign: foreignClients(m), Simulated: simulatedClocks(m)}
	if m.Conditions != nil {
		r.Conditions = *m.Conditions
	}
	return r
}

// unpromised returns the caveat of a run with faults that its system need not survive, or "" for any other run.
func (in Input) unpromised() string {
	if len(in.Unpromised) == 0 {
		return ""
	}
	return fmt.Sprintf("With these flags, %[1]s promises nothing under %[2]s. So the anomaly shows a limit of its guarantees, and is no proof of a defect in %[1]s.",
		in.Manifest.Target, strings.Join(in.Unpromised, ", "))
}

// clockCaveat ends each explanation of a run in which the clock of a real system jumps.
const clockCaveat = "A jump of torture's clocks does not move the kernel's timers. So during the fault, a wait until a time of day, as in pthread_cond_timedwait, " +
	"ends late or at once. If the system relies on such waits, a stall or an exit under a clock fault may be false."

// explain returns the escaped sentences about one of the anomalies.
func explain(in Input, anomalies []checker.Anomaly) []story.Sentence {
	sentences := story.Explain(storyRun(in), anomalies)
	if caveat := in.unpromised(); caveat != "" {
		sentences = slices.Insert(sentences, 0, story.Sentence{Text: caveat})
	}
	if modelsClock(in.History) {
		sentences = append(sentences, story.Sentence{Text: clockCaveat})
	}
	return escaped(append(sentences, aboutProgram(in, anomalies)...))
}

// escaped changes the sentences so that they have no control characters, and returns them.
func escaped(sentences []story.Sentence) []story.Sentence {
	for i, s := range sentences {
		sentences[i].Text = plain(s.Text)
		for j, step := range s.Steps {
			s.Steps[j].Text = plain(step.Text)
		}
	}
	return sentences
}

// asEvidence returns the anomalies with the explained one first, and without repetitions of an op.
func asEvidence(in Input, anomalies []checker.Anomaly) []checker.Anomaly {
	all := story.ExplainedFirst(storyRun(in), anomalies)
	for i, a := range all {
		all[i].Ops = slices.Compact(slices.Clone(a.Ops))
	}
	return all
}

// explanation writes each sentence and each step on a line of its own.
func (t text) explanation(sentences []story.Sentence) {
	fmt.Fprintln(t, t.paint(bold, "what happened"))
	for _, s := range sentences {
		t.hanging("  ", s.Text)
		width := 0
		for _, step := range s.Steps {
			width = max(width, len(step.Time))
		}
		for _, step := range s.Steps {
			lead := fmt.Sprintf("    %*s  ", width, step.Time)
			if width == 0 {
				lead = "    "
			}
			t.hanging(lead, step.Text)
		}
	}
}

// hanging writes s after lead, and indents what does not fit on that line.
func (t text) hanging(lead, s string) {
	if screen := t.screen(); screen != nil {
		fmt.Fprintln(t, layout.Hang(lead, strings.Join(strings.Fields(s), " "), len(lead)+2, min(screen.Width, textWidth)))
		return
	}
	line := lead
	for i, word := range strings.Fields(s) {
		switch {
		case i == 0:
		case utf8.RuneCountInString(line+word) >= textWidth:
			fmt.Fprintln(t, line)
			line = strings.Repeat(" ", len(lead)+2)
		default:
			line += " "
		}
		line += word
	}
	fmt.Fprintln(t, line)
}
