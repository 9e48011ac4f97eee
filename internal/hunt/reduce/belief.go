package reduce

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/torture-harness/torture/internal/histories/faultkind"
)

// This file estimates which parts of a schedule a failure needs. It follows probabilistic delta debugging (Wang and
// others, 2021): each part is needed with a probability of its own, and each passed replay raises that of the parts
// that it lacked. In addition, a replay with all needed parts fails only with some probability.

// A selection has the ascending indices of some parts of a schedule. The parts are the faults, and the part idle.
type selection []int

// idle is the part that stands for the long stretches of load without a fault. A defect may need them to fill a log.
const idle = -1

// faults returns the number of faults in s.
func (s selection) faults() int { return len(s.without(selection{idle})) }

func (s selection) without(other selection) selection {
	return slices.DeleteFunc(slices.Clone(s), func(part int) bool { return slices.Contains(other, part) })
}

func (s selection) within(other selection) bool { return len(s.without(other)) == 0 }

// size returns the cost of s for a reader. The long load counts as half a fault.
func (s selection) size() float64 { return float64(len(s)+s.faults()) / 2 }

// Clues are the facts of a failed run that say which of its faults are likely to matter.
type Clues struct {
	Shown time.Duration   // the time of the anomaly's last operation; no later fault can matter
	Edges []time.Duration // the times at which the damage begins and ends, in this order; at least one
	Node  string          // the node that has crashed or differs, or ""
	// Ineffective has the IDs of the faults that had not taken effect when the anomaly showed.
	Ineffective []string
}

const (
	// The prior probabilities that a failure needs the long load, and that it needs a fault that came after the damage or had no effect.
	idlePrior, latePrior = 0.2, 0.01
	// The bounds of the prior probability of any other fault.
	priorMin, priorMax = 0.03, 0.6
	// expectedFaults is the number of faults that a failure usually needs.
	expectedFaults = 1.3
	// certain is the probability from which a part counts as needed.
	certain = 0.9
)

// suspects returns the parts of s that may matter, those of them that took effect up to the end of the damage, and the prior
// probability of each part. An ineffective fault may still matter, since its evidence may have missed an effect.
func (c Clues) suspects(s Schedule) (possible, likely selection, prior map[int]float64) {
	end, faults, sum := c.Edges[len(c.Edges)-1], s.Faults(), 0.0
	weights, prior := map[int]float64{}, map[int]float64{idle: idlePrior}
	possible, likely = selection{idle}, selection{idle}
	next := time.Duration(math.MaxInt64) // the first injection after the end, which may have undone the last writes
	for i, p := range s.periods() {
		if p.from > c.Shown {
			break
		}
		possible = append(possible, i)
		if slices.Contains(c.Ineffective, faults[i].ID) {
			prior[i] = latePrior
			continue
		}
		if p.from > end {
			next = min(next, p.from)
		}
		if p.from > end+margin && p.from > next {
			prior[i] = latePrior
			continue
		}
		for _, edge := range c.Edges {
			distance := max(0, p.from-edge, edge-p.to).Seconds()
			weights[i] = max(weights[i], 1/(1+distance)/(1+distance))
		}
		if faultkind.Of(faults[i].Kind).Disables() {
			weights[i] *= 2
		}
		if slices.Contains(faults[i].Targets, c.Node) {
			weights[i] *= 2
		}
		likely, sum = append(likely, i), sum+weights[i]
	}
	for i, weight := range weights {
		prior[i] = min(priorMax, max(priorMin, expectedFaults*weight/sum))
	}
	return possible, likely, prior
}

// A belief has the probability that the failure needs each part of the smallest selection that has failed.
type belief struct {
	parts    selection
	needs    map[int]float64
	absences []absence
}

