package report

import (
	"fmt"
	"io"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/base/layout"
	"github.com/torture-harness/torture/targets"
)

// MeasuredText writes a measure for a terminal: the claim about the pattern, the figures of
// its runs, and whether they support the claim.
func MeasuredText(w io.Writer, m targets.Measured) error {
	fmt.Fprintf(w, "%s %s: %s\n", m.Target, m.Measure, m.Claim)
	t := layout.NewTable(w)
	fmt.Fprintf(t, "  %s\t%s\n", m.Against, strings.Join(m.Columns, "\t"))
	for _, r := range m.Runs {
		fmt.Fprintf(t, "  %s\t%s\n", r.At, strings.Join(cells(r), "\t"))
	}
	if err := t.Flush(); err != nil {
		return err
	}
	_, err := fmt.Fprintf(w, "%s\n", conclusion(m))
	return err
}

// cells returns the figures of a run, or why it has none.
func cells(r targets.MeasuredRun) (all []string) {
	if r.Verdict != checker.Valid {
		why := strings.ToUpper(r.Verdict.String())
		if r.Why != "" {
			why += ": " + Plain(r.Why, 300)
		}
		if r.Run != "" {
			why += " (" + r.Run + ")"
		}
		return []string{why}
	}
	for _, f := range r.Figures {
		all = append(all, f.String())
	}
	return all
}

// conclusion returns in one line whether the figures support the claim.
func conclusion(m targets.Measured) string {
	if m.Finding == nil {
		return "no result: a run is " + m.Verdict.String()
	}
	return Conclusion(m.Finding)
}

// Conclusion returns in one line whether the figures support the claim, and why.
func Conclusion(f *targets.Finding) string {
	if f.Holds {
		return "confirmed: " + f.Says
	}
	return "refuted: " + f.Says
}

// MeasuredMarkdown writes measures as a Markdown page. For each it gives the command that
// repeats it.
func MeasuredMarkdown(w io.Writer, all []targets.Measured) error {
	var b strings.Builder
	fmt.Fprintf(&b, "# What the patterns cost\n\n%s\n`torture bench --all --markdown docs/reference/generated/measured.md` writes this page.\n", measuredAbout)
	target := ""
	for _, m := range all {
		if m.Target != target {
			target = m.Target
			fmt.Fprintf(&b, "\n## %s\n", target)
		}
		label := "Claim"
		if m.Finding != nil && !m.Finding.Holds {
			label = "Refuted claim"
		}
		fmt.Fprintf(&b, "\n### %s\n\n**%s:** %s\n\n", m.Measure, label, m.Claim)
		fmt.Fprintf(&b, "| %s | %s |\n|%s\n", m.Against, strings.Join(m.Columns, " | "), strings.Repeat("---:|", len(m.Columns)+1))
		for _, r := range m.Runs {
			fmt.Fprintf(&b, "| %s | %s |\n", r.At, strings.Join(cells(r), " | "))
		}
		said := conclusion(m)
		fmt.Fprintf(&b, "\n%s%s. `torture bench %s %s`\n", strings.ToUpper(said[:1]), said[1:], m.Target, m.Measure)
	}
	_, err := io.WriteString(w, b.String())
	return err
}
