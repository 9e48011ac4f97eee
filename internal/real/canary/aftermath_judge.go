package canary

import (
	"fmt"
	"strconv"
	"time"

	"github.com/torture-harness/torture/histories"
)

const underLoad = "service under load after the last fault"

// judgeAftermath judges whether an application has recovered under its load. It reports whether
// it has not, so that the canaries decide nothing.
func (j judge) judgeAftermath() (collapsed bool) {
	m := j.aftermath
	if m == nil {
		return false
	}
	j.Stats["under-load"] = len(m.calls)
	worst, collapsed := j.collapse()
	later := m.between(len(m.calls)/2, len(m.calls))
	usual := m.baseline.of(scope{})
	unexplained := usual.all < earlyMin || later.suspicious(usual) // a short baseline cannot excuse failures
	switch {
	case collapsed:
		calls := m.laterHalf(worst)
		failures := failuresIn(calls)
		typical := mostFrequent(failures)
		what := fmt.Sprintf("the load went on for %v after the last cure, and %s; %s",
			(m.calls[len(m.calls)-1].began - m.healed).Duration().Round(time.Second), m.baseline.compare(worst, calls, typical), m.rates())
		j.blame(failures[0], typical, what+j.afterPause(worst))
	case j.servesLoad():
		j.Looked(underLoad)
	case j.overdue() && later.share() >= usual.share()+lasting && unexplained:
		j.Vacuous(fmt.Sprintf("%d of the last %d requests under load failed, against %d of %d before the first fault. "+
			"Too few requests preceded that fault for a comparison: begin the faults later, or raise --rate", later.failed, later.all, usual.failed, usual.all))
	default:
		j.Skipped(fmt.Sprintf("%s: %d requests, of which %d succeeded, do not show it", underLoad, len(m.calls), m.oks))
	}
	return collapsed
}

// mostFrequent returns the last of the calls with the most frequent error.
func mostFrequent(calls []call) (typical call) {
	count, most := map[string]int{}, 0
	for _, c := range calls {
		err := shape(c)
		count[err]++
		if count[err] >= most {
			typical, most = c, count[err]
		}
	}
	return typical
}

// rates returns a clause that compares the throughput of the baseline with that of the later half.
func (m *aftermath) rates() string {
	offeredBefore, servedBefore := throughput(m.baseline.calls)
	offered, served := throughput(m.laterHalf(scope{}))
	return fmt.Sprintf("%s of %s requests a second succeeded before, and %s of %s after", servedBefore, offeredBefore, served, offered)
}

// throughput returns how many of calls began and succeeded per second, as text.
func throughput(calls []call) (all, succeeded string) {
	first, last, oks := calls[0].began, calls[0].began, 0
	for _, c := range calls {
		first, last = min(first, c.began), max(last, c.began)
		if c.outcome == histories.OK {
			oks++
		}
	}
	perSecond := func(n int) string {
		rate, decimals := float64(n)/max((last-first).Duration(), time.Millisecond).Seconds(), 0
		if n > 0 && rate < 10 {
			decimals = 1
		}
		return strconv.FormatFloat(rate, 'f', decimals, 64)
	}
	return perSecond(len(calls)), perSecond(oks)
}

// afterPause returns a clause about the canaries of s, or "" if they are too few. They follow the pause for
// recovery, and so tell a failure that the load sustains from one that lasts by itself.
func (j judge) afterPause(s scope) string {
	canaries := j.byScope[s]
	if canaries == nil || len(canaries.calls) < attemptsMin {
		return ""
	}
	r, load := ratioOf(canaries.calls), j.aftermath.calls
	paused := (canaries.calls[0].began - load[len(load)-1].began).Duration().Round(time.Second)
	switch {
	case j.recovered():
		return fmt.Sprintf("; after the load had paused for %v, %d of %d failed, which suggests a storm of retries or a backlog that the load sustains", paused, r.failed, r.all)
	case j.excess(canaries) >= lasting:
		return fmt.Sprintf("; after the load had paused for %v, %d of %d still failed, as with a breaker that stays open, a pool of dead connections, or retries that last even longer",
			paused, r.failed, r.all)
	}
	return ""
}
