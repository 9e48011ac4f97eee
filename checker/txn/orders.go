package txn

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/torture-harness/torture/checker/internal/cycles"
	"github.com/torture-harness/torture/checker/internal/graph"
	"github.com/torture-harness/torture/checker/internal/parallel"
)

// order says that one value of a register precedes another. Values are given by their writes.
type order struct {
	earlier, later int32 // later is initial if the source contradicts the initial state
	// a and b are the micro-operations that show it: a wrote or read earlier, b later.
	a, b   int32
	source source
}

// orderValues sets c.orders. A source that contradicts the earlier ones is reported, and
// dropped for that key.
func (c *check) orderValues() error {
	var sources []source
	s := c.o.Sources
	for i, on := range [...]bool{
		wfrKeys: s.WFRKeys, sequentialKeys: s.SequentialKeys, linearizableKeys: s.LinearizableKeys, txnOrder: s.TxnOrder != nil,
		versionNumbers: s.Versions, commitTimes: c.o.Timestamps, readThenWrote: c.goal.extends() && !s.WFRKeys,
	} {
		if on {
			sources = append(sources, source(i))
		}
	}
	type result struct {
		orders    []order
		cases     cases
		unordered bool
		crowded   bool
		err       error
	}
	bounds := c.shards()
	results := make([]result, len(bounds)-1)
	c.orderStart = make([]int32, len(c.keys)+1)
	parallel.Each(len(results), func(o *orderer, i int) {
		r := &results[i]
		o.table, o.txnOrder, o.cases, r.cases.most = c.table, c.o.TxnOrder, &r.cases, c.cases.most
		for key := bounds[i]; key < bounds[i+1] && r.err == nil; key++ {
			r.err = o.orderKey(key, sources)
			r.orders, r.unordered = append(r.orders, o.orders...), r.unordered || !o.total()
			r.crowded = r.crowded || o.crowded
			c.orderStart[key+1] = int32(len(o.orders))
		}
	})
	for key := range c.keys {
		c.orderStart[key+1] += c.orderStart[key]
	}
	c.orders = make([]order, 0, c.orderStart[len(c.keys)])
	for _, r := range results {
		if r.err != nil {
			return r.err
		}
		c.orders, c.unordered = append(c.orders, r.orders...), c.unordered || r.unordered
		c.cases.merge(&r.cases)
		if r.crowded && !c.goal.prohibited["G-single-item-realtime"] { // such a model implies the option
			c.doubt = fmt.Sprintf("linearizable-keys orders at most %d concurrent transactions of a key. Use fewer clients, or more keys", frontierMax)
		}
	}
	return nil
}

// after returns the orders in which a write is the earlier one.
func (c *check) after(write int32) []order {
	key := c.mops[write].key
	all := c.orders[c.orderStart[key]:c.orderStart[key+1]]
	from, _ := slices.BinarySearchFunc(all, write, func(o order, w int32) int { return int(o.earlier - w) })
	to := from
	for to < len(all) && all[to].earlier == write {
		to++
	}
	return all[from:to]
}

// orderer orders the values of one register at a time.
type orderer struct {
	*table
	txnOrder map[int]int64
	cases    *cases

	orders     []order
	crowded    bool // orderByTime has left out orders of the register, because of frontierMax
	values     int  // number of the register's values; the pos of each write is its vertex
	builder    graph.Builder
	graph      graph.Graph
	components graph.Components
}

// orderKey sets o.orders for a key, sorted by earlier and later, without repetitions.
func (o *orderer) orderKey(key int32, sources []source) error {
	all := o.onKey(key)
	o.orders, o.values, o.crowded = o.orders[:0], 0, false
	for _, m := range all {
		if o.installs(m) {
			o.mops[m].pos = int32(o.values)
			o.values++
		}
	}
	for _, s := range sources {
		known := len(o.orders)
		switch s {
		case wfrKeys, readThenWrote:
			o.orderUpdates(all, s)
		case sequentialKeys:
			o.orderByProcess(o.visits(all))
		case linearizableKeys:
			o.orderByTime(o.visits(all))
		default:
			if err := o.orderByNumber(all, s); err != nil {
				return err
			}
		}
		if s == readThenWrote || len(o.orders) == known {
			continue
		}
		if cycle := o.contradiction(); cycle != nil {
			o.cases.add("cyclic-versions", o.lastOp(cycle[0].a, cycle[0].b), func(p *proof) { p.cyclicVersions(cycle) })
			o.orders = o.orders[:known]
		}
	}
	slices.SortFunc(o.orders, func(x, y order) int {
		if x.earlier != y.earlier {
			return int(x.earlier - y.earlier)
		}
		return cmp.Or(int(x.later-y.later), int(x.source)-int(y.source), int(x.b-y.b), int(x.a-y.a))
	})
	o.orders = slices.CompactFunc(o.orders, func(x, y order) bool { return x.earlier == y.earlier && x.later == y.later })
	return nil
}

// sort sorts the values topologically.
func (o *orderer) sort() {
	o.builder.Reset(o.values)
	for i, x := range o.orders {
		o.builder.Add(o.mops[x.earlier].pos, o.mops[x.later].pos, cycles.WW, int32(i))
	}
	o.builder.Build(&o.graph)
	o.graph.Components(graph.Any(graph.Of(cycles.WW)), &o.components)
}

// contradiction returns orders that form a cycle, or one that leads to the initial value, or nil.
func (o *orderer) contradiction() (cycle []order) {
	if i := slices.IndexFunc(o.orders, func(x order) bool { return x.later == initial }); i >= 0 {
		return []order{o.orders[i]}
	}
	if o.sort(); len(o.components.Cyclic) == 0 {
		return nil
	}
	s := o.graph.Cyclic(graph.Of(cycles.WW))[0]
	var search graph.Search
	last := s.Edge(0, 0)
	path, _ := search.Path(&s.Graph, graph.Any(graph.Of(cycles.WW)), last.To, last.From, s.Len())
	for _, e := range append(path, last) {
		cycle = append(cycle, o.orders[e.Why])
	}
	return cycle
}

// total reports whether the orders leave no choice: whether each value directly follows the
// one before it in a topological order.
func (o *orderer) total() bool {
	if o.values <= 1 || len(o.orders) < o.values-1 {
		return o.values <= 1
	}
	o.sort()
	for i, v := range o.components.Order[1:] {
		if before, _ := o.graph.Into(v); !slices.Contains(before, o.components.Order[i]) {
			return false
		}
	}
	return true
}
