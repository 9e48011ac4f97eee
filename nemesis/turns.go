package nemesis

import (
	"math"
	"slices"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
)

// Under a dozen kinds of faults at once, clients get next to nothing done. So the kinds of a
// paced schedule take turns, in cycles of three parts:
//
//  1. The kinds are dealt into groups, and each group has a turn.
//  2. All kinds have one turn together.
//  3. The kinds are dealt anew, and each group has a turn.
const (
	groupMax       = 5  // most kinds in a group, on average
	cycleIntervals = 20 // approximate length of a cycle, as a multiple of Plan.Interval
	togetherShare  = 4  // the turn of all kinds takes 1/togetherShare of a cycle
)

// A turn is a period in which only some kinds of faults are injected. The zero turn has all
// kinds, and no end.
type turn struct {
	n     int            // number of turns before this one
	until histories.Time // 0: the turn does not end with time
	kinds []Kind         // nil: all
	// scale takes the place of Plan.Interval for the faults of a group, so that the longest one
	// fills the turn. It is 0 in other turns.
	scale time.Duration
}

// excludes reports whether faults of kind k must wait for another turn. A kind with steps goes on in all turns.
func (t turn) excludes(k Kind) bool {
	return t.kinds != nil && !k.hasSteps() && !slices.Contains(t.kinds, k)
}

// scaleOf returns the typical duration of a fault of kind k in the current turn. Kinds outside the
// budget are in force most of the time if there are no turns. Their faults are shorter in a turn,
// so that a run has nearly as many as it would without turns.
func (s *schedule) scaleOf(k Kind) time.Duration {
	switch {
	case s.turn.scale == 0:
		return s.rules.interval
	case k.Disabling():
		return s.turn.scale
	}
	return s.turn.scale * 2 / 3
}

// cycle returns the length of a cycle of turns, so that the time limit holds a whole number of
// them. It returns 0 if there are too few kinds for turns, or too little time.
// Turns need a time limit of at least 10 intervals.
func (r *rules) cycle() time.Duration {
	usual := cycleIntervals * r.interval
	switch cycles := math.Round(float64(r.limit) / float64(usual)); {
	case len(r.kinds) <= groupMax:
		return 0
	case r.limit == 0:
		return usual
	case cycles == 0:
		return 0
	default:
		return r.limit / time.Duration(cycles)
	}
}

// turn returns the turn with the number n, counted from 0.
func (r *rules) turn(ctx gen.Context, n int) turn {
	cycle, groups := r.cycle(), (len(r.kinds)+groupMax-1)/groupMax
	together := cycle / togetherShare
	length := (cycle - together) / time.Duration(2*groups)
	cycles, place := n/(2*groups+1), n%(2*groups+1)
	start := r.start.Add(time.Duration(cycles) * cycle)
	if place == groups {
		return turn{n: n, until: start.Add(time.Duration(groups)*length + together)}
	}
	round, group, until := 2*cycles, place, start.Add(time.Duration(place+1)*length)
	if place > groups {
		round, group = round+1, place-groups-1
		until = start.Add(cycle - time.Duration(groups-1-group)*length)
	}
	return turn{n: n, until: until, kinds: r.deal(ctx, round, groups)[group], scale: min(r.interval, length/longestFault)}
}

// deal divides the kinds into groups of about the same size, at random. If possible, one group has no
// kind that keeps nodes from answering. So even a system that needs all its nodes gets work done.
func (r *rules) deal(ctx gen.Context, round, groups int) [][]Kind {
	random := ctx.At(turnsPlace).At(uint64(round)).Rand()
	var disabling, others []Kind
	for _, i := range random.Perm(len(r.kinds)) {
		if k := r.kinds[i]; k.Disabling() {
			disabling = append(disabling, k)
		} else {
			others = append(others, k)
		}
	}
	all, spared := make([][]Kind, groups), min(1, len(others))
	for i, k := range disabling {
		g := spared + i%(groups-spared)
		all[g] = append(all[g], k)
	}
	for _, k := range others {
		slices.SortStableFunc(all, func(a, b []Kind) int { return len(a) - len(b) })
		all[0] = append(all[0], k)
	}
	random.Shuffle(groups, func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all
}

// turnsPlace is part of the seed for the groups. It is no index of drawOrder.
const turnsPlace = 1 << 32

// takeTurns returns s with the turn that is due.
func (s *schedule) takeTurns(ctx gen.Context) *schedule {
	for s.turn.until > 0 && ctx.Time >= s.turn.until && !s.expired(s.turn.until) {
		s = s.withTurn(ctx, s.rules.turn(ctx, s.turn.n+1))
	}
	return s
}

// withTurn returns s in the turn t. Faults of other kinds end as soon as they have lasted long
// enough to be observed. The kinds whose turn begins start one after the other.
func (s *schedule) withTurn(ctx gen.Context, t turn) *schedule {
	next := *s
	next.turn, next.states, next.failed = t, slices.Clone(s.states), &failedAttempt{}
	for i := range next.states {
		switch l := &next.states[i]; {
		case l.Active() && t.excludes(l.kind):
			l.Release(l.observed)
		case !l.Open && l.victim == "" && s.turn.excludes(l.kind):
			l.due = max(l.due, ctx.Time.Add(s.idleTime(ctx, i, l.n)/staggerShare))
		}
	}
	return &next
}

// staggerShare shortens the pause before the first fault of a turn, since the kind has just had
// a long one.
const staggerShare = 4
