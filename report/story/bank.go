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
	"github.com/torture-harness/torture/internal/fact"
	"github.com/torture-harness/torture/internal/plural"
)

const transfersMax = 6 // transfers that are listed below a wrong sum

// balances returns the accounts that the read i has returned, and their sum.
func (c *cluster) balances(i int) (accounts map[string]int64, sum int64) {
	if accounts = decode[map[string]int64](c.h.Value(i)); accounts == nil {
		accounts = map[string]int64{}
		for n, amount := range decode[[]int64](c.h.Value(i)) {
			accounts[strconv.Itoa(n)] = amount
		}
	}
	for _, amount := range accounts {
		sum += amount
	}
	return accounts, sum
}

// wrongSum tells by how much the balances of a read are off, and the last right read before it.
func wrongSum(s *scene) []string {
	total, ok := fact.Total.In(s.Facts)
	if !ok || !s.onlyClients() {
		return nil
	}
	got, sum := s.balances(s.last)
	off := fmt.Sprintf("%d too little", total-sum)
	if sum > total {
		off = fmt.Sprintf("%d too much", sum-total)
	}
	told := []string{capital(fmt.Sprintf("%s answered “read” %s with balances that sum to %d instead of %d, which is %s", s.actor(s.last), s.at(s.last), sum, total, off))}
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
	return append(told, fmt.Sprintf("Since the last right read, %s %s, account %s", s.party(right, "on"), s.at(right), list(changes)))
}

// lastRightRead returns the op of the last read of the anomaly's bank before its own that has the right total, or -1.
func (s *scene) lastRightRead(total int64) int {
	for i := s.last - 1; i >= 0; i-- {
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
	if !ok || !s.onlyClients() || s.Kind != "wrong-total" {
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
		if amount := decode[struct{ Amount int64 }](s.h.Value(c.Begin)).Amount; amount == max(sum-total, total-sum) {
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
			text += ": exactly the difference"
		}
		steps = append(steps, Step{s.time(i), text})
	}
	if more := len(all) - len(shown); more > 0 {
		steps = append(steps, Step{Text: "and " + plural.Count(more, "other transfer")})
	}
	if steps == nil {
		return nil
	}
	return []Sentence{{"The transfers that the read may reflect in part:", steps}}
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
