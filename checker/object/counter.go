package object

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/exact"
	"github.com/torture-harness/torture/checker/internal/spread"
	"github.com/torture-harness/torture/checker/internal/totals"
	"github.com/torture-harness/torture/checker/internal/witness"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/checker/reason"
	"github.com/torture-harness/torture/internal/histories/catchup"
)

// CounterOptions describes a counter and the promise about its reads.
type CounterOptions struct {
	Init int64 `json:"init"` // initial value
	// Initial is another name of Init.
	Initial int64 `json:"initial,omitempty"`
	// Strict means that no read may lack an add that succeeded before it. Without Strict,
	// this holds only for reads of the final phase. If the history has no such reads, it
	// holds for all, unless the history was cut short.
	Strict bool `json:"strict,omitempty"`
}

// Counter returns a checker of counters, one for each key, with the operations add(n) and
// read() → n. The n of an add may be negative. A read of null counts as 0, since many stores
// create a counter with its first add. The checker computes the least and the greatest value
// that a counter can have during each read. It reports
//
//	out-of-bounds     a read of a number outside these bounds
//	not-a-sum         a read of the final phase is within them, but not the sum of the adds that
//	                  succeeded before it and some of the others
//	impossible-total  an add returned a total outside the bounds
//
// An add may complete with the total after it or before it, alone or as [n, total]. Such totals
// are judged unless reads may lack adds. The verdict is Unknown if their meaning is in doubt.
// It is also Unknown if the adds of unknown outcome have too many sums to try.
//
// An add may take effect from its begin on. It must have taken effect when it has
// succeeded, and never does if it failed.
//
// If the history has reads of the final phase and Strict is not set, earlier reads may
// lack any adds. Their bounds are wider for that reason. So may a final read whose invocation
// has the field "overdue": false. The verdict is Unknown if such a read is the last at its node.
//
// Before the final phase, a number within the bounds is accepted, even if no subset of the
// adds amounts to it. The checker linearizable with the model counter reports such a number.
//
// Counter is Jepsen's checker of the same name, extended to negative numbers. With final
// reads, it is Maelstrom's checker of the eventual counters g-counter and pn-counter.
func Counter(o CounterOptions) checker.Checker { return counterFrom(o, nil, exact.Option{}) }

// namedCounterOptions are the options of the checker counter. Its init may be an object with a
// number for each key.
type namedCounterOptions struct {
	CounterOptions
	Init json.RawMessage `json:"init"`
	exact.Option
}

func counterByName(o namedCounterOptions) (checker.Checker, error) {
	var byKey map[string]int64
	if o.Init != nil && json.Unmarshal(o.Init, &o.CounterOptions.Init) != nil && json.Unmarshal(o.Init, &byKey) != nil {
		return nil, fmt.Errorf("option init: got %.80s, want a whole number, or an object with one for each key", o.Init)
	}
	return counterFrom(o.CounterOptions, byKey, o.Option), nil
}

// counterFrom is Counter with initial values for single keys, by their names.
func counterFrom(o CounterOptions, inits map[string]int64, exactness exact.Option) checker.Checker {
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		f := witness.Find(ctx, declareCounter(), h)
		if o.Init != 0 && o.Initial != 0 && o.Init != o.Initial {
			return f.Unknown(fmt.Errorf("init %d and initial %d: want one of them", o.Init, o.Initial))
		}
		o := CounterOptions{Init: cmp.Or(o.Init, o.Initial), Strict: o.Strict}
		for _, init := range append(slices.Sorted(maps.Values(inits)), o.Init) {
			if init < -sumMax || init > sumMax {
				return f.Unknown(fmt.Errorf("init %d: want a number between %d and %d", init, int64(-sumMax), int64(sumMax)))
			}
		}
		all := counters{Findings: f, h: h, tests: catchup.TestsIn(h, checker.EndingOf(h).From), init: o.Init, inits: inits, byKey: map[int]*counter{}, lagging: map[replica]int{}, work: sumsWork + sumsWorkPerOp*h.Len()}
		for i := range h.Len() {
			all.final = all.final || h.Final(i) && h.F(i) == "read"
		}
		if all.late = (all.final || h.Completeness().Incomplete()) && !o.Strict; all.late {
			f.Skipped("whether reads before the final ones lack adds (--option strict=true checks that)")
		}
		if all.late && all.tests != nil {
			f.Skipped("whether the reads after test requests lack adds (--option strict=true checks that)")
		}
		others := map[string]bool{}
		for i := range h.Len() {
			if i%4096 == 0 && ctx.Err() != nil {
				return f.Unknown(ctx.Err())
			}
			if !h.Process(i).Client() {
				continue
			}
			var err error
			switch name := h.F(i); name {
			case "add":
				err = all.add(i)
			case "read":
				err = all.read(i)
			default:
				others[name] = true
			}
			if err != nil {
				return f.Unknown(err)
			}
		}
		doubt := all.finish()
		all.judgeTotals()
		all.reportLagging()
		if len(others) > 0 {
			f.Skipped("operations other than add and read: " + strings.Join(slices.Sorted(maps.Keys(others)), ", "))
		}
		f.Stats["adds"], f.Stats["reads"], f.Stats["worst"] = all.adds, all.reads, all.worst
		if all.worst > 0 {
			f.Stats["worst-relative"] = all.worstShare
		}
		f.Vacuous(spread.Reads("read").Unserved(h))
		switch {
		case all.reads == 0:
			f.Vacuous("no read succeeded")
		case all.adds == 0:
			f.Vacuous("nothing was added")
		case !all.tested:
			f.Vacuous("no read had to reflect an add")
		}
		return exactness.Result(f, doubt)
	})
}

