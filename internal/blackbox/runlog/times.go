package runlog

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
)

// TimesSuffix, after the name of a log, names the file with the times of its lines. Each line of that file
// has an offset in the log, and the time of the run in nanoseconds at which the text from there on arrived.
const TimesSuffix = ".times"

// arrivalGrain is the time within which writes share one arrival.
const arrivalGrain = 2 * time.Millisecond

// An arrival is the time at which torture received a log from some offset on.
type arrival struct {
	offset int
	at     time.Time
}

// noteArrival notes that the next write arrives now.
func (l *log) noteArrival() {
	if now := time.Now(); len(l.arrivals) == 0 || now.Sub(l.arrivals[len(l.arrivals)-1].at) >= arrivalGrain {
		l.arrivals = append(l.arrivals, arrival{l.size, now})
	}
}

// moveArrivals adapts the arrivals to a cut. The text between head and from is gone, and from is now at tail.
func (l *log) moveArrivals(head, from, tail int) {
	var kept []arrival
	for i, a := range l.arrivals {
		reachesTail := i+1 == len(l.arrivals) || l.arrivals[i+1].offset > from
		if a.offset < head {
			kept = append(kept, a)
		}
		if reachesTail {
			kept = append(kept, arrival{max(a.offset, from) - from + tail, a.at})
		}
	}
	l.arrivals = kept
}

// SaveTimes writes the times of the lines beside each log. zero is the time 0 of the run's history.
func (all *Logs) SaveTimes(zero time.Time) error {
	all.mu.Lock()
	defer all.mu.Unlock()
	var errs []error
	for _, l := range all.logs {
		var text bytes.Buffer
		l.mu.Lock()
		for _, a := range l.arrivals {
			fmt.Fprintln(&text, a.offset, a.at.Sub(zero).Nanoseconds())
		}
		l.mu.Unlock()
		name, err := filepath.Rel(string(all.dir), all.dir.NodePath(l.node, l.name+TimesSuffix))
		if err == nil && text.Len() > 0 {
			err = all.dir.SaveFile(name, text.Bytes())
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// A Line is a line of a node's log, with the time at which torture received its beginning.
type Line struct {
	Time histories.Time
	Text string
}

// Around returns the lines of a node's log that are near a time: those within reach bytes before it, and
// within reach bytes after it. whole is set if there are no others. A log without times has no lines.
func Around(dir store.Dir, node string, at histories.Time, reach int64) (lines []Line, whole bool) {
	offsets, times := readTimes(dir, node, store.NodeLogName)
	if len(offsets) == 0 {
		return nil, true
	}
	return around(dir, node, offsets, times, at, reach)
}

// Lines returns the lines of a node's log, from the first on. If the log has no times, timed is false, and each
// line has the time 0. A log that cannot be read has no lines.
func Lines(dir store.Dir, node string) (lines []Line, timed bool) {
	offsets, times := readTimes(dir, node, store.NodeLogName)
	if timed = len(offsets) > 0; !timed {
		offsets, times = []int64{0}, []histories.Time{0}
	}
	lines, _ = around(dir, node, offsets, times, math.MinInt64, Limit)
	return lines, timed
}

// around is Around for a log with the given arrivals, of which there must be one.
func around(dir store.Dir, node string, offsets []int64, times []histories.Time, at histories.Time, reach int64) (lines []Line, whole bool) {
	f, err := dir.OpenNode(node, store.NodeLogName)
	if err != nil {
		return nil, true
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, true
	}
	middle := info.Size()
	if i, _ := slices.BinarySearch(times, at); i < len(offsets) {
		middle = min(middle, offsets[i])
	}
	offset, end := max(0, middle-reach), min(info.Size(), middle+reach)
	text := make([]byte, end-offset)
	n, _ := f.ReadAt(text, offset) // a log that cannot be read has fewer lines
	whole, partial := offset == 0 && end == info.Size(), offset > 0
	for line := range bytes.Lines(text[:n]) {
		next, _ := slices.BinarySearch(offsets, offset+1)
		if offset += int64(len(line)); !partial && (offset < end || end == info.Size()) {
			lines = append(lines, Line{times[max(next-1, 0)], string(bytes.TrimRight(line, "\r\n"))})
		}
		partial = false
	}
	return lines, whole
}

// readTimes returns the arrivals of a log in the node's folder, up to the first line that is not one.
func readTimes(dir store.Dir, node, name string) (offsets []int64, times []histories.Time) {
	f, err := dir.OpenNode(node, name+TimesSuffix)
	if err != nil {
		return nil, nil
	}
	defer f.Close()
	for lines := bufio.NewScanner(f); lines.Scan() && len(offsets) < Limit; {
		var offset, at int64
		if _, err := fmt.Sscan(lines.Text(), &offset, &at); err != nil || offset < 0 {
			break
		}
		offsets, times = append(offsets, offset), append(times, histories.Time(at))
	}
	return offsets, times
}
