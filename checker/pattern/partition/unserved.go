package partition

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/checker/internal/progress"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/nodename"
	"github.com/torture-harness/torture/internal/checker/fact"
)

const (
	refusedMin   = 5    // least number of refused requests in a row that are an anomaly
	refusedShare = 0.02 // greatest share of other refused requests; with more, long rows are chance

	patience = time.Second // time after which an unanswered request counts as refused
)

// checkUnserved reports nodes that refuse requests for keys which stay where they are, for
// example because other shards are moving.
//
// A request counts if one node has owned the key throughout. This node, the one that the
// client asked and the one that keeps the map must have been in contact. Correct nodes refuse
// a few of these requests, where links are slow or lose messages, but hardly ever several in
// a row.
func (p *check) checkUnserved() {
	if len(p.ownerships) == 0 || !progress.Quick(p.h) {
		return
	}
	all := p.staying()
	owners, others := p.rows(all, func(r staying) string { return r.owner })
	routers, _ := p.rows(all, func(r staying) string { return p.h.Node(r.Begin) })
	if float64(others) > refusedShare*float64(len(all)) {
		return
	}
	rows, text := owners, "their keys belonged to %s throughout"
	if longest(routers) > longest(owners) { // a router refuses requests for several owners
		rows, text = routers, "the keys that %s was asked for belonged to the same owners throughout"
	}
	for _, r := range rows {
		errors := p.errors(r.ends)
		p.With(fact.Nodes.Are(append(nodename.Mentioned(p.nodes.Names, errors), r.node)...)).
			Addf("unavailable", []int{r.ends[0], r.ends[len(r.ends)-1]}, "op %d to op %d: %d %s operations in a row were refused (%s), although "+text+", and no fault kept the nodes apart",
				r.ends[0], r.ends[len(r.ends)-1], len(r.ends), r.f, errors, r.node)
	}
}

// longest returns the length of the longest row.
func longest(rows []row) (n int) {
	for _, r := range rows {
		n = max(n, len(r.ends))
	}
	return n
}

// A row is a number of operations f that were refused one after the other.
type row struct {
	node, f string
	ends    []int // their completions
}

// rows returns the longest row of each node and operation that has at least refusedMin. It
// also returns how many requests were refused in shorter rows.
func (p *check) rows(all []staying, node func(staying) string) (worst []row, few int) {
	now := map[[2]string][]int{}
	long := map[[2]string][]int{}
	for _, r := range all {
		k := [2]string{node(r), p.h.F(r.Begin)}
		if r.Outcome == histories.OK || r.Outcome == histories.Fail && slices.Contains(p.Answers, p.h.Error(r.End)) {
			now[k] = nil
			continue
		}
		now[k] = append(now[k], r.End)
		switch n := len(now[k]); {
		case n < refusedMin:
			few++
		case n == refusedMin:
			few -= refusedMin - 1
		}
		if len(now[k]) > max(len(long[k]), refusedMin-1) && p.h.Time(r.End) >= p.h.Time(now[k][0]).Add(patience) {
			long[k] = now[k]
		}
	}
	for k, ends := range long {
		worst = append(worst, row{k[0], k[1], ends})
	}
	slices.SortFunc(worst, func(a, b row) int { return cmp.Or(cmp.Compare(a.node, b.node), cmp.Compare(a.f, b.f)) })
	return worst, few
}

// errors returns the distinct errors of completions.
func (p *check) errors(ends []int) string {
	all := map[string]bool{}
	for _, i := range ends {
		all[p.h.Error(i)] = true
	}
	return strings.Join(slices.Sorted(maps.Keys(all)), ", ")
}
