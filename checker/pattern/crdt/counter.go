package crdt

import (
	"cmp"
	"encoding/json"
	"errors"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// A counter is the data type of g-counter and pn-counter. It also has the parts of lww-counter
// that do not depend on timestamps.
type counter struct {
	grows        bool  // g-counter: the total never decreases
	overwrites   bool  // lww-counter: concurrent updates overwrite each other
	total        int64 // sum of the replayed updates
	updates      []*update
	unreplayable sums // possible sums of the updates with unknown fields
	twice        repetition
	approximated bool // a read was compared with approximate sums
}

// doubt returns why the checks of the counter were incomplete, or "".
func (c *counter) doubt() string {
	if !c.approximated {
		return ""
	}
	return "the updates that may or may not count have too many sums to try. Add smaller numbers"
}

func (c *counter) supports(f string) bool { return f == "add" }

func (c *counter) update(u *update, value json.RawMessage) error {
	var ok bool
	if u.amount, ok = jsontext.Integer(value); !ok {
		return errors.New("want a whole number")
	}
	if c.grows && u.amount < 0 {
		return errors.New("a g-counter only grows: want a number from 0 on")
	}
	c.updates = append(c.updates, u)
	return nil
}

func (c *counter) read(r *read) error {
	var ok bool
	if r.total, ok = jsontext.Integer(r.raw); !ok && !jsontext.Null(r.raw) {
		return errors.New("want a whole number")
	}
	return nil
}

func (c *counter) prepare([]log) {
	for _, u := range c.updates {
		if !u.replayable {
			c.unreplayable.add(u.amount)
		}
	}
}

func (c *counter) include(u *update) {
	c.total += u.amount
	c.twice.change(u)
}

func (c *counter) exclude(u *update) {
	c.total -= u.amount
	c.twice.change(nil)
}

func (c *counter) judgeUpdates(f *checker.Findings, _ []log) { c.twice.report(f) }

func (c *counter) compare(f *checker.Findings, r *read, incomplete bool) {
	c.twice.compare(r, r.total-c.total, incomplete)
	if !incomplete {
		if r.total != c.total {
			f.Addf("wrong-value", []int{r.end}, "%s read %d in op %d, but the updates that it had received add up to %d", r.node, r.total, r.end, c.total)
		}
		return
	}
	c.approximated = c.approximated || c.unreplayable.approximate
	if !c.unreplayable.has(r.total - c.total) {
		f.Addf("wrong-value", []int{r.end}, "%s read %d in op %d, but the updates that it had received add up to %d, and no other updates to the missing %d",
			r.node, r.total, r.end, c.total, r.total-c.total)
	}
}

// judge reports totals that the updates cannot explain.
//   - A final read must return the sum of all acknowledged updates. It may also count some
//     updates of unknown outcome. In an lww-counter, any update may be missing, as
//     concurrent ones overwrite each other.
//   - Any other read must lie between two sums: that of all negative and that of all positive
//     updates that had begun.
//   - At a node that does not crash, a g-counter must not decrease.
func (c *counter) judge(f *checker.Findings, x *object) {
	var perhaps sums
	var sure int64
	for _, u := range c.updates {
		if u.ok && u.end < x.end.From && !c.overwrites {
			sure += u.amount
		} else {
			perhaps.add(u.amount)
		}
	}
	c.approximated = c.approximated || perhaps.approximate && slices.ContainsFunc(x.reads, func(r *read) bool { return r.final })
	var least, most int64 // sums of the negative and of the positive updates that had begun
	begun := 0
	for _, r := range slices.SortedFunc(slices.Values(x.reads), func(a, b *read) int { return cmp.Compare(a.end, b.end) }) {
		for ; begun < len(c.updates) && c.updates[begun].begin < r.end; begun++ {
			least += min(c.updates[begun].amount, 0)
			most += max(c.updates[begun].amount, 0)
		}
		switch {
		case r.final && c.overwrites && !perhaps.has(r.total):
			f.With(fact.AtEnd.Holds()).
				Addf("wrong-total", []int{r.end}, "%s read %d at the end (op %d), but no set of updates adds up to that", r.node, r.total, r.end)
		case r.final && !perhaps.has(r.total-sure):
			f.With(fact.AtEnd.Holds()).
				Addf("wrong-total", []int{r.end}, "%s read %d at the end (op %d), but acknowledged updates add up to %d, and those of unknown outcome cannot add %d",
					r.node, r.total, r.end, sure, r.total-sure)
		case !r.final && (r.total < least || r.total > most):
			f.Addf("impossible-value", []int{r.end}, "%s read %d in op %d, but all updates until then add up to at least %d and at most %d", r.node, r.total, r.end, least, most)
		}
	}
	if !c.grows {
		return
	}
	for _, reads := range x.readsByLife() {
		var greatest *read
		records.Successions(reads, func(r *read) {
			if greatest == nil || r.total > greatest.total {
				greatest = r
			}
		}, func(r *read) {
			if greatest != nil && r.total < greatest.total {
				f.Addf("non-monotonic-read", []int{greatest.end, r.end}, "%s read %d in op %d, and later only %d, in op %d", r.node, greatest.total, greatest.end, r.total, r.end)
			}
		})
	}
}

// sums is the set of all sums that some of the added numbers can have. After add(2) and add(5),
// it has 0, 2, 5 and 7. The zero value has only 0.
type sums struct {
	ranges      [][2]int64 // each [lowest, highest]; ascending, with gaps between them
	approximate bool       // ranges were joined, so that impossible sums are included
}

// sumsMax limits the memory for the possible totals of a counter. They are kept as
// ranges, such as 2 to 7. If there are more than sumsMax ranges, one range replaces them,
// from the lowest to the highest total.
const sumsMax = 1000

// add adds n to the numbers that may be part of a sum.
func (s *sums) add(n int64) {
	if len(s.ranges) == 0 {
		s.ranges = [][2]int64{{0, 0}}
	}
	if n == 0 {
		return
	}
	all := make([][2]int64, 0, 2*len(s.ranges))
	a, b := s.ranges, s.ranges // b stands for the same ranges, moved by n
	for len(a) > 0 || len(b) > 0 {
		var next [2]int64
		if len(b) == 0 || len(a) > 0 && a[0][0] <= b[0][0]+n {
			next, a = a[0], a[1:]
		} else {
			next, b = [2]int64{b[0][0] + n, b[0][1] + n}, b[1:]
		}
		if last := len(all) - 1; last >= 0 && next[0] <= all[last][1]+1 {
			all[last][1] = max(all[last][1], next[1])
		} else {
			all = append(all, next)
		}
	}
	if len(all) > sumsMax {
		all, s.approximate = [][2]int64{{all[0][0], all[len(all)-1][1]}}, true
	}
	s.ranges = all
}

// has reports whether some of the added numbers have the sum n.
func (s *sums) has(n int64) bool {
	if len(s.ranges) == 0 {
		return n == 0
	}
	i, found := slices.BinarySearchFunc(s.ranges, n, func(r [2]int64, n int64) int { return cmp.Compare(r[0], n) })
	return found || i > 0 && n <= s.ranges[i-1][1]
}
