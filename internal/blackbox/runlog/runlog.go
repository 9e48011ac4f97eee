// Package runlog writes and quotes the logs in a run's directory: the output of a node, and that
// of its client programs.
package runlog

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
)

const (
	// Limit is the largest size of a log, in bytes. A log that would exceed it loses its middle.
	// It keeps its first quarter of Limit, and at least its last quarter.
	Limit = 16 << 20
	// Lines that show a defect survive the loss of the middle: keptMax of them, each with up to
	// keptLineMax bytes on either side of the start of the match.
	keptMax, keptLineMax = 100, 1000
)

// Logs are the logs of one run. They are safe for concurrent use.
type Logs struct {
	dir   store.Dir
	keep  []*regexp.Regexp
	limit int

	mu   sync.Mutex
	logs map[[2]string]*log // by node and name
}

// New returns the logs of the run in dir. Lines that match a pattern in keep stay in a log that
// loses its middle, so that the checker of logs still finds them.
func New(dir store.Dir, keep []*regexp.Regexp) *Logs {
	return &Logs{dir: dir, keep: keep, limit: Limit, logs: map[[2]string]*log{}}
}

// Open returns a writer that appends to the log with that name in the node's folder. All writers
// of a log share its limit. Writes are not buffered, and the file is complete at every moment.
func (all *Logs) Open(node, name string) (io.WriteCloser, error) {
	all.mu.Lock()
	l := all.logs[[2]string{node, name}]
	if l == nil {
		l = &log{all: all, node: node, name: name}
		all.logs[[2]string{node, name}] = l
	}
	all.mu.Unlock()

	l.mu.Lock()
	defer l.mu.Unlock()
	if l.writers == 0 {
		if err := l.open(); err != nil {
			return nil, err
		}
	}
	l.writers++
	return &writer{l, sync.OnceValue(l.release)}, nil
}

type writer struct {
	*log
	close func() error
}

func (w *writer) Close() error { return w.close() }

// A log is one file. After its first cut, it consists of the head, a note on the omission with the
// kept lines, and the tail.
type log struct {
	all        *Logs
	node, name string

	mu      sync.Mutex
	writers int
	file    *os.File
	size    int
	head    int // end of the head; 0: the log is whole
	tail    int // start of the tail
	gap     gap

	arrivals []arrival
}

// open opens the file. A log may have secrets, so only the owner may enter the folder of the nodes.
func (l *log) open() (err error) {
	l.file, err = l.all.dir.NodeFile(l.node, l.name)
	if err == nil {
		_ = os.Chmod(l.all.dir.NodePath("", ""), 0o700) // some file systems have no permissions
	}
	return err
}

func (l *log) release() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.writers--; l.writers > 0 {
		return nil
	}
	return l.file.Close()
}

func (l *log) Write(b []byte) (written int, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.noteArrival()
	for part := range slices.Chunk(b, l.all.limit/4) {
		if l.size+len(part) > l.all.limit {
			if err := l.cut(); err != nil {
				return written, fmt.Errorf("shorten %s: %w", l.all.dir.NodePath(l.node, l.name), err)
			}
		}
		n, err := l.file.Write(part)
		if l.size, written = l.size+n, written+n; err != nil {
			return written, err
		}
	}
	return written, nil
}

// cut replaces the file by one without its middle.
func (l *log) cut() error {
	dir, quarter := l.all.dir, l.all.limit/4
	f, err := dir.OpenNode(l.node, l.name)
	if err != nil {
		return err
	}
	text := make([]byte, l.size)
	_, err = io.ReadFull(f, text)
	if err := errors.Join(err, f.Close()); err != nil {
		return err
	}
	head, tail := l.head, l.tail
	if head == 0 {
		head = lineStart(text, quarter, quarter/2)
		tail = head
	}
	from := lineStart(text, len(text)-quarter, quarter/2)
	gap := l.gap.with(text[tail:from], l.all.keep)
	start := slices.Concat(text[:head], gap.note(text[head-1] != '\n'))

	name, err := filepath.Rel(string(dir), dir.NodePath(l.node, l.name))
	if err = errors.Join(err, l.file.Close()); err == nil { // Windows replaces no open file
		err = dir.SaveFile(name, append(start, text[from:]...))
	}
	if err == nil {
		l.moveArrivals(head, from, len(start))
		l.head, l.tail, l.gap, l.size = head, len(start), gap, len(start)+len(text)-from
	}
	return errors.Join(err, l.open())
}

// A gap is the part of a log that was cut out.
type gap struct {
	size int64
	kept [][]byte // its lines that show a defect
}

// with returns g after text was cut out too.
func (g gap) with(text []byte, keep []*regexp.Regexp) gap {
	g.size += int64(len(text))
	for line := range bytes.Lines(text) {
		line = bytes.TrimRight(line, "\r\n")
		for _, p := range keep {
			if at := p.FindIndex(line); at != nil && len(g.kept) < keptMax {
				line = line[max(0, at[0]-keptLineMax):min(len(line), at[0]+keptLineMax)]
				g.kept = append(g.kept, bytes.Clone(line))
				break
			}
		}
	}
	return g
}

// omissionNote begins the line that stands for a gap.
const omissionNote = "[torture omitted "

// Omitted returns the times between which a log has lost its middle. ok is false if the log is whole.
func Omitted(lines []Line) (from, to histories.Time, ok bool) {
	for i, line := range lines {
		if strings.HasPrefix(line.Text, omissionNote) {
			next := slices.IndexFunc(lines[i:], func(l Line) bool { return l.Time > line.Time })
			return line.Time, lines[i+max(next, 0)].Time, true
		}
	}
	return 0, 0, false
}

// note returns the lines that stand for g in the log. inLine means that g begins within a line.
func (g gap) note(inLine bool) (text []byte) {
	if inLine {
		text = append(text, '\n')
	}
	text = fmt.Appendf(text, omissionNote+"%d bytes here, since a log has at most %d MiB]\n", g.size, Limit>>20)
	for _, line := range g.kept {
		text = fmt.Appendf(text, "%s\n", line)
	}
	if len(g.kept) > 0 {
		text = fmt.Appendf(text, "[torture kept the %d lines above from the omitted part]\n", len(g.kept))
	}
	return text
}

// lineStart returns the start of the line that contains the byte at. If that is more than within
// bytes away, it returns at.
func lineStart(text []byte, at, within int) int {
	if i := bytes.LastIndexByte(text[at-within:at], '\n'); i >= 0 {
		return at - within + i + 1
	}
	return at
}
