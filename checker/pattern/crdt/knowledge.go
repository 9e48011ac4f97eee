package crdt

import (
	"cmp"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/causal"
	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// A witness is an answer that shows which updates its node knew. All vectors have, by replica,
// how many of its updates are known.
type witness struct {
	begin, end int
	of         life
	claims     []int64 // what the node said that it knew: the vv of a read or the ctx of an update; nil if it said nothing
	knew       []int64 // what it must have known: the claims, and the update itself
	update     *update // nil for a read
}

// Span returns the indices of the operation's invocation and completion.
func (w *witness) Span() (begin, end int) { return w.begin, w.end }

// witnesses returns the answers that show which updates their nodes knew, in the order of their
// invocations.
func (x *object) witnesses() (all []*witness) {
	for _, r := range x.reads {
		if r.vv != nil {
			all = append(all, &witness{begin: r.begin, end: r.end, of: life{r.node, r.life}, claims: r.vv, knew: r.vv})
		}
	}
	for _, u := range x.updates {
		if u.ok && u.dot.N > 0 {
			all = append(all, &witness{begin: u.begin, end: u.end, of: life{u.node, u.life}, claims: u.ctx, knew: causal.Union(u.ctx, u.dot.Vector()), update: u})
		}
	}
	slices.SortFunc(all, func(a, b *witness) int { return cmp.Compare(a.begin, b.begin) })
	return all
}

// checkVisibility reports an answer whose node claims to know less than it had shown before,
// without a crash in between. It also notes what each node had shown before a remove.
func (x *object) checkVisibility(f *checker.Findings) {
	for _, answers := range byLife(x.witnesses(), func(w *witness) life { return w.of }) {
		newest := make([]*witness, len(x.replicas.Texts)) // by replica: the answer that knew most of its updates
		records.Successions(answers, func(w *witness) {
			for replica, n := range w.knew {
				if m := newest[replica]; n > 0 && (m == nil || n > m.knew[replica]) {
					newest[replica] = w
				}
			}
		}, func(w *witness) {
			if w.update != nil && w.update.f == "remove" {
				w.update.shown = make([]int64, len(newest))
				for replica, m := range newest {
					if m != nil {
						w.update.shown[replica] = m.knew[replica]
					}
				}
			}
			if w.claims == nil {
				return
			}
			for replica, m := range newest {
				if n := causal.Entry(w.claims, replica); m != nil && n < m.knew[replica] {
					f.With(fact.Nodes.Are(x.replicas.Texts[replica])).
						Addf("non-monotonic-visibility", []int{m.end, w.end}, "%s forgot updates of %s: op %d knew %d of them, and op %d, later, only %d",
							w.of.node, x.replicas.Texts[replica], m.end, m.knew[replica], w.end, n)
					return
				}
			}
		})
	}
}
