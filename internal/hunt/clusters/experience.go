package clusters

import (
	"maps"
	"slices"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/checker/symptom"
	"github.com/torture-harness/torture/internal/histories/outage"
	"github.com/torture-harness/torture/internal/hunt"
	"github.com/torture-harness/torture/internal/hunt/hunts"
	"github.com/torture-harness/torture/internal/results/conduct"
)

// This file estimates from the earlier runs of a hunt how much a further run is worth.

// A feature is one choice in the settings of a run, such as {"fault", "kill"} or {"variant", "deletes"}.
type feature struct{ name, value string }

// features describes a run by its faults, and by the situation in which they strike.
type features struct {
	faults    []feature
	situation []feature
	sequence  string
}

// settingPrefix begins the name of a feature that is a setting of the system.
const settingPrefix = "setting "

func featuresOf(m store.Manifest) features {
	f := features{sequence: m.Sequence}
	add := func(name string, values ...string) {
		for _, v := range values {
			if v != "" {
				f.situation = append(f.situation, feature{name, v})
			}
		}
	}
	for _, kind := range m.Nemesis {
		f.faults = append(f.faults, feature{"fault", kind})
	}
	add("workload", m.Workload)
	add("sequence", m.Sequence)
	add("aim", m.Aim)
	add("writeback", m.Writeback)
	add("trigger", m.Triggers...)
	add("variant", m.Variants...)
	for _, name := range slices.Sorted(maps.Keys(m.Settings)) {
		add(settingPrefix+name, m.Settings[name])
	}
	return f
}

// A pair is a fault in a situation. The same kind of fault counts as another fault in each sequence.
type pair struct {
	fault, situation feature
	sequence         string
}

func (f features) pairs() (all []pair) {
	for _, fault := range f.faults {
		for _, s := range f.situation {
			all = append(all, pair{fault, s, f.sequence})
		}
	}
	return all
}

func (f features) all() []feature { return slices.Concat(f.faults, f.situation) }

// experience has the settings and the results of a hunt's runs so far.
type experience struct {
	pairs map[pair]bool // of all runs that have begun

	draws    int             // seeds whose features are known
	drawn    map[feature]int // those of them with each feature
	runs     []endedRun      // the latest ones
	symptoms map[symptom.Key]int
	blame    map[feature]float64 // the chance that a feature alone leads to a rediscovery
}

// An endedRun is a run with the faults that it has really had.
type endedRun struct {
	features []feature
	symptom  symptom.Key // its first one; zero: it has none
	known    bool
}

func newExperience() *experience {
	return &experience{pairs: map[pair]bool{}, drawn: map[feature]int{}, symptoms: map[symptom.Key]int{}}
}

// draw notes the features of a seed that may or may not run.
func (e *experience) draw(f features) {
	e.draws++
	for _, x := range f.all() {
		e.drawn[x]++
	}
}

func (e *experience) begin(f features) {
	for _, p := range f.pairs() {
		e.pairs[p] = true
	}
}

// novelty returns the share of the pairs of f that no run has had.
func (e *experience) novelty(f features) float64 {
	all := f.pairs()
	count := max(1, len(all))
	return float64(len(slices.DeleteFunc(all, func(p pair) bool { return e.pairs[p] }))) / float64(count)
}

// runsRemembered bounds the time and the memory of an estimate.
const runsRemembered = 300

// end adds the result s of a run with the features f.
func (e *experience) end(f features, s hunt.Seed) {
	r := endedRun{features: f.all(), known: s.Known}
	if i := slices.IndexFunc(s.Symptoms, func(s hunt.Symptom) bool { return s.Follows == nil }); i >= 0 {
		r.symptom = hunts.KeyOf(s.Symptoms[i])
		e.symptoms[r.symptom]++
	}
	e.runs = append(e.runs[max(0, len(e.runs)+1-runsRemembered):], r)
	e.estimate()
}

// isRediscovery reports whether r has only known anomalies, or the same first symptom as another run.
func (e *experience) isRediscovery(r endedRun) bool { return r.known || e.symptoms[r.symptom] > 1 }

// estimateRounds is the number of iterations of an estimate. Further ones hardly change it.
const estimateRounds = 30

// estimate sets e.blame. It fits a noisy-OR model by expectation maximization: each rediscovery is shared among the
// features of its run, by their blame so far. So a feature that only occurs beside the real cause loses its blame.
//
// Each feature gets one further run without a rediscovery, which keeps its blame below 1. A feature of all seeds gets no
// blame. It could explain every rediscovery, but no choice of a seed avoids it.
func (e *experience) estimate() {
	runs := map[feature]float64{}
	e.blame = map[feature]float64{}
	for _, r := range e.runs {
		for _, f := range r.features {
			if runs[f]++; e.isRediscovery(r) && e.drawn[f] < e.draws {
				e.blame[f] = 0.5
			}
		}
	}
	for range estimateRounds {
		shares := map[feature]float64{}
		for _, r := range e.runs {
			if chance := 1 - e.spares(r.features); chance > 0 && e.isRediscovery(r) {
				for _, f := range r.features {
					shares[f] += e.blame[f] / chance
				}
			}
		}
		for f := range e.blame {
			e.blame[f] = shares[f] / (runs[f] + 1)
		}
	}
}

// spares returns the chance that none of the features leads to a rediscovery.
func (e *experience) spares(features []feature) float64 {
	chance := 1.0
	for _, f := range features {
		chance *= 1 - e.blame[f]
	}
	return chance
}

// prospect returns the chance that a run with the features f is no rediscovery. It is above 0.
func (e *experience) prospect(f features) float64 { return e.spares(f.all()) }

// showsFailover reports whether the run o suggests that the system can change its leader. Without a probe, it does if
// several nodes took writes. It also does if the only such node is alone in its service, since a proxy hides a failover.
func showsFailover(o *conduct.Outcome, nodes, roles []string) bool {
	if changes := o.Reached.LeaderChanges; changes != nil {
		return *changes > 0
	}
	h, writer := o.History, ""
	for i := range h.Len() {
		if !h.Process(i).Client() || h.Type(i) != histories.OK {
			continue
		}
		if op := h.At(i); op.Node != writer && !gen.ReadOnly(op) {
			if writer != "" {
				return true
			}
			writer = op.Node
		}
	}
	i := slices.Index(nodes, writer)
	if i < 0 || len(nodes) == 1 || len(roles) != len(nodes) {
		return false
	}
	services := outage.Services(roles)
	return !slices.Contains(slices.Concat(services[:i], services[i+1:]), services[i])
}