func declareCounter() checker.Declaration {
	return checker.Declaration{
		Name:  "counter",
		Doc:   "every read lies within the bounds that the adds allow: add n, read → n; one counter for each key",
		Kinds: kinds.Names("counter"),
		Looks: "whether each read of a counter lies within the bounds that the adds allow",
		New:   checker.BindChecked(counterByName),
		Options: map[string]string{
			"init":    "the initial value, or an object with one for each key",
			"exact":   exact.Doc,
			"initial": "another name of init, for one value",
			"strict":  "true if no read may lack adds, not even before the final reads",
		},
		Example: "--option init=10",
		Fields:  []string{catchup.Overdue},
	}
}

// counters judges all counters of a history.
type counters struct {
	*witness.Findings
	h           histories.History
	init        int64
	inits       map[string]int64 // initial values in the place of init, by the names of keys
	final       bool             // the history has reads of the final phase
	tests       catchup.Tests
	late        bool             // reads that are not final may lack adds
	byKey       map[int]*counter // counters by History.KeyID
	lagging     map[replica]int  // the provisional reads that lack adds, until a later read at their node is judged
	adds, reads int
	tested      bool    // a read that had to reflect an add was judged
	worst       uint64  // greatest distance of a read from its bounds
	worstShare  float64 // greatest such distance as a share of the bound, or of 1 if that is 0
	work        int     // steps that remain for the searches for sums
}

// A replica is a counter at one node.
type replica struct {
	key  int // History.KeyID
	node string
}

// reportLagging withholds the verdict if the reads at a node ended while its counter could still catch up.
func (s *counters) reportLagging() {
	if len(s.lagging) > 0 {
		read := slices.Min(slices.Collect(maps.Values(s.lagging)))
		s.Undecided(reason.Independent(s.Stats,
			fmt.Sprintf("op %d%s differs from the sum of the acknowledged adds%s", read, spread.At(s.h.Node(read)), catchup.Advice("--recovery"))))
	}
}

// finish judges the sums of the final reads, and says which sums were not judged. If the search for sums
// gives up, finish returns the reason.
func (s *counters) finish() (doubt string) {
	const subset = "whether a subset of the adds amounts to the number read"
	if !s.final {
		s.Skipped(subset)
		return ""
	}
	judged := false
	for _, key := range slices.Sorted(maps.Keys(s.byKey)) {
		c := s.byKey[key]
		if len(c.finals) == 0 {
			continue
		}
		judged = true
		if s.Key = display.Name(string(s.h.Key(c.finals[0].begin))); !s.judgeSums(c) {
			s.Skipped(subset)
			return "the adds of unknown outcome have too many sums to try. Add smaller numbers"
		}
	}
	if !judged {
		s.Skipped(subset)
		return ""
	}
	s.Looked("whether each final read is a possible sum of the adds")
	s.Skipped(subset + ", before the final reads")
	return ""
}

