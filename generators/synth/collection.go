package synth

import "github.com/torture-harness/torture/histories"

// backlog is the length of a collection above which clients take more often than they put.
const backlog = 32

// A collection is a linearizable queue or stack of distinct values.
type collection struct {
	*driver
	put, take string // names of the operations
	lifo      bool
	items     []int
	issued    int
	unknown   int // number of takes of unknown outcome
}

func (q *collection) next(*client) *call {
	odds := 2
	if len(q.items) > backlog {
		odds = 3
	}
	if q.rand.IntN(odds) == 0 {
		return q.putNew()
	}
	c := q.takeOne()
	c.ended = func(outcome histories.Type) {
		if outcome == histories.Info {
			q.unknown++
		}
	}
	return c
}

func (q *collection) putNew() *call {
	q.issued++
	v := q.issued
	return atomic(q.put, number(v), func(*call) { q.items = append(q.items, v) })
}

func (q *collection) takeOne() *call {
	return atomic(q.take, nil, func(c *call) {
		switch last := len(q.items) - 1; {
		case last < 0:
		case q.lifo:
			c.result, q.items = appendInt(c.result, q.items[last]), q.items[:last]
		default:
			c.result, q.items = appendInt(c.result, q.items[0]), q.items[1:]
		}
	})
}

// plant empties the collection first, and leaves it empty.
func (q *collection) plant(anomaly string) {
	for len(q.items) > 0 {
		q.alone(q.takeOne())
	}
	put := func() int {
		q.pretend(histories.OK, q.putNew())
		return q.issued
	}
	take := func(v int) { q.alone(&call{f: q.take, result: number(v)}) }
	switch anomaly {
	case "lost-write":
		for range q.unknown + 1 { // each take of unknown outcome may explain one loss
			put()
		}
		q.alone(q.takeOne())
	case "garbage":
		q.issued++
		take(q.issued)
	case "duplicate":
		v := put()
		take(v)
		take(v)
	case "reordered":
		first, second := put(), put()
		if q.lifo {
			first, second = second, first
		}
		take(second)
		take(first)
	}
}
