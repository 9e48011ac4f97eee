package linear

import (
	"cmp"
	"slices"
)

// unseen is a value of a register that no call finds. It is not JSON.
const unseen = "(another value)"

// reduceRegister simplifies the search of a register's calls. Most rules shorten the time in
// which an optional update matters, so that few of them are open at once.
//
//   - If a value has one writer, that takes effect before the first call ends that finds the value.
//     The value then stays until the last such call begins. If one of them is a cas, that ends it.
//   - A read takes effect after some writer of its value began.
//   - A value that no call finds only makes a cas fail. It is like any other such value, once all
//     failed cas that expected it have ended.
//   - An optional update of such a value helps only while a failed cas needs the old value gone.
func reduceRegister(p *plan[string, RegisterCall], initial string) {
	calls := p.calls
	x := indexCalls(len(calls), func(i int) *RegisterCall { return &calls[i].call }, initial)
	missed := slices.Repeat([]int{-1}, len(x.writers))     // for each value: the last end of a failed cas that expected it
	written := slices.Repeat([]int{never}, len(x.writers)) // and the first begin of an update that wrote it
	written[0] = -1
	anyMissed := false
	var finders []int32
	for i := range calls {
		switch c := &calls[i]; {
		case c.call.kind == registerMismatch:
			missed[x.found[i]], anyMissed = max(missed[x.found[i]], c.end), true
		case c.call.kind != registerWrite && !c.optional:
			finders = append(finders, int32(i))
		}
		if !calls[i].call.reads() {
			written[x.wrote[i]] = min(written[x.wrote[i]], calls[i].begin)
		}
	}
	for _, i := range finders {
		if c := &calls[i]; c.call.kind == registerRead && written[x.found[i]] < c.end {
			c.begin = max(c.begin, written[x.found[i]])
		}
	}
	p.needed = limitWriters(calls, x, finders)
	wanted := wantedValues(calls, x, finders)
	p.blank, p.calls = RegisterCall{kind: registerWrite, val: unseen}, calls[:0]
	for i, c := range calls {
		if v := x.wrote[i]; !c.call.reads() && !wanted[v] {
			switch {
			case !c.optional:
			case c.call.kind == registerCAS:
				c.end = min(c.end, missed[x.found[i]])
			case !anyMissed:
				continue
			case c.end == never && missed[v] >= c.begin:
				c.end, c.fades = missed[v], true
			}
			if missed[v] < max(c.begin, 0) {
				c.call.val = unseen
			}
		}
		if c.end >= c.begin {
			p.calls = append(p.calls, c)
		}
	}
}

// limitWriters lets an optional update end with the first call that needs it. finders are the
// calls that certainly found a value. The result is plan.needed.
func limitWriters(calls []entry[RegisterCall], x registerIndex, finders []int32) map[string]need {
	slices.SortStableFunc(finders, func(a, b int32) int { return cmp.Compare(calls[a].end, calls[b].end) })
	needs := make([]need, len(x.writers))
	certain := make([]bool, len(calls))
	for _, i := range finders {
		for end := calls[i].end; x.writers[x.found[i]] == 1; {
			v := x.found[i]
			needs[v].until = max(needs[v].until, calls[i].begin)
			if calls[i].call.kind == registerCAS {
				needs[v].by = calls[i].index + 1
			}
			if i = x.writer[v]; i == origin || !calls[i].optional || certain[i] {
				break
			}
			certain[i], calls[i].end = true, min(calls[i].end, end)
			if calls[i].call.kind != registerCAS {
				break
			}
		}
	}
	var needed map[string]need
	for i := range calls {
		if v, finds := calls[i].call.finds(); finds && needs[x.found[i]] != (need{}) {
			if needed == nil {
				needed = map[string]need{}
			}
			needed[v], needs[x.found[i]] = needs[x.found[i]], need{}
		}
	}
	return needed
}

// wantedValues reports for each value whether one of finders found it, or whether optional cas
// lead from it to such a value.
func wantedValues(calls []entry[RegisterCall], x registerIndex, finders []int32) []bool {
	before := map[int32][]int32{}
	for i, c := range calls {
		if c.optional && c.call.kind == registerCAS {
			before[x.wrote[i]] = append(before[x.wrote[i]], x.found[i])
		}
	}
	wanted := make([]bool, len(x.writers))
	var todo []int32
	for _, i := range finders {
		todo = append(todo, x.found[i])
	}
	for len(todo) > 0 {
		v := todo[len(todo)-1]
		if todo = todo[:len(todo)-1]; !wanted[v] {
			wanted[v], todo = true, append(todo, before[v]...)
		}
	}
	return wanted
}
