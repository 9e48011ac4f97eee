package txn

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/cycles"
	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/graph"
	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/checker/internal/spread"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/kinds"
)

// MonotonicKeysOptions says which orders the operations must follow.
type MonotonicKeysOptions struct {
	// Order is "process", or "realtime" for that of processes too. By default none counts.
	Order string `json:"order"`
}

// MonotonicKeys returns a checker of operations that return objects of numbers, each of which
// only grows. An operation that saw a smaller number of any key precedes one that saw a greater
// one, and these orders must have no cycle. If o is invalid, the verdict is Unknown.
func MonotonicKeys(o MonotonicKeysOptions) checker.Checker { return orUnknown(newMonotonicKeys(o)) }

func newMonotonicKeys(o MonotonicKeysOptions) (checker.Checker, error) {
	level := slices.Index([]string{"", "process", "realtime"}, o.Order)
	if level < 0 {
		return nil, fmt.Errorf("order %q is unknown: want process or realtime", o.Order)
	}
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		f := checker.Find(declareMonotonicKeys())
		m := monotonicKeys{h: h}
		if err := m.load(); err != nil {
			return f.Unknown(err)
		}
		b, ordered := m.dependencies()
		for _, cycle := range cycles.Find(ctx, b, m.txns, cycles.Options{Level: cycles.Level(level)}).Cycles {
			f.Add(m.anomaly(cycle))
		}
		f.Stats["keys"], f.Stats["reads"] = len(m.keys.Texts), len(m.txns)
		if err := ctx.Err(); err != nil {
			f.Undecided(err.Error())
		}
		m.stalled().Report(f)
		spread.Reads("read").Telling(spread.Succeeded).Weigh(f, h)
		if !ordered {
			f.Vacuous("no key was seen with two different numbers")
		}
		return f.Result()
	}), nil
}

func declareMonotonicKeys() checker.Declaration {
	return checker.Declaration{
		Name:    "monotonic-keys",
		Doc:     "operations agree on the order of numbers that only grow: read → {key: n}",
		Looks:   "one order of all numbers seen",
		Kinds:   kinds.Names("monotonic-keys"),
		New:     checker.BindChecked(newMonotonicKeys),
		Options: map[string]string{"order": "process or realtime, if operations must also follow that order"},
		Example: "--option order=realtime",
	}
}

type monotonicKeys struct {
	h    histories.History
	txns []cycles.Txn
	keys number.Dictionary
	seen []sighting // sorted by key, number and transaction
}

// sighting is a number that an operation saw.
type sighting struct {
	key, txn int32
	n        int64
}

func (m *monotonicKeys) load() (err error) {
	for s := range m.h.Spans() {
		if s.Outcome != histories.OK || slices.Contains(checker.OwnOperations, m.h.F(s.Begin)) {
			continue
		}
		txn, numbers := int32(len(m.txns)), true
		m.txns = append(m.txns, cycles.Txn{Begin: int32(s.Begin), End: int32(s.End), Process: m.h.Process(s.Begin), Committed: true, OK: true, Timed: true})
		if !jsontext.Members(m.h.Value(s.End), func(name, value []byte) bool {
			if n, ok := jsontext.Integer(value); ok {
				m.seen = append(m.seen, sighting{m.keys.Of(name), txn, n})
			} else {
				numbers = jsontext.Null(value)
			}
			return numbers
		}) || !numbers {
			return fmt.Errorf("op %d (%s): value %.80s: want an object with a whole number for each key", s.End, m.h.F(s.End), jsontext.Text(m.h.Value(s.End)))
		}
	}
	slices.SortFunc(m.seen, func(a, b sighting) int {
		return cmp.Or(cmp.Compare(a.key, b.key), cmp.Compare(a.n, b.n), cmp.Compare(a.txn, b.txn))
	})
	return nil
}

// dependencies returns the edges from each number of a key to the next. Their Why is the index
// of the first sighting of that next number. ordered reports whether there are any.
func (m *monotonicKeys) dependencies() (b *graph.Builder, ordered bool) {
	b = &graph.Builder{}
	b.Reset(len(m.txns))
	var before, now []int32
	for i := 0; i < len(m.seen); {
		first := i
		for now = now[:0]; i < len(m.seen) && m.seen[i].key == m.seen[first].key && m.seen[i].n == m.seen[first].n; i++ {
			now = append(now, m.seen[i].txn)
		}
		if now = slices.Compact(now); first > 0 && m.seen[first-1].key == m.seen[first].key {
			b.AddAll(before, now, cycles.WW, int32(first))
			ordered = true
		}
		before, now = now, before
	}
	return b, ordered
}

func (m *monotonicKeys) anomaly(cycle cycles.Cycle) checker.Anomaly {
	a := checker.Anomaly{Kind: "cycle" + cycle.Level.Suffix()}
	for _, e := range cycle.Steps {
		from, to := m.txns[e.From], m.txns[e.To]
		step := fmt.Sprintf("op %d completed before op %d began", from.End, to.End)
		switch e.Label {
		case cycles.Process:
			step = fmt.Sprintf("process %s ran op %d before op %d", from.Process, from.End, to.End)
		case cycles.WW:
			greater := m.seen[e.Why]
			step = fmt.Sprintf("op %d saw %s at %d before op %d saw it at %d", from.End, display.Clip(m.keys.Name(greater.key)), m.seen[e.Why-1].n, to.End, greater.n)
		}
		a.Ops, a.Steps = append(a.Ops, int(from.End)), append(a.Steps, step)
	}
	a.Why = fmt.Sprintf("%d operations from op %d on form a cycle: each must precede the next, and the last the first", len(a.Ops), a.Ops[0])
	if len(a.Steps) == 2 {
		a.Why = a.Steps[0] + ", but " + a.Steps[1]
	}
	return a
}

// stalled reports a standstill if reads have ceased to show the numbers that updates return.
func (m *monotonicKeys) stalled() spread.Finding {
	numbers := func(ofReads bool) func(histories.Span, func(object, value []byte)) {
		return func(s histories.Span, yield func(object, value []byte)) {
			if s.Outcome == histories.OK && ofReads == (m.h.F(s.Begin) == "read") {
				jsontext.Members(m.h.Value(s.End), func(key, n []byte) bool {
					yield(key, n)
					return true
				})
			}
		}
	}
	return spread.Shape{Written: numbers(false), Read: numbers(true)}.Stalled(m.h)
}
