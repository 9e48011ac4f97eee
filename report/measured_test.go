package report

import (
	"math"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/targets"
)

// A measure has figures and plots, or the reason why there are none. Text from the system
// under test is escaped.
func TestMeasured(t *testing.T) {
	all := []targets.Measured{{
		Target: "mine", Measure: "cost", Claim: "It costs.", Verdict: checker.Valid, Against: "nodes", Columns: []string{"a<b, ms", "c"},
		Runs: []targets.MeasuredRun{
			{At: "3", Verdict: checker.Valid, Figures: []targets.Figure{1.5, 0}},
			{At: "5", Verdict: checker.Valid, Figures: []targets.Figure{3, targets.Figure(math.NaN())}},
		},
		Finding: &targets.Finding{Holds: false, Says: "it costs ×2"},
	}, {
		Target: "mine", Measure: "mode", Claim: "It depends.", Verdict: checker.Valid, Against: "mode", Columns: []string{"d"},
		Runs:    []targets.MeasuredRun{{At: "x", Verdict: checker.Valid, Figures: []targets.Figure{1}}, {At: "y", Verdict: checker.Valid, Figures: []targets.Figure{0}}},
		Finding: &targets.Finding{Holds: true, Says: "it does"},
	}, {
		Target: "other", Measure: "speed", Claim: "It is fast.", Verdict: checker.Invalid, Against: "nodes", Columns: []string{"d"},
		Runs: []targets.MeasuredRun{{At: "3", Verdict: checker.Invalid, Why: "<script>alert(1)</script>\nx", Run: "runs/x"}},
	}}
	var text, markdown, html strings.Builder
	for _, m := range all {
		if err := MeasuredText(&text, m); err != nil {
			t.Fatal(err)
		}
	}
	const want = `mine cost: It costs.
  nodes  a<b, ms  c
  3      1.5      0
  5      3        –
refuted: it costs ×2
mine mode: It depends.
  mode  d
  x     1
  y     0
confirmed: it does
other speed: It is fast.
  nodes  d
  3      INVALID: <script>alert(1)</script>\nx (runs/x)
no result: a run is invalid
`
	if text.String() != want {
		t.Errorf("got\n%s\nwant\n%s", text.String(), want)
	}
	if err := MeasuredMarkdown(&markdown, all); err != nil || strings.Count(markdown.String(), "\n## ") != 2 || !strings.Contains(markdown.String(), "| 5 | 3 | – |\n") {
		t.Errorf("%v, in Markdown\n%s", err, markdown.String())
	}
	if !strings.Contains(markdown.String(), "**Refuted claim:** It costs.") || !strings.Contains(markdown.String(), "**Claim:** It depends.") {
		t.Errorf("a claim reads as a fact in\n%s", markdown.String())
	}
	if err := MeasuredHTML(&html, all); err != nil {
		t.Fatal(err)
	}
	page := html.String()
	for what, times := range map[string]int{"<svg": 3, "<circle": 3, "<rect": 2, "<script": 0, "http://": 0, "https://": 0, "NaN": 0, "a&lt;b": 3, "verdict valid": 1, "verdict invalid": 1, "verdict unknown": 1, "default-src &#39;none&#39;": 1} {
		if n := strings.Count(page, what); n != times {
			t.Errorf("the page has %d of %q, want %d", n, what, times)
		}
	}
}
