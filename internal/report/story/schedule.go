package story

import (
	"cmp"
	"slices"

	"github.com/torture-harness/torture/checker"
)

// Schedule returns a clause with times for each fault and each crash until the anomaly, in the order of time.
// Unlike an explanation, it leaves none out.
func Schedule(r Run, a checker.Anomaly) (clauses []string) {
	if r.History.Len() == 0 {
		return nil
	}
	s := newScene(newCluster(r), a)
	all := slices.Concat(s.injected(), s.crashes())
	slices.SortStableFunc(all, func(a, b disturbance) int { return cmp.Compare(a.from, b.from) })
	for _, d := range all {
		clauses = append(clauses, d.text())
	}
	return appendSome(appendSome(clauses, s.damages()), s.links())
}
