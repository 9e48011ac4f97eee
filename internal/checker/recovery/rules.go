package recovery

import "slices"

// A loss is a scope whose requests are served worse than before the faults.
type loss struct {
	scope
	odds        float64  // likely or proven; 0: there is no loss
	starved     bool     // none of its requests was served
	stillProven bool     // the requests after the system's time was up prove it by themselves
	against     baseline // with which its requests were compared, unless it is starved
}

// narrower is by how much more often a narrower scope must fail, to be named instead of a wider one.
const narrower = 0.15

// worst returns the loss that the probe shows best. The system must have had its time.
func (p *Probe) worst() loss {
	starved, degraded := p.starved(p.late()), p.degraded(p.laterHalf(), p.late())
	otherClass := func(c call) bool { return c.class != starved.class }
	if slices.ContainsFunc(p.calls, otherClass) && !slices.ContainsFunc(p.calls, p.serves) {
		starved.scope = scope{} // all classes are starved
	}
	if starved.odds == proven || degraded.odds == 0 {
		return starved
	}
	return degraded
}

// starved applies the first rule: it returns a class or a key that was served earlier, and that no node serves in
// the probe. Declared refusals may be bad luck, so they count only as far as the earlier successes make that
// unlikely. The same holds for all requests of a key, and the late calls must still ask for that key.
func (p *Probe) starved(late []call) (worst loss) {
	whole, end := p.service(p.calls), p.service(late)
	for _, in := range whole.cells {
		now, earlier := whole.ratios[in], p.earlier.ratios[in]
		if now.failed < now.all || !p.account.served[in.class] || in.key != "" && !end.ratios[in].differs(earlier, likely) {
			continue
		}
		certain := in.key == "" && !slices.ContainsFunc(p.calls, func(c call) bool { return c.class == in.class && p.refused(c) })
		odds := 0.0
		if now.all >= attemptsMin && (certain || now.differs(earlier, proven)) {
			odds = proven
		} else if certain || now.differs(earlier, likely) {
			odds = likely
		}
		if odds > worst.odds {
			worst = loss{scope: in, odds: odds, starved: true, stillProven: in.key == "" || end.ratios[in].differs(earlier, proven)}
		}
	}
	return worst
}

// degraded applies the second rule: it returns a scope in which calls fail more often than before the faults. Unless
// late is nil, those calls must do so too. Of several scopes it returns the widest, unless a narrower one fails far more often.
func (p *Probe) degraded(calls, late []call) (worst loss) {
	now, end, worstExcess := sampleOf(calls, p.failed), sampleOf(late, p.failed), 0.0
	for _, in := range now.scopes() {
		r, expected := now.of(in), p.before.expected(in, now)
		if r.all < attemptsMin || r.share()-r.noise() < expected.tolerated() ||
			late != nil && end.of(in).share() < p.before.expected(in, end).tolerated() {
			continue
		}
		found := loss{scope: in, against: p.before}
		short := len(p.start) < baselineMin || expected.all < attemptsMin // such a baseline cannot excuse failures
		if short || r.differs(expected, likely) {
			found.odds = likely
		}
		// An outage that ended before the deadline proves nothing. If calls include one, the late calls must prove the loss alone.
		// A narrow scope may have too few calls to show an outage of the whole system.
		lateOdds := float64(likely)
		if late != nil && (p.improvedByDeadline(calls, in) || p.improvedByDeadline(calls, scope{})) {
			lateOdds = proven
		}
		for _, b := range []baseline{p.calm, p.before} {
			differs := func(s sample, odds float64) bool {
				expected := b.expected(in, s)
				return s.of(in).share() >= expected.tolerated() && s.of(in).differs(expected, odds)
			}
			if b.of(scope{}).all >= baselineMin && differs(now, proven) && (late == nil || differs(end, lateOdds)) {
				found.odds, found.against, found.stillProven = proven, b, late != nil && differs(end, proven)
			}
		}
		excess := r.share() - expected.share()
		if found.odds > worst.odds || found.odds == worst.odds && found.odds > 0 && excess >= worstExcess+narrower {
			worst, worstExcess = found, excess
		}
	}
	return worst
}
