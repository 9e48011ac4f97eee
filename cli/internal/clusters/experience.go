package clusters

import (
	"maps"
	"slices"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/outage"
	"github.com/torture-harness/torture/internal/symptom"
	"github.com/torture-harness/torture/run/conduct"
	"github.com/torture-harness/torture/run/hunt"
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
		add("setting "+name, m.Settings[name])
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

// experience has the settings and the results of a hunt's runs so far.
type experience struct {
	pairs map[pair]bool // of all runs that have begun

	// A rediscovery is a run with only known anomalies, or one whose first symptom is that of another run too.
	runs, rediscoveries map[feature]int // by the features of these runs; the zero feature counts them all
	// firstSightings has the features of the only run with each symptom, and nil from its second run on.
	firstSightings map[symptom.Key][]feature
}

func newExperience() experience {
	return experience{pairs: map[pair]bool{}, runs: map[feature]int{}, rediscoveries: map[feature]int{}, firstSightings: map[symptom.Key][]feature{}}
}

func (e experience) begin(f features) {
	for _, p := range f.pairs() {
		e.pairs[p] = true
	}
}

// novelty returns the share of the pairs of f that no run has had.
func (e experience) novelty(f features) float64 {
	all := f.pairs()
	count := max(1, len(all))
	return float64(len(slices.DeleteFunc(all, func(p pair) bool { return e.pairs[p] }))) / float64(count)
}

// end adds the result s of a run with the features f.
func (e experience) end(f features, s hunt.Seed) {
	all := slices.Concat([]feature{{}}, f.faults, f.situation)
	count := func(counts map[feature]int, features []feature) {
		for _, f := range features {
			counts[f]++
		}
	}
	count(e.runs, all)
	i := slices.IndexFunc(s.Symptoms, func(s hunt.Symptom) bool { return s.Follows == nil })
	if i < 0 {
		return
	}
	first := s.Symptoms[i]
	key := symptom.Key{Story: symptom.Story(first.Anomaly, first.Shape), Shape: first.Shape, Cause: first.Cause, Service: first.Service}
	earlier, seen := e.firstSightings[key]
	if !seen && !s.Known {
		e.firstSightings[key] = all
		return
	}
	count(e.rediscoveries, earlier)
	count(e.rediscoveries, all)
	e.firstSightings[key] = nil
}

// priorRuns is the number of average runs with which the rate of each feature begins. Without them, one rediscovery
// would blame all the rare features of its run.
const priorRuns = 2

// prospect returns the chance that a run with the features f is no rediscovery, relative to the hunt's average run.
// The worst feature decides. The result is above 0, and at most 1.
func (e experience) prospect(f features) float64 {
	average := float64(e.rediscoveries[feature{}]) / float64(e.runs[feature{}]+1)
	worst := average
	for _, f := range slices.Concat(f.faults, f.situation) {
		worst = max(worst, (float64(e.rediscoveries[f])+priorRuns*average)/float64(e.runs[f]+priorRuns))
	}
	return (1 - worst) / (1 - average)
}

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
