package health

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/catchup"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/internal/histories/idempotent"
	"github.com/torture-harness/torture/internal/histories/tally"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// StatsOptions says how much must have happened in a run for a verdict.
type StatsOptions struct {
	// Faults are the kinds of faults that must have taken effect.
	Faults []string `json:"faults,omitempty"`
	// Triggers are the events on which some fault must have fallen: leader, or log: and a pattern.
	Triggers []string `json:"triggers,omitempty"`
	// MinOps is the number of client operations that must succeed in the run. As many
	// must succeed during each kind of fault.
	MinOps int `json:"min-ops,omitempty"`
	// Exempt are the names of operations that need not succeed.
	Exempt []string `json:"exempt,omitempty"`
	// RequireOK makes the verdict Invalid if an operation never succeeded, as in Jepsen.
	RequireOK bool `json:"require-ok,omitempty"`
	// Serving are the nodes that serve clients. No operation can succeed during a fault that halts
	// them all, so the operations after it count. Nodes that refused all operations do not matter.
	Serving []string `json:"serving,omitempty"`
	// Dependencies are the nodes of each service behind Serving, by its name. If a fault takes away a whole
	// service, it must meet a request, and MinOps operations must succeed after the last such fault.
	Dependencies map[string][]string `json:"dependencies,omitempty"`
}

// Stats returns a checker that counts operations and faults. The verdict is Vacuous if
// there were too few. Only never-ok with RequireOK makes it Invalid. It reports
//
//	no-operations         clients invoked no operation
//	never-ok:F            no operation F succeeded
//	final-never-ok:F      no operation F succeeded in the final phase, after the faults,
//	                      though some were tried
//	fault-not-verified:K  no fault of kind K was observed in force, though K is in o.Faults
//	                      or was injected; or partitions dropped no packet of a foreign system;
//	                      or such a system wrote to no disk that lost power; or faults of
//	                      connections broke none
//	fault-not-cured:K     the harness undid a fault of kind K, but did not observe its end
//	trigger-not-fired:E   no verified fault fell on an event of a trigger E in o.Triggers,
//	                      or, if E is disk or send, on the crash point that it waited for
//	few-operations:K      fewer than MinOps operations succeeded during faults of kind K
//	few-operations        fewer than MinOps operations succeeded in the run
//
// The operations crash and debug-topic-partitions of Jepsen's Kafka workload are always exempt.
func Stats(o StatsOptions) checker.Checker {
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		s := stats{Findings: checker.Find(declareStats()), o: o, line: timeline.Of(h), byF: tally.By{}, final: tally.By{}, served: map[string]bool{}}
		s.read(h)
		s.operations(h)
		s.faults(h)
		s.toll(h)
		s.triggers(h)
		s.points(h)
		s.connections(h)
		s.sends(h)
		s.commands(h)
		s.gaps()
		return s.Result()
	})
}

func declareStats() checker.Declaration {
	return checker.Declaration{
		Name:    "stats",
		Doc:     "enough operations succeeded, and every kind of fault took effect",
		Kinds:   kinds.Names("stats"),
		Timely:  kinds.Names("stats"),
		Looks:   display.Enough,
		Records: true,
		New:     checker.Bind(Stats),
		Options: map[string]string{
			"faults":       "kinds of fault that must have taken effect",
			"triggers":     "events on which some fault must have fallen: leader, or log:REGEXP",
			"min-ops":      "how many operations must succeed, in all and during each kind of fault",
			"exempt":       "names of operations that need not succeed",
			"require-ok":   "true if an operation that never succeeded makes the history invalid, not vacuous",
			"serving":      "nodes that serve clients; for a fault that halts them all, operations after it count",
			"dependencies": "nodes of each service behind the serving ones; for a fault that takes a whole service away, operations after it count",
		},
		Example: `--option min-ops=10 --option faults='["kill"]'`,
	}
}

type stats struct {
	*checker.Findings
	o          StatsOptions
	line       *timeline.Timeline
	byF, final tally.By         // counts of operations by name: of the whole run, and of the final phase
	total      tally.Sum        // operations of all names, without their latencies
	served     map[string]bool  // nodes at which an operation succeeded before the final phase; only with o.Serving
	oks        []int            // indices of the successful completions, ascending
	times      []histories.Time // times of the successful completions
	first      histories.Time   // time of the first invocation
}