// judgeTotals reports the adds whose results are out of bounds.
func (s *counters) judgeTotals() {
	results := totals.Read(s.h, s.initOf)
	if s.late && results.Exist() {
		s.Skipped("the results of adds, which may lack other adds (--option strict=true checks them)")
		return
	}
	results.Note(s.Findings.Findings, results.Meaning == totals.Either && !results.AllFit(totals.After) && !results.AllFit(totals.Before))
	if results.Meaning == 0 {
		return
	}
	s.Skipped("whether concurrent adds return totals that fit one order (the checker linearizable checks that)")
	for _, a := range results.Adds {
		if !a.Fits(results.Meaning) {
			s.Key = display.Name(string(s.h.Key(s.h.Pair(a.End))))
			s.Reportf("impossible-total", []int{a.End}, nil, "op %d added %d and returned %d, but the counter was %s before this add, and %s after it%s",
				a.End, a.Amount, a.Number, between(a.Least, a.Most), between(a.Least+a.Amount, a.Most+a.Amount), usualTotal[results.Meaning])
		}
	}
}

// usualTotal has the clause that says why only one total is right.
var usualTotal = map[totals.Meaning]string{
	totals.After:  ". The other adds return the total after them",
	totals.Before: ". The other adds return the total before them",
}

// between returns the text of a range of numbers.
func between(least, most int64) string {
	if least == most {
		return fmt.Sprint(least)
	}
	return fmt.Sprintf("between %d and %d", least, most)
}

// counter has a lower and an upper bound of a counter's value. The type bound can only
// find minima. So upper bounds are stored negated, which turns their maxima into minima.
type counter struct {
	// lower and upper bound, if reads must have all adds that succeeded before them
	low, high bound
	// lower and upper bound, if any add may be missing
	least, most lowest
	sum         int64 // sum of the absolute values of all adds
	acked       int64 // sum of the adds that have succeeded

	// These are kept only if the history has final reads.
	adds   []counterAdd // in the order of their invocations
	finals []finalRead
}

// sumMax limits the sum of the adds, so that no addition overflows.
const sumMax = math.MaxInt64 / 4

// initOf returns the initial value of the counter to which an op belongs.
func (s *counters) initOf(op int) int64 {
	if init, ok := s.inits[strings.TrimPrefix(display.Name(string(s.h.Key(op))), ":")]; ok {
		return init
	}
	return s.init
}

// of returns the counter to which an op belongs, by its key.
func (s *counters) of(op int) *counter {
	key := s.h.KeyID(op)
	c := s.byKey[key]
	if c == nil {
		init := s.initOf(op)
		least, most := lowest{init, -1, histories.Never}, lowest{-init, -1, histories.Never}
		c = &counter{low: bound{least}, high: bound{most}, least: least, most: most}
		s.byKey[key] = c
	}
	return c
}

// add updates the bounds of a counter. Op i is the begin or the end of an add.
func (s *counters) add(i int) error {
	begin, end := i, s.h.Pair(i)
	if s.h.Type(i) != histories.Invoke && end >= 0 {
		begin, end = end, i
	}
	if s.h.Type(i) == histories.Fail || end >= 0 && s.h.Type(end) == histories.Fail {
		return nil
	}
	n, ok := jsontext.Integer(s.h.Value(begin))
	if !ok {
		return fmt.Errorf("op %d (add): value %.80s: want a whole number", begin, jsontext.Text(s.h.Value(begin)))
	}
	c := s.of(begin)
	// The bound that n pushes out moves first, and then the other one.
	first, size, second, furthest := &c.high, -n, &c.low, &c.most
	if n < 0 {
		first, size, second, furthest = &c.low, n, &c.high, &c.least
	}
	if begin == i {
		if s.adds++; size < -sumMax || c.sum-size > sumMax {
			return fmt.Errorf("op %d (add): all that was added is more than %d, which is as far as this counts", i, int64(sumMax))
		}
		c.sum -= size
		if s.final {
			a := counterAdd{begin: i, acked: histories.Never, op: max(i, end), n: n}
			if s.h.Type(a.op) == histories.OK {
				a.acked = a.op
			}
			c.adds = append(c.adds, a)
		}
		first.add(i, size)
		furthest.value, furthest.by = furthest.value+size, i
	}
	if s.h.Type(i) == histories.OK {
		second.add(i, -size)
		c.acked += n
	}
	return nil
}

