package tracker

import (
	_ "embed"
	"fmt"
	"strings"
)

// Label is the label of the collapsed block that has a report, in a summary and on a page.
const Label = "Bug report to paste into a tracker (Markdown)"

// Script is the script of a page with reports. It shows the hidden button of each element of the class tracker,
// and lets the button copy the element's text.
//
//go:embed copy.js
var Script string

// summaryMax is the size in bytes that the reports in a summary may have together. GitHub drops a step's summary of
// more than 1 MiB, and several commands may share one.
const summaryMax = 256 << 10

// A Summary is the part of a CI job's summary that has the reports. The zero Summary is empty.
type Summary struct {
	text    strings.Builder
	omitted int
}

// Add adds a collapsed block with the report that markdown returns. A heading and the notes precede it, unless these are empty.
// Once the summary is full, Add only counts the report, and does not call markdown.
func (s *Summary) Add(heading string, notes []string, markdown func() string) {
	if s.text.Len() > summaryMax-SizeMax {
		s.omitted++
		return
	}
	d := &document{room: sectionMax}
	if heading != "" {
		d.add("#### "+inert(d.line(heading, lineMax))+"\n", false)
	}
	d.items(notes)
	s.text.WriteString(d.String())
	if report := markdown(); report != "" {
		fmt.Fprintf(&s.text, "\n<details><summary>%s</summary>\n\n%s\n</details>\n", Label, Fenced("markdown", strings.TrimSuffix(report, "\n")))
	}
}

// String returns the Markdown of s.
func (s *Summary) String() string {
	if s.omitted == 0 {
		return s.text.String()
	}
	return fmt.Sprintf("%s\nThe summary has no room for %d more. The page of the hunt and the report.html of each run have such reports too.\n", &s.text, s.omitted)
}
