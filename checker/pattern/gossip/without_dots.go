package gossip

import (
	"slices"
	"sort"

	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// A deletion has two answers of one replica that together prove that a value was deleted:
// first the replica had the value, later it had none.
type deletion struct{ had, empty *answer }

// checkWithoutDots judges reads that return values, but do not name their versions. It
// reports deleted values that come back, but only considers values that were written
// once. There are two cases:
//   - One replica had the value, later returned nothing, and then returned the value again.
//   - The replica that accepted the write later returned nothing, but a final read at some
//     replica returned the value. This case is judged only if all updates were acknowledged
//     before the final phase, in which clients read the final state.
//
// Before the final phase, a read at another replica proves nothing: the value may only
// just have arrived there.
func (g *gossip) checkWithoutDots(k *key) {
	deleted := map[string]deletion{}
	for _, answers := range k.answersByReplica() {
		g.checkRevived(k, answers)
		empty := make([]*answer, len(answers)+1) // empty[i] is the empty read that ended first, of answers i and later
		for i, a := range slices.Backward(answers) {
			if empty[i] = empty[i+1]; a.empty() && (empty[i] == nil || a.op < empty[i].op) {
				empty[i] = a
			}
		}
		for _, a := range answers {
			next := sort.Search(len(answers), func(i int) bool { return answers[i].begin > a.op })
			if !a.isRead && len(a.values) > 0 && empty[next] != nil && len(k.writesOf[a.values[0]]) == 1 {
				deleted[a.values[0]] = deletion{a, empty[next]}
			}
		}
	}
	if k.unknownOutcome || k.updatedSince(g.end.From) {
		return
	}
	for _, a := range k.answers {
		for _, value := range a.values {
			if d, was := deleted[value]; was && a.final && a.withoutDots && d.empty.op < a.begin {
				g.reportRevived(d, a, value)
			}
		}
	}
}

// empty reports whether a is a read that returned nothing, and that has no list of
// versions either.
func (a *answer) empty() bool { return a.isRead && a.withoutDots && len(a.values) == 0 }

// checkRevived reports deleted values that come back at one replica. The argument answers
// has all its answers about the key k. After a crash the search begins anew, as the
// replica may have forgotten updates of others.
func (g *gossip) checkRevived(k *key, answers []*answer) {
	life := 0
	had := map[string]*answer{} // by value: the first answer in this life that shows it
	var empty *answer           // in this life: the empty read that began last
	records.Successions(answers, func(a *answer) {
		if a.life < 0 {
			return
		}
		if a.life != life {
			clear(had)
			life, empty = a.life, nil
		}
		if a.empty() && (empty == nil || a.begin > empty.begin) {
			empty = a
		}
		for _, value := range a.values {
			if had[value] == nil {
				had[value] = a
			}
		}
	}, func(a *answer) {
		if !a.withoutDots || a.life != life || empty == nil {
			return
		}
		for _, value := range a.values {
			if h := had[value]; h != nil && h.op < empty.begin && len(k.writesOf[value]) == 1 {
				g.reportRevived(deletion{h, empty}, a, value)
			}
		}
	})
}

// reportRevived reports the anomaly resurrected-delete: the read a returned a value that
// had been deleted, as the answers in d prove.
func (g *gossip) reportRevived(d deletion, a *answer, value string) {
	who, where := g.replicas.Texts[d.had.replica], g.replicas.Texts[a.replica]
	g.With(fact.Nodes.Are(where, who)).
		Addf("resurrected-delete", []int{d.had.op, d.empty.op, a.op}, "%s returned %.80s in op %d, but it had been deleted: %s had it in op %d and nothing in op %d, and it was written once",
			where, value, a.op, who, d.had.op, d.empty.op)
}
