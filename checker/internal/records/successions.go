package records

import (
	"cmp"
	"slices"
)

// Successions helps to check that each answer reflects all earlier ones. It calls next
// with each answer, in the order in which their calls began. Before that, it calls over
// with every answer that had ended when this call began, but only once with each. The
// parameter answers must be sorted by when the calls began.
func Successions[A interface{ Span() (begin, end int) }](answers []A, over, next func(A)) {
	end := func(a A) int { _, end := a.Span(); return end }
	ends := slices.SortedFunc(slices.Values(answers), func(a, b A) int { return cmp.Compare(end(a), end(b)) })
	done := 0
	for _, a := range answers {
		for begin, _ := a.Span(); end(ends[done]) < begin; done++ {
			over(ends[done])
		}
		next(a)
	}
}
