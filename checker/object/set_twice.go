package object

import (
	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/checker/internal/twice"
	"github.com/torture-harness/torture/checker/internal/witness"
)

// checkTwice reports elements that the set has twice, although only one call added them.
// At least witnesses reads must have returned the element: 1 or 2. It needs more passes
// over the reads, so it is called only if a read returned an element twice.
func (s *setHistory) checkTwice(f *witness.Findings, reads []setRead, witnesses int) {
	type element struct {
		adds, add int   // number of its adds, and the op that names the last
		reads     []int // the first reads that returned it, at most witnesses
	}
	elements := make([]element, len(s.ids.Texts))
	for _, c := range s.calls {
		elements[c.id].adds++
		elements[c.id].add = c.op
	}
	var all []twice.Read
	var seen number.Marks
	for _, r := range reads {
		all = append(all, twice.Read{Begin: r.begin, End: r.end, IDs: r.ids})
		seen.Empty(len(elements))
		for _, id := range r.ids {
			if e := &elements[id]; !seen.Has(id) && len(e.reads) < witnesses {
				e.reads = append(e.reads, r.end)
			}
			seen.Set(id)
		}
	}
	for _, d := range twice.Elements(all, len(elements)) {
		e, name := elements[d.ID], s.ids.Texts[d.ID]
		if e.adds != 1 || len(e.reads) < witnesses {
			continue
		}
		var also []int
		if witnesses > 1 {
			also = e.reads
		}
		f.Reportf("applied-twice", []int{e.add, d.By}, f.Only(name, also...), "op %d added %s once, but op %d read it twice", e.add, name, d.By)
	}
}
