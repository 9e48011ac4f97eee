package object

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/tally"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

var (
	// quantiles of the reads' staleness that Result.Stats reports; 1 is the maximum
	quantiles = []float64{0.5, 0.9, 0.99, 0.999, 1}

	// grid has the times for which Result.Stats reports the statistic named visible. For
	// each time, that is the share of reads that missed a newer value for at most that
	// long.
	grid = []time.Duration{0, time.Millisecond, 10 * time.Millisecond, 100 * time.Millisecond, time.Second, 10 * time.Second}
)

// summarize fills in the statistics and the table, and reports which reads were not measured.
func (s *staleness) summarize() {
	if s.twice > 0 {
		s.Skipped(fmt.Sprintf("%d reads of values that were written more than once", s.twice))
	}
	if s.unwritten > 0 {
		s.Skipped(fmt.Sprintf("%d reads of values that nobody wrote", s.unwritten))
	}
	if s.o != (StalenessOptions{}) {
		s.Undecided(s.doubt)
	}
	if s.unsure > 0 {
		s.Undecided(fmt.Sprintf("op %d may be within the bounds or not, depending on the order in which concurrent writes took effect", s.unsure))
	}
	written := 0
	for _, r := range s.registers {
		for _, v := range r.values[1:] {
			if v.known < histories.Never {
				written++
			}
		}
	}
	if written == 0 || len(s.measured) == 0 {
		s.Stats["reads"], s.Stats["values"] = len(s.measured), written
		s.Vacuous("no written value became known, or no read could be measured")
		return
	}
	nodes, phases := map[string][]distance{}, map[string][]distance{}
	faulty := timeline.Of(s.h).Faulty()
	for _, d := range s.measured {
		if node := s.h.Node(d.begin); node != "" {
			nodes[node] = append(nodes[node], d)
		}
		phase := "healthy"
		if faulty.Contains(d.begin) {
			phase = "faulty"
		}
		phases[phase] = append(phases[phase], d)
	}
	maps.Copy(s.Stats, s.figures(s.measured))
	s.Stats["values"], s.Stats["visible"] = written, s.visible()
	ks, deltas := s.lags(s.measured, func(d distance) lag { return d.most })
	s.Stats["k-most"], s.Stats["delta-ms-most"] = spectrum(ks), spectrum(deltas)
	s.Table = [][]string{{"reads", "number", "stale", "k, 99 %", "k, most", "ms, 99 %", "ms, most"}, s.row("all", s.measured)}
	for _, by := range []struct {
		name string
		all  map[string][]distance
	}{{"per-phase", phases}, {"per-node", nodes}} {
		sums := map[string]any{}
		for _, name := range slices.Sorted(maps.Keys(by.all)) {
			sums[name] = s.figures(by.all[name])
			s.Table = append(s.Table, s.row(name, by.all[name]))
		}
		s.Stats[by.name] = sums
	}
}

// lags returns the staleness of some reads as two sorted lists. k is 1 if a read returned
// the newest value, 2 if the one before that, and so on. delta is how long a newer value
// had been known, in milliseconds. The function pick selects the lower or the upper
// bound.
func (s *staleness) lags(all []distance, pick func(distance) lag) (ks []int, deltas []float64) {
	for _, d := range all {
		l := pick(d)
		ks, deltas = append(ks, l.k), append(deltas, float64(s.delta(l, d.begin).Microseconds())/1000)
	}
	slices.Sort(ks)
	slices.Sort(deltas)
	return ks, deltas
}

// least returns the lower bound of a read's staleness.
func least(d distance) lag { return d.least }

// figures returns the statistics of the given reads. There must be at least one.
func (s *staleness) figures(all []distance) map[string]any {
	ks, deltas := s.lags(all, least)
	return map[string]any{"reads": len(all), "stale-reads": stale(ks), "k": spectrum(ks), "delta-ms": spectrum(deltas)}
}

// spectrum returns the quantiles of a sorted list by their names, such as "0.5" for the
// median.
func spectrum[T cmp.Ordered](sorted []T) map[string]T {
	all := map[string]T{}
	for _, q := range quantiles {
		all[fmt.Sprint(q)] = tally.Quantile(sorted, q)
	}
	return all
}

// visible returns, for times such as 10ms, the share of reads that missed a newer value
// for at most that long after it became known.
func (s *staleness) visible() map[string]float64 {
	all := map[string]float64{}
	for _, t := range grid {
		n := 0
		for _, d := range s.measured {
			if s.delta(d.least, d.begin) <= t {
				n++
			}
		}
		all[t.String()] = float64(n) / float64(len(s.measured))
	}
	return all
}

// stale returns how many reads were stale. ks has a sorted number for each read: 1 if it
// returned the newest value, and more if it returned an older one.
func stale(ks []int) int {
	n, _ := slices.BinarySearch(ks, 2)
	return len(ks) - n
}

// row returns a row of the table, with the statistics of some reads.
func (s *staleness) row(name string, all []distance) []string {
	ks, deltas := s.lags(all, least)
	return []string{
		name, fmt.Sprint(len(all)), fmt.Sprintf("%.1f%%", 100*float64(stale(ks))/float64(len(all))),
		fmt.Sprint(tally.Quantile(ks, 0.99)), fmt.Sprint(ks[len(ks)-1]), fmt.Sprint(tally.Quantile(deltas, 0.99)), fmt.Sprint(deltas[len(deltas)-1]),
	}
}
