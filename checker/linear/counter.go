package linear

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/spread"
	"github.com/torture-harness/torture/checker/internal/totals"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// Counter returns the model of a number, initially 0: add(n) and read() → n. It has 64
// bits and wraps around on overflow. A read of null counts as 0.
//
// An add may complete with the total after it or before it, alone or as [n, total]. The
// verdict is Unknown if the meaning of these results is in doubt.
func Counter() Model[int64, ObjectCall] { return counterFrom(0) }

func declareCounter() NamedModel {
	return NamedModel{Name: "counter", Doc: "add n, read → n", Example: "--option init=10", checker: counterByName}
}

// counterByName creates the checker for a counter.
func counterByName(o Options, r RegisterOptions) (checker.Checker, error) {
	m, err := configured(Counter(), r)
	if err != nil {
		return nil, err
	}
	return withExcerpts(Linearizable(m, o), lowerReads(m.Init)), nil
}

// lowerReads returns a function for withExcerpts. If the proof that a read missed adds lists
// only one of them, the function lowers the reads as if there were no others.
func lowerReads(init int64) func(histories.History, checker.Anomaly, []histories.Op) bool {
	return func(h histories.History, a checker.Anomaly, ops []histories.Op) (edited bool) {
		others := slices.DeleteFunc(slices.Clone(a.Ops), func(i int) bool { return h.F(i) == "read" })
		if _, tooLow := fact.CounterMin.In(a.Facts); len(others) != 1 || !tooLow {
			return false
		}
		low, _ := jsontext.Integer([]byte(jsontext.Text(h.At(a.Ops[0]).Value)))
		for i, op := range ops {
			if n, _ := jsontext.Integer([]byte(jsontext.Text(op.Value))); op.F == "read" && op.Type == histories.OK {
				lowered := init + min(max(n-low, 0), 1)
				ops[i].Value, edited = strconv.AppendInt(nil, lowered, 10), edited || lowered != n
			}
		}
		return edited
	}
}

// counterFrom returns the model of a counter with an initial value.
func counterFrom(init int64) Model[int64, ObjectCall] {
	decode := decodeObject("counter", "add", "read")
	return Model[int64, ObjectCall]{
		Name: "counter",
		Init: init,
		Decode: func(c histories.Call) (ObjectCall, error) {
			o, err := decode(c)
			if err != nil {
				return o, err
			}
			raw, ok := []byte(o.arg), true
			if o.f == "read" {
				o.result = zeroIfNull(o.result)
				raw = []byte(o.result)
			}
			if o.number, ok = jsontext.Integer(raw); !ok && !(o.f == "read" && o.unknown) {
				return o, fmt.Errorf("op %d (%s): value %s: want a whole number of 64 bits", c.Invoke.Index, o.f, raw)
			}
			return o, nil
		},
		Step: func(n int64, c ObjectCall) (int64, bool) {
			if c.f == "add" {
				return n + c.number, c.meaning == 0 || c.meaning.Allows(n, c.number, c.total)
			}
			return n, n == c.number
		},
		readings: readTotals,
		queries:  spread.Reads("read"),
		Reads:    func(c ObjectCall) bool { return c.f == "read" },
		Describe: ObjectCall.String,
		guessInit: func(part []span[ObjectCall]) json.RawMessage {
			for _, s := range part {
				if s.call.f == "read" {
					return json.RawMessage(s.call.result)
				}
			}
			return nil
		},
		withInit: func(raw json.RawMessage) (Model[int64, ObjectCall], error) {
			n, ok := jsontext.Integer(raw)
			if !ok {
				return counterFrom(init), fmt.Errorf("init %s: want a whole number", raw)
			}
			return counterFrom(n), nil
		},
		values: &values[ObjectCall]{ // for naming a failed add if a read is too high
			inFast: true,
			finds:  func(to []string, _ ObjectCall) []string { return to },
			writes: func(to []string, c ObjectCall) []string { return append(to, c.arg) },
		},
		fast: func(part []span[ObjectCall]) (decision, bool) { return decideCounter(part, init) },
		evident: tally{init: init, of: func(c ObjectCall) (by, found int64, finds bool) {
			if c.f == "read" {
				return 0, c.number, true
			}
			if c.meaning == totals.After {
				return c.number, c.total - c.number, true
			}
			return c.number, c.total, c.meaning == totals.Before
		}}.outOfRange,
	}
}

