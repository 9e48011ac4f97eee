package layout

import (
	"fmt"
	"slices"
	"strings"
)

// The size of a Brief. A screen of 24 rows also has room for the line that announces a run, and for the prompt.
const (
	BriefColumns = 100
	BriefRows    = 20
)

// A Brief is the short form of a result, which a terminal gets. Its texts must have no control characters.
type Brief struct {
	Verdict  string // in capitals; "" if the command has none
	Subject  string // the run, file or seeds that the verdict is about
	Facts    string // such as the world and the seed
	Headline string // what broke, or why there is no verdict
	Story    []Line // what happened; a label is a time
	Rows     []Line // further facts; a label is a word such as "faults"
	Page     string // the path of the report
	Next     string // the command to run next

	omitted int // the number of lines that the story has lost
}

// A Line is a statement of a Brief. It may take several rows of the terminal.
type Line struct {
	Label, Text string
	Rank        Rank
}

// A Rank says which lines a Brief leaves out first.
type Rank int

// The ranks, from the lines that always stay to those that go first.
const (
	Verbatim   Rank = iota // a path or a command, which is never shortened
	Vital                  // such as a caveat, which may be shortened
	Important              // such as the fault nearest to an anomaly
	Useful                 // such as a step that led to it
	Background             // shown only if there is room
)

// rowsPerLine is the number of rows after which the text of a line is cut off.
const rowsPerLine = 3

// Add appends a row for each text that is not empty.
func (b *Brief) Add(rank Rank, label string, texts ...string) {
	for _, text := range texts {
		if text != "" {
			b.Rows = append(b.Rows, Line{label, text, rank})
		}
	}
}

// Text returns b in colours for a terminal of the given width. At BriefColumns it has at most BriefRows rows,
// unless more vital lines than that remain. The choice of lines does not depend on the width.
func (b Brief) Text(width int) string {
	b.Story, b.Rows = slices.Clone(b.Story), slices.Clone(b.Rows)
	rows := rowsPerLine
	for height(b.text(BriefColumns, rows)) > BriefRows && rows > 1 {
		dropped := b.dropLeastUseful()
		if !dropped {
			rows--
		}
	}
	return b.text(min(width, BriefColumns), rows)
}

// dropLeastUseful removes one line of the lowest rank, and reports whether b had any that is not vital.
// The last rows go first, and then the earliest steps of the story.
func (b *Brief) dropLeastUseful() bool {
	for rank := Background; rank > Vital; rank-- {
		for i, row := range slices.Backward(b.Rows) {
			if row.Rank == rank {
				b.Rows = slices.Delete(b.Rows, i, i+1)
				return true
			}
		}
		if i := slices.IndexFunc(b.Story, func(l Line) bool { return l.Rank == rank }); i >= 0 {
			b.Story, b.omitted = slices.Delete(b.Story, i, i+1), b.omitted+1
			return true
		}
	}
	return false
}

// height returns the number of rows that text takes on a terminal of BriefColumns.
func height(text string) (rows int) {
	for line := range strings.Lines(text) {
		rows += max(1, (Width(line)+BriefColumns-1)/BriefColumns)
	}
	return rows
}

// text returns all lines of b, each cut off after the given number of rows. Empty lines separate the parts.
func (b Brief) text(width, rows int) string {
	var parts []string
	line := func(lead string, l Line) string {
		if l.Rank == Verbatim {
			return lead + l.Text + "\n"
		}
		return Hang(lead, cutOff(l.Text, BriefColumns-Width(lead), rows), Width(lead), width) + "\n"
	}
	if b.Subject != "" {
		parts = append(parts, b.title(width))
	}
	if b.Headline != "" {
		parts = append(parts, line("  ", Line{Text: b.Headline, Rank: Vital}))
	}
	story, timeWidth := "", 0
	for _, step := range b.Story {
		timeWidth = max(timeWidth, Width(step.Label))
	}
	for _, step := range b.Story {
		lead := "  "
		if step.Label != "" {
			lead += strings.Repeat(" ", timeWidth-Width(step.Label)) + paint("2", step.Label) + "  "
		}
		story += line(lead, step)
	}
	if b.omitted > 0 {
		story += "  " + paint("2", fmt.Sprintf("(%d of %d lines; the report has all)", len(b.Story), len(b.Story)+b.omitted)) + "\n"
	}
	all := slices.Clip(b.Rows)
	if b.Page != "" {
		all = append(all, Line{"report", b.Page, Verbatim})
	}
	if b.Next != "" {
		all = append(all, Line{"next", paint("1", b.Next), Verbatim})
	}
	table, above, labelWidth := "", "", LabelWidth
	for _, row := range all {
		labelWidth = max(labelWidth, Width(row.Label))
	}
	for _, row := range all {
		label := row.Label
		if label == above {
			label = ""
		}
		table += line("  "+paint("2", label)+strings.Repeat(" ", labelWidth-Width(label)+1), row)
		above = row.Label
	}
	return strings.Join(slices.DeleteFunc(append(parts, story, table), func(part string) bool { return part == "" }), "\n")
}

// title returns the first line, which begins with the verdict.
func (b Brief) title(width int) string {
	lead, text := "", paint("1", b.Subject)
	if b.Verdict != "" {
		lead = paint(VerdictColour(b.Verdict), b.Verdict) + "  "
	}
	if b.Facts != "" {
		text += "  " + paint("2", b.Facts)
	}
	return Hang(lead, text, Width(lead), width) + "\n"
}

// VerdictColour returns the parameters of the escape sequence that colours a verdict in capitals.
func VerdictColour(verdict string) string {
	switch verdict {
	case "VALID":
		return "1;32"
	case "INVALID":
		return "1;31"
	}
	return "1;33"
}

func paint(colour, text string) string { return "\x1b[" + colour + "m" + text + "\x1b[0m" }

// cutOff returns text if it fits into that many rows of the given width. Otherwise it returns the words that fit, and an ellipsis.
func cutOff(text string, width, rows int) string {
	if strings.Count(Hang("", text, 0, width), "\n") < rows {
		return text
	}
	const ellipsis = " …"
	all := strings.Split(Hang("", text, 0, width-Width(ellipsis)), "\n")
	return strings.Join(all[:rows], " ") + ellipsis
}
