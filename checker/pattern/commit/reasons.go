package commit

import (
	"slices"
	"time"

	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// checkExpired reports transactions that fail with the error Options.Expired before the time
// Options.Patience has passed on the clients' clock.
func (c *check) checkExpired() {
	if c.Expired == "" {
		return
	}
	var state *timeline.Contact
	for call := range c.h.Spans() {
		if call.Outcome != histories.Fail || c.h.Error(call.End) != c.Expired {
			continue
		}
		took, asked := (c.h.Time(call.End) - c.h.Time(call.Begin)).Duration(), slices.Index(c.nodes.Names, c.h.Node(call.Begin))
		if asked < 0 || took >= c.Patience-c.Patience/100 { // clocks are not exact
			continue
		}
		if state == nil {
			state = c.line.Contact(c.nodes.Names)
		}
		// An explored run has no real times, and counts as rough.
		untimed := func(s timeline.State) bool { return s.Drifts[asked] || s.Rough }
		if !slices.ContainsFunc(state.States[state.During(call.Begin):state.During(call.End)+1], untimed) {
			c.Addf("misclassified", []int{call.End}, "%s gave up a transaction in op %d with the error %q after %v, but must wait for %v",
				c.nodes.Names[asked], call.End, c.Expired, took.Round(time.Microsecond), c.Patience)
		}
	}
}

// checkOverdrawn reports transfers that fail with the error Options.Overdrawn although the payer
// had enough. The payer certainly had all that was paid in before the transfer began, less all
// that can have been paid out before it ended.
func (c *check) checkOverdrawn() {
	if c.Overdrawn == "" {
		return
	}
	paidIn, paidOut := map[string]int64{}, map[string]int64{}
	had := map[int]int64{} // by invocation: what had been paid in to the payer
	for i := range c.h.Len() {
		if c.h.F(i) != "transfer" || !c.h.Process(i).Client() || c.h.Pair(i) < 0 && c.h.Type(i) != histories.Invoke {
			continue
		}
		begin := i
		if c.h.Type(i) != histories.Invoke {
			begin = c.h.Pair(i)
		}
		value := c.h.Value(begin)
		payer, payee := string(jsontext.Field(value, "from")), string(jsontext.Field(value, "to"))
		amount, _ := records.Optional(c.Findings, begin, "amount", jsontext.Field(value, "amount"))
		switch end := c.h.Pair(i); c.h.Type(i) {
		case histories.Invoke:
			if end < 0 || c.h.Type(end) != histories.Fail {
				paidOut[payer] += amount
			} else {
				had[i] = paidIn[payer]
			}
		case histories.OK:
			paidIn[payee] += amount
		case histories.Fail:
			if least := c.Opening + had[begin] - paidOut[payer]; c.h.Error(i) == c.Overdrawn && least >= amount {
				c.Addf("misclassified", []int{i}, "%s refused a transfer of %d in op %d with the error %q, although account %s had %d or more",
					c.h.Node(begin), amount, i, c.Overdrawn, payer, least)
			}
		}
	}
}
