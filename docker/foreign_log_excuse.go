package docker

import (
	"bytes"
	"io"
	"regexp"
	"slices"

	"github.com/torture-harness/torture/internal/diskfault"
)

// An excusingLog marks the fatal lines of one process that a failing disk excuses. The mark is in the
// file, so that it holds for any number of lines, and when a stored run is checked again.
type excusingLog struct {
	io.WriteCloser
	patterns []*regexp.Regexp
	excused  func() bool
	line     []byte // the line without an end so far
}

// Write passes b on, with a mark before the end of each line that is fatal and excused.
func (l *excusingLog) Write(b []byte) (int, error) {
	var out []byte
	for part := range bytes.Lines(b) {
		l.line = append(l.line, part[:min(len(part), logLineMax-len(l.line))]...)
		if part[len(part)-1] == '\n' {
			line := bytes.TrimRight(l.line, "\r\n")
			if slices.ContainsFunc(l.patterns, func(p *regexp.Regexp) bool { return p.Match(line) }) && l.excused() {
				part = slices.Concat(bytes.TrimRight(part, "\r\n"), []byte(diskfault.Excuse+"\n"))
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
func (m *foreign) excusing(log io.WriteCloser) io.WriteCloser {
	if m.mounts == "" || len(m.log.patterns) == 0 {
		return log
	}
	life := m.currentLife()
	return &excusingLog{WriteCloser: log, patterns: m.log.patterns, excused: func() bool { return m.diskExcuses(m.w.ctx, life) }}
}
