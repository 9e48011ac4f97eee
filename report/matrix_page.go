package report

import (
	"fmt"
	"html/template"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/torture-harness/torture/internal/run/compare"
)

var matrixPage = template.Must(template.New("matrix.html").ParseFS(assets, "matrix.html"))

// matrixView is the data of matrix.html.
type matrixView struct {
	*compare.Matrix
	Policy, Runs string
	CSS, Own     template.CSS
	Corners      []corner
	Lines        []lineView
	Grids        []gridView
}

// corner is a group of targets with the same answers to both questions of the CAP theorem.
type corner struct {
	Title, About string
	Names        []string
}

// cellView is an answer in a table. Link leads to the run that proves it, and Title has details.
type cellView struct {
	Class, Text, Link, Title string
	Of                       string // what the answer is based on
}

// lineView is a target with its answers and figures over all faults.
type lineView struct {
	compare.Row
	Anchor  string
	Cells   []cellView
	Figures []string
	Faults  []faultView
	Proofs  []proofView
}

// faultView is a line in the table of one target.
type faultView struct {
	Name, Blank string
	Cells       []string
}

// proofView is a counterexample, with links to its run.
type proofView struct {
	proof
	Report, Drawing, Command string
}

// gridView is the table of one question, with a line for each target and a column for each fault.
type gridView struct {
	compare.Question
	Columns []string
	Lines   []gridLine
}

type gridLine struct {
	Name, Anchor string
	Cells        []cellView
}

// MatrixHTML writes a comparison of targets as an HTML page, which is to be saved at path. The page
// loads no other files. It links to the directories of the runs that prove its answers. program is
// how the user starts torture.
func MatrixHTML(w io.Writer, m *compare.Matrix, path, program string) error {
	v := matrixView{
		Matrix: m, CSS: template.CSS(styles), Own: template.CSS(asset("matrix.css")), Corners: corners(m),
		Policy: fmt.Sprintf("default-src 'none'; style-src '%s' '%s'; base-uri 'none'; form-action 'none'", digestOf(styles), digest("matrix.css")),
	}
	ops, runs := 0, 0
	for i, r := range m.Rows {
		for _, c := range r.Cells {
			ops, runs = ops+c.Ops, runs+c.Seeds
		}
		v.Lines = append(v.Lines, newLine(m, i, path, program))
	}
	v.Runs = fmt.Sprintf("%s with %s", plural(runs, "simulated run"), plural(ops, "successful operation"))
	for _, q := range compare.Questions {
		v.Grids = append(v.Grids, newGrid(m, q, path))
	}
	return writePage(w, matrixPage, v)
}

// corners groups the targets by the two questions of the CAP theorem. Targets to which one of them
// does not apply are left out.
func corners(m *compare.Matrix) []corner {
	all := []corner{
		{Title: "Linearizable, but the minority waits", About: "Consistency before availability: nodes that hear no majority refuse requests, since they cannot know the latest value."},
		{Title: "The minority answers, but not linearizably", About: "Availability before consistency: every node answers from what it knows. Reads may be stale, and concurrent writes conflict."},
		{Title: "Neither", About: "Some reads are stale, and some requests are refused."},
		{Title: "Both", About: "The CAP theorem says that this corner stays empty."},
	}
	for _, r := range m.Rows {
		one, minority := r.Overall(compare.Linearizable, m.Columns).Holds, r.Overall(compare.Minority, m.Columns).Holds
		if one != compare.Yes && one != compare.No || minority != compare.Yes && minority != compare.No {
			continue
		}
		i := map[[2]bool]int{{true, false}: 0, {false, true}: 1, {false, false}: 2, {true, true}: 3}[[2]bool{one == compare.Yes, minority == compare.Yes}]
		all[i].Names = append(all[i].Names, r.Name)
	}
	return all
}

// link returns the address of a run's file, relative to the page at path.
func link(path, run, name string) string {
	rel, err := filepath.Rel(filepath.Dir(path), filepath.Join(run, name))
	if err != nil { // one of them is absolute, or path begins with ..
		rel, _ = filepath.Abs(filepath.Join(run, name))
	}
	return href(rel)
}

