package recovery

import (
	"slices"

	"github.com/torture-harness/torture/histories"
)

const (
	// attemptsMin is the least number of requests from which a rule concludes anything.
	attemptsMin = 5
	// baselineMin is the least number of calls before the first fault that shows how the system usually serves.
	baselineMin = 30
	// baselineCalm is the least number of calls in the baseline of a run without faults.
	baselineCalm = 100
	// usualShare is the least share of its class at which an undeclared error can be a right answer.
	usualShare = 0.05
)

// A sample has the ratio of each cell, which is usually a class of requests at one node.
type sample struct {
	cells  []scope // in the order of their first calls
	ratios map[scope]ratio
}

// sampleOf returns the sample of calls, of which those count as failures for which failed is true.
func sampleOf(calls []call, failed func(call) bool) (s sample) {
	for _, c := range calls {
		s.add(c.cell(), failed(c))
	}
	return s
}

// add counts a call.
func (s *sample) add(cell scope, failed bool) {
	if s.ratios == nil {
		s.ratios = map[scope]ratio{}
	}
	r, known := s.ratios[cell]
	if !known {
		s.cells = append(s.cells, cell)
	}
	if r.all++; failed {
		r.failed++
	}
	s.ratios[cell] = r
}

// of returns the ratio of all calls in a scope.
func (s sample) of(in scope) (sum ratio) {
	for _, cell := range s.cells {
		if in.contains(cell) {
			sum = sum.plus(s.ratios[cell])
		}
	}
	return sum
}

// scopes returns the scopes that are compared with a baseline, the widest first: all calls, each class, each cell.
func (s sample) scopes() []scope {
	all := []scope{{}}
	for _, cell := range s.cells {
		if !slices.Contains(all, scope{class: cell.class}) {
			all = append(all, scope{class: cell.class})
		}
	}
	return append(all, s.cells...)
}

// A baseline describes how the system served while it was healthy.
type baseline struct {
	sample
	// answered leaves out the redirected calls, and the cells that never served and mostly redirected. These do not
	// show how their node would serve as the leader.
	answered sample
	pooled   map[scope]ratio // cached results of usual
}

// baselineOf returns the baseline of calls.
func baselineOf(calls []call, failed func(call) bool) baseline {
	all, redirects := sampleOf(calls, failed), sampleOf(calls, call.redirected)
	answered := slices.DeleteFunc(slices.Clone(calls), func(c call) bool {
		r, redirected := all.ratios[c.cell()], redirects.ratios[c.cell()].failed
		return c.redirected() || redirected > 0 && r.failed+redirected == r.all && (r.failed < attemptsMin || r.failed < redirected)
	})
	return baseline{all, sampleOf(answered, failed), map[scope]ratio{}}
}

// steadyStart returns the calls of the baseline in a run without faults: the first baselineCalm. If failures are common
// among these, as conflicts are, their share is uncertain. So further calls follow, as long as they do about as well.
func steadyStart(calls []call, failed func(call) bool) []call {
	n := min(len(calls), baselineCalm)
	for n < len(calls) {
		next := calls[n:min(len(calls), n+baselineCalm)]
		start, then := sampleOf(calls[:n], failed), sampleOf(next, failed)
		changed := func(in scope) bool { return then.of(in).differs(start.of(in), likely) }
		if start.of(scope{}).share() < (ratio{}).tolerated() || slices.ContainsFunc(then.scopes(), changed) {
			break
		}
		n += len(next)
	}
	return calls[:n]
}

// usual returns the past of a cell. One node has few calls, so the nodes that did about as well add theirs. If
// these differ among themselves, the node may be like the worst of them, so the better ones are left out. The
// share of failures is never below that of the node itself.
func (b baseline) usual(cell scope) ratio {
	if r, known := b.pooled[cell]; known {
		return r
	}
	own := b.answered.ratios[cell]
	var alike []ratio
	worst, pool := own, ratio{}
	for _, other := range b.answered.cells {
		if r := b.answered.ratios[other]; other.class == cell.class && !r.differs(own, likely) {
			if alike = append(alike, r); r.all >= attemptsMin && r.share() > worst.share() {
				worst = r
			}
		}
	}
	for _, r := range alike {
		if !r.differs(worst, likely) {
			pool = pool.plus(r)
		}
	}
	share := max(own.share(), pool.share(), b.ratios[cell].share())
	if b.ratios[cell].all < attemptsMin { // the node's other requests say more about it
		share = max(share, b.of(scope{node: cell.node}).share())
	}
	b.pooled[cell] = ratio{share * pool.all, pool.all}
	return b.pooled[cell]
}

