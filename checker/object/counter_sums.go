package object

import (
	"cmp"
	"slices"
	"sort"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/witness"
	"github.com/torture-harness/torture/histories"
)

// counterAdd is an add that did not fail.
type counterAdd struct {
	begin int
	acked int // its completion if it succeeded, else histories.Never
	op    int // names it in an anomaly
	n     int64
}

// finalRead is a read of the final phase that lies within its bounds.
type finalRead struct {
	begin, end int
	n          int64
}

// sumsWork is the number of steps that all searches for sums may take together, beside
// sumsWorkPerOp for each op of the history. Subset sum is NP-hard, but easy for the small
// numbers that tests add.
const (
	sumsWork      = 1 << 22
	sumsWorkPerOp = 16
	sumsRunsMax   = 1 << 20 // limits the memory of one search
)

// judgeSums reports the final reads of c that are not the sum of the adds that succeeded
// before them, and some of the others. The result is false if it gave up.
func (s *counters) judgeSums(c *counter) bool {
	// Most adds precede all final reads. They are summed once, so that a long history costs no work.
	first := slices.MinFunc(c.finals, func(a, b finalRead) int { return cmp.Compare(a.begin, b.begin) }).begin
	var (
		early int64
		late  []counterAdd
		acks  []int
	)
	for _, a := range c.adds {
		if a.acked < first {
			early += a.n
		} else {
			late, acks = append(late, a), append(acks, a.acked)
		}
	}
	slices.Sort(acks)
	var (
		certain  int64
		optional []counterAdd
		possible sums
	)
	known := [2]int{-1, -1} // the numbers of adds that possible is for: certain ones, and all
	for _, r := range c.finals {
		acked, _ := slices.BinarySearch(acks, r.begin)
		begun := sort.Search(len(late), func(i int) bool { return late[i].begin > r.end })
		if known != [2]int{acked, begun} {
			known, certain, optional = [2]int{acked, begun}, early, nil
			for _, a := range late[:begun] {
				if a.acked < r.begin {
					certain += a.n
				} else {
					optional = append(optional, a)
				}
			}
			if s.work -= begun; !possible.fill(optional, &s.work) {
				return false
			}
		}
		if !possible.has(r.n - s.initOf(r.end) - certain) {
			s.notASum(r, certain, optional)
		}
	}
	return true
}

// notASum reports a final read. certain is the sum of the adds that succeeded before it.
func (s *counters) notASum(r finalRead, certain int64, optional []counterAdd) {
	detail := func(a *checker.Anomaly) {
		ops := []int{r.end}
		for _, add := range optional {
			ops = append(ops, add.op)
		}
		a.Excerpt = append(s.oneAdd(r.end, certain, histories.OK), witness.Calls(s.h, ops)...)
	}
	s.Reportf("not-a-sum", []int{r.end}, detail, "op %d, a final read, returned %d, but the acknowledged adds make it %d, and no subset of the %d others amounts to %d",
		r.end, r.n, s.initOf(r.end)+certain, len(optional), r.n-s.initOf(r.end)-certain)
}

// sums is the set of the sums of all subsets of some numbers. Its members are least +
// unit × i, for each i in one of the runs.
type sums struct {
	least, unit int64
	runs        []run // ascending, with gaps between them
}

// run is the whole numbers from lo to hi.
type run struct{ lo, hi int64 }

// fill sets s to the sums of the adds. It subtracts its steps from work, and returns false
// if work is used up.
func (s *sums) fill(adds []counterAdd, work *int) bool {
	// To choose a negative number is to leave its absolute value out of the least sum.
	*s = sums{runs: []run{{0, 0}}}
	var sizes []int64
	for _, a := range adds {
		size := max(a.n, -a.n)
		s.least, s.unit, sizes = s.least+min(a.n, 0), gcd(s.unit, size), append(sizes, size)
	}
	s.unit = cmp.Or(s.unit, 1)
	slices.Sort(sizes) // small numbers first leave the fewest gaps
	for len(sizes) > 0 {
		equal, _ := slices.BinarySearch(sizes, sizes[0]+1)
		// Bundles of 1, 2, 4, … equal numbers, and the rest, make every count.
		for bundle, left := 1, equal; left > 0; bundle, left = 2*bundle, left-bundle {
			if *work -= len(s.runs); *work < 0 || len(s.runs) > sumsRunsMax {
				return false
			}
			s.add(int64(min(bundle, left)) * (sizes[0] / s.unit))
		}
		sizes = sizes[equal:]
	}
	return *work >= 0
}

// add unites the runs with a copy of them that is greater by n.
func (s *sums) add(n int64) {
	var united []run
	for stay, moved := s.runs, s.runs; len(moved) > 0; {
		next := run{moved[0].lo + n, moved[0].hi + n}
		if len(stay) > 0 && stay[0].lo <= next.lo {
			next, stay = stay[0], stay[1:]
		} else {
			moved = moved[1:]
		}
		if last := len(united) - 1; last >= 0 && next.lo <= united[last].hi+1 {
			united[last].hi = max(united[last].hi, next.hi)
		} else {
			united = append(united, next)
		}
	}
	s.runs = united
}

func (s *sums) has(n int64) bool {
	i := (n - s.least) / s.unit
	at := sort.Search(len(s.runs), func(at int) bool { return s.runs[at].hi >= i })
	return (n-s.least)%s.unit == 0 && at < len(s.runs) && s.runs[at].lo <= i
}

func gcd(a, b int64) int64 {
	for b != 0 {
		a, b = b, a%b
	}
	return a
}