// read counts the operations by name and outcome, and collects the times at which
// operations succeeded.
func (s *stats) read(h histories.History) {
	for c := range h.Spans() {
		if catchup.IsCanary(h, c.Begin) || h.Ext(c.Begin, catchup.Confirms) != nil {
			continue
		}
		if len(s.byF) == 0 {
			s.first = h.Time(c.Begin)
		}
		took := time.Duration(0)
		if c.Outcome == histories.OK {
			s.oks = append(s.oks, c.End)
			if len(s.o.Serving) > 0 && !h.Final(c.Begin) {
				s.served[h.Node(c.Begin)] = true
			}
			took = time.Duration(h.Time(c.End) - h.Time(c.Begin))
		}
		s.byF.Of(h.F(c.Begin)).Add(c.Outcome, took)
		if h.Final(c.Begin) && !catchup.IsTest(h, c.Begin) && !idempotent.IsLastRepeat(h, c.Begin) {
			s.final.Of(h.F(c.Begin)).Add(c.Outcome, took)
		}
	}
	for _, c := range s.byF {
		s.total.OK, s.total.Fail, s.total.Info = s.total.OK+c.OK, s.total.Fail+c.Fail, s.total.Info+c.Info
	}
	slices.Sort(s.oks)
	for _, i := range s.oks {
		s.times = append(s.times, h.Time(i))
	}
}

// operations reports an anomaly if too few operations succeeded. It also fills in
// Result.Table: the outcomes and latencies of each kind of operation.
func (s *stats) operations(h histories.History) {
	if s.total.All() == 0 {
		s.Emptyf("no-operations", "no client invoked anything")
		return
	}
	for _, f := range slices.Sorted(maps.Keys(s.byF)) {
		if c := s.byF[f]; c.OK == 0 && !s.exempt(f) {
			s.neverOK(h, f, c.All())
		}
	}
	for _, f := range slices.Sorted(maps.Keys(s.final)) {
		if c := s.final[f]; c.OK == 0 && s.byF[f].OK > 0 && !s.exempt(f) {
			s.Emptyf("final-never-ok:"+f, "none of %d final %s operations succeeded", c.All(), f)
		}
	}
	if s.total.OK < s.o.MinOps {
		s.Emptyf("few-operations", "%d operations succeeded, but a verdict needs %d or more", s.total.OK, s.o.MinOps)
	}
	operations := map[string]any{}
	for f, c := range s.byF {
		m := map[string]any{"ok": c.OK, "fail": c.Fail, "info": c.Info}
		if c.OK > 0 {
			m["latency-ns"] = map[string]int64{"0.5": int64(c.Took(0.5)), "0.95": int64(c.Took(0.95)), "0.99": int64(c.Took(0.99)), "1": int64(c.Took(1))}
		}
		operations[f] = m
	}
	s.Stats["operations"] = operations
	s.Table = [][]string{{"operation", "ok", "fail", "info", "median", "99 %", "longest"}}
	for _, f := range slices.Sorted(maps.Keys(s.byF)) {
		c := s.byF[f]
		row := []string{f, strconv.Itoa(c.OK), strconv.Itoa(c.Fail), strconv.Itoa(c.Info)}
		if c.OK > 0 {
			row = append(row, c.Took(0.5).String(), c.Took(0.99).String(), c.Took(1).String())
		}
		s.Table = append(s.Table, row)
	}
	if aways := tally.Aways(h); len(aways) > 0 {
		away := map[string]int64{}
		for _, a := range aways {
			away[a.Node] = int64(a.For)
		}
		s.Stats["away-ns"] = away
	}
	s.Stats["ok"], s.Stats["fail"], s.Stats["info"] = s.total.OK, s.total.Fail, s.total.Info
	s.Stats["answered"] = float64(s.total.OK+s.total.Fail) / float64(s.total.All())
}

// exempt reports whether the operation f need not succeed.
func (s *stats) exempt(f string) bool {
	return f == "crash" || f == "debug-topic-partitions" || slices.Contains(s.o.Exempt, f)
}

// neverOK reports that none of the n calls of the operation f succeeded.
func (s *stats) neverOK(h histories.History, f string, n int) {
	if !s.o.RequireOK {
		s.Emptyf("never-ok:"+f, "none of %d %s operations succeeded", n, f)
		return
	}
	for c := range h.Spans() {
		if h.F(c.Begin) == f {
			s.Addf("never-ok:"+f, []int{c.Begin}, "none of %d %s operations succeeded, the first of which is op %d", n, f, c.Begin)
			return
		}
	}
}

