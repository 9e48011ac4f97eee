package cluster

import (
	"bytes"
	"io"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/ansi"
	"github.com/torture-harness/torture/internal/blackbox/runlog"
	"github.com/torture-harness/torture/internal/histories/logmark"
)

const (
	// loggedMax limits the records of one node's fatal lines. The checker reports fewer lines.
	loggedMax = 100
	// logLineMax is the length up to which the checker of logs searches a line.
	logLineMax = 64 << 10
	// loggedTextMax limits the text in a record.
	loggedTextMax = 300
)

// A fatalLog is the log of a foreign node. It adds a record to the history for each line that shows
// a defect, since the log itself does not tell which faults were in force.
type fatalLog struct {
	m        *Member
	logs     *runlog.Logs // of this node alone, since its patterns decide which lines survive a cut
	patterns []*regexp.Regexp
	watches  []*lineWatch  // guarded by mu
	events   []*eventWatch // guarded by mu

	mu      sync.Mutex
	line    []byte // the line without an end so far; it outlives a process, as in the file
	matched int
}

// newFatalLog returns the log of m. The expressions have been validated.
func newFatalLog(m *Member, expressions []string) *fatalLog {
	patterns := slices.Clone(m.cl.Config.LogPatterns)
	for _, text := range expressions {
		patterns = append(patterns, regexp.MustCompile(text))
	}
	n, _ := m.cl.System().Node(m.Name)
	return &fatalLog{
		m: m, logs: runlog.New(store.Dir(m.cl.Config.Dir), patterns), patterns: patterns,
		watches: newLineWatches(m.cl.Config.Triggers), events: newEventWatches(n.Events),
	}
}

func (m *ForeignNode) openLog() (io.WriteCloser, error) {
	f, err := m.log.logs.Open(m.Name, store.NodeLogName)
	if err != nil || len(m.log.patterns)+len(m.log.watches)+len(m.log.events) == 0 {
		return f, err
	}
	return m.excusing(struct {
		io.Writer
		io.Closer
	}{io.MultiWriter(f, m.log), f}), nil
}

// Write searches the lines that b completes.
func (l *fatalLog) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for part := range bytes.Lines(b) {
		l.line = append(l.line, part[:min(len(part), logLineMax-len(l.line))]...)
		if part[len(part)-1] != '\n' {
			break
		}
		line := bytes.TrimRight(l.line, "\r\n")
		for _, watch := range l.watches {
			watch.see(l.m, line)
		}
		for _, watch := range l.events {
			watch.see(l.m, line)
		}
		if l.matched < loggedMax && !logmark.Excused(line) && slices.ContainsFunc(l.patterns, func(p *regexp.Regexp) bool { return p.Match(line) }) {
			l.matched++
			line = ansi.Strip(line)
			text := strings.ToValidUTF8(string(line[:min(len(line), loggedTextMax)]), "?")
			l.m.cl.Out.Put(l.m.Op(histories.LoggedRecord, text), 0)
		}
		l.line = l.line[:0]
	}
	return len(b), nil
}
