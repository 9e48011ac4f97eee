package targets

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// Table has the results of a benchmark, with a row for each run.
type Table struct {
	Against string   // what differs between the runs, such as "nodes"
	At      []string // for each run, its label, such as "5" for a run with 5 nodes
	Columns []string
	Rows    [][]Figure // for each run, the figures in the order of Columns
}

// Of returns the figures of column c, one for each run. It panics if the table has no such column.
func (t Table) Of(c Column) (all []float64) {
	i := slices.Index(t.Columns, c.Name)
	if i < 0 {
		panic(fmt.Sprintf("targets: a measure has no column %q among %q", c.Name, t.Columns))
	}
	for _, row := range t.Rows {
		all = append(all, float64(row[i]))
	}
	return all
}

// X returns the labels of the runs as numbers, for example how many nodes each run had.
// ok is false if a label is not a number.
func (t Table) X() (all []float64, ok bool) {
	for _, at := range t.At {
		x, err := strconv.ParseFloat(at, 64)
		if err != nil {
			return nil, false
		}
		all = append(all, x)
	}
	return all, true
}

// numbers returns the labels of the runs as numbers, for example how many nodes each run
// had. It panics if a label is not a number.
func (t Table) numbers() []float64 {
	xs, ok := t.X()
	if !ok {
		panic(fmt.Sprintf("targets: the runs of a measure are told apart by %q: want numbers", t.At))
	}
	return xs
}

// Line is a straight line through a column's figures, fitted by least squares.
type Line struct {
	Slope, Start float64 // the line is y = Start + Slope·x
	Fit          float64 // r², the share of the variance that the line explains: 1 if all points lie on it
}

// Line fits a line to the figures of column c, as a function of the labels of the runs.
// For example, it shows how the latency grows with the number of nodes. It panics if a
// label is not a number.
func (t Table) Line(c Column) Line {
	xs, ys := t.numbers(), t.Of(c)
	n := float64(len(xs))
	var x, y, xx, xy, yy float64
	for i := range xs {
		x, y = x+xs[i]/n, y+ys[i]/n
	}
	for i := range xs {
		dx, dy := xs[i]-x, ys[i]-y
		xx, xy, yy = xx+dx*dx, xy+dx*dy, yy+dy*dy
	}
	return Line{Slope: xy / xx, Start: y - xy/xx*x, Fit: xy * xy / (xx * yy)}
}

// Grows returns a function for Measure.Shows, which judges the claim of a benchmark. The
// claim is true if column c grows like x to the power p, where least ≤ p ≤ most. x is
// the label of each run, such as its number of nodes. For example, p is 1 if c is
// proportional to x, 0 if c stays the same, and −1 if c is inversely proportional. Only
// the first and the last run count.
func Grows(c Column, least, most float64) func(Table) Finding {
	return func(t Table) Finding {
		xs, ys := t.numbers(), t.Of(c)
		last := len(xs) - 1
		x, y := xs[last]/xs[0], ys[last]/ys[0]
		power := math.Log(y) / math.Log(x)
		return Finding{least <= power && power <= most, fmt.Sprintf("from %s to %s %s (×%v), %s (×%v)",
			t.At[0], t.At[last], withUnit(t.Against), Figure(x), change(c.Name, Figure(ys[0]), Figure(ys[last])), Figure(y))}
	}
}

// withUnit returns the title of a column as it follows a number: "s of outage" for "outage, s".
func withUnit(title string) string {
	if name, unit, ok := strings.Cut(title, ", "); ok {
		return unit + " of " + name
	}
	return title
}

// change returns a clause on how the column with this title changes. A title without a unit is
// a plural, such as "reads/s". One with a unit names an operation or a state, such as "write, ms".
func change(title string, from, to Figure) string {
	if name, unit, ok := strings.Cut(title, ", "); ok {
		return fmt.Sprintf("“%s” goes from %v to %v %s", name, from, to, unit)
	}
	return fmt.Sprintf("%s go from %v to %v", title, from, to)
}