// moved returns the fraction of the new failures of a class that its new successes at other nodes make up for. After
// a failover, the former leader refuses in its own words what another node now accepts. That is no loss of service.
func (b baseline) moved(c class, now sample) float64 {
	worst, gained, lost := 0.0, 0.0, 0.0
	for _, cell := range b.cells {
		if cell.class == c {
			worst = max(worst, b.ratios[cell].share())
		}
	}
	for _, cell := range now.cells {
		past, present := b.ratios[cell], now.ratios[cell]
		if past.all == 0 { // the node may have been one of those that refused
			past = ratio{max(worst, b.formerRefusals(cell, now)) * attemptsMin, attemptsMin}
		}
		switch {
		case cell.class != c:
		case present.share() > past.share():
			lost += max(0, present.share()-b.usual(cell).share())
		case present.differs(past, likely):
			gained += past.share() - present.share()
		}
	}
	if gained == 0 {
		return 0
	}
	return gained / max(gained, lost)
}

// formerRefusals returns the share of calls that the node of a cell failed in the baseline, as far as those failures
// have passed to another node in now. It looks at the classes with the cell's value of readOnly: a replica that refused
// one kind of write would have refused the others. The result is the greatest share of any one class, or of all
// together. A share counts only if it rests on attemptsMin calls of the baseline.
func (b baseline) formerRefusals(cell scope, now sample) (worst float64) {
	var together ratio
	for _, other := range b.cells {
		if other.node != cell.node || other.readOnly != cell.readOnly || now.ratios[other].all == 0 {
			continue
		}
		r := b.ratios[other]
		ended := max(0, r.share()-now.ratios[other].share())
		r.failed = min(ended, b.takenOver(other, cell.class, now)) * r.all
		if together = together.plus(r); r.all >= attemptsMin {
			worst = max(worst, r.share())
		}
	}
	if together.all < attemptsMin {
		return 0
	}
	return max(worst, together.share())
}

// takenOver returns how far another node, the former leader, has taken over the refusals of a cell. The parameter rare
// is the class whose failover is in question. A node may have lost a fraction of its usual successes in each of the
// two classes. The smaller fraction counts, and the result is that of the node with the greatest one.
func (b baseline) takenOver(cell scope, rare class, now sample) (most float64) {
	decline := func(of scope) float64 {
		usual := b.usual(of).share()
		if rise := now.ratios[of].share() - usual; rise > 0 {
			return rise / (1 - usual)
		}
		return 0
	}
	for _, other := range now.cells {
		if other.class == cell.class && other.node != cell.node {
			most = max(most, min(decline(other), decline(scope{class: rare, node: other.node})))
		}
	}
	return most
}

// expected returns the ratio with which the calls of now in a scope are compared. It weighs the past of each cell
// by the cell's calls in now, so a different mix of nodes and classes is no change. Its number of calls is the
// greatest that the baseline has in that mix.
func (b baseline) expected(in scope, now sample) ratio {
	total, share, size := now.of(in).all, 0.0, b.answered.of(scope{class: in.class}).all
	for _, cell := range now.cells {
		if !in.contains(cell) {
			continue
		}
		weight, usual := now.ratios[cell].all/total, b.usual(cell)
		madeUp := max(0, now.ratios[cell].share()-usual.share()) * b.moved(cell.class, now)
		share, size = share+weight*(usual.share()+madeUp), min(size, usual.all/weight)
	}
	return ratio{share * size, size}
}

// A refusal is an error of one class of requests.
type refusal struct {
	class
	err string
}

// mayBeAnswer reports whether c ended with an error that could be a right answer in a workload that declares
// none.
func (c call) mayBeAnswer() bool { return c.outcome == histories.Fail && !c.redirected() }

// usualRefusals returns the errors with which a healthy system regularly failed requests between its successes,
// such as "seat taken". In a workload that cannot declare its refusals, these count as right answers.
func usualRefusals(calm []call) map[refusal]bool {
	servesLater, requests, counts := map[scope]bool{}, map[class]float64{}, map[refusal]float64{}
	for _, c := range slices.Backward(calm) {
		requests[c.class]++
		if c.outcome == histories.OK {
			servesLater[c.cell()] = true
		} else if c.mayBeAnswer() && servesLater[c.cell()] {
			counts[refusal{c.class, c.err}]++
		}
	}
	usual := map[refusal]bool{}
	for r, n := range counts { // the order makes no difference
		usual[r] = n >= usualShare*requests[r.class]
	}
	return usual
}
