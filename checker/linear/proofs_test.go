package linear

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
)

// TestProofs compares the verdicts and sentences for the histories in testdata/proofs. The first
// line of an input has the options. Each other line has ops, separated by "; ", as process, type,
// operation and value. A line that begins with "20x " is repeated, with its number in place of #.
func TestProofs(t *testing.T) {
	datadriven.Walk(t, "testdata/proofs", func(t *testing.T, path string) {
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			options, text, _ := strings.Cut(d.Input, "\n")
			c, h := withOptions(t, options), scripted(t, text)
			r := c.Check(t.Context(), h)
			out := strings.TrimSpace(r.Verdict.String() + " " + r.Why)
			if r.Stats["objects-by-shape"] != r.Stats["objects"] {
				out += " by search"
			}
			for _, a := range r.Anomalies {
				checkertest.CheckAnomaly(t, r, a, h)
				if out += "\n" + a.Kind; r.Stats["objects-by-shape"] != r.Stats["objects"] {
					continue
				}
				checkAlone(t, c, a, h, checkShape(t, options, h, false))
				out += fmt.Sprintf(" %v %s", a.Ops, strings.Join(append([]string{a.Why}, a.Steps...), "\n  "))
				for _, op := range a.Excerpt {
					out += fmt.Sprintf("\n  excerpt: %s %s %s %s", op.Process, op.Type, op.F, op.Value)
				}
			}
			return out + "\n"
		})
	})
}

// scripted returns the history of an input of TestProofs.
func scripted(t *testing.T, text string) histories.History {
	var lines []string
	for line := range strings.SplitSeq(text, "\n") {
		times := 1
		if count, rest, ok := strings.Cut(line, "x "); ok && !strings.Contains(count, " ") {
			times, _ = strconv.Atoi(count)
			line = rest
		}
		for i := range times {
			for op := range strings.SplitSeq(strings.ReplaceAll(line, "#", strconv.Itoa(i+1)), "; ") {
				word := append(strings.SplitN(op, " ", 4), "null")
				lines = append(lines, fmt.Sprintf(`{"process":%s,"type":%q,"f":%q,"value":%s}`, word[0], word[1], word[2], word[3]))
			}
		}
	}
	return checkertest.ReadJSON(t, strings.Join(lines, "\n"))
}
