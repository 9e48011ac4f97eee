package clusters

import (
	"cmp"
	"slices"

	"github.com/torture-harness/torture/cli/internal/hunts"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/reach"
	"github.com/torture-harness/torture/internal/workload"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/run/conduct"
	"github.com/torture-harness/torture/run/hunt"
)

// leadTries is the number of runs after which a lead loses its priority, even if its defect has had no chance.
const leadTries = 2

// lookahead is the number of seeds among which a Queue searches for one that follows a lead.
const lookahead = 1000

// A Queue hands out each seed of a share once. Seeds come in their order, except that a seed goes
// first if its lead's defect has had no chance yet, and has none in a run in progress.
type Queue struct {
	plan  *Plan
	share hunts.Share
	next  int          // all earlier positions are taken
	taken map[int]bool // later positions that are taken
	leads []leadState  // by the index in plan.leads

	exposed map[workload.Defect]bool // by any run so far
	reached reach.Counts             // by all runs so far
	harmful map[nemesis.Kind]bool    // kinds of faults that have preceded an anomaly

	variantsLacking []string // of all runs so far
}

type leadState struct {
	tries, running int
	hadChance      bool // one of its own runs has exposed its defect, or has had its sequence
}

// NewQueue returns the source of seeds for one hunt.
func NewQueue(p *Plan, share hunts.Share) *Queue {
	return &Queue{plan: p, share: share, taken: map[int]bool{}, leads: make([]leadState, len(p.leads)), exposed: map[workload.Defect]bool{}, harmful: map[nemesis.Kind]bool{}}
}

// Next returns the next seed. The caller must not take more seeds than the share has.
func (q *Queue) Next() uint64 {
	chosen, urgent := q.next, -1
	for i := q.next; i < min(q.next+lookahead, q.share.Seeds); i++ {
		if l := q.plan.leadOf(q.share.Seed(i)); l >= 0 && !q.taken[i] && q.leads[l].due() && (urgent < 0 || q.precedes(l, urgent)) {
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

// Manifest returns the run of a seed.
func (q *Queue) Manifest(seed uint64) store.Manifest { return q.plan.Manifest(seed) }

// precedes reports whether the lead a goes before b. Second tries come after all first ones, since
// the workload or the cluster may be unable to expose a defect.
func (q *Queue) precedes(a, b int) bool {
	return cmp.Or(cmp.Compare(q.leads[a].tries, q.leads[b].tries), cmp.Compare(a, b)) < 0
}

func (s leadState) due() bool { return !s.hadChance && s.running == 0 && s.tries < leadTries }

// Done notes the end of a seed's run. o is nil if it has no outcome.
func (q *Queue) Done(s hunt.Seed, o *conduct.Outcome) {
	var exposed []string
	if o != nil {
		exposed = o.Exposed
		q.reached.Add(o.Reached)
		q.variantsLacking = append(q.variantsLacking, o.Manifest.VariantsLacking...)
	}
	for _, id := range exposed {
		q.exposed[workload.Defect(id)] = true
	}
	for _, symptom := range s.Symptoms {
		for _, kind := range symptom.Faults {
			q.harmful[nemesis.Kind(kind)] = true
		}
	}
	if l := q.plan.leadOf(s.Seed); l >= 0 {
		q.leads[l].running--
		followed := q.plan.leads[l]
		q.leads[l].hadChance = q.leads[l].hadChance || followed.sequence != "" || slices.Contains(exposed, string(followed.defect))
	}
}

// Coverage divides the defects of the leads into those that some run has exposed, and the others. A defect
// that no run has exposed is in neither list if an anomaly has followed its kind of fault: that find may be the defect.
func (q *Queue) Coverage() (c hunts.Coverage) {
	c.Reached.Add(q.reached)
	c.VariantsLacking = slices.Compact(slices.Sorted(slices.Values(q.variantsLacking)))
	for _, l := range q.plan.leads {
		for _, d := range l.defects() {
			list := &c.Lacked
			if q.exposed[d] {
				list = &c.Had
			} else if q.harmful[l.needs] {
				continue
			}
			if !slices.Contains(*list, d.Name()) {
				*list = append(*list, d.Name())
			}
		}
	}
	return c
}
