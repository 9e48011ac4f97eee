package classic

import (
	"cmp"
	"context"
	"slices"
	"strconv"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/option"
	"github.com/torture-harness/torture/checker/internal/spread"
	"github.com/torture-harness/torture/checker/internal/witness"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/checker/kinds"
)

// MonotonicOptions says among which rows values must increase with timestamps.
type MonotonicOptions struct {
	// Order is global, process, node or table. Empty means global, which strict
	// serializability demands. Sequential consistency demands process.
	Order string `json:"order,omitempty"`
}

// Monotonic returns a checker of a database's timestamps. The operation add() → row inserts
// a row whose value is the greatest so far plus 1. read() → [row, …] returns all rows,
// sorted by timestamp. A row is [value, timestamp, node, process, table], in which the last
// three are optional, or Jepsen's {"val", "sts", "node", "process", "tb"}.
//
// The checker judges the last successful read and those of the final phase. It reports
//
//	revived          a row is there, although its add failed
//	lost             a row is missing, although its add had succeeded
//	duplicate        two rows have the same value
//	off-order-ts     the rows are not sorted by timestamp
//	off-order-value  a row has a later timestamp than another, but a smaller value
//
// Unlike in Jepsen, rows with equal timestamps may come in any order. Result.Stats counts the rows that
// are out of order for each of the four values of Order.
func Monotonic(o MonotonicOptions) checker.Checker {
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		order := cmp.Or(o.Order, scopes[global])
		m := monotonic{check: begin(ctx, declareMonotonic(), h), scope: slices.Index(scopes[:], order)}
		if err := option.OneOf("order", order, scopes[:]); err != nil {
			return m.Unknown(err)
		}
		if err := m.objects(m.judge, "add", "read"); err != nil {
			return m.Unknown(err)
		}
		reorders := map[string]int{}
		for scope, name := range scopes {
			reorders[name] = m.reorders[scope]
		}
		m.Stats["acknowledged"], m.Stats["rows"], m.Stats["reorders"] = m.acknowledged, m.rows, reorders
		if m.scope != global {
			m.Skipped("the order of rows that differ in their " + order)
		}
		if m.Vacuous(m.neverRead); m.neverRead == "" && !m.compared {
			m.Vacuous("no final read returned two rows")
		}
		return m.Result()
	})
}

func declareMonotonic() checker.Declaration {
	return checker.Declaration{
		Name:    "monotonic",
		Doc:     "values increase with the database's timestamps: add → [value, timestamp, node, process], read → all rows by timestamp",
		Kinds:   kinds.Names("monotonic"),
		Looks:   "the rows of the last read and the final reads: their order, and against all adds",
		New:     checker.Bind(Monotonic),
		Options: map[string]string{"order": "among which rows values must increase: global (default), process, node or table"},
		Example: "--option order=process",
	}
}

type monotonic struct {
	*check
	scope              int
	acknowledged, rows int
	reorders           [len(scopes)]int
	compared           bool   // a read had two rows
	neverRead          string // says which object was never read
}

// adds has the adds of one object.
type adds struct {
	acked    []ack          // by value, then by completion
	failed   map[rowID]int  // completions of the adds that failed
	possible map[int64]bool // values of the adds of unknown outcome
	unnamed  bool           // an add of unknown outcome does not say its row
}

// ack is the completion of a successful add.
type ack struct {
	value int64
	at    int
}

// rowID stands for the rows with a value and a timestamp, or with any if time is empty.
type rowID struct {
	value int64
	time  string
}

func (m *monotonic) judge(calls []histories.Span) error {
	a := adds{failed: map[rowID]int{}, possible: map[int64]bool{}}
	var reads []histories.Span
	last := none
	for _, s := range calls {
		if err := m.interrupted(); err != nil {
			return err
		}
		if m.h.F(s.Begin) == "read" {
			if s.Outcome == histories.OK {
				reads, last = append(reads, s), max(last, s.End)
			}
			continue
		}
		op := witness.Op(s)
		r, named := parseRow(m.h.Value(op), 0)
		if !named {
			r, named = parseRow(m.h.Value(s.Begin), 0)
		}
		switch {
		case s.Outcome == histories.OK && !named:
			return m.malformed(op, rowForm)
		case s.Outcome == histories.OK:
			a.acked = append(a.acked, ack{r.value, op})
		case s.Outcome == histories.Info && named:
			a.possible[r.value] = true
		case s.Outcome == histories.Info:
			a.unnamed = true
		case named:
			a.failed[rowID{r.value, ""}], a.failed[rowID{r.value, string(r.time)}] = op, op
		}
	}
	m.acknowledged += len(a.acked)
	if last == none && len(a.acked) > 0 {
		m.neverRead = cmp.Or(m.neverRead, display.Object(m.Key)+"no read succeeded")
	}
	slices.SortFunc(a.acked, func(a, b ack) int { return cmp.Or(cmp.Compare(a.value, b.value), cmp.Compare(a.at, b.at)) })
	for _, s := range reads {
		if s.End == last || m.h.Final(s.End) {
			if err := cmp.Or(m.ctx.Err(), m.read(s, a)); err != nil {
				return err
			}
		}
	}
	return nil
}