// readTotals returns the readings of the counter m: one for each meaning that the results of the adds in h may have.
func readTotals(m Model[int64, ObjectCall], h histories.History) (all []Model[int64, ObjectCall]) {
	if m.Part != nil { // the bounds of totals are those of keys
		return append(all, m)
	}
	results := totals.Read(h, func(int) int64 { return m.Init })
	under := func(meaning totals.Meaning) Model[int64, ObjectCall] {
		reading := m
		reading.note = func(f *checker.Findings) { results.Note(f, meaning == totals.Either) }
		if meaning != 0 {
			reading.queries = m.queries.Telling(spread.Succeeded)
		}
		reading.Decode = func(c histories.Call) (ObjectCall, error) {
			o, err := m.Decode(c)
			if total, ok := totals.Number(o.number, c.Complete.Value); ok && o.f == "add" && c.Complete.Type == histories.OK {
				o.total, o.meaning = total, meaning
			}
			return o, err
		}
		return reading
	}
	for _, meaning := range []totals.Meaning{totals.After, totals.Before} {
		if results.Meaning == totals.Either && results.AllFit(meaning) {
			all = append(all, under(meaning))
		}
	}
	return append(all, under(results.Meaning))
}

// zeroIfNull returns the number that a counter answered. Many stores create a counter with its
// first add, and answer null before that.
func zeroIfNull(result string) string {
	if result == "null" {
		return "0"
	}
	return result
}

// decideCounter decides a counter in O(n log n) time if each add is of 1, and returns no total. With other amounts
// the problem contains subset sum.
func decideCounter(part []span[ObjectCall], init int64) (d decision, fits bool) {
	g := gauge{top: math.MaxInt64, moves: make([]gaugeCall, len(part))}
	for i := range part {
		switch s := &part[i]; {
		case s.call.f == "read":
			g.moves[i] = gaugeCall{begin: s.begin, end: s.end, observes: true, level: s.call.number - init}
		case s.call.number == 1 && s.call.meaning == 0:
			g.moves[i] = gaugeCall{begin: s.begin, end: s.end, by: +1}
		default:
			return d, false
		}
	}
	s := g.run()
	if s.stuck == noCall {
		return decision{order: s.order}, true
	}
	read := part[s.stuck]
	why := fmt.Sprintf("%s read %d, but ", caller(read), read.call.number)
	switch level := g.moves[s.stuck].level; {
	case level < 0:
		return violation(fmt.Sprintf("%sthe counter began at %d and only grew", why, init), s.stuck), true
	case level > s.level:
		calls := []int{s.stuck}
		if len(s.shifts) <= proofCallsMax {
			calls = append(calls, shifted(s.shifts)...)
		}
		d = violation(fmt.Sprintf("%sonly %s of 1 can have taken effect by then, and nobody raised the counter above %d", why, plural.Count(len(s.shifts), "add"), init+s.level), calls...)
		d.found.missing = "1"
		return d, true
	}
	return readTooLow(part, g, s, why, init), true
}

// readTooLow returns the violation that the stuck read missed adds. The proof is an earlier
// read, or the initial value, and the adds that lie between that and the stuck read.
func readTooLow(part []span[ObjectCall], g gauge, s sweep, why string, init int64) decision {
	read := g.moves[s.stuck]
	adds := sortedBy(len(part), func(i int) (int, bool) { return -part[i].begin, g.moves[i].by != 0 && part[i].end < read.begin })
	reads := sortedBy(len(part), func(i int) (int, bool) { return -part[i].end, g.moves[i].observes && part[i].end < read.begin })
	earlier, seen, between := noCall, int64(0), len(adds)
	n := 0
	for _, r := range reads {
		for n < len(adds) && part[adds[n]].begin > part[r].end {
			n++
		}
		if level := g.moves[r].level; level+int64(n) > read.level {
			if earlier, seen, between = int(r), level, n; seen > read.level {
				between = 0
			}
			break
		}
	}
	least := init + seen + int64(between)
	why += fmt.Sprintf("the counter was at least %d before that read began: ", least)
	switch {
	case earlier == noCall:
		why += plural.Count(between, "add") + " of 1 had completed"
	case between == 0:
		why += fmt.Sprintf("%s had read that", caller(part[earlier]))
	default:
		why += fmt.Sprintf("%s had read %d, and then %s of 1 had begun and completed", caller(part[earlier]), init+seen, plural.Count(between, "add"))
	}
	calls := shifted(s.shifts[:seen]) // the adds that the earlier read saw
	for _, i := range slices.Backward(adds[:min(int64(between), max(0, read.level+1-seen))]) {
		calls = append(calls, int(i))
	}
	var support []int
	if n := len(calls); n > proofCallsMax {
		support, calls = calls[:n-1], calls[n-1:]
	}
	d := violation(why, append([]int{s.stuck, earlier}, calls...)...)
	d.found.support = support
	d.found.facts.Add(fact.CounterMin.Is(least))
	return d
}
