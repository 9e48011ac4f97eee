package crdt

import (
	"encoding/json"
	"slices"
	"sort"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// An lwwCounter is a counter whose total is a last-write-wins register. An add writes the total
// that its node has seen plus the amount. Of two concurrent adds, only the one with the greater
// timestamp counts.
type lwwCounter struct {
	counter
	newestByReplica // finds the newest of the replayed updates

	finalFrom int                       // index of the first op of the final phase
	logs      updateLogs                // updates with all fields, by replica
	totals    map[*update]*writtenTotal // by update: the total that it wrote
	reported  map[*update]bool          // updates that were reported as lost-to-concurrent
}

// A writtenTotal is the new total of a counter that one add operation wrote.
type writtenTotal struct {
	total int64
	known bool    // false if the total depends on an update with unknown fields
	base  *update // the update whose total it increased, or nil
}

func (c *lwwCounter) update(u *update, value json.RawMessage) error {
	u.replayable = u.replayable && u.ctx != nil
	return c.counter.update(u, value)
}

func (c *lwwCounter) prepare(logs []log) {
	c.logs, c.totals, c.reported = newUpdateLogs(logs), map[*update]*writtenTotal{}, map[*update]bool{}
}

func (c *lwwCounter) include(u *update) { c.newestByReplica.include(u) }
func (c *lwwCounter) exclude(u *update) { c.newestByReplica.exclude(u) }

func (c *lwwCounter) judgeUpdates(f *checker.Findings, logs []log) { checkClocks(f, logs, nil) }

func (c *lwwCounter) judge(f *checker.Findings, x *object) {
	x.checkTimestamps(f)
	c.finalFrom = x.end.From
	c.counter.judge(f, x)
}

func (c *lwwCounter) compare(f *checker.Findings, r *read, incomplete bool) {
	last := c.newest()
	sum := &writtenTotal{known: true}
	if last != nil {
		sum = c.sum(last)
	}
	switch {
	case incomplete || !sum.known: // an unknown update may have written the total
	case r.total == sum.total:
		if r.final {
			c.reportLost(f, r, last)
		}
	case last == nil:
		f.Addf("wrong-value", []int{r.end}, "%s read %d in op %d, but it had received no update", r.node, r.total, r.end)
	default:
		f.Addf("wrong-value", []int{last.end, r.end}, "%s read %d in op %d, but the newest update that it had received (op %d) wrote %d",
			r.node, r.total, r.end, last.end, sum.total)
	}
}

// sum returns the total that u wrote: its amount plus the total of the newest update that its
// writer had seen.
func (c *lwwCounter) sum(u *update) *writtenTotal {
	if s := c.totals[u]; s != nil {
		return s
	}
	s := &writtenTotal{total: u.amount}
	c.totals[u] = s // ends the recursion if the ctx of an update includes itself
	var known bool
	s.base, known = c.logs.newestIn(u.ctx)
	if s.base != nil {
		before := c.sum(s.base)
		s.total, known = s.total+before.total, known && before.known
	}
	s.known = known && u.ctx != nil
	return s
}

// reportLost reports acknowledged updates that the final read r does not count. The argument
// last is the update that wrote the total of r. If a concurrent update with a greater timestamp
// took the place of the lost one, the anomaly is lost-to-concurrent, which is permitted.
// Otherwise it is lost-add.
func (c *lwwCounter) reportLost(f *checker.Findings, r *read, last *update) {
	counted := map[*update]bool{}
	var winners []*update
	for u := last; u != nil; u = c.totals[u].base {
		counted[u] = true
		winners = append(winners, u)
	}
	slices.SortFunc(winners, func(a, b *update) int { return a.ts.Compare(b.ts) })
	for replica, log := range c.logs.logs {
		for _, u := range log.upTo(r.shows(replica)) {
			if counted[u] || !u.ok || u.end >= c.finalFrom || u.amount == 0 {
				continue
			}
			later := winners[sort.Search(len(winners), func(i int) bool { return winners[i].ts.Compare(u.ts) > 0 }):]
			i := slices.IndexFunc(later, func(w *update) bool { return !u.saw(w) && !w.saw(u) })
			if i < 0 {
				f.With(fact.AtEnd.Holds()).
					Addf("lost-add", []int{u.end, r.end}, "%s read a total without the %d of op %d at the end (op %d), but no concurrent update had replaced it",
						r.node, u.amount, u.end, r.end)
				continue
			}
			if c.reported[u] { // by another final read, whose total may rest on other updates
				continue
			}
			c.reported[u] = true
			f.With(fact.AtEnd.Holds()).
				Addf("lost-to-concurrent", []int{u.end, later[i].end, r.end}, "%s read a total without the %d of op %d at the end (op %d): the concurrent op %d has a greater timestamp",
					r.node, u.amount, u.end, r.end, later[i].end)
		}
	}
}
