package cli

import (
	"bytes"
	"os"
	"testing"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/report"
	"github.com/torture-harness/torture/targets"
	"github.com/torture-harness/torture/targets/all"
)

// docs/reference/generated/measured.md shows the same figures as targets/all/measured.json, and both have today's
// claims and conclusions about these figures. With -rewrite it updates these sentences.
func TestMeasuredPage(t *testing.T) {
	var known []targets.Measured
	for _, target := range all.Targets() {
		for _, m := range target.Measured {
			declared, ok := target.Measure(m.Measure)
			if !ok {
				t.Fatalf("targets/all/measured.json has the measure %s, which %s lacks", m.Measure, target.Name)
			}
			m.Claim = declared.Claim
			m.Conclude(declared.Shows)
			known = append(known, m)
		}
	}
	var page, figures bytes.Buffer
	if err := report.MeasuredMarkdown(&page, known); err != nil {
		t.Fatal(err)
	}
	printJSON(&figures, known)
	for path, want := range map[string]string{"../docs/reference/generated/measured.md": page.String(), "../targets/all/measured.json": figures.String()} {
		if *rewrite {
			if err := os.WriteFile(path, []byte(want), 0o644); err != nil {
				t.Fatal(err)
			}
		} else if clitest.Read(t, path) != want {
			t.Errorf("%s is outdated. After a change of words, run this test with -rewrite; docs/internals/checklists.md says how to measure anew", path)
		}
	}
}
