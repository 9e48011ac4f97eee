package tracker

import (
	"cmp"
	"path"

	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/checker/symptom"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// titleFaults is the number of kinds of faults that a title names. With more, it names none.
const titleFaults = 2

// title returns a line such as "shop (worker): crash (KeyError in load) after a kill". faults are the kinds of faults before
// the anomaly. The title of a failed start names only the last crashes of its node.
func (r Report) title(line *timeline.Timeline, faults []string) string {
	a, subject, when := r.Anomaly, r.Manifest.Target, ""
	if service, ok := fact.Service.In(a.Facts); ok && service != subject {
		subject += " (" + service + ")"
	}
	words, _ := symptom.Words(path.Base(a.Part), a.Kind, r.Shape)
	if crashes := r.beforeFailedStart(line); crashes != nil {
		words, faults = "a node fails to start", nil
		for _, c := range crashes[max(0, len(crashes)-titleFaults):] {
			faults = append(faults, c.Kind)
		}
		if len(faults) > 1 {
			when = " during the restart"
		}
	}
	title := subject + ": " + words
	if crash, _ := fact.Crash.In(a.Facts); crash != "" {
		title += " (" + crash + ")"
	}
	if len(faults) == 0 || len(faults) > titleFaults {
		return title
	}
	var nouns []string
	for _, kind := range faults {
		nouns = append(nouns, cmp.Or(faultkind.Of(kind).Noun, "a fault of the kind "+kind))
	}
	return title + " after " + plural.List(nouns, "and") + when
}

// beforeFailedStart returns the crashes of a node since it last worked, if the anomaly is that it has failed to start.
func (r Report) beforeFailedStart(line *timeline.Timeline) []timeline.Crash {
	a := r.Anomaly
	if kinds.TraitsOf(a.Kind).Crash != kinds.Exit || len(a.Ops) != 1 || a.Ops[0] < 0 || a.Ops[0] >= r.History.Len() {
		return nil
	}
	return line.BeforeStart(r.History.Process(a.Ops[0]).String(), a.Ops[0])
}
