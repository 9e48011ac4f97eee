package report

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/base/layout"
	"github.com/torture-harness/torture/internal/base/shell"
	"github.com/torture-harness/torture/internal/run/compare"
	"github.com/torture-harness/torture/targets"
)

// MatrixText writes a comparison of targets for a terminal: a table with a line for each target,
// and the runs that prove the answers no. With details, each target also has a table with a line
// for each fault. program is the command with which the user started torture.
func MatrixText(w io.Writer, m *compare.Matrix, details bool, program string) error {
	t := layout.NewTable(w)
	fmt.Fprintln(t, "target\tpromises\tlinearizable\tcausal\tconverging\tmajority answers\tminority answers\tms\tms, worst fault\tstale reads\trecovery\truns\toperations")
	for _, r := range m.Rows {
		if !slices.ContainsFunc(r.Cells, func(c compare.Cell) bool { return c.Seeds > 0 }) {
			fmt.Fprintln(t, r.Name+"\tno result")
			continue
		}
		fmt.Fprintln(t, r.Name+"\t"+strings.Join(summary(r, m.Columns), "\t"))
	}
	if err := t.Flush(); err != nil {
		return err
	}
	if details {
		for _, r := range m.Rows {
			if err := rowText(w, r, m.Columns); err != nil {
				return err
			}
		}
	}
	proofs := proofsOf(m)
	if len(m.Needs) > 0 { // a broken promise matters to everybody
		proofs = slices.DeleteFunc(proofs, func(p proof) bool { return p.Question != compare.Promises && !slices.Contains(m.Needs, p.Question) })
	}
	if len(proofs) > 0 {
		fmt.Fprintf(w, "\nRUNS THAT PROVE A NO\n")
		for _, p := range proofs {
			fmt.Fprintf(w, "%s, %s, %s: %s\n  %s\n", p.Row, p.Question, p.Column, Plain(p.Why, 300), p.command(program))
		}
	}
	absentText(w, m)
	for _, r := range m.Rows {
		for i, c := range r.Cells {
			if c.Error != "" {
				fmt.Fprintf(w, "\nfailed: %s, %s: %s\n", r.Name, m.Columns[i].Name, Plain(c.Error, 300))
			}
		}
	}
	needsText(w, m)
	if m.Verdict == checker.Vacuous {
		fmt.Fprintln(w, "\nvacuous: no run has shown whether a target keeps its promises; see the column promises")
	}
	if m.Missing > 0 {
		fmt.Fprintf(w, "\ninterrupted: %s missing, in %s\n", plural(m.Missing, "cell"), strings.Join(missing(m), ", "))
	}
	return nil
}

// summary returns the answers and figures of a row over all faults.
func summary(r compare.Row, columns []compare.Column) []string {
	cells := []string{}
	for _, q := range []string{compare.Promises, compare.Linearizable, compare.Causal, compare.Converging, compare.Majority} {
		cells = append(cells, overall(r.Overall(q, columns)))
	}
	minority := overall(r.Overall(compare.Minority, columns))
	if strings.HasPrefix(minority, "no") && r.Overall(compare.MinorityRead, columns).Holds == compare.Yes {
		minority = "reads only"
	}
	f := figuresOf(r)
	runs, ops := 0, 0
	for _, c := range r.Cells {
		runs, ops = runs+c.Seeds, ops+c.Ops
	}
	return append(cells, minority, f.healthy, f.faulty, f.stale, f.recovery, number(runs), number(ops))
}

// overall returns an answer in a few words. It names the fault with a counterexample if there is
// only one.
func overall(o compare.Overall) string {
	switch {
	case o.Holds != compare.No:
		return string(o.Holds)
	case len(o.Except) == 0:
		return "no"
	case len(o.Except) == 1:
		return "no: " + o.Except[0]
	}
	return fmt.Sprintf("no: %d faults", len(o.Except))
}

// rowFigures are the figures of a target over all faults.
type rowFigures struct{ healthy, faulty, stale, recovery string }

func figuresOf(r compare.Row) rowFigures {
	f := rowFigures{"–", "–", "–", "–"}
	var worst, stale, recovery time.Duration
	reads, old, cures := 0, 0, 0
	for i, c := range r.Cells {
		if i == 0 && c.Healthy.OK > 0 {
			f.healthy = milliseconds(c.Healthy.P50)
		}
		worst = max(worst, c.Faulty.P50)
		if c.Staleness != nil {
			reads, old, stale = reads+c.Staleness.Reads, old+c.Staleness.Stale, max(stale, c.Staleness.Most)
		}
		cures, recovery = cures+c.Cures, max(recovery, c.Recovery)
	}
	if worst > 0 {
		f.faulty = milliseconds(worst)
	}
	if reads > 0 {
		f.stale = fmt.Sprintf("%s %%", targets.Figure(100*float64(old)/float64(reads)))
		if old > 0 {
			f.stale += ", up to " + rounded(stale)
		}
	}
	if cures > 0 {
		f.recovery = rounded(recovery)
	}
	return f
}

func milliseconds(d time.Duration) string { return targets.Figure(targets.Milliseconds(d)).String() }

// rounded returns d with two or three digits.
func rounded(d time.Duration) string {
	switch {
	case d >= 10*time.Second:
		return d.Round(time.Second).String()
	case d >= time.Second:
		return d.Round(100 * time.Millisecond).String()
	case d >= 10*time.Millisecond:
		return d.Round(time.Millisecond).String()
	}
	return d.Round(10 * time.Microsecond).String()
}

