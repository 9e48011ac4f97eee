package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/base/layout"
	"github.com/torture-harness/torture/internal/checker/failover"
	"github.com/torture-harness/torture/internal/report/story"
)

// briefSteps is the number of steps at the end of a list that a Brief keeps if it can.
const briefSteps = 4

// violation adds the anomaly that the explanation is about: its rule, what happened, and the faults that bear on it.
func (b *briefing) violation() {
	in, r := b.in, withoutStats(b.in.Result)
	if len(r.Anomalies) == 0 {
		b.Headline = oneLine("A guarantee was broken: " + strings.Join(otherReasons(r), "; "))
		return
	}
	o := story.OutlineOf(storyRun(in), r.Anomalies)
	ofKind := func(a checker.Anomaly) bool { return a.Kind == o.Anomaly.Kind }
	others := slices.DeleteFunc(slices.Clone(r.Anomalies), ofKind)
	b.Headline = in.kindTitle(o.Anomaly)
	if n := len(r.Anomalies) - len(others) + r.Truncated[o.Anomaly.Kind]; n > 1 {
		b.Headline += " ×" + number(n)
	}
	if o.Rule != "" {
		b.Headline += ": " + oneLine(o.Rule) + "."
	}
	if in.explains(r.Anomalies) {
		if s, found := failover.SummaryIn(r.Stats); !found || s.Loss == nil || s.Loss.Writes == 0 { // else the row lost tells the damage
			b.tell(layout.Vital, o.Damage)
		}
		b.tell(layout.Vital, o.Events)
		b.tell(layout.Useful, o.Context)
		b.tell(layout.Important, aboutProgram(in, r.Anomalies))
	} else {
		b.evidence(o.Anomaly)
	}
	b.add(layout.Important, "also", strings.Join(kindCounts(r, others), ", "))
	b.add(layout.Important, "models", ruledOut(r))
	b.faults(o.Faults)
	b.stages()
	b.add(layout.Vital, "caveat", o.Doubt)
	b.add(layout.Vital, "caveat", FirstOf(Timeouts(in, o.Anomaly)))
	b.add(layout.Vital, "caveat", in.unpromised())
	if modelsClock(in.History) {
		b.add(layout.Vital, "caveat", clockCaveat)
	}
	b.add(layout.Useful, "caveat", in.services().Annotate(FirstOf(otherReasons(r))))
	if m := in.minimalOf(asEvidence(in, []checker.Anomaly{o.Anomaly})[0]); m != nil {
		b.Add(layout.Verbatim, "minimal", plain(m.Command))
	}
}

// faults adds the clauses about the faults near the anomaly. The block of a drill tells its only fault.
func (b *briefing) faults(clauses []string) {
	switch {
	case b.in.Manifest.Drill != nil:
	case len(clauses) == 0 && !b.in.ofFile():
		b.add(layout.Important, "faults", "none before the anomaly")
	default:
		for i, clause := range clauses { // the latest is the likeliest to matter
			b.add(rankOf(len(clauses)-1-i), "faults", clause)
		}
	}
	b.failover(layout.Important)
}

// tell adds sentences to the story. A timeline takes the place of the sentence that sums it up, unless it has only a few steps.
func (b *briefing) tell(rank layout.Rank, sentences []story.Sentence) {
	for i, s := range sentences {
		summedUp := i+1 < len(sentences) && sentences[i+1].Timeline && len(sentences[i+1].Steps) > briefSteps
		if !summedUp && !s.Timeline {
			b.step(rank, "", s.Text)
		}
		for j, step := range s.Steps {
			stepRank := layout.Useful
			switch {
			case step.Vital || j >= len(s.Steps)-briefSteps:
				stepRank = layout.Important
			case step.Crash:
				stepRank = layout.Background
			}
			b.step(max(rank, stepRank), step.Time, step.Text)
		}
	}
}

// evidence adds the calls of an anomaly in a file, and the checker's steps or else its reason.
func (b *briefing) evidence(a checker.Anomaly) {
	h := b.in.History
	for i, c := range callsOf(h, a) {
		if i == callsShown {
			break
		}
		op := h.At(lastOp(c))
		b.step(layout.Useful, fmt.Sprint("op ", citedOp(a, c)), fmt.Sprintf("process %s  %s  %s", op.Process, op.Type, opText(op, textValue)))
	}
	if len(a.Steps) == 0 {
		b.step(layout.Vital, "", cmp.Or(b.in.why(a), a.Kind))
	}
	for i, step := range a.Steps[:min(len(a.Steps), stepsShown)] {
		b.step(layout.Important, "", fmt.Sprintf("%d. %s", i+1, step))
	}
}

func (b *briefing) step(rank layout.Rank, time, text string) {
	b.Story = append(b.Story, layout.Line{Label: plain(time), Text: Plain(text, 2000), Rank: rank})
}
