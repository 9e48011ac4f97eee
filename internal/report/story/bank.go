package story

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/checker/kinds"
)

const transfersMax = 6 // transfers that are listed below a wrong sum

// balances returns the accounts that the read i has returned, and their sum.
func (c *cluster) balances(i int) (accounts map[string]int64, sum int64) {
	raw := decode[map[string]json.RawMessage](c.h.Value(i))
	if raw == nil {
		raw = map[string]json.RawMessage{}
		for n, amount := range parts(c.h.Value(i)) {
			raw[strconv.Itoa(n)] = amount
		}
	}
	accounts = map[string]int64{}
	for account, amount := range raw {
		accounts[account] = whole(amount)
		sum += accounts[account]
	}
	return accounts, sum
}

// whole returns a whole number in any spelling that the checker accepts, such as 50.0, or else 0.
func whole(number json.RawMessage) int64 {
	n, _ := jsontext.Integer(number)
	return n
}

// wrongSum tells the sum of a read, and how its balances have changed since the last read with the expected total.
func wrongSum(s *scene) []string {
	total, ok := fact.Total.In(s.Facts)
	if !ok || !s.onlyClients() {
		return nil
	}
	got, sum := s.balances(s.last)
	// Without a declared total, the first read has set it, and either read may be the wrong one.
	standard := "the declared total is"
	if len(s.ops) > 1 {
		standard = "the first read, " + s.at(s.ops[0]) + ", had"
	}
	told := []string{capital(fmt.Sprintf("%s answered “read” %s with balances that sum to %d, but %s %d", s.actor(s.last), s.at(s.last), sum, standard, total))}
	right := s.lastRightRead(total)
	if right < 0 {
		return told
	}
	before, _ := s.balances(right)
	var changes []string
	for _, account := range sorted(slices.Collect(maps.Keys(got))) {
		if got[account] != before[account] {
			changes = append(changes, fmt.Sprintf("%s went from %d to %d", clip(account, 30), before[account], got[account]))
		}
	}
	if changes == nil { // an account is missing
		return told
	}
	s.first = min(s.first, s.begin(right))
	return append(told, fmt.Sprintf("Since the last read of %d, %s %s, account %s", total, s.party(right, "on"), s.at(right), list(changes)))
}

// lastRightRead returns the op of the last read with that total that ended before the anomaly's read began, or -1.
func (s *scene) lastRightRead(total int64) int {
	for i := s.begin(s.last) - 1; i >= 0; i-- {
		if s.reads(i) && s.h.KeyID(i) == s.h.KeyID(s.last) {
			if _, sum := s.balances(i); sum == total {
				return i
			}
		}
	}
	return -1
}

// transfers returns a sentence that lists the transfers which may have taken effect between the last right read and a
// wrong sum. Those of exactly the missing amount are preferred. It returns nil for another anomaly.
func (s *scene) transfers() []Sentence {
	total, ok := fact.Total.In(s.Facts)
	if !ok || !s.onlyClients() || s.traits().Story != kinds.WrongSum {
		return nil
	}
	_, sum := s.balances(s.last)
	since := s.lastRightRead(total)
	if since >= 0 {
		since = s.begin(since)
	}
	var matching, others []histories.Span
	for c := range s.h.Spans() {
		// A transfer of unknown outcome may take effect at any later time.
		overlaps := c.Begin < s.last && (c.End > since || c.Outcome == histories.Info)
		if !overlaps || s.h.F(c.Begin) != "transfer" || s.h.KeyID(c.Begin) != s.h.KeyID(s.last) {
			continue
		}
		if amount := whole(decode[struct{ Amount json.RawMessage }](s.h.Value(c.Begin)).Amount); amount == max(sum-total, total-sum) {
			matching = append(matching, c)
		} else if c.Outcome != histories.Fail {
			others = append(others, c)
		}
	}
	all := slices.Concat(others, matching)
	shown := all[max(0, len(all)-transfersMax):]
	slices.SortFunc(shown, func(a, b histories.Span) int { return a.Begin - b.Begin })
	var steps []Step
	for _, c := range shown {
		i := c.End
		if i == histories.Never {
			i = c.Begin
		}
		text := s.actor(i) + " " + s.answer(i)
		if slices.Contains(matching, c) {
			text += fmt.Sprintf(": the sums differ by exactly %d", max(sum-total, total-sum))
		}
		steps = append(steps, Step{Time: s.time(i), Text: text})
	}
	if more := len(all) - len(shown); more > 0 {
		steps = append(steps, Step{Text: "and " + plural.Count(more, "other transfer")})
	}
	if steps == nil {
		return nil
	}
	return []Sentence{{Text: "The transfers that the read may reflect in part:", Steps: steps}}
}

// transferWords returns the words for the argument of a transfer, such as "5 from 1 to 2", or "".
func transferWords(argument json.RawMessage) string {
	t := decode[struct{ From, To, Amount json.RawMessage }](argument)
	if null(t.From) || null(t.To) || null(t.Amount) {
		return ""
	}
	account := func(name json.RawMessage) string { return clip(string(bytes.Trim(name, `"`)), 30) }
	return strings.Join([]string{value(t.Amount), "from", account(t.From), "to", account(t.To)}, " ")
}
