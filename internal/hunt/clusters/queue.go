package clusters

import (
	"cmp"
	"math"
	"slices"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/histories/corruption"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/internal/histories/loadend"
	"github.com/torture-harness/torture/internal/histories/reach"
	"github.com/torture-harness/torture/internal/histories/targetkind"
	"github.com/torture-harness/torture/internal/hunt"
	"github.com/torture-harness/torture/internal/hunt/hunts"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/targets/workload"
	"github.com/torture-harness/torture/nemesis"
)

// A Queue hands out each seed of a share once. It chooses only their order, and never changes the run of a
// seed. So that run can be repeated from its seed, and shards can be merged.
//
// The likeliest losses of a database come first. Then every second seed is a survey, as long as some fault has not run at some role. The other seeds give each
// lead one run, and then its share of the runs. A lead loses some of that share if its runs tend to show a
// defect that the hunt knows already. Among the seeds of a lead, a Queue prefers untried pairs of a fault and a situation,
// and settings that give the lead the snapshots that it needs. A sign of a missing checksum gives priority to the lead for that defect.
// A lead with overlaps gets its share before the other leads have had their first run.
//
// The seeds of a plan without leads come in their order.
type Queue struct {
	plan  *Plan
	share hunts.Share
	lanes []*lane // those of plan.leads, and then that of the seeds without a lead
	begun int

	*experience
	untried   []hunts.Fault
	snapshots snapshotRates

	elections

	toleratedFlip bool // in some run, a node did not refuse a file with a flipped bit

	exposed map[workload.Defect]bool // by any run so far
	reached reach.Counts             // by all runs so far
	harmful map[nemesis.Kind]bool    // kinds of faults that have preceded an anomaly

	// These are of all runs so far.
	variantsLacking []string
	guarantees      []guarantee
}

// A guarantee is what a run's checker demands.
type guarantee struct{ workload, model string }

// NewQueue returns the source of seeds for one hunt.
func NewQueue(p *Plan, share hunts.Share) *Queue {
	q := &Queue{plan: p, share: share, experience: newExperience(), untried: p.wantedFaults(), exposed: map[workload.Defect]bool{}, harmful: map[nemesis.Kind]bool{}}
	for i, l := range p.leads {
		q.lanes = append(q.lanes, &lane{lead: l, index: i})
	}
	q.lanes = append(q.lanes, &lane{index: -1})
	for seed := range p.cycle {
		q.laneOf(uint64(seed)).weight++
	}
	return q
}

func (q *Queue) laneOf(seed uint64) *lane {
	if i := q.plan.leadOf(seed); i >= 0 {
		return q.lanes[i]
	}
	return q.lanes[len(q.lanes)-1]
}

// Next returns the next seed. The caller must not take more seeds than the share has.
func (q *Queue) Next() uint64 {
	q.begun++
	if len(q.plan.leads) == 0 {
		return q.share.Seed(q.begun - 1)
	}
	var surveys, others []*lane
	for _, l := range q.lanes {
		switch l.refill(q.plan, q.share); {
		case len(l.offered) == 0:
		case l.lead.survey:
			surveys = append(surveys, l)
		default:
			others = append(others, l)
		}
	}
	l := q.dueSurvey(surveys)
	switch loss := q.dueLoss(others); {
	case loss != nil:
		l = loss
	case len(others) == 0 && l == nil:
		l = q.due(surveys)
	case len(others) > 0 && (l == nil || q.begun%2 == 1):
		l = q.due(others)
	}
	c := q.best(l)
	l.take(c, func(other *candidate) bool { return q.worth(other) < q.worth(c) })
	q.begin(q.features(c))
	return q.share.Seed(c.position)
}

