// Package cycles finds cycles of dependencies between transactions, and names them as Adya
// ("Weak Consistency", MIT, 1999) and Elle (Kingsbury and Alvaro, VLDB 14(3), 2020) do.
//
// A checker adds the dependencies that it infers from its data. This package adds the orders
// of processes and of real time.
package cycles

import (
	"slices"

	"github.com/torture-harness/torture/checker/internal/graph"
	"github.com/torture-harness/torture/histories"
)

// Labels of an edge from transaction T to transaction S.
const (
	WW       graph.Label = iota + 1 // S overwrote a version of T
	WR                              // S read a version of T
	RW                              // S overwrote a version that T read
	Process                         // a process ran T before S
	Realtime                        // T completed before S began
)

// Level says which orders count besides the dependencies through data.
type Level uint8

const (
	DataLevel     Level = iota // none
	ProcessLevel               // the order of each process
	RealtimeLevel              // also the order of real time
)

// Suffix returns the end of the names of anomalies that need the level.
func (l Level) Suffix() string { return [...]string{"", "-process", "-realtime"}[l] }

// Orders returns the labels of the orders that count at the level.
func (l Level) Orders() graph.Labels {
	return [...]graph.Labels{0, graph.Of(Process), graph.Of(Process, Realtime)}[l]
}

// LevelOf returns the lowest level at which all edges of a path count.
func LevelOf(path []graph.Edge) (l Level) {
	for _, e := range path {
		for e.Label >= Process && !l.Orders().Has(e.Label) {
			l++
		}
	}
	return l
}

// Txn is a transaction's place in the history.
type Txn struct {
	Begin, End int32 // indices of its first and last op
	Process    histories.Process
	// Group separates parts of a history that are judged by themselves. Only transactions of
	// the same group are ordered by process or real time. Groups are small numbers from 0.
	Group int32
	// Committed means that the transaction took effect. No other gets an edge of an order.
	Committed bool
	// OK means that it took effect before its End. No other precedes any in an order.
	OK bool
	// Timed means that its Begin and End are known. No other gets an edge of real time.
	Timed bool
}

// AddOrders adds the orders of a level to b, whose first vertices are the transactions.
// They must be sorted by Begin.
func AddOrders(b *graph.Builder, txns []Txn, l Level) {
	if l >= ProcessLevel {
		addProcesses(b, txns)
	}
	if l >= RealtimeLevel {
		addTimeline(b, txns)
	}
}

func addProcesses(b *graph.Builder, txns []Txn) {
	last := map[uint64]int32{} // by group and process
	for i, t := range txns {
		if !t.Committed {
			continue
		}
		session := uint64(t.Group)<<32 | uint64(uint32(t.Process))
		if before, ok := last[session]; ok {
			b.Add(before, int32(i), Process, 0)
		}
		if t.OK {
			last[session] = int32(i)
		}
	}
}

// addTimeline adds the order of real time with at most three edges for each transaction,
// at any concurrency. Each group has a chain of auxiliary vertices, which stand for
// moments. A transaction has an edge from the last moment before its invocation, and one to
// the first moment after its completion.
func addTimeline(b *graph.Builder, txns []Txn) {
	ends := make([]uint64, 0, len(txns)) // End and index
	groups := int32(0)
	for i, t := range txns {
		if groups = max(groups, t.Group+1); t.OK && t.Timed {
			ends = append(ends, uint64(t.End)<<32|uint64(i))
		}
	}
	slices.Sort(ends)
	type moment struct {
		vertex int32 // 0 if no transaction has completed
		passed bool  // a transaction began after it, so later completions need a new one
	}
	now := make([]moment, groups)
	for i, t := range txns {
		if !t.Committed || !t.Timed {
			continue
		}
		for ; len(ends) > 0 && int32(ends[0]>>32) < t.Begin; ends = ends[1:] {
			done := int32(uint32(ends[0]))
			m := &now[txns[done].Group]
			if before := *m; before.vertex == 0 || before.passed {
				if *m = (moment{vertex: b.Vertex()}); before.passed {
					b.Add(before.vertex, m.vertex, graph.Pass, 0)
				}
			}
			b.Add(done, m.vertex, Realtime, 0)
		}
		if m := &now[t.Group]; m.vertex != 0 {
			m.passed = true
			b.Add(m.vertex, int32(i), graph.Pass, 0)
		}
	}
}

// Type is a class of cycles by their dependencies through data. Edges of the orders do not
// change it.
type Type uint8

const (
	G0           Type = iota // only WW
	G1c                      // WR, and no RW
	GSingle                  // one RW
	GNonadjacent             // several RW, of which none follows another
	G2                       // several RW, of which one follows another
	PrefixCycle              // one RW, which follows WR or Process
	LongFork                 // several RW, each of which follows WR or Process
)

// String returns the name of the anomaly.
func (t Type) String() string {
	return [...]string{"G0", "G1c", "G-single-item", "G-nonadjacent-item", "G2-item", "prefix-cycle", "long-fork"}[t]
}

// Cycle is a simple cycle of transactions. A step may stand for several edges of Process.
type Cycle struct {
	Type  Type
	Level Level
	Steps []graph.Edge // the first begins at the earliest transaction
	// Component has the transactions of the cycle's strongly connected component at its level.
	Component []int32
}

// Kind returns the name of the anomaly, such as G1c-realtime.
func (c Cycle) Kind() string { return c.Type.String() + c.Level.Suffix() }

// typeOf returns the type of a cycle, from G0 to G2.
func typeOf(steps []graph.Edge) Type {
	t := G0
	for i, e := range steps {
		switch {
		case e.Label == RW && steps[(i+1)%len(steps)].Label == RW:
			return G2
		case e.Label == RW && t >= GSingle:
			t = GNonadjacent
		case e.Label == RW:
			t = GSingle
		case e.Label == WR:
			t = max(t, G1c)
		}
	}
	return t
}