func (m *monotonic) read(s histories.Span, a adds) error {
	rows := make([]row, 0, min(len(a.acked), len(m.h.Value(s.End))/len("[1,1],")))
	wellFormed := true
	err := m.elements(s.End, func(text []byte) {
		r, ok := parseRow(text, len(rows))
		rows, wellFormed = append(rows, r), wellFormed && ok
	})
	switch {
	case err != nil || !wellFormed:
		return m.malformed(s.End, "a list of rows "+rowForm)
	case m.scope != global && slices.ContainsFunc(rows, func(r row) bool { return r.in[m.scope] == nil }):
		return m.malformed(s.End, "the "+scopes[m.scope]+" in each row, or another order")
	}
	m.rows += len(rows)
	m.compared = m.compared || len(rows) > 1
	m.order(s.End, rows)
	slices.SortFunc(rows, byValue)
	m.content(s, rows, a)
	return nil
}

// only returns the Detail that keeps the given rows of a read.
func (m *monotonic) only(rows ...row) witness.Detail {
	return func(a *checker.Anomaly) {
		kept := map[int]bool{}
		for _, r := range rows {
			kept[r.at] = true
		}
		m.Keep(func(at int, _ []byte) bool { return kept[at] })(a)
	}
}

// order judges the order of the rows that op returned. It reorders them.
func (m *monotonic) order(op int, rows []row) {
	for i := 1; i < len(rows); i++ {
		if a, b := rows[i-1], rows[i]; jsontext.CompareNumbers(a.time, b.time) > 0 {
			m.Reportf("off-order-ts", []int{op}, m.only(a, b), "op %d returned the timestamp %s before %s", op, a.time, b.time)
		}
	}
	// A read may return rows with equal timestamps in any order.
	slices.SortFunc(rows, func(a, b row) int { return cmp.Or(jsontext.CompareNumbers(a.time, b.time), byValue(a, b)) })
	for scope := range scopes {
		previous := map[string]*int{}
		for i, b := range rows {
			if scope != global && b.in[scope] == nil {
				continue
			}
			before := previous[string(b.in[scope])]
			if before == nil {
				before = new(int)
				previous[string(b.in[scope])] = before
			} else if a := rows[*before]; a.value > b.value {
				if m.reorders[scope]++; scope == m.scope {
					m.Reportf("off-order-value", []int{op}, m.only(a, b), "op %d read the value %d at timestamp %s, but the smaller value %d at the later timestamp %s", op, a.value, a.time, b.value, b.time)
				}
			}
			*before = i
		}
	}
}

// content judges the rows of a read, which are sorted by value, against the adds.
func (m *monotonic) content(s histories.Span, rows []row, a adds) {
	op := s.End
	for acked := a.acked; len(rows) > 0 || len(acked) > 0; {
		var value int64
		if len(acked) == 0 || len(rows) > 0 && rows[0].value < acked[0].value {
			value = rows[0].value
		} else {
			value = acked[0].value
		}
		there, added := take(&rows, func(r row) bool { return r.value == value }), take(&acked, func(a ack) bool { return a.value == value })
		if len(there) > 1 {
			m.Reportf("duplicate", []int{op}, m.only(there[:2]...), "op %d read two rows with the value %d", op, value)
		}
		if n := len(there); n < len(added) && added[n].at < s.Begin {
			ops := []int{op}
			for _, r := range added[:n+1] {
				ops = append(ops, r.at)
			}
			m.Reportf("lost", sorted(ops), m.only(there...).With(fact.Missing.Is(fact.Text(strconv.FormatInt(value, 10)))),
				"op %d added a row with the value %d, but op %d did not return it", added[n].at, value, op)
		}
		if len(added) > 0 || a.possible[value] {
			continue
		}
		// Initial rows have the least values, and a short history may be an excerpt.
		if !a.unnamed && len(a.acked) >= spread.Enough && value > a.acked[0].value {
			spread.Invented(op, strconv.AppendInt(nil, value, 10)).Report(m)
		}
		for _, r := range there {
			// The add after one that failed chooses the same value. If it may be an add that does
			// not say its row, only the timestamp tells them apart.
			id := rowID{value: value}
			if a.unnamed {
				id.time = string(r.time)
			}
			if failed, revived := a.failed[id]; revived {
				m.Reportf("revived", []int{failed, op}, m.only(r).With(fact.Revived.Is(fact.Text(strconv.FormatInt(value, 10)))),
					"op %d read the value %d, but its add failed (op %d)", op, value, failed)
				break
			}
		}
	}
}
