package idempotency

import (
	"cmp"
	"maps"
	"slices"

	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// A statement is a client's read of all balances.
type statement struct {
	histories.Span
	entries int // length of the ledger then, or -1
	balance map[string]int64
}

// statement reads the answer to an operation balances.
func (c *history) statement(read histories.Span) (s statement, err error) {
	i := read.End
	s, valid := statement{Span: read, entries: -1, balance: map[string]int64{}}, true
	jsontext.Members(c.h.Value(i), func(name, value []byte) bool {
		n, ok := jsontext.Integer(value)
		valid, s.balance[string(name)] = valid && ok, n
		return true
	})
	if !valid || len(s.balance) == 0 {
		return s, records.Missing(c.h.At(i), "want an object with the balance of each account")
	}
	if n, ok := records.Optional(c.Findings, i, "entries", c.h.Ext(i, "entries")); ok && n >= 0 {
		s.entries = int(n)
	}
	return s, nil
}

// balances judges the reads of all balances. If a read says how many transfers it reflects, it
// must agree with these. The result agree reports whether all do.
func (c *history) balances() (agree bool, err error) {
	var all []statement
	for _, s := range c.money {
		one, err := c.statement(s)
		if err != nil {
			return false, err
		}
		c.sums(one)
		all = append(all, one)
	}
	if len(c.reads) == 0 {
		return true, nil
	}
	c.stale(all)
	if !c.o.knowsOpening() {
		return true, nil
	}
	longest := c.longestLedger()
	slices.SortStableFunc(all, func(a, b statement) int { return cmp.Compare(a.entries, b.entries) })
	moved, n := map[string]int64{}, 0
	for _, s := range all {
		if s.entries < 0 || s.entries > len(longest.entries) {
			continue
		}
		for ; n < s.entries; n++ {
			e := longest.entries[n]
			amount, _ := records.Optional(c.Findings, longest.End, "amount", e.amount)
			moved[display.Name(string(e.from))] -= amount
			moved[display.Name(string(e.to))] += amount
		}
		for _, name := range slices.Sorted(maps.Keys(s.balance)) {
			if want := c.o.Opening + moved[name]; s.balance[name] != want {
				c.Addf("balance-mismatch", []int{s.End, longest.End}, "the balance of %s in op %d is %d, but the first %d transfers of the ledger in op %d make it %d", name, s.End, s.balance[name], n, longest.End, want)
				return false, nil // later reads would differ for the same reason
			}
		}
	}
	return true, nil
}

// longestLedger returns the first of the longest reads of the ledger.
func (c *history) longestLedger() ledger {
	return slices.MaxFunc(c.reads, func(a, b ledger) int { return cmp.Compare(len(a.entries), len(b.entries)) })
}

// stale reports a read of all balances that lacks a transfer which a client knew to have succeeded
// before the read began.
func (c *history) stale(all []statement) {
	longest := c.longestLedger()
	position := map[[2]string]int{} // from 1 on, of each ID and of the first effect of each key
	for i, e := range longest.entries {
		for _, what := range [][2]string{{"id", e.id}, {"key", e.key}} {
			if position[what] == 0 {
				position[what] = i + 1
			}
		}
	}
	type confirmed struct{ op, position int }
	var known []confirmed
	for _, k := range c.order {
		for _, r := range k.requests {
			at := position[[2]string{"key", k.name}]
			if n := position[[2]string{"id", r.id}]; r.id != "" && n > 0 {
				at = n
			}
			if r.Outcome == histories.OK && at > 0 {
				known = append(known, confirmed{r.End, at})
			}
		}
	}
	slices.SortFunc(known, func(a, b confirmed) int { return a.op - b.op })
	slices.SortStableFunc(all, func(a, b statement) int { return a.Begin - b.Begin })
	last, i := confirmed{}, 0
	for _, s := range all {
		for ; i < len(known) && known[i].op < s.Begin; i++ {
			if known[i].position > last.position {
				last = known[i]
			}
		}
		if s.entries >= 0 && s.entries < last.position {
			e := longest.entries[last.position-1]
			c.With(keyIs(e.key)).
				Addf("stale-read", slices.Compact([]int{last.op, s.Begin, s.End, longest.End}), "the balances in op %d reflect only the first transfers of the ledger in op %d, %d of them. They lack number %d, %s, which was confirmed in op %d, before the read began in op %d", s.End, longest.End, s.entries, last.position, display.Name(e.key), last.op, s.Begin)
		}
	}
}

// sums judges a read of all balances by itself.
func (c *history) sums(s statement) {
	sum := int64(0)
	for _, name := range slices.Sorted(maps.Keys(s.balance)) {
		n := s.balance[name]
		if sum += n; n < 0 {
			c.Addf("negative-balance", []int{s.End}, "the balance of %s in op %d is %d", name, s.End, n)
		}
	}
	if c.o.knowsInitial() && sum != c.o.Initial {
		c.Addf("money-not-conserved", []int{s.End}, "the sum of all balances in op %d is %d, but was %d at first", s.End, sum, c.o.Initial)
	}
}
