package layout

import (
	"io"
	"strings"
	"text/tabwriter"
)

// ColumnGap is the number of spaces between two columns of a table.
const ColumnGap = 2

// A Table aligns the cells between the tabs of its lines, and writes them when it is flushed.
type Table interface {
	io.Writer
	Flush() error
}

// NewTable returns a Table that writes to w. Its first line has the headings of all columns. If w is a Screen,
// columns that do not fit continue in a further table, which repeats the first column. A line with
// fewer cells than the headings is a remark, and only the first table has it.
func NewTable(w io.Writer) Table {
	if s, ok := w.(*Screen); ok {
		return &splitTable{screen: s}
	}
	return tabwriter.NewWriter(w, 0, 4, ColumnGap, ' ', 0)
}

// A splitTable is the Table of a Screen.
type splitTable struct {
	strings.Builder
	screen *Screen
}

func (t *splitTable) Flush() error {
	var rows [][]string
	for line := range strings.Lines(t.String()) {
		rows = append(rows, strings.Split(strings.TrimSuffix(line, "\n"), "\t"))
	}
	t.Reset()
	if len(rows) == 0 {
		return nil
	}
	widths := columnWidths(rows)
	var parts []string
	for from := 1; parts == nil || from < len(widths); {
		to := t.end(widths, from)
		parts = append(parts, tablePart(rows, widths, from, to))
		from = to
	}
	_, err := io.WriteString(t.screen, strings.Join(parts, "\n"))
	return err
}

// end returns the index after the last column of the table that continues with the column from. That column
// is included even if it does not fit.
func (t *splitTable) end(widths []int, from int) int {
	used := widths[0]
	for i := from; i < len(widths); i++ {
		used += ColumnGap + widths[i]
		if i > from && used > t.screen.Width {
			return i
		}
	}
	return len(widths)
}

// columnWidths returns the width of each column. Of a remark, only the first cell counts.
func columnWidths(rows [][]string) []int {
	widths := make([]int, len(rows[0]))
	for _, row := range rows {
		if len(row) != len(widths) {
			row = row[:1]
		}
		for i, cell := range row {
			widths[i] = max(widths[i], Width(cell))
		}
	}
	return widths
}

// tablePart returns the lines of the first column, and of the columns with an index in [from, to).
func tablePart(rows [][]string, widths []int, from, to int) string {
	padded := func(cell string, column int) string {
		return cell + strings.Repeat(" ", widths[column]-Width(cell)+ColumnGap)
	}
	var b strings.Builder
	for _, row := range rows {
		line := padded(row[0], 0)
		switch {
		case len(row) == len(widths):
			for i := from; i < to; i++ {
				line += padded(row[i], i)
			}
		case from == 1:
			line += strings.Join(row[1:], strings.Repeat(" ", ColumnGap))
		default:
			continue
		}
		b.WriteString(strings.TrimRight(line, " ") + "\n")
	}
	return b.String()
}