// dueSurvey returns the survey with the most untried faults, or nil if none is worth a further run.
// A survey gets at most two runs, since a fault may be unable to strike some role.
func (q *Queue) dueSurvey(surveys []*lane) (due *lane) {
	most := 0.0
	for _, l := range byPosition(surveys) {
		untried := 0.0
		for _, f := range q.untried {
			if slices.Contains(l.lead.only, nemesis.Kind(f.Kind)) {
				untried++
			}
		}
		if untried > most && l.running == 0 && l.tries < leadTries {
			prospect := q.prospect(q.features(q.best(l)))
			if untried*prospect > most && (l.tries == 0 || prospect > 0.5) { // a second run would probably be a rediscovery too
				due, most = l, untried*prospect
			}
		}
	}
	return due
}

// due returns an urgent lane, or else the lane with the earliest turn. The order of the seeds decides between equal turns, so hunts from
// different seeds begin with different leads.
func (q *Queue) due(lanes []*lane) (due *lane) {
	if i := slices.IndexFunc(lanes, q.isUrgent); i >= 0 {
		return lanes[i]
	}
	earliest := math.Inf(1)
	for _, l := range byPosition(lanes) {
		if l.turn(1) >= earliest { // no draw of its seeds is needed
			continue
		}
		prospect := q.prospect(q.features(q.best(l)))
		if q.waitsInVain(l.lead) {
			prospect *= vainProspect
		}
		if turn := l.turn(prospect); turn < earliest {
			due, earliest = l, turn
		}
	}
	return due
}

// urgentTries is the number of runs after which a lane is no longer urgent. A run has time for only a few flips,
// and most flips change no value that a client reads. In the test store vault, every second run reveals the missing checksum.
const urgentTries = 6

// overlapShare is the share of the runs that a lead with overlaps gets from the start, unless they repeat a known failure.
const overlapShare = 0.4

// isUrgent reports whether l has overlaps and less than its share, or aims at a missing checksum that earlier runs have suggested.
// The latter ends once an anomaly has followed a corruption, since that find may be the defect.
// A correct system that repairs or ignores a flipped bit gets these runs too.
func (q *Queue) isUrgent(l *lane) bool {
	if l.lead.overlaps {
		return float64(l.tries) < overlapShare*float64(q.begun)*q.prospect(q.features(q.best(l)))
	}
	return l.lead.defect == workload.UnnoticedDamage && q.toleratedFlip && !q.harmful[l.lead.needs] && l.tries < urgentTries
}

// byPosition sorts lanes by their next seeds, and returns them.
func byPosition(lanes []*lane) []*lane {
	slices.SortFunc(lanes, func(a, b *lane) int { return cmp.Compare(a.offered[0].position, b.offered[0].position) })
	return lanes
}

// vainProspect is the prospect of a run that waits for a failover, in a system that has shown none in time.
const vainProspect = 0.05

// best returns the first of the offered seeds of l that have the highest worth.
func (q *Queue) best(l *lane) *candidate {
	return slices.MaxFunc(l.offered, func(a, b *candidate) int { return cmp.Compare(q.worth(a), q.worth(b)) })
}

// worth returns the value of a seed's run. A run without any untried pair still has half the value of one with only such pairs.
func (q *Queue) worth(c *candidate) float64 {
	f, l := q.features(c), q.laneOf(q.share.Seed(c.position)).lead
	if f.sequence != l.sequence { // the seed's system has ruled out its lead
		return 0
	}
	return q.prospect(f) * (1 + q.novelty(f)) * q.snapshots.suitability(f, l.snapshots)
}

func (q *Queue) features(c *candidate) features {
	if c.features == nil {
		c.features = new(featuresOf(q.plan.Manifest(q.share.Seed(c.position))))
		q.draw(*c.features)
	}
	return *c.features
}

// Manifest returns the run of a seed.
func (q *Queue) Manifest(seed uint64) store.Manifest { return q.plan.Manifest(seed) }

