package clusters

import (
	"github.com/torture-harness/torture/cli/internal/hunts"
	"github.com/torture-harness/torture/run/conduct"
)

// leadTries is the number of runs after which a lead loses its priority, even if its defect has had no chance.
const leadTries = 2

// lookahead is the number of seeds among which a queue searches for one that follows a lead.
const lookahead = 1000

// A queue hands out each seed of a share once. Seeds come in their order, except that a seed goes
// first if its lead's defect has had no chance yet, and has none in a run in progress.
type queue struct {
	plan  *Plan
	share hunts.Share
	next  int          // all earlier positions are taken
	taken map[int]bool // later positions that are taken
	leads []leadState  // by the index in plan.leads
}

type leadState struct {
	tries, running int
	hadChance      bool
}

func newQueue(p *Plan, share hunts.Share) *queue {
	return &queue{plan: p, share: share, taken: map[int]bool{}, leads: make([]leadState, len(p.leads))}
}

// take returns the next seed. The caller must not take more seeds than the share has.
func (q *queue) take() uint64 {
	chosen, urgent := q.next, len(q.leads)
	for i := q.next; i < min(q.next+lookahead, q.share.Seeds); i++ {
		if l := q.plan.leadOf(q.share.Seed(i)); l >= 0 && l < urgent && !q.taken[i] && q.leads[l].due() {
			chosen, urgent = i, l
		}
	}
	for q.taken[chosen] = true; q.taken[q.next]; q.next++ {
		delete(q.taken, q.next)
	}
	seed := q.share.Seed(chosen)
	if l := q.plan.leadOf(seed); l >= 0 {
		q.leads[l].tries++
		q.leads[l].running++
	}
	return seed
}

func (s leadState) due() bool { return !s.hadChance && s.running == 0 && s.tries < leadTries }

// done notes the end of a seed's run. o is nil if it has no outcome.
func (q *queue) done(seed uint64, o *conduct.Outcome) {
	if l := q.plan.leadOf(seed); l >= 0 {
		q.leads[l].running--
		q.leads[l].hadChance = q.leads[l].hadChance || o != nil && q.plan.leads[l].hadChance(o)
	}
}

func (q *queue) coverage() (c hunts.Coverage) {
	for i, l := range q.plan.leads {
		if q.leads[i].hadChance {
			c.Had = append(c.Had, l.defect)
		} else {
			c.Lacked = append(c.Lacked, l.defect)
		}
	}
	return c
}