// rowText writes the cells of a row, with a line for each fault.
func rowText(w io.Writer, r compare.Row, columns []compare.Column) error {
	fmt.Fprintf(w, "\n%s\n", r.Name)
	t := layout.NewTable(w)
	fmt.Fprintln(t, "  fault\tpromises\tlinearizable\tcausal\tconverging\tmajority\tminority\tms\tms, fault\tanswered\tstale reads\trecovery\truns\toperations")
	for i, c := range r.Cells {
		if why := blank(c); why != "" {
			fmt.Fprintf(t, "  %s\t%s\n", columns[i].Name, why)
			continue
		}
		one := compare.Row{Cells: []compare.Cell{c}}
		f := figuresOf(one)
		faulty, answered := "–", "–"
		if c.Faulty.Asked > 0 {
			faulty, answered = milliseconds(c.Faulty.P50), percent(c.Faulty.OK, c.Faulty.Asked)
		}
		fmt.Fprintf(t, "  %s\t%s\t%s\t%s\t%s\t%s\t%s\t%s\t%s\t%s\t%s\t%s\t%d\t%s\n", columns[i].Name,
			c.Answers[compare.Promises].Holds, c.Answers[compare.Linearizable].Holds, c.Answers[compare.Causal].Holds, c.Answers[compare.Converging].Holds,
			sideText(c.Majority), sideText(c.Minority),
			milliseconds(c.Healthy.P50), faulty, answered, f.stale, f.recovery, c.Seeds, number(c.Ops))
	}
	return t.Flush()
}

// blank returns why a cell has no answers, or "".
func blank(c compare.Cell) string {
	switch {
	case c.Unsupported != "":
		return c.Unsupported
	case c.Missing:
		return "missing: the command was interrupted"
	case len(c.Answers) == 0:
		return "failed: " + Plain(c.Error, 300)
	}
	return ""
}

// sideText returns the shares of reads and writes that a side of a partition answers.
func sideText(s compare.Side) string {
	var all []string
	if s.Reads > 0 {
		all = append(all, "reads "+percent(s.ReadsOK, s.Reads))
	}
	if s.Writes > 0 {
		all = append(all, "writes "+percent(s.WritesOK, s.Writes))
	}
	if len(all) == 0 {
		return "–"
	}
	return strings.Join(all, ", ")
}

func percent(n, of int) string { return fmt.Sprintf("%.0f %%", 100*float64(n)/float64(max(of, 1))) }

// proof is an answer no, with the run that proves it.
type proof struct {
	Row, Question, Column string
	compare.Finding
}

// command returns the command that repeats the proof. Its first argument is a path.
func (p proof) command(program string) string {
	words, quote := []string{program, "check"}, shell.Path
	for _, arg := range p.Check {
		words, quote = append(words, quote(arg)), shell.Word
	}
	return strings.Join(words, " ")
}

// proofsOf returns a proof for each question that a row answers with no.
func proofsOf(m *compare.Matrix) (all []proof) {
	for _, r := range m.Rows {
		for _, q := range compare.Questions {
			for i, c := range r.Cells {
				if f := c.Answers[q.Name]; f.Run != "" {
					all = append(all, proof{r.Name, q.Name, m.Columns[i].Name, f})
					break
				}
			}
		}
	}
	return all
}

// absentText writes which questions do not apply to which targets, and why.
func absentText(w io.Writer, m *compare.Matrix) {
	rows := map[string][]string{} // names of the rows, by question and reason
	var order []string
	for _, q := range []string{compare.Linearizable, compare.Causal, compare.Converging} {
		for _, r := range m.Rows {
			o := r.Overall(q, m.Columns)
			if o.Holds != compare.Absent || o.First.Why == "" {
				continue
			}
			why := fmt.Sprintf("%s: %s", q, o.First.Why)
			if rows[why] == nil {
				order = append(order, why)
			}
			rows[why] = append(rows[why], r.Name)
		}
	}
	if len(order) > 0 {
		fmt.Fprintf(w, "\nQUESTIONS THAT DO NOT APPLY\n")
	}
	for _, why := range order {
		fmt.Fprintf(w, "%s\n  %s\n", why, strings.Join(rows[why], "; "))
	}
}

// needsText writes which targets meet the needs, and what the others lack.
func needsText(w io.Writer, m *compare.Matrix) {
	if len(m.Needs) == 0 {
		return
	}
	fmt.Fprintf(w, "\n%s: ", strings.Join(m.Needs, ", "))
	if len(m.Met) == 0 {
		fmt.Fprintln(w, "no target meets all of these needs")
	} else {
		fmt.Fprintln(w, strings.Join(m.Met, "; "))
	}
	for _, n := range m.Needs {
		var all []string
		for _, r := range m.Rows {
			if r.Complete() && slices.Equal(r.Lacks(m.Needs, m.Columns), []string{n}) && r.Overall(n, m.Columns).Holds != compare.Absent {
				all = append(all, r.Name)
			}
		}
		if len(all) > 0 {
			fmt.Fprintf(w, "  all but %s: %s\n", n, strings.Join(all, "; "))
		}
	}
}

// missing returns the names of the rows that lack cells, since the command was interrupted.
func missing(m *compare.Matrix) (names []string) {
	for _, r := range m.Rows {
		if slices.ContainsFunc(r.Cells, func(c compare.Cell) bool { return c.Missing }) {
			names = append(names, r.Name)
		}
	}
	return names
}