// read reports a successful read that is out of bounds.
func (s *counters) read(i int) error {
	if s.h.Type(i) != histories.OK {
		return nil
	}
	n, ok := jsontext.Integer(s.h.Value(i))
	if !ok && s.h.Value(i) != nil {
		return fmt.Errorf("op %d (read): value %.80s: want a whole number", i, jsontext.Text(s.h.Value(i)))
	}
	s.reads++
	begin := i
	if invoked := s.h.Pair(i); invoked >= 0 {
		begin = invoked
	}
	s.Key = display.Name(string(s.h.Key(begin)))
	c := s.of(begin)
	low, high := c.low.since(begin), c.high.since(begin)
	mayLag := s.late && (!s.h.Final(i) || s.tests.Before(begin) > 0) // a test request has had no time to spread
	switch here := (replica{s.h.KeyID(begin), s.h.Node(begin)}); {
	case mayLag:
	case s.late && catchup.Provisional(s.h, begin) && n != s.initOf(begin)+c.acked:
		mayLag, s.lagging[here] = true, i
	default:
		delete(s.lagging, here)
	}
	if mayLag {
		low, high = c.least, c.most
	} else {
		s.tested = s.tested || c.sum > 0
	}
	switch {
	case n < low.value:
		s.report(i, n, low.by, "least", low.value)
	case n > -high.value:
		s.report(i, n, high.by, "most", -high.value)
	case s.h.Final(i) && !mayLag:
		c.finals = append(c.finals, finalRead{begin, i, n})
	}
	return nil
}

// report reports a read that returned n, a number out of bounds. limit is the bound that
// n exceeds, and side says which one: "least" or "most". The parameter by is the index of
// the op that last moved this bound, or -1.
func (s *counters) report(read int, n int64, by int, side string, limit int64) {
	excess := uint64(max(n, limit)) - uint64(min(n, limit))
	s.worst, s.worstShare = max(s.worst, excess), max(s.worstShare, float64(excess)/float64(max(limit, -limit, 1)))
	if by < 0 {
		s.Reportf("out-of-bounds", []int{read}, nil, "op %d read %d, but the counter was at %s %d, its initial value", read, n, side, limit)
		return
	}
	s.Reportf("out-of-bounds", []int{read, by}, func(a *checker.Anomaly) {
		outcome := histories.Info // an add moves a bound outwards as soon as it begins
		if limit > s.initOf(read) == (n < limit) {
			outcome = histories.OK
		}
		a.Excerpt = append(s.oneAdd(read, limit-s.initOf(read), outcome), witness.Calls(s.h, []int{read})...)
	}, "op %d read %d, but the adds up to op %d make it at %s %d", read, n, by, side, limit)
}

// oneAdd returns a call that stands for many adds in the excerpt of a read. It adds their
// sum n, and is the first call of a client of its own.
func (s *counters) oneAdd(read int, n int64, outcome histories.Type) []histories.Op {
	op := histories.Op{Type: histories.Invoke, F: "add", Key: s.h.Key(read), Value: histories.Encode(n)}
	used := map[histories.Process]bool{}
	for i := range read + 1 {
		used[s.h.Process(i)] = true
	}
	for used[op.Process] {
		op.Process++
	}
	end := op
	end.Type = outcome
	return []histories.Op{op, end}
}

// bound records how a number changes, so that the method since can return its minimum
// from any op on. If the number falls to an earlier value or below, that value is
// dropped. So the values ascend, and the last one is the current value.
type bound []lowest

// lowest is the lowest value that a number had in some period, with the ops that set and
// replaced it.
type lowest struct {
	value     int64
	by, until int // op that set the value, and op that replaced it
}

// add adds n to the current value at an op.
func (b *bound) add(op int, n int64) {
	if n == 0 {
		return
	}
	kept := *b
	kept[len(kept)-1].until = op
	now := lowest{kept[len(kept)-1].value + n, op, histories.Never}
	for len(kept) > 0 && kept[len(kept)-1].value >= now.value {
		kept = kept[:len(kept)-1]
	}
	*b = append(kept, now)
}

// since returns the lowest value that the number had from an op on.
func (b bound) since(op int) lowest {
	i, _ := slices.BinarySearchFunc(b, op, func(v lowest, op int) int {
		if v.until <= op {
			return -1
		}
		return 1
	})
	return b[i]
}
