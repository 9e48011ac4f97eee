package recovery

import (
	"math"
	"slices"
	"time"

	"github.com/torture-harness/torture/histories"
)

const (
	// windowMax is the number of the latest requests that must do as well as the baseline. A system
	// that fails every fifth request passes that in one of 70,000 tries.
	windowMax = 50
	// windowMin replaces it in a run with very few operations.
	windowMin = 10
	// Each failure adds perFailure requests to that number, up to windowsMax windows. Dead connections fail in bursts.
	perFailure, windowsMax = 10, 3
	// searchWindows is the number of windows within which every usual request should have occurred.
	searchWindows = 4
	// steadyWindows is the number of windows after which a slightly higher share of failures passes.
	steadyWindows = 10
	// trendParts is the number of equal parts of a probe, of which the last two show its trend.
	trendParts = 6
	// reviewEvery limits the work of Decided, which reads all calls: it does so whenever they have grown by that fraction.
	reviewEvery = 50
)

// A Probe has the requests that test whether the system serves as it did before the first fault.
type Probe struct {
	account *Account
	// before has the calls that began before the first fault, and calm adds the later ones that met no fault.
	// These may show the damage of a fault, so they can prove a loss of service, but never excuse one.
	before, calm baseline
	start        []call // the calls of before
	usual        map[refusal]bool
	earlier      sample // the result of service for the first calls of the run; those on a key end with its last served one

	window   int
	due      histories.Time // time by which the system must serve
	allowed  time.Duration  // from the start of the probe to due
	leastOKs int            // the probe does not pass with fewer successes
	leastEnd histories.Time // nor before this time

	calls         []call // in the order of their completions, so the requests that hang come last
	failures, oks int

	reviewed           int // number of calls when Decided last read them
	decided, improving bool
	collapsed          bool
	limited            bool // the result of Limited
	doubtful           bool // more failures than in the baseline are likely, but not proven
}

// newProbe returns a probe that begins at start. The system must serve within the allowed time.
// Its window is a quarter of the run's calls, between windowMin and windowMax.
func (a *Account) newProbe(start histories.Time, allowed time.Duration) *Probe {
	p := &Probe{account: a, window: min(max(a.calls/4, windowMin), windowMax), due: start.Add(allowed), allowed: allowed}
	calm := slices.DeleteFunc(slices.Clone(a.early), func(c call) bool { return !c.calm })
	if a.Undeclared {
		p.usual = usualRefusals(calm)
	}
	p.start = slices.DeleteFunc(slices.Clone(calm), func(c call) bool { return c.faults > 0 })
	if a.faults == 0 {
		p.start = steadyStart(p.start, p.failed)
	}
	p.before, p.calm, p.earlier = baselineOf(p.start, p.failed), baselineOf(calm, p.failed), p.service(a.early)
	// The last failures on a key may belong to the outage that the probe tests for, and must not excuse it.
	lastServed := p.service(p.untilLastServed(a.early))
	for _, in := range lastServed.cells {
		if in.key != "" {
			p.earlier.ratios[in] = lastServed.ratios[in]
		}
	}
	return p
}

// serves reports whether c shows that the system performs the requests of its class.
func (p *Probe) serves(c call) bool {
	return c.outcome == histories.OK || c.outcome == histories.Fail && p.usual[refusal{c.class, c.err}]
}

// refused reports whether c ended with an error that the workload declares as a right answer.
func (p *Probe) refused(c call) bool {
	return c.outcome == histories.Fail && !c.redirected() && p.account.Declares(c.f, c.err)
}

// failed reports whether c counts against its node. A conflict does, since clients report it in their own
// words. A healthy system has had as many before the faults.
func (p *Probe) failed(c call) bool { return !p.serves(c) && !p.refused(c) && !c.redirected() }

// service returns a sample by class and by key, in which every call that was not served is a failure. A
// declared refusal does not serve a class. It serves a key, whose state may call for nothing else.
func (p *Probe) service(calls []call) (s sample) {
	for _, c := range calls {
		s.add(scope{class: c.class}, !p.serves(c))
		if c.key != "" {
			s.add(scope{class: c.class, key: c.key}, !p.serves(c) && !p.refused(c))
		}
	}
	return s
}

// untilLastServed returns calls without the failures on a key that follow its last served request of their class.
func (p *Probe) untilLastServed(calls []call) (kept []call) {
	servedLater := map[scope]bool{}
	for _, c := range slices.Backward(calls) {
		in := scope{class: c.class, key: c.key}
		if servedLater[in] = servedLater[in] || p.serves(c) || p.refused(c); servedLater[in] {
			kept = append(kept, c)
		}
	}
	slices.Reverse(kept)
	return kept
}

// add adds the next call that has ended.
func (p *Probe) add(c call) {
	p.calls = append(p.calls, c)
	if p.failed(c) {
		p.failures++
	} else if c.outcome == histories.OK {
		p.oks++
	}
	if !p.limited && p.account.faults == 0 && p.account.Rate > LimitedRate && p == p.account.Canaries && len(p.calls)%p.window == 0 {
		l := p.degraded(p.laterHalf(), nil)
		p.limited = l.odds == proven && slices.ContainsFunc(p.latest(p.window), func(c call) bool { return l.contains(c.scope) && p.serves(c) })
	}
}

// Limited reports whether a rate limit may explain the failures of the canaries: no fault has occurred, and only a part
// of them has failed. The further ones should then come more slowly, since a broken system fails at any rate.
// If the slower ones succeed, the run is valid, and lists the full rate as skipped.
func (p *Probe) Limited() bool { return p != nil && p.limited }

