package clusters

import (
	"slices"

	"github.com/torture-harness/torture/internal/hunt/hunts"
)

// choices is the number of seeds of a lane among which a Queue chooses.
const choices = 6

// A lane has the seeds of a share that follow one lead, or those that follow none.
type lane struct {
	lead   lead
	index  int // in Plan.leads, or -1
	weight int // seeds in each cycle

	scanned int          // positions of the share before this one have been searched
	offered []*candidate // the next seeds
	passed  []*candidate // seeds that have lost against a better one

	tries, running int
	hadChance      bool // one of its runs has exposed its defect, or has had its sequence

	// These are set only if the lead is first.
	judged int  // runs that have reached their end
	tested bool // one of them has had its fault, and a verdict
}

// A candidate is a seed that has not run yet.
type candidate struct {
	position int       // in the share
	features *features // nil until they are needed, since a draw takes time
}

// refill offers further seeds. Those that were passed over return only after all others. So each seed comes
// eventually, but a hunt that ends by its time limit has spent that time on the better ones.
func (l *lane) refill(p *Plan, share hunts.Share) {
	for gap := 0; len(l.offered) < choices && l.scanned < share.Seeds; l.scanned++ {
		if gap++; p.leadOf(share.Seed(l.scanned)) == l.index {
			l.offered, gap = append(l.offered, &candidate{position: l.scanned}), 0
		} else if gap > 2*len(p.cycle) { // the share's stride skips this lead; the seeds may overflow once in that gap
			l.scanned = share.Seeds - 1
		}
	}
	n := min(choices-len(l.offered), len(l.passed))
	l.offered, l.passed = append(l.offered, l.passed[:n]...), l.passed[n:]
}

// take removes c from the offered seeds, and passes over those for which worse is true.
func (l *lane) take(c *candidate, worse func(*candidate) bool) {
	l.offered = slices.DeleteFunc(l.offered, func(other *candidate) bool {
		if other != c && worse(other) {
			l.passed = append(l.passed, other)
			return true
		}
		return other == c
	})
	l.tries++
	l.running++
}

// leadTries is the number of runs after which a lead loses its priority, even if it has not reached its aim.
const leadTries = 2

// secondTry is the turn of a lead whose first run gave its defect no chance. It comes after all first tries, since the
// workload or the cluster may be unable to expose that defect.
const secondTry = 0.1

// turn returns the time at which the next run of l is due, in cycles of the plan. prospect is that of the run, see
// experience.prospect. A poor prospect reduces the lane's share of the runs, and postpones even its first one.
func (l *lane) turn(prospect float64) float64 {
	weight := float64(l.weight)
	tries := float64(l.tries)
	if l.index >= 0 && !l.hadChance && l.running == 0 && l.tries < leadTries {
		tries *= secondTry * weight
	}
	return (tries + (1-prospect)/2) / (weight * prospect)
}