// faults counts the faults of each kind, and the operations that succeeded while one was certainly
// in force.
func (s *stats) faults(h histories.History) {
	kinds := slices.Clone(s.o.Faults)
	for _, v := range s.line.Faults {
		kinds = append(kinds, v.Kind)
	}
	slices.Sort(kinds)
	table := map[string]any{}
	for _, kind := range slices.Compact(kinds) {
		faults := s.line.Faults.OfKind(kind)
		verified, cured, uncured, during := 0, 0, 0, 0
		var tested []timeline.Period[int]
		for _, v := range faults {
			switch {
			case v.CuredWell:
				cured++
			case v.Over >= 0:
				uncured++
			}
			if !v.Verified {
				continue
			}
			verified++
			p := v.Certainly
			if s.blackout(v) || v.Traits().Lasts {
				p.To = histories.Never
			}
			if kind == "maintenance" && len(s.o.Serving) > 0 { // a real system's command is confirmed only when it has ended
				p.From, p.To = v.Inject, max(p.To, v.InForce)
			}
			tested = append(tested, p)
		}
		for _, p := range timeline.Union(tested) {
			during += s.between(p.From, p.To)
		}
		injected, outages := len(faults), s.outages(h, faults)
		cameBack := outages.requests > 0 && outages.successes >= max(1, s.o.MinOps)
		if cameBack {
			during = max(during, outages.successes)
		}
		if cameBack && !faultkind.HasSteps(kind) { // the phrase would name only the services that one step takes away as a whole
			s.Looked("whether clients are served after " + outages.describe(kind))
		}
		if uncured > 0 {
			s.Emptyf("fault-not-cured:"+kind, "could not verify that %d of %d %s faults ended", uncured, injected, kind)
		}
		table[kind] = map[string]int{"injected": injected, "verified": verified, "cured": cured, "operations": during}
		switch {
		case (injected == 0 || verified > 0 && during < s.o.MinOps) && s.excusedKind(kind, s.line.Damage):
		case injected > 0 && faults[0].Traits().UserCommand:
			s.Skipped("the fault itself: torture cannot verify what the command of --fault did")
		case injected == 0:
			s.With(fact.Injected.Is(injected)).Emptyf("fault-not-verified:"+kind, "no %s fault was injected", kind)
		case verified == 0:
			s.With(fact.Injected.Is(injected)).Emptyf("fault-not-verified:"+kind, "none of %d %s faults was observed in force%s", injected, kind, quoteRefusal(h, kind))
		case during < s.o.MinOps && outages.requests > 0:
			s.Emptyf("few-operations:"+kind, "%s, but a verdict needs %d or more successes", outages.describe(kind), s.o.MinOps)
		case during < s.o.MinOps:
			s.With(fact.Succeeded.Is(during)).
				Emptyf("few-operations:"+kind, "%d operations succeeded during %s faults, but a verdict needs %d or more", during, kind, s.o.MinOps)
		}
	}
	if len(table) > 0 {
		s.Stats["faults"] = table
	}
}

// between returns the number of successful completions between two ops, given by their
// indices.
func (s *stats) between(from, to int) int {
	a, _ := slices.BinarySearch(s.oks, from+1)
	b, _ := slices.BinarySearch(s.oks, to)
	return max(b-a, 0)
}

// gaps measures the longest time without a successful operation. It also measures the
// time from the moment at which the last fault was undone to the next successful
// operation.
func (s *stats) gaps() {
	if s.total.All() == 0 {
		return
	}
	longest, before := histories.Time(0), s.first
	for _, t := range s.times {
		longest, before = max(longest, t-before), t
	}
	s.Stats["longest-gap-ns"] = int64(max(longest, s.line.Time(histories.Never)-before))
	lastCure := -1
	for _, f := range s.line.Faults {
		lastCure = max(lastCure, f.Over)
	}
	if i, _ := slices.BinarySearch(s.oks, lastCure); lastCure >= 0 && i < len(s.times) {
		s.Stats["recovery-ns"] = int64(max(s.times[i]-s.line.Time(lastCure), 0))
	}
}