// Done notes the end of a seed's run. o is nil if it has no outcome.
func (q *Queue) Done(s hunt.Seed, o *conduct.Outcome) {
	for _, symptom := range s.Symptoms {
		for _, kind := range symptom.Faults {
			q.harmful[nemesis.Kind(kind)] = true
		}
	}
	l := q.laneOf(s.Seed)
	l.running--
	if o == nil {
		return
	}
	q.reached.Add(o.Reached)
	q.variantsLacking = slices.Compact(slices.Sorted(slices.Values(append(q.variantsLacking, o.Manifest.VariantsLacking...))))
	if g := (guarantee{o.Manifest.Workload, o.Manifest.Model}); !slices.Contains(q.guarantees, g) {
		q.guarantees = append(q.guarantees, g)
	}
	for _, id := range o.Exposed {
		q.exposed[workload.Defect(id)] = true
	}
	_, endedEarly := loadend.Of(o.History)
	hadSequence := l.lead.sequence != "" && l.lead.sequence == o.Manifest.Sequence && !endedEarly
	l.hadChance = l.hadChance || hadSequence || slices.Contains(o.Exposed, string(l.lead.defect))
	if len(o.Manifest.Nemesis) > 0 {
		q.noteFaults(l.lead, s, o)
	}
}

// noteFaults learns from o, a run of the lead l with faults. Only the faults that were verified count.
func (q *Queue) noteFaults(l lead, s hunt.Seed, o *conduct.Outcome) {
	c := q.plan.clusterOf(o.Manifest)
	ran := faultsOf(o.History, c)
	q.untried = slices.DeleteFunc(q.untried, func(f hunts.Fault) bool { return ran[f] })

	f := featuresOf(o.Manifest)
	f.faults = slices.DeleteFunc(f.faults, func(kind feature) bool { return !ran[hunts.Fault{Kind: kind.value}] })
	q.end(f, s)
	q.snapshots.add(f, o.Reached)
	q.toleratedFlip = q.toleratedFlip || corruption.Read(o.History).ToleratedFlip()

	q.failsOver = q.failsOver || showsFailover(o, c.Nodes, c.Roles)
	q.noteLoss(q.laneOf(s.Seed), s, o, len(f.faults) > 0)
	mayDepose := slices.ContainsFunc(f.faults, func(kind feature) bool { return faultkind.Of(kind.value).Disables() })
	_, endedEarly := loadend.Of(o.History)
	ranInFull := s.Error == "" && !endedEarly
	if l.elects && l.sequence == f.sequence && mayDepose && ranInFull {
		q.noteWait(l, o.History)
	}
}

// Coverage returns what the runs have tested so far. It divides the defects of the leads into those that some run has
// exposed, and the others. A defect that no run has exposed is in neither list if an anomaly has followed one of its kinds of
// faults: that find may be the defect.
func (q *Queue) Coverage() (c hunts.Coverage) {
	c.Reached.Add(q.reached)
	c.VariantsLacking, c.NeverRan = slices.Clone(q.variantsLacking), slices.Clone(q.untried)
	c.Declare, c.Shortfall = q.plan.bestDeclaration(q.waitsInVain), q.shortfall()
	for _, l := range q.plan.leads {
		for _, d := range l.defects() {
			list := &c.Lacked
			if q.exposed[d] {
				list = &c.Had
			} else if q.mayHaveFound(d) {
				continue
			}
			if slices.Contains(*list, d.Name()) {
				continue
			}
			if *list = append(*list, d.Name()); !q.exposed[d] && q.overlooks(d) {
				c.Overlooked = append(c.Overlooked, d.Name())
			}
		}
	}
	return c
}

// mayHaveFound reports whether an anomaly has followed a kind of fault that some lead needs for the defect d.
func (q *Queue) mayHaveFound(d workload.Defect) bool {
	return slices.ContainsFunc(q.plan.leads, func(l lead) bool { return q.harmful[l.needs] && slices.Contains(l.defects(), d) })
}

// overlooks reports whether the hunt has had runs, and none of their checkers would notice the defect d.
func (q *Queue) overlooks(d workload.Defect) bool {
	r := workload.Run{Nodes: q.plan.cluster().Nodes, Leader: q.plan.target.Primary}
	if targetkind.Of(q.plan.given).Catalogued {
		r.Target = q.plan.target.Name
	}
	return len(q.guarantees) > 0 && !slices.ContainsFunc(q.guarantees, func(g guarantee) bool {
		r.Workload, r.Model = g.workload, g.model
		return !r.Overlooks(d)
	})
}
