package recovery

import (
	"encoding/json"
	"fmt"
	"maps"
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

// Compare adds the result of a valid round, or returns a sentence about a loss of service in it. That is a class of
// which most canaries failed, and provably more than in any earlier round, although the load was no heavier.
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
	for _, class := range slices.Sorted(maps.Keys(counts)) {
		now, past := ratio{counts[class][0], counts[class][1]}, s.past[[2]string{l.Kind, class}]
		borne := slices.ContainsFunc(past.loads, func(earlier Load) bool { return l.Rate <= earlier.Rate && l.Clients <= earlier.Clients })
		if borne && now.share() > max(0.5, past.worst.tolerated()) && now.differs(past.worst, proven) {
			return fmt.Sprintf("%.0f of its last %.0f %s failed, against %.0f of %.0f in the worst earlier rounds", now.failed, now.all, class, past.worst.failed, past.worst.all)
		}
		if !now.differs(past.worst, likely) {
			past.worst = past.worst.plus(now)
		} else if now.share() > past.worst.share() {
			past.worst = now
		}
		if !borne {
			past.loads = append(past.loads, l)
		}
		s.past[[2]string{l.Kind, class}] = past
	}
	return ""
}
