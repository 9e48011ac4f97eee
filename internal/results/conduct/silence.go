package conduct

import (
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// Most servers log little but faults, and are rightly silent afterwards. So a silence is unusual only for a
// service that has logged steadily while the system acknowledged writes and no fault was in force.
const (
	// silenceMin is the least length of a silence, and calmLoadMin the least time of such load within it. Many runs
	// have little more than a second of load after their last fault.
	silenceMin, calmLoadMin = histories.Time(3 * time.Second), histories.Time(700 * time.Millisecond)
	// pauseMax is the most that the time between two writes adds to the time of the load.
	pauseMax = histories.Time(250 * time.Millisecond)
	// silenceRatio is the least ratio of that load's time to the time within which a line used to follow a write.
	silenceRatio = 10
	// steadyShare is the least share of the earlier writes that a line followed so soon. It is low, since a
	// service may have been slow to start, and may have stalled before.
	steadyShare = 1.0 / 3
	// steadyLines is the least number of different lines that followed them.
	steadyLines = 10
)

// A calmWrite is a write that was acknowledged while no fault was in force, and no node was down.
type calmWrite struct {
	at    histories.Time
	until histories.Time // the end of that calm
}

// calmWrites returns the calm writes of h, in the order of time.
func calmWrites(h histories.History, line *timeline.Timeline) (writes []calmWrite) {
	disturbed := line.Disturbed()
	for i := range h.Len() {
		for len(disturbed) > 0 && disturbed[0].To < i {
			disturbed = disturbed[1:]
		}
		calmEnd := h.Len()
		if len(disturbed) > 0 {
			calmEnd = disturbed[0].From
		}
		if i < calmEnd && h.Process(i).Client() && h.Type(i) == histories.OK && !generators.ReadOnly(generators.Op{F: h.F(i), Value: h.Value(i)}) {
			writes = append(writes, calmWrite{h.Time(i), h.Time(min(calmEnd, h.Len()-1))})
		}
	}
	return writes
}

// lastLine returns the index of the run's last line in the log, or -1 if that line is not followed by a long silence.
func (l *nodeLog) lastLine() int {
	end := l.h.Time(l.h.Len() - 1)
	last := l.until(end) - 1
	for last >= 0 && strings.TrimSpace(l.lines[last].Text) == "" {
		last--
	}
	if !l.timed || last < 0 || end-l.lines[last].Time < silenceMin {
		return -1
	}
	return last
}

// silenceAfter is like findSilence for a run in which no write has had an effect since the time t. The service may have logged
// its recovery from a fault until the load was over. So it suffices that it has logged steadily before t, and not since.
func (l *nodeLog) silenceAfter(t histories.Time) []fact.Quote {
	last, writes := l.lastLine(), l.writes()
	split := slices.IndexFunc(writes, func(w calmWrite) bool { return w.at >= t })
	if last < 0 || split <= 0 || len(writes)-split < steadyLines || !l.steady(writes[:split], pauseMax) || often(l.followers(writes[split:], pauseMax), writes[split:]) {
		return nil
	}
	return []fact.Quote{l.quoteLine(last, fact.SignSilence)}
}

// findSilence returns the last line of the run in the log, if an unusual silence follows it. Otherwise it returns nil.
// The silence must last until the end of the run, and include load without faults.
func (l *nodeLog) findSilence() []fact.Quote {
	last := l.lastLine()
	if last < 0 {
		return nil
	}
	writes := l.writes()
	split := slices.IndexFunc(writes, func(w calmWrite) bool { return w.at > l.lines[last].Time })
	if split <= 0 {
		return nil
	}
	var load histories.Time
	for i := split + 1; i < len(writes); i++ {
		load += min(writes[i].at-writes[i-1].at, pauseMax)
	}
	// The service may have been stuck long before its last line, so the time before the first fault suffices too.
	before := writes[:split]
	atFirst := slices.DeleteFunc(slices.Clone(before), func(w calmWrite) bool { return w.until != before[0].until })
	if load < calmLoadMin || !l.steady(before, load/silenceRatio) && !l.steady(atFirst, load/silenceRatio) {
		return nil
	}
	return []fact.Quote{l.quoteLine(last, fact.SignSilence)}
}

// steady reports whether enough of the writes were followed by a line within that time, and before the next fault.
func (l *nodeLog) steady(writes []calmWrite, within histories.Time) bool {
	followers := l.followers(writes, within)
	return often(followers, writes) && len(slices.Compact(followers)) >= steadyLines
}

// often reports whether enough of the writes have a follower.
func often(followers []int, writes []calmWrite) bool {
	return float64(len(followers)) >= steadyShare*float64(len(writes))
}

// followers returns the next line after each write, if it came within that time and before the next fault.
func (l *nodeLog) followers(writes []calmWrite, within histories.Time) (followers []int) {
	for _, w := range writes {
		if next := l.until(w.at); next < len(l.lines) && l.lines[next].Time <= min(w.at+within, w.until) {
			followers = append(followers, next)
		}
	}
	return followers
}

// relieved reports whether another replica of the node's service has logged steadily after the time t. It may
// have taken over the work, as a new leader does.
func (r *logReader) relieved(node string, t histories.Time) bool {
	writes := slices.DeleteFunc(slices.Clone(r.writes()), func(w calmWrite) bool { return w.at <= t })
	return slices.ContainsFunc(r.roster.replicasOf(node), func(other string) bool { return r.log(other).steady(writes, pauseMax) })
}
