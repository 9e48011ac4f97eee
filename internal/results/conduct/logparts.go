package conduct

import (
	"cmp"
	"slices"
	"sort"
	"strings"
	"sync"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/ansi"
	"github.com/torture-harness/torture/internal/blackbox/runlog"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/results/crashlog"
)

const (
	// passageLines is the number of lines at the end of a passage that are searched for crashes and errors.
	passageLines = 20_000
	// parsedMax and quotedMax limit the bytes of a line that are searched, and that are quoted.
	parsedMax, quotedMax = 8 << 10, 400
	// lateOutput is the time by which the last output of a process may arrive after the record of its crash.
	lateOutput = histories.Time(250 * time.Millisecond)
)

// A nodeLog is the log of a node in a run.
type nodeLog struct {
	*logReader
	node  string
	lines []runlog.Line
	timed bool // false for the logs of old runs, and of those that were killed

	silence   func() []fact.Quote     // the result of findSilence
	uncaughts map[[2]int][]fact.Quote // the results of passage.uncaught, by the bounds of the passage
}

// log returns the log of a node. It is empty if it cannot be read.
func (r *logReader) log(node string) *nodeLog {
	if r.logs[node] == nil {
		l := &nodeLog{logReader: r, node: node, uncaughts: map[[2]int][]fact.Quote{}}
		l.lines, l.timed = runlog.Lines(r.dir, node)
		l.silence = sync.OnceValue(l.findSilence)
		r.logs[node] = l
	}
	return r.logs[node]
}

// until returns the number of lines that had arrived at the time t.
func (l *nodeLog) until(t histories.Time) int {
	return sort.Search(len(l.lines), func(i int) bool { return l.lines[i].Time > t })
}

// text returns line i without colours and secrets. Secrets are masked this early, since the name of a
// crash may have a changed part of a line, in which they could no longer be found.
func (l *nodeLog) text(i int) string {
	text := l.lines[i].Text
	return l.secrets.Log(string(ansi.Strip([]byte(shortened(text, parsedMax)))))
}

// quoteLine returns the quote of line i.
func (l *nodeLog) quoteLine(i int, shows fact.Sign) fact.Quote {
	return fact.Quote{
		Node: l.node, Service: l.roster.label(l.node), Shows: shows,
		Number: i + 1, Time: l.lines[i].Time.Duration(), Text: shortened(strings.TrimSpace(l.text(i)), quotedMax),
	}
}

// shortened returns about the first n bytes of s, as valid UTF-8.
func shortened(s string, n int) string {
	if len(s) > n {
		s = s[:n] + "…"
	}
	return strings.ToValidUTF8(s, "?")
}

// A passage is lines[from:to] of a log.
type passage struct {
	log      *nodeLog
	from, to int
}

// incarnation returns the output of the process that ran at op i, or whose crash that op records. Without
// times, only the end of the last process is known, and the passage of any other is empty.
func (l *nodeLog) incarnation(i int) passage {
	p := passage{l, 0, len(l.lines)}
	if l.timed { // nodes log errors while the cluster is removed
		p.to = l.until(l.h.Time(l.h.Len()-1) + lateOutput)
	}
	for _, c := range l.line.Crashes {
		if c.Node != l.node || c.To == histories.Never {
			continue
		}
		// The next process may write before the record of its start.
		down := l.h.Time(c.From)
		border := l.until(down + min(lateOutput, (l.h.Time(c.To)-down)/2))
		switch {
		case c.From >= i && !l.timed:
			return passage{log: l}
		case c.From >= i:
			return passage{l, p.from, max(p.from, border)}
		case l.timed:
			p.from = min(border, p.to)
		}
	}
	return p
}

// since returns the part of p that arrived after the time t, or all of p if the log has no times.
func (p passage) since(t histories.Time) passage {
	if p.log.timed {
		p.from = min(max(p.from, p.log.until(t)), p.to)
	}
	return p
}

// until returns the part of p that had arrived at the time t, or all of p if the log has no times.
func (p passage) until(t histories.Time) passage {
	if p.log.timed {
		p.to = max(min(p.to, p.log.until(t)), p.from)
	}
	return p
}

// start returns the index of the first line of p that is searched.
func (p passage) start() int { return max(p.from, p.to-passageLines) }

// texts returns the lines of p that are searched.
func (p passage) texts() (texts []string) {
	for i := p.start(); i < p.to; i++ {
		texts = append(texts, p.log.text(i))
	}
	return texts
}

// quote returns the lines that matter of a report in p.texts, in the order of the log.
func (p passage) quote(r crashlog.Report, shows fact.Sign) (quotes []fact.Quote) {
	for _, i := range r.Message {
		quotes = append(quotes, p.log.quoteLine(p.start()+i, shows))
	}
	for _, i := range r.Frames {
		quotes = append(quotes, p.log.quoteLine(p.start()+i, fact.SignFrame))
	}
	slices.SortFunc(quotes, func(a, b fact.Quote) int { return cmp.Compare(a.Number, b.Number) })
	return quotes
}

// uncaught returns the lines of the first error in p that has ended a thread or a child process, or nil.
func (p passage) uncaught() []fact.Quote {
	bounds := [2]int{p.from, p.to}
	quotes, known := p.log.uncaughts[bounds]
	if !known {
		if report, ok := crashlog.Uncaught(p.texts()); ok {
			quotes = p.quote(report, fact.SignError)
		}
		p.log.uncaughts[bounds] = quotes
	}
	return slices.Clip(quotes)
}
