package cluster

import (
	"bytes"
	"io"
	"regexp"
	"slices"
)

// An excusingLog marks the fatal lines of one process that a fault excuses. The mark is in the
// file, so that it holds for any number of lines, and when a stored run is checked again.
type excusingLog struct {
	io.WriteCloser
	patterns []*regexp.Regexp
	mark     func() string // returns the mark of a fatal line that is written now, or ""
	line     []byte        // the line without an end so far
}

// Write passes b on, with a mark before the end of each line that is fatal and excused.
func (l *excusingLog) Write(b []byte) (int, error) {
	var out []byte
	for part := range bytes.Lines(b) {
		l.line = append(l.line, part[:min(len(part), logLineMax-len(l.line))]...)
		if part[len(part)-1] == '\n' {
			line := bytes.TrimRight(l.line, "\r\n")
			if slices.ContainsFunc(l.patterns, func(p *regexp.Regexp) bool { return p.Match(line) }) {
				part = slices.Concat(bytes.TrimRight(part, "\r\n"), []byte(l.mark()+"\n"))
			}
			l.line = l.line[:0]
		}
		out = append(out, part...)
	}
	if _, err := l.WriteCloser.Write(out); err != nil {
		return 0, err
	}
	return len(b), nil
}

// excusing returns log with marks for the node's current process.
func (m *ForeignNode) excusing(log io.WriteCloser) io.WriteCloser {
	life := m.Life()
	return &excusingLog{WriteCloser: log, patterns: m.log.patterns, mark: func() string {
		return m.cl.supervisor.LogMark(m, life)
	}}
}
