package spread

import (
	"fmt"
	"slices"

	"github.com/torture-harness/torture/histories"
)

// A reader is a node, or a client whose calls name none.
type reader struct {
	node   string
	client histories.Process
}

// anyReader stands for the store as a whole.
var anyReader = reader{client: histories.World}

func (t Timeline) readerOf(c Call) reader {
	if node := t.h.Node(int(c.Begin)); node != "" {
		return reader{node: node}
	}
	return reader{client: t.h.Process(int(c.Begin))}
}

// A pool is a route to one reader from all others. It has enough misses sooner than the routes between
// two nodes, and needs no names of nodes.
type pool struct {
	reader
	route
	advanced int32 // completion of the first read that returned the write seen
}

func newPool(r reader) *pool { return &pool{reader: r, route: route{seen: -1}} }

func (p *pool) addSeen(write, read Call) {
	if write.Begin > p.seen || write.Begin == p.seen && read.End < p.advanced {
		p.seen, p.advanced = write.Begin, read.End
	}
}

// lookBack is the number of a key's latest writes that one stale read adds to a pool.
const lookBack = 4

// eachPool calls f with the pools through which a write reaches a read.
func (t *Tracker) eachPool(write, read Call, f func(*pool)) {
	if !t.mayBeCached(write, read) {
		f(t.pools[0])
	}
	to := t.readerOf(read)
	if to == t.readerOf(write) {
		return
	}
	p := t.poolOf[to]
	if p == nil {
		p = newPool(to)
		t.poolOf[to], t.pools = p, append(t.pools, p)
	}
	f(p)
}

// poolMisses adds a read that returned an older value than the last of writes, which ended before it.
func (t *Tracker) poolMisses(writes []Call, r Read) {
	for _, w := range writes[max(0, len(writes)-lookBack):] {
		t.eachPool(w, r.Call, func(p *pool) {
			if r.Source.End < w.Begin && w.Begin > p.seen {
				p.misses = append(p.misses, miss{w, r.Call, w.End})
			}
		})
	}
}

// stalledPool is stalledRoute for the pools. A reader that lags far behind still advances, so only the
// reads after its last advance count.
func (t *Tracker) stalledPool() string {
	for _, p := range t.pools {
		p.misses = slices.DeleteFunc(p.misses, func(m miss) bool { return m.write.Begin <= p.seen || m.read.Begin < p.advanced })
		reads := map[Call]bool{}
		for _, m := range p.misses {
			reads[m.read] = true
		}
		s := t.stallOf(&p.route)
		if min(s.calm, len(reads)) < Enough || !t.Lasts(max(s.from, int(p.advanced)), s.to) || t.caughtUp(p, s) {
			continue
		}
		subject := "no read returned " + t.uncachedWrite() + " that was acknowledged"
		if p.node != "" {
			subject = "no read at " + p.node + " returned a write that another node acknowledged"
		} else if p.reader != anyReader {
			subject = fmt.Sprintf("no read of process %s returned a write that another process made", p.client)
		}
		return fmt.Sprintf("%s from op %d on, although reads up to op %d missed %d of them. %s", subject, s.from, s.to, s.writes, stallAdvice)
	}
	return ""
}

// caughtUp reports whether the reader of a pool has answered final reads, of which none was stale.
func (t *Tracker) caughtUp(p *pool, s stall) bool {
	for _, n := range t.nodes {
		if n.settled && (p.reader == anyReader || p.node == n.name) {
			return !s.settled
		}
	}
	return false
}