// newBelief returns the belief about parts, after that number of failed replays and these passed ones.
func newBelief(parts selection, prior map[int]float64, failures int, passed []selection) belief {
	b, odds := belief{parts: parts, needs: map[int]float64{}}, map[int]float64{}
	// Most failures need some fault, so the suspects that are left inherit the suspicion of the removed ones.
	suspects, sum := slices.DeleteFunc(parts.without(selection{idle}), func(part int) bool { return prior[part] == latePrior }), 0.0
	for _, part := range suspects {
		sum += prior[part]
	}
	for _, part := range parts {
		p := prior[part]
		if slices.Contains(suspects, part) {
			p *= max(1, priorMax/sum)
		}
		odds[part] = p / (1 - p)
	}
	fair := failures // the replays that had all needed parts
	for _, s := range passed {
		if b.addPass(parts.without(s)); parts.within(s) {
			fair++
		}
	}
	// The estimate is Laplace's, so a few failures in a row are no certainty.
	rate := float64(failures+1) / float64(fair+2)
	// The evidence is weighed several times, as in belief propagation. So a part is cleared of a pass that the absence of
	// another part turns out to explain.
	for range sweeps {
		for i := range b.absences {
			b.absences[i].weigh(odds, rate)
		}
	}
	for _, part := range parts {
		b.needs[part] = odds[part] / (1 + odds[part])
	}
	return b
}

// sweeps is the number of times that newBelief weighs all evidence.
const sweeps = 8

// An absence is the evidence of all passed replays that lacked the same parts.
type absence struct {
	lacking  selection
	passes   float64
	factors  []float64 // by which the evidence has raised the odds of each lacking part
	harmless float64   // the probability that none of these parts is needed
}

// addPass adds a passed replay that lacked these parts.
func (b *belief) addPass(lacking selection) {
	i := slices.IndexFunc(b.absences, func(e absence) bool { return slices.Equal(e.lacking, lacking) })
	if i < 0 {
		i, b.absences = len(b.absences), append(b.absences, absence{lacking: lacking, factors: slices.Repeat([]float64{1}, len(lacking))})
	}
	b.absences[i].passes++
}

// weigh replaces the earlier effect of e on the odds that each part is needed. A replay with all needed parts fails at that rate.
func (e *absence) weigh(odds map[int]float64, rate float64) {
	luck := max(math.Pow(1-rate, e.passes), 1e-6) // the odds must stay finite
	noneNeeded := 1.0
	for i, part := range e.lacking {
		odds[part] /= e.factors[i]
		noneNeeded /= 1 + odds[part]
	}
	e.harmless = noneNeeded * luck / (noneNeeded*luck + 1 - noneNeeded)
	for i, part := range e.lacking {
		noOtherNeeded := min(1, noneNeeded*(1+odds[part]))
		e.factors[i] = 1 / (1 - (1-luck)*noOtherNeeded)
		odds[part] *= e.factors[i]
	}
}

// suffices returns the probability that s has all needed parts.
func (b belief) suffices(s selection) float64 {
	lacking := b.parts.without(s)
	p := b.harmless(lacking)
	for _, e := range b.absences { // one of its parts may be needed for sure, although each of them is unlikely
		if e.lacking.within(lacking) {
			p = min(p, e.harmless*b.harmless(lacking.without(e.lacking)))
		}
	}
	return p
}

// harmless returns the probability that none of the parts is needed, as if they were independent.
func (b belief) harmless(parts selection) float64 {
	p := 1.0
	for _, part := range parts {
		p *= 1 - b.needs[part]
	}
	return p
}

// settled reports whether each of the parts is probably needed.
func (b belief) settled(parts selection) bool {
	return !slices.ContainsFunc(parts, func(part int) bool { return b.needs[part] < certain })
}

// best returns the smaller selection that is expected to remove the most in a second of its replay. duration returns the
// time of a replay, which must not exceed limit. ok is false if all parts are probably needed, or no replay is short enough.
func (b belief) best(duration func(selection) time.Duration, limit time.Duration) (s selection, ok bool) {
	if b.settled(b.parts) {
		return nil, false
	}
	faults := b.parts.without(selection{idle})
	slices.SortStableFunc(faults, func(x, y int) int { return cmp.Compare(b.needs[y], b.needs[x]) })
	most := -1.0
	for k := range len(faults) + 1 {
		brief := selection(slices.Sorted(slices.Values(faults[:k])))
		for _, some := range []selection{brief, append(selection{idle}, brief...)} {
			if !some.within(b.parts) || b.parts.within(some) {
				continue
			}
			d := duration(some)
			if gain := b.suffices(some) * (b.parts.size() - some.size()) / max(1, d.Seconds()); gain > most && d <= limit {
				s, most, ok = some, gain, true
			}
		}
	}
	return s, ok
}
