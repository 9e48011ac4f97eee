package idempotency

import (
	"slices"

	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// A movement changes the balance of an account.
type movement struct {
	op      int   // that records the effect
	balance int64 // afterwards
}

// refused judges requests that failed because the payer had too little. If it had enough all the
// time, the error is that of an earlier request.
func (c *history) refused() {
	if c.o.Overdrawn == "" || !c.o.knowsOpening() || len(c.reads) == 0 {
		return
	}
	moved, until := c.movements()
	for _, k := range c.order {
		for _, r := range k.requests {
			if r.Outcome != histories.Fail || r.err != c.o.Overdrawn || r.End > until {
				continue
			}
			value := c.h.Value(r.Begin)
			payer := display.Name(string(jsontext.Field(value, "from")))
			amount, ok := records.Optional(c.Findings, r.Begin, "amount", jsontext.Field(value, "amount"))
			if least := c.least(moved[payer], r.Begin, r.End); ok && least >= amount {
				c.With(keyIs(k.name)).With(fact.Funds.Is(fact.Balance{Account: payer, Amount: least})).
					Addf("cached-error", []int{r.Begin, r.End}, "%s: the request of op %d failed in op %d with the error of an earlier one, %q, although %s had %d or more all the time", display.Name(k.name), r.Begin, r.End, r.err, payer, least)
			}
		}
	}
}

// contended judges requests that failed because others had changed their accounts. A service that
// stores errors may repeat that of the key's first request.
func (c *history) contended() {
	if c.o.Contended == "" || len(c.reads) == 0 {
		return
	}
	moved, until := c.movements()
	for _, k := range c.order {
		for _, r := range k.requests {
			if r.Outcome != histories.Fail || r.err != c.o.Contended || r.End > until {
				continue
			}
			since := r.Begin
			if c.o.Repeats {
				since = k.requests[0].Begin
			}
			changed := func(member string) bool {
				all := moved[display.Name(string(jsontext.Field(c.h.Value(r.Begin), member)))]
				i, _ := slices.BinarySearchFunc(all, since, func(m movement, op int) int { return m.op - op })
				return i < len(all) && all[i].op < r.End
			}
			if !changed("from") && !changed("to") {
				c.With(keyIs(k.name)).
					Addf("misclassified", []int{r.Begin, r.End}, "%s: the request of op %d failed in op %d with the error %q, although no transfer changed its accounts meanwhile", display.Name(k.name), r.Begin, r.End, r.err)
			}
		}
	}
}

// movements returns how the balance of each account changed, and the op until which this is known.
// The ledger tells what was transferred, and records of effects tell when.
func (c *history) movements() (all map[string][]movement, until int) {
	type effect struct {
		op int
		entry
	}
	var effects []effect
	times := map[string]int{}
	longest := c.longestLedger()
	for _, l := range c.reads {
		if len(l.entries) == len(longest.entries) {
			until = max(until, l.Begin)
		}
	}
	for _, e := range longest.entries {
		k, n := c.keys[e.key], times[e.key]
		times[e.key]++
		if k == nil || n >= len(k.done) {
			return nil, -1 // nobody knows when it took effect
		}
		effects = append(effects, effect{k.done[n], e})
	}
	for _, k := range c.order {
		if n := times[k.name]; n < len(k.done) {
			until = min(until, k.done[n])
		}
	}
	slices.SortFunc(effects, func(a, b effect) int { return a.op - b.op })
	all, now := map[string][]movement{}, map[string]int64{}
	for _, e := range effects {
		amount, ok := records.Optional(c.Findings, e.op, "amount", e.amount)
		if !ok {
			return all, min(until, e.op)
		}
		for i, name := range []string{display.Name(string(e.from)), display.Name(string(e.to))} {
			now[name] += amount * int64(2*i-1)
			all[name] = append(all[name], movement{e.op, c.o.Opening + now[name]})
		}
	}
	return all, until
}

// least returns the lowest balance of an account between two ops.
func (c *history) least(moved []movement, from, to int) int64 {
	i, _ := slices.BinarySearchFunc(moved, from, func(m movement, op int) int { return m.op - op })
	least := c.o.Opening
	if i > 0 {
		least = moved[i-1].balance
	}
	for ; i < len(moved) && moved[i].op < to; i++ {
		least = min(least, moved[i].balance)
	}
	return least
}
