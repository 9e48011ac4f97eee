package txn

import (
	"fmt"
	"slices"

	"github.com/torture-harness/torture/checker/internal/cycles"
	"github.com/torture-harness/torture/checker/internal/graph"
	"github.com/torture-harness/torture/checker/internal/polygraph"
	"github.com/torture-harness/torture/internal/base/plural"
)

// analysis explains a refutation by its cases. Each case assumes the order of two writes, and ends
// in a cycle or in two further cases.
type analysis struct {
	*proof
	*refutation
	assumed []assumedOrder // by the cases that enclose the present step
	count   int            // cases so far
	open    []string       // keys whose order a case assumes
}

// assumedOrder is the assumption of a case: the write earlier precedes the write later.
type assumedOrder struct {
	earlier, later int32
	number         int
}

func (a *analysis) tell() {
	switch {
	case a.Proof == nil:
		a.tellCore()
	case a.Proof.Cases == nil:
		cycle, sentence := a.translate(a.Proof.Cycle)
		a.tellCycle(cycle, sentence)
	default:
		a.tellCases(a.Proof)
		a.summarise()
	}
}

// summarise states the result of the cases.
func (a *analysis) summarise() {
	var names []string
	for _, op := range slices.Sorted(slices.Values(a.ops)) {
		names = append(names, fmt.Sprintf("op %d", op))
	}
	noun := "writes of"
	if a.lists {
		noun = "unread appends to"
	}
	condition := fmt.Sprintf("whichever of the two %s %s is first", noun, a.open[0])
	if a.count > 2 {
		condition = fmt.Sprintf("in every order of the %s %s", noun, enumerate(a.open, "key"))
	}
	a.sayf("%s, there is a cycle among %s", condition, enumerate(names, "transaction"))
}

// enumerate returns some names as "a, b and c", or their number with a noun if there are many.
func enumerate(names []string, noun string) string {
	if len(names) > 8 {
		return plural.Count(len(names), noun)
	}
	return plural.List(names, "and")
}

// tellCases adds the steps of a proof. A sentence may recur in several cases.
func (a *analysis) tellCases(p *polygraph.Proof) {
	if p.Cases == nil {
		a.tellCaseCycle(p.Cycle)
		return
	}
	first, cases := a.count+1, p.Cases
	if x, y := cases[0], cases[1]; y.Proof.Cases == nil && y.Earlier < x.Earlier {
		cases = []polygraph.Case{y, x} // of two plain cases, the likelier one comes first
	}
	for i, c := range cases {
		a.count++
		o := assumedOrder{a.lastWrite(a.members[c.Earlier], c.Key), a.lastWrite(a.members[c.Later], c.Key), a.count}
		if key := a.key(o.earlier); !slices.Contains(a.open, key) {
			a.open = append(a.open, key)
		}
		if i == 0 {
			a.steps = append(a.steps, fmt.Sprintf("case %d: suppose that %s", o.number, a.precedes(o)))
		} else {
			a.steps = append(a.steps, fmt.Sprintf("case %d, the opposite of case %d: %s", o.number, first, a.precedes(o)))
		}
		a.assumed = append(a.assumed, o)
		a.tellCases(c.Proof)
		a.assumed = a.assumed[:len(a.assumed)-1]
	}
}

// tellCaseCycle adds the steps of the cycle that ends a case. If one of its edges is the case's
// assumption, the steps begin after that edge, because the previous sentence has just stated it.
func (a *analysis) tellCaseCycle(steps []polygraph.Step) {
	cycle, sentence := a.translate(steps)
	own := a.assumed[len(a.assumed)-1]
	at := slices.Index(cycle, graph.Edge{From: a.mops[own.earlier].txn, To: a.mops[own.later].txn, Label: cycles.WW, Why: a.mops[own.later].key})
	for _, e := range cycle {
		if !slices.Contains(a.cycle, e) {
			a.cycle = append(a.cycle, e)
		}
	}
	for _, e := range slices.Concat(cycle[at+1:], cycle[:max(at, 0)]) {
		a.steps = append(a.steps, sentence(e))
	}
	last := &a.steps[len(a.steps)-1]
	*last = "however, " + *last + ": a contradiction"
}

// translate returns a cycle as edges between transactions, and a function that explains them.
func (a *analysis) translate(steps []polygraph.Step) (cycle []graph.Edge, sentence func(graph.Edge) string) {
	for _, s := range steps {
		s.From, s.To = a.members[s.From], a.members[s.To]
		cycle = append(cycle, s.Edge)
	}
	return cycle, func(e graph.Edge) string {
		sentence := a.explain(e, steps[slices.Index(cycle, e)])
		if a.class == cursorCycles && e.Label == cycles.RW {
			sentence += ", so its own update to " + a.value(a.lastWrite(e.From, e.Why)) + " must come first"
		}
		return sentence
	}
}

// explain returns the sentence for the step s, which is the edge e between transactions.
func (a *analysis) explain(e graph.Edge, s polygraph.Step) string {
	if s.Known || s.Label == cycles.WR {
		return a.dependency(e)
	}
	later := a.lastWrite(e.To, e.Why)
	if s.Label == cycles.WW {
		o, _ := a.assumption(a.lastWrite(e.From, e.Why), later)
		return fmt.Sprintf("%s (case %d)", a.precedes(o), o.number)
	}
	version := int32(initial)
	if s.Writer != polygraph.Initial {
		version = a.lastWrite(a.members[s.Writer], e.Why)
	}
	sentence := a.missed(a.readOf(e.From, e.Why, version), later)
	if version == initial {
		return sentence
	}
	if o, ok := a.assumption(version, later); ok {
		return fmt.Sprintf("%s (case %d)", sentence, o.number)
	}
	return sentence + ", since " + a.reason(order{a: a.readOf(e.To, e.Why, version), b: later, source: readThenWrote})
}

// assumption returns the enclosing case that orders two writes. ok reports whether there is one.
func (a *analysis) assumption(earlier, later int32) (o assumedOrder, ok bool) {
	for _, o := range a.assumed {
		if o.earlier == earlier && o.later == later {
			return o, true
		}
	}
	return o, false
}

func (a *analysis) precedes(o assumedOrder) string {
	return fmt.Sprintf("%s %s %s to %s before %s %[2]s %[6]s", a.op(o.earlier), a.wrote(), a.value(o.earlier), a.key(o.earlier), a.op(o.later), a.value(o.later))
}

// readOf returns a transaction's first read of a version of a register.
func (t *table) readOf(txn, key, version int32) int32 {
	all := t.mopsOf(txn, key)
	return all[slices.IndexFunc(all, func(m int32) bool { return t.mops[m].is(isVersioned) && t.mops[m].link == version })]
}

// tellCore names the transactions of a refutation whose cases are too many to read. The excerpt
// gets all their micro-operations, and the evidence for the known dependencies between them.
func (a *analysis) tellCore() {
	core := a.core()
	for _, t := range core {
		a.txn(t)
		for m, end := a.span(t); m < end; m++ {
			a.needs(m)
		}
	}
	for _, v := range a.Core {
		from, _ := a.Known.Into(v)
		for i, u := range from {
			if _, member := slices.BinarySearch(a.Core, u); member {
				e := a.Known.Edge(v, i)
				e.From, e.To = a.members[u], a.members[v]
				a.dependency(e)
			}
		}
	}
	a.sayf("%d transactions have a cycle in every order of their writes. The cases are too many to list", len(core))
}