// Decided reports whether more requests would not change the result: the system has recovered, or has had its
// whole time. The result may change with each request that is still in flight. A nil Probe is not decided.
// After the deadline, three windows of calls decide the probe unless a loss is only likely. Fewer calls suffice
// if they prove the loss by themselves.
func (p *Probe) Decided() bool {
	if p == nil {
		return false
	}
	if n := len(p.calls); n > p.reviewed && (p.decided || n >= p.reviewed+p.reviewed/reviewEvery) {
		p.reviewed, p.improving = n, p.improves()
		p.decided, p.collapsed, p.doubtful = p.recovered(), false, false
		if !p.decided && p.overdue() {
			worst := p.worst()
			p.collapsed, p.doubtful = worst.odds == proven, worst.odds == likely && !worst.starved
			p.decided = p.collapsed && worst.stillProven || !p.doubtful && len(p.late()) >= windowsMax*p.window
		}
	}
	return p.decided
}

// Collapsed reports whether Decided has found proof that the system has not recovered.
func (p *Probe) Collapsed() bool { return p != nil && p.collapsed }

// Until returns the time at which the probe ends even if it is not decided. A system that recovers at
// the last moment gets a quarter more time to show that. One that still improves gets twice its time, and so
// does one whose failures may be bad luck.
func (p *Probe) Until() histories.Time {
	if p.improving || p.doubtful {
		return p.due.Add(p.allowed)
	}
	return p.due.Add(p.allowed / 4)
}

// overdue reports whether the system has had its whole time.
func (p *Probe) overdue() bool {
	return len(p.calls) > 0 && p.last().ended >= p.due && (!p.improving || p.last().ended >= p.due.Add(p.allowed*9/10))
}

func (p *Probe) last() call          { return p.calls[len(p.calls)-1] }
func (p *Probe) latest(n int) []call { return p.calls[max(0, len(p.calls)-n):] }

// laterHalf returns the later half of the calls. The first ones may fail on dead connections.
func (p *Probe) laterHalf() []call { return p.calls[len(p.calls)/2:] }

// late returns the calls that began after the system's time was up, or the last calls if these are too few.
func (p *Probe) late() []call {
	late := slices.DeleteFunc(slices.Clone(p.calls), func(c call) bool { return c.began < p.due })
	if len(late) < attemptsMin {
		return p.latest(attemptsMin)
	}
	return late
}

// improves reports whether the share of failures is still falling, as it does while a backlog drains.
func (p *Probe) improves() bool {
	part := len(p.calls) / trendParts
	earlier, latest := sampleOf(p.latest(2 * part)[:part], p.failed).of(scope{}), sampleOf(p.latest(part), p.failed).of(scope{})
	return latest.share() < earlier.share() && latest.differs(earlier, proven)
}

// improvedByDeadline reports whether the calls in a scope fail less often after the system's time was up than before.
func (p *Probe) improvedByDeadline(calls []call, in scope) bool {
	var early, late sample
	for _, c := range calls {
		if c.began < p.due {
			early.add(c.cell(), p.failed(c))
		} else {
			late.add(c.cell(), p.failed(c))
		}
	}
	before, after := early.of(in), late.of(in)
	return after.share() < before.share() && after.differs(before, likely)
}

// recovered reports whether the calls so far show that the system serves as it did before the faults.
func (p *Probe) recovered() bool {
	n := len(p.calls)
	if n < p.window || p.oks < p.leastOKs || p.last().ended < p.leastEnd {
		return false
	}
	usual := p.asUsual(min(p.window+perFailure*p.failures, windowsMax*p.window))
	if !usual && (n < steadyWindows*p.window || p.degraded(p.laterHalf(), nil).odds > 0) {
		return false
	}
	return p.starved(p.latest(windowsMax*p.window)).odds == 0 && !p.lacksWrite() && (n >= searchWindows*p.window || p.covered())
}

// asUsual reports whether the latest n calls fail no more often than the baseline, in each scope. A rare cell
// that has none of them is judged by its last call. The baseline of a flaky system may have had few failures by
// luck, so its noise is allowed for.
func (p *Probe) asUsual(n int) bool {
	now := sampleOf(p.latest(n), p.failed)
	for _, c := range slices.Backward(p.calls) {
		if now.ratios[c.cell()].all == 0 {
			now.add(c.cell(), p.failed(c))
		}
	}
	return !slices.ContainsFunc(now.scopes(), func(in scope) bool {
		r := now.of(in)
		if r.failed == 0 {
			return false
		}
		expected := p.before.expected(in, now)
		return r.failed > math.Round(r.all*(expected.share()+expected.noise()))
	})
}

// covered reports whether each node got a request of each class that it has often served. Each key that
// got a request must have been served, if it often was earlier.
// Often means 1% of the run's successes for a class at a node, and five successes for a key.
func (p *Probe) covered() bool {
	service := p.service(p.calls)
	for _, in := range service.cells {
		if now, earlier := service.ratios[in], p.earlier.ratios[in]; now.failed == now.all && earlier.all-earlier.failed >= attemptsMin {
			return false
		}
	}
	asked := sampleOf(p.calls, p.failed)
	for cell, n := range p.account.successes { // the order makes no difference
		if asked.ratios[cell].all == 0 && n*100 >= p.account.calls {
			return false
		}
	}
	return true
}

// lacksWrite reports whether the system has served writes before the final operations, and none in the probe.
func (p *Probe) lacksWrite() bool {
	if slices.ContainsFunc(p.calls, func(c call) bool { return !c.readOnly && p.serves(c) }) {
		return false
	}
	for cell := range p.account.successes { // the order makes no difference
		if !cell.readOnly {
			return true
		}
	}
	return false
}
