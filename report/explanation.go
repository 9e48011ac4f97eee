package report

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/report/story"
)

// Explanation returns two to five sentences about an anomaly of a run that broke a
// guarantee. For any other run, it returns nil.
func Explanation(in Input) []string {
	if in.Result.Verdict != checker.Invalid {
		return nil
	}
	return explain(in, withoutStats(in.Result).Anomalies)
}

// explain returns the escaped sentences about one of the anomalies.
func explain(in Input, anomalies []checker.Anomaly) []string {
	m := in.Manifest
	r := story.Run{History: in.History, Services: m.Services, Foreign: m.System || m.Target == "", Simulated: m.World == "sim"}
	if m.Conditions != nil {
		r.Conditions = *m.Conditions
	}
	sentences := story.Explain(r, anomalies)
	for i, s := range sentences {
		sentences[i] = plain(s)
	}
	return sentences
}

// explanation writes each sentence on a line of its own, and indents what does not fit there.
func (t text) explanation(sentences []string) {
	lines := []string{t.paint(bold, "what happened")}
	for _, s := range sentences {
		line := " "
		for i, word := range strings.Fields(s) {
			if i > 0 && utf8.RuneCountInString(line+word) >= textWidth {
				lines, line = append(lines, line), "   "
			}
			line += " " + word
		}
		lines = append(lines, line)
	}
	fmt.Fprintln(t, strings.Join(lines, "\n"))
}
