package cli

import (
	"fmt"
	"io"
	"strings"
	"text/tabwriter"

	"github.com/torture-harness/torture/internal/base/layout"
)

// newTable returns a writer that aligns the cells between tabs, and writes them to w when it is flushed.
func newTable(w io.Writer) *tabwriter.Writer {
	return tabwriter.NewWriter(w, 0, 4, layout.ColumnGap, ' ', 0)
}

// tableWidth returns the number of a terminal's columns that rows take. All rows have as many cells as the first.
func tableWidth(rows [][]string) int {
	width := -layout.ColumnGap
	for column := range rows[0] {
		widest := 0
		for _, row := range rows {
			widest = max(widest, layout.Width(row[column]))
		}
		width += widest + layout.ColumnGap
	}
	return width
}

// printDescriptions prints indented names, each with its description beside it. If the names leave
// too little of a terminal for that, each description goes below its name.
func printDescriptions(out io.Writer, rows [][2]string) {
	const indent = "  "
	column := 0
	for _, r := range rows {
		column = max(column, len(indent)+layout.Width(r[0])+layout.ColumnGap)
	}
	screen, isScreen := out.(*layout.Screen)
	stacked := isScreen && column > screen.Width/2
	w := newTable(out)
	for _, r := range rows {
		switch {
		case r[1] == "":
			fmt.Fprintln(w, indent+r[0])
		case stacked:
			below := strings.Repeat(indent, 3)
			fmt.Fprintf(w, "%s\n%s\n", indent+r[0], layout.Hang(below, r[1], len(below), screen.Width))
		default:
			fmt.Fprintln(w, indent+r[0]+"\t"+r[1])
		}
	}
	w.Flush()
}