// class returns the colour of an answer.
func class(h compare.Holds) string {
	return map[compare.Holds]string{compare.Yes: "yes", compare.No: "no", compare.Unknown: "doubt"}[h]
}

// findingView returns an answer, with a link to the run that proves it.
func findingView(f compare.Finding, text, path string) cellView {
	c := cellView{Class: class(f.Holds), Text: text, Title: Plain(f.Why, 300)}
	if f.Run != "" {
		c.Link = link(path, f.Run, "report.html")
	}
	if f.Holds == compare.Yes {
		c.Title = fmt.Sprintf("%s, %s", plural(f.Seeds, "run"), plural(f.Ops, "operation"))
	}
	return c
}

func newLine(m *compare.Matrix, i int, path, program string) lineView {
	r := m.Rows[i]
	v := lineView{Row: r, Anchor: fmt.Sprintf("row-%d", i)}
	for _, q := range compare.Questions {
		o := r.Overall(q.Name, m.Columns)
		o.First.Seeds, o.First.Ops = o.Runs, o.Ops
		v.Cells = append(v.Cells, findingView(o.First, overall(o), path))
	}
	f := figuresOf(r)
	v.Figures = []string{f.healthy, f.faulty, f.stale, f.recovery}
	for k, c := range r.Cells {
		line := faultView{Name: m.Columns[k].Name, Blank: blank(c)}
		if line.Blank == "" {
			f := figuresOf(compare.Row{Cells: []compare.Cell{c}})
			answered, faulty := "–", "–"
			if c.Faulty.Asked > 0 {
				answered, faulty = percent(c.Faulty.OK, c.Faulty.Asked), milliseconds(c.Faulty.P50)+" / "+milliseconds(c.Faulty.P99)
			}
			line.Cells = []string{
				milliseconds(c.Healthy.P50) + " / " + milliseconds(c.Healthy.P99), faulty, answered,
				sideText(c.Majority), sideText(c.Minority), f.stale, f.recovery, strings.Join(c.Permits, ", "), fmt.Sprint(c.Seeds), number(c.Ops),
			}
		}
		v.Faults = append(v.Faults, line)
	}
	for _, p := range proofsOf(&compare.Matrix{Columns: m.Columns, Rows: []compare.Row{r}}) {
		w := proofView{proof: p, Report: link(path, p.Run, "report.html"), Command: p.command(program)}
		if p.Finding.Drawing != "" {
			w.Drawing = link(path, p.Run, p.Finding.Drawing)
		}
		v.Proofs = append(v.Proofs, w)
	}
	return v
}

// newGrid returns the table of question q. It leaves out faults to which the question never applies.
func newGrid(m *compare.Matrix, q compare.Question, path string) gridView {
	g := gridView{Question: q}
	var shown []int
	for i, c := range m.Columns {
		if slices.ContainsFunc(m.Rows, func(r compare.Row) bool { h := r.Cells[i].Answers[q.Name].Holds; return h != "" && h != compare.Absent }) {
			shown, g.Columns = append(shown, i), append(g.Columns, c.Name)
		}
	}
	for i, r := range m.Rows {
		line := gridLine{Name: r.Name, Anchor: fmt.Sprintf("row-%d", i)}
		for _, k := range shown {
			c, f := r.Cells[k], r.Cells[k].Answers[q.Name]
			if why := blank(c); why != "" {
				text := "–"
				if c.Unsupported != "" {
					text = "not supported"
				}
				line.Cells = append(line.Cells, cellView{Class: "none", Text: text, Title: why})
				continue
			}
			cell := findingView(f, string(f.Holds), path)
			if f.Seeds > 0 {
				cell.Of = fmt.Sprintf("%s, %s ops", plural(f.Seeds, "run"), number(f.Ops))
			}
			if f.Not > 0 {
				cell.Of = fmt.Sprintf("in %d of %s", f.Not, plural(f.Seeds, "run"))
			}
			line.Cells = append(line.Cells, cell)
		}
		g.Lines = append(g.Lines, line)
	}
	return g
}
