package timeline

import (
	"cmp"
	"slices"
	"sort"

	"github.com/torture-harness/torture/histories"
)

// A Moment is the index of an op, or a time.
type Moment interface{ int | histories.Time }

// A Period includes both From and To. A period of ops that does not end has histories.Never as To.
// The period is empty if From is greater than To.
type Period[M Moment] struct{ From, To M }

// Empty reports whether p has no moment.
func (p Period[M]) Empty() bool { return p.From > p.To }

// Contains reports whether p includes the moment m.
func (p Period[M]) Contains(m M) bool { return p.From <= m && m <= p.To }

// Overlaps reports whether p includes some moment of the closed range between from and to.
func (p Period[M]) Overlaps(from, to M) bool { return !p.Empty() && p.From <= to && from <= p.To }

// Periods are disjoint, ascending, and not empty.
type Periods[M Moment] []Period[M]

// Union returns the moments that are in any period of the lists.
func Union[M Moment](lists ...[]Period[M]) (union Periods[M]) {
	all := slices.DeleteFunc(slices.Concat(lists...), Period[M].Empty)
	slices.SortFunc(all, func(a, b Period[M]) int { return cmp.Compare(a.From, b.From) })
	for _, p := range all {
		if last := len(union) - 1; last >= 0 && p.From <= union[last].To {
			union[last].To = max(union[last].To, p.To)
		} else {
			union = append(union, p)
		}
	}
	return union
}

// Last returns the last moment of the periods that is not after m, or else 0.
func (all Periods[M]) Last(m M) M {
	if k := sort.Search(len(all), func(k int) bool { return all[k].From > m }); k > 0 {
		return min(m, all[k-1].To)
	}
	return 0
}

// since returns the periods that have not ended before m.
func (all Periods[M]) since(m M) Periods[M] {
	return all[sort.Search(len(all), func(k int) bool { return all[k].To >= m }):]
}

// Contains reports whether some period includes the moment m.
func (all Periods[M]) Contains(m M) bool { return all.Overlaps(m, m) }

// Overlaps reports whether some period includes some moment of the closed range between from and to.
func (all Periods[M]) Overlaps(from, to M) bool {
	rest := all.since(from)
	return len(rest) > 0 && rest[0].From <= to
}

// Covers reports whether one period includes both from and to.
func (all Periods[M]) Covers(from, to M) bool {
	rest := all.since(to)
	return len(rest) > 0 && rest[0].From <= from
}

// Within returns the total length of the parts of the periods that lie between from and to.
func (all Periods[M]) Within(from, to M) (length M) {
	for _, p := range all.since(from) {
		if p.From >= to {
			break
		}
		length += max(0, min(to, p.To)-max(from, p.From))
	}
	return length
}
