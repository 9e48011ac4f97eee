package object

import (
	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/checker/internal/twice"
	"github.com/torture-harness/torture/checker/internal/witness"
)

// checkTwice reports elements that the set has twice, although only one call added them.
// At least witnesses reads must have returned the element: 1 or 2. It needs more passes
// over the reads, so it is called only if a read returned an element twice. It returns the
// elements that it has reported.
func (s *setHistory) checkTwice(f *witness.Findings, reads []setRead, witnesses int) map[int32]bool {
	reported := map[int32]bool{}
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
		reported[d.ID] = true
	}
	return reported
}

// checkDuplicates reports each element that one of the reads returned twice, unless it is reported already.
func (s *setHistory) checkDuplicates(f *witness.Findings, reads []setRead, reported map[int32]bool) {
	adds := map[int32][]int{} // without its second add, an element would be applied twice
	for _, c := range s.calls {
		if len(adds[c.id]) < 2 {
			adds[c.id] = append(adds[c.id], c.op)
		}
	}
	var seen number.Marks
	for _, r := range reads {
		seen.Empty(len(s.ids.Texts))
		for _, id := range r.ids {
			if seen.Has(id) && !reported[id] {
				reported[id] = true
				also := adds[id]
				for _, other := range reads { // a later read may show that only this one was wrong
					also = append(also, other.end)
				}
				f.Reportf("duplicated", []int{r.end}, f.Only(s.ids.Texts[id], also...), "op %d read %s twice", r.end, s.ids.Texts[id])
			}
			seen.Set(id)
		}
	}
}
