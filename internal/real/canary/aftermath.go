package canary

import (
	"math"
	"slices"
	"time"

	"github.com/torture-harness/torture/histories"
)

// A storm of retries is a metastable failure: it lives only while load is offered (Bronson et al.,
// "Metastable Failures in Distributed Systems", HotOS 2021). It would die down unseen in the pause before
// the final operations. So an application must first recover under its load.

const (
	// loadWindowMin and loadWindowMax limit the number of the latest requests that must do as well as the baseline.
	loadWindowMin, loadWindowMax = 40, 100
	// loadWindows limits the growth of that number with each failure. Dead connections fail in bursts.
	loadWindows = 3
	// loadMin is the least time for which an application is watched after the last cure.
	loadMin = time.Second
	// noise is the excess share of failures that passes after steadyWindows windows.
	noise = 0.03
	// lasting is the least excess share of failures that can be an anomaly.
	lasting = 0.05
	// trendParts is the number of equal parts of an aftermath, of which the last two show its trend.
	trendParts = 6
)

// An aftermath has the requests of the workload that began after the latest heal.
type aftermath struct {
	baseline *baseline
	healed   histories.Time
	due      histories.Time // time by which the application must serve

	// calls are in the order of their invocations. A call is added only when all earlier ones have ended,
	// so that quick successes cannot hide the requests that hang.
	calls        []call
	failedBefore []int // by index of calls, and for their end: the number of earlier failures
	waiting      []int // invocations of the calls that are not added yet
	ended        map[int]call

	oks, lastOK int   // number of successes, and number of the calls up to the latest one
	late        ratio // of the calls that began after due
}

func (a *account) newAftermath(healed histories.Time) *aftermath {
	return &aftermath{
		baseline: a.newBaseline(true),
		healed:   healed, due: healed.Add(a.UnderLoad), failedBefore: []int{0}, ended: map[int]call{},
	}
}

// complete accounts for the call c, whose invocation has that index.
func (m *aftermath) complete(invocation int, c call) {
	if !slices.Contains(m.waiting, invocation) { // it began before the heal
		return
	}
	c.sense = m.baseline.senseOf(c)
	m.ended[invocation] = c
	for len(m.waiting) > 0 {
		first, ended := m.ended[m.waiting[0]]
		if !ended {
			return
		}
		delete(m.ended, m.waiting[0])
		m.waiting = m.waiting[1:]
		m.add(first)
	}
}

func (m *aftermath) add(c call) {
	failures := m.failedBefore[len(m.calls)]
	if c.sense == failed {
		failures++
	}
	m.calls, m.failedBefore = append(m.calls, c), append(m.failedBefore, failures)
	if c.outcome == histories.OK {
		m.oks, m.lastOK = m.oks+1, len(m.calls)
	}
	if c.began >= m.due {
		m.late = m.late.with(c)
	}
}

// between returns the ratio of the calls from one index up to another.
func (m *aftermath) between(from, to int) ratio {
	return ratio{m.failedBefore[to] - m.failedBefore[from], to - from}
}

// servesLoad reports whether the application serves its load as it did before the faults.
func (a *account) servesLoad() bool {
	m := a.aftermath
	n, usual := len(m.calls), m.baseline.of(scope{}).upperShare()
	least := min(max(a.calls/4, loadWindowMin), loadWindowMax)
	window := min(max(m.failedBefore[n], least), loadWindows*least)
	if n < window || m.oks < a.MinOps || m.lastOK <= n-window || m.calls[n-1].began < m.healed.Add(loadMin) {
		return false
	}
	asUsual := m.between(n-window, n).failed <= int(math.Round(float64(window)*usual))
	return asUsual || n >= steadyWindows*least && m.between(n/2, n).share() <= usual+noise
}

// upperShare returns the share of failures plus two standard errors. The baseline of a flaky system may have
// had few failures by luck, and no later window would then match it.
func (r ratio) upperShare() float64 {
	share := r.share()
	return share + 2*math.Sqrt(share*(1-share)/float64(max(r.all, 1)))
}

// improves reports whether the share of failures is still falling, as it does while a backlog drains.
func (m *aftermath) improves() bool {
	n := len(m.calls)
	part := n / trendParts
	earlier, latest := m.between(n-2*part, n-part), m.between(n-part, n)
	return latest.share() < earlier.share() && latest.differsFrom(earlier)
}

// lastChance returns the time until which an application may take if it improves, or if chance may explain its failures.
func (m *aftermath) lastChance() histories.Time { return m.due + (m.due - m.healed) }

// failsWhenDue reports whether requests still fail although the application has had its whole time.
func (m *aftermath) failsWhenDue() bool {
	if m.late.failed < attemptsMin {
		return false
	}
	usual := m.baseline.of(scope{})
	clearlyWorse := m.late.share() > usual.share() && m.late.differsFrom(usual)
	return clearlyWorse && !m.improves() || m.calls[len(m.calls)-1].began >= m.lastChance()
}

// overdue reports whether the application has had its whole time under load, and has not recovered.
func (a *account) overdue() bool {
	return a.aftermath != nil && a.aftermath.failsWhenDue() && !a.servesLoad()
}

// laterHalf returns the calls of s in the later half of the aftermath.
func (m *aftermath) laterHalf(s scope) []call {
	return slices.DeleteFunc(slices.Clone(m.calls[len(m.calls)/2:]), func(c call) bool {
		scopes := c.scopes()
		return !slices.Contains(scopes[:], s)
	})
}

// collapsed reports whether it is proven that the application has not recovered under load.
func (a *account) collapsed() bool {
	_, found := a.collapse()
	return found
}

// collapse returns the scope whose requests prove that the application has not recovered under load.
// Of several, it returns the widest, unless a narrower one fails far more often still.
func (a *account) collapse() (worst scope, found bool) {
	if !a.overdue() {
		return scope{}, false
	}
	m := a.aftermath
	var scopes []scope
	for width := range scopeWidths {
		for _, c := range m.calls {
			if s := c.scopes()[width]; !slices.Contains(scopes, s) {
				scopes = append(scopes, s)
			}
		}
	}
	threshold := lasting
	for _, s := range scopes {
		before, after := m.baseline.of(s), ratioOf(m.laterHalf(s))
		if excess := after.share() - before.share(); excess >= threshold && after.differsFrom(before) {
			worst, found, threshold = s, true, excess+farAbove
		}
	}
	return worst, found
}
