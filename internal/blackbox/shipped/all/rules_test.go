package all

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/report/story"
	"github.com/torture-harness/torture/internal/targets/maelstrom"
	"github.com/torture-harness/torture/targets"
	builtin "github.com/torture-harness/torture/targets/all"
)

// Each anomaly that this module can report is explained with a rule, whichever checker, target or
// system it belongs to. The list of kinds has none that no checker reports.
func TestEveryKindIsExplainedWithItsRule(t *testing.T) {
	shipped := targets.Catalogue(slices.Concat(builtin.Targets(), Systems(), []targets.Target{maelstrom.Target()}))
	var reporting []string
	for _, d := range shipped.Checkers() {
		if !slices.Equal(d.Kinds, kinds.Names(d.Name)) {
			t.Errorf("checker %s: declare its kinds in internal/checker/kinds, and set Kinds to kinds.Names(%[1]q)", d.Name)
		}
		for _, k := range kinds.Of(d.Name) {
			reporting = append(reporting, d.Name)
			want := fmt.Sprintf("The broken rule (%s): %s.\n", k.Name, k.Rule)
			alone := story.Explain(story.Run{Checker: d.Name}, []checker.Anomaly{{Kind: k.Name, Why: "so"}})
			inPart := story.Explain(story.Run{Checker: "run"}, []checker.Anomaly{{Kind: k.Name, Why: "so", Part: "workload/" + d.Name}})
			if !strings.HasSuffix(linesOf(alone), want) || !strings.HasSuffix(linesOf(inPart), want) {
				t.Errorf("%s of %s is explained as\n%sand as\n%swant at the end: %s", k.Name, d.Name, linesOf(alone), linesOf(inPart), want)
			}
		}
	}
	if reporting = slices.Compact(slices.Sorted(slices.Values(reporting))); !slices.Equal(reporting, kinds.Checkers()) {
		t.Errorf("internal/checker/kinds has checkers that do not exist: %q", kinds.Checkers())
	}
	var provoked []string
	for _, target := range shipped {
		for _, b := range target.Bugs {
			provoked = append(provoked, b.Anomalies...)
		}
		for _, f := range target.Findings {
			provoked = append(provoked, f.Anomalies...)
		}
	}
	for _, kind := range provoked {
		if !slices.ContainsFunc(reporting, func(name string) bool { return slices.Contains(kinds.Names(name), kind) }) {
			t.Errorf("a planted bug or a finding names the kind %s, which internal/checker/kinds lacks", kind)
		}
	}
}

func linesOf(sentences []story.Sentence) (text string) {
	for _, s := range sentences {
		text += s.Text + "\n"
	}
	return text
}
