package report

import (
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/run/compare"
)

// compared is a comparison with each sort of cell.
func compared() *compare.Matrix {
	yes := compare.Finding{Holds: compare.Yes, Seeds: 5, Ops: 1200}
	no := compare.Finding{Holds: compare.No, Seeds: 5, Not: 2, Why: "op 7 read <b>1</b>", Run: "runs/matrix-x", Drawing: "linearizability.html", Check: []string{"runs/matrix-x"}}
	cell := func(linearizable, minority compare.Finding) compare.Cell {
		return compare.Cell{
			Seeds: 5, Ops: 1200, Healthy: compare.Phase{Asked: 10, OK: 10, P50: 2 * time.Millisecond}, Cures: 1, Recovery: 1500 * time.Millisecond,
			Answers: map[string]compare.Finding{compare.Promises: yes, compare.Linearizable: linearizable, compare.Causal: yes, compare.Minority: minority, compare.MinorityRead: yes},
		}
	}
	return &compare.Matrix{
		Verdict: checker.Unknown, Seed: 1, Seeds: 5, Needs: []string{compare.Linearizable, compare.Minority}, Missing: 1,
		Columns: []compare.Column{{Name: "none"}, {Name: "partition halves"}, {Name: "membership"}},
		Rows: []compare.Row{
			{Name: "strict", Cells: []compare.Cell{cell(yes, compare.Finding{Holds: compare.Absent}), cell(yes, no), {Unsupported: "strict does not support membership faults"}}},
			{Name: "loose", Cells: []compare.Cell{cell(no, compare.Finding{Holds: compare.Absent}), cell(no, yes), {Missing: true}}},
			{Name: "small", Cells: []compare.Cell{cell(yes, compare.Finding{Holds: compare.Absent}), {Unsupported: "small has too few nodes"}, {Unsupported: "small does not support membership faults"}}},
		},
	}
}

func TestMatrixText(t *testing.T) {
	var b strings.Builder
	m := compared()
	m.Rows[1].Cells[0].Error = "seed 3: too slow"
	m.Rows = append(m.Rows, compare.Row{Name: "late", Cells: []compare.Cell{{Missing: true}, {Missing: true}, {Missing: true}}})
	if err := MatrixText(&b, m, true, "./torture"); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		"\nstrict  yes       yes           yes     n/a         n/a               reads only        2 ",
		"\nloose   yes       no            yes     n/a         n/a               yes ",
		"\n  membership        strict does not support membership faults\n",
		"\n  membership        missing: the command was interrupted\n",
		"\nloose, linearizable, none: op 7 read <b>1</b>\n  ./torture check runs/matrix-x\n",
		"\nlinearizable, minority-answers: no target meets all of these needs\n",
		"\n  all but minority-answers: strict\n",
		"\ninterrupted: 1 cell missing, in loose, late\n", "\nfailed: loose, none: seed 3: too slow\n", "\nlate    no result\n",
	} {
		if !strings.Contains(b.String(), want) {
			t.Errorf("%q is missing in\n%s", want, b.String())
		}
	}
}

// The page groups the targets by the CAP theorem, and links each no to its run, from where the page
// is saved.
func TestMatrixHTML(t *testing.T) {
	var b strings.Builder
	if err := MatrixHTML(&b, compared(), "pages/matrix.html", "torture"); err != nil {
		t.Fatal(err)
	}
	page := b.String()
	for _, want := range []string{
		`<a href="../runs/matrix-x/report.html">no</a><small>in 2 of 5 runs</small>`, `<a href="../runs/matrix-x/linearizability.html">drawing</a>`,
		"op 7 read &lt;b&gt;1&lt;/b&gt;", "yes<small>5 runs, 1,200 ops</small>", `title="small has too few nodes">not supported</td>`, "interrupted: 1 cells missing",
	} {
		if !strings.Contains(page, want) {
			t.Errorf("the page lacks %q", want)
		}
	}
	corner := func(title string) string {
		_, text, _ := strings.Cut(page, "<h3>"+title+"</h3>")
		text, _, _ = strings.Cut(text, "</div>")
		return text
	}
	for title, name := range map[string]string{"Linearizable, but the minority waits": "strict", "The minority answers, but not linearizably": "loose", "Both": "<p>none</p>"} {
		if !strings.Contains(corner(title), name) {
			t.Errorf("%s: %s", title, corner(title))
		}
	}
	if strings.Contains(page, "<script") || strings.Contains(page, "http://") || strings.Contains(page, "https://") {
		t.Error("the page loads something")
	}
}
