package tracker

import (
	"cmp"
	"path"
	"strings"

	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/data/faultkind"
	"github.com/torture-harness/torture/internal/judge/fact"
	"github.com/torture-harness/torture/internal/judge/kinds"
)

// titleFaults is the number of kinds of faults that a title names. With more, it names none.
const titleFaults = 2

// title returns a line such as "shop (worker): lost writes after a kill". faults are the kinds of faults before the anomaly.
func (r Report) title(faults []string) string {
	a, subject := r.Anomaly, r.Manifest.Target
	if service, ok := fact.Service.In(a.Facts); ok && service != subject {
		subject += " (" + service + ")"
	}
	title := subject + ": " + symptom(path.Base(a.Part), a.Kind)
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
	return title + " after " + plural.List(nouns, "and")
}

// symptom returns the words for a kind of anomaly of a checker.
func symptom(checker, kind string) string {
	if checker == kinds.Judge { // its kinds are the user's own
		return kind
	}
	return cmp.Or(kinds.TraitsOf(kind).Noun, kinds.CommonName(checker, kind), strings.ReplaceAll(kind, "-", " "))
}
