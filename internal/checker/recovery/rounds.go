package recovery

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
)

// byClassStat names the entry of Result.Stats that has the failed canaries and all canaries of each class.
const byClassStat = "failed-of"

// byClass returns the value of byClassStat.
func (p *Probe) byClass() map[string][2]float64 {
	counts, all := map[string][2]float64{}, sampleOf(p.calls, p.failed)
	for _, cell := range all.cells {
		r := all.of(scope{class: cell.class})
		counts[scope{class: cell.class}.String()] = [2]float64{r.failed, r.all}
	}
	return counts
}

// A Load describes the settings of a round on which its share of failures may depend.
type Load struct {
	// Kind names the settings that two rounds must share to be compared.
	Kind    string
	Rate    float64
	Clients int
}

// Rounds is the baseline of a soak. A round compares its canaries only with its own start, so it misses a loss of
// service that began in an earlier round. The zero value has no rounds.
type Rounds struct{ past map[[2]string]roundsPast }

// roundsPast has the worst ratio and the heaviest loads that a class has had in a kind of round.
type roundsPast struct {
	worst ratio
	loads []Load
}

// hadLoad reports whether an earlier round had at least the load l.
func (p roundsPast) hadLoad(l Load) bool {
	return slices.ContainsFunc(p.loads, func(earlier Load) bool { return l.Rate <= earlier.Rate && l.Clients <= earlier.Clients })
}

// Compare adds the result of a valid round, or returns a sentence about a loss of service in it. In such a round, most
// canaries failed, and provably more than in any earlier round, although the load was no heavier. Compare
// applies that rule to each class, and to all classes together.
func (s *Rounds) Compare(l Load, r checker.Result) (loss string) {
	if s.past == nil {
		s.past = map[[2]string]roundsPast{}
	}
	var counts map[string][2]float64
	for _, part := range r.Parts {
		if part.Checker == Declaration().Name {
			_ = json.Unmarshal(histories.Encode(part.Stats[byClassStat]), &counts) // a run without canaries has none
		}
	}
	if loss := s.loss(l, counts); loss != "" {
		return loss
	}
	for class, n := range counts { // the order makes no difference
		now, past := ratio{n[0], n[1]}, s.past[[2]string{l.Kind, class}]
		if !now.differs(past.worst, likely) {
			past.worst = past.worst.plus(now)
		} else if now.share() > past.worst.share() {
			past.worst = now
		}
		if !past.hadLoad(l) {
			past.loads = append(past.loads, l)
		}
		s.past[[2]string{l.Kind, class}] = past
	}
	return ""
}

// loss returns the sentence of Compare for a round with these counts, or "".
func (s *Rounds) loss(l Load, counts map[string][2]float64) string {
	isLoss := func(now, past ratio) bool {
		return now.share() > max(0.5, past.tolerated()) && now.differs(past, proven)
	}
	// The mix of classes may change between rounds, so each class adds its past in proportion to its canaries.
	// The class with the least past for each canary limits the size of that sample.
	all, usualFailures, pastPerCanary := ratio{}, 0.0, math.Inf(1)
	for _, class := range slices.Sorted(maps.Keys(counts)) {
		now, past := ratio{counts[class][0], counts[class][1]}, s.past[[2]string{l.Kind, class}]
		if !past.hadLoad(l) {
			continue
		}
		if isLoss(now, past.worst) {
			return fmt.Sprintf("%.0f of its last %.0f %s failed, against %.0f of %.0f in the worst earlier rounds", now.failed, now.all, class, past.worst.failed, past.worst.all)
		}
		all, usualFailures, pastPerCanary = all.plus(now), usualFailures+now.all*past.worst.share(), min(pastPerCanary, past.worst.all/now.all)
	}
	if all.all > 0 && isLoss(all, ratio{usualFailures * pastPerCanary, all.all * pastPerCanary}) {
		return fmt.Sprintf("%.0f of its last %.0f requests failed, where the worst earlier rounds suggest %.0f", all.failed, all.all, usualFailures)
	}
	return ""
}
