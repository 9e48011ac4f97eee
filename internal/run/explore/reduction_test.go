package explore

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/targets"
)

const allReductions = commuting | echoing | subsuming | fewerCrashes

// A search finds the same histories with and without each reduction, healed ones included. Without
// commuting, they are the same op for op. Each reduction saves states somewhere.
func TestReductionsKeepHistories(t *testing.T) {
	short.Skip(t, "searches without the reductions")
	variants := []struct {
		name            string
		without, versus reduction // it saves states compared to a search without versus
	}{
		{"commuting", commuting, 0},
		{"echoing", echoing, 0},
		{"subsuming", subsuming, 0},
		{"fewer crashes", fewerCrashes, allReductions}, // subsuming leaves out the same states, but later
		{"subsuming and fewer crashes", subsuming | fewerCrashes, subsuming},
		{"all", allReductions, 0},
	}
	saves := map[string]bool{"fewer crashes": true}
	for _, c := range []struct {
		setting string
		bounds  Bounds
		large   bool // a search without all reductions would take minutes
	}{
		{"total", Bounds{Nodes: 3, Ops: 1, Faults: 1}, false},
		{"total", Bounds{Nodes: 2, Ops: 2, Faults: 1}, false},
		{"total bug=sequencer-reuses-numbers", Bounds{Nodes: 2, Ops: 1, Faults: 1}, false},
		{"primary", Bounds{Nodes: 2, Ops: 1, Faults: 1}, false},
		{"primary sync=one", Bounds{Nodes: 2, Ops: 2}, true},
	} {
		target, o := setting(t, c.setting)
		o.Bounds = c.bounds
		states := map[reduction]int{}
		search := func(t *testing.T, without reduction, exact bool) set {
			o.without = without
			forms, r := judged(t, target, o, func(_ job, h histories.History, _ checker.Result) string {
				if exact {
					return exactly(h)
				}
				return upToCommuting(h, target.Exploration.Unordered)
			})
			if states[without] = r.States; r.Verdict != checker.Valid {
				t.Fatalf("the search is not exhaustive: %s", r.Why)
			}
			return forms
		}
		want := search(t, 0, false)
		for _, v := range variants[:len(variants)-bit(c.large)] {
			t.Run(fmt.Sprintf("%s/%s/without %s", c.setting, c.bounds, v.name), func(t *testing.T) {
				sameSets(t, search(t, v.without, false), want)
				t.Logf("%d histories; %d states, instead of %d", len(want), states[v.without], states[0])
				saves[v.name] = saves[v.name] || states[v.without] > states[v.versus]
			})
		}
		if !c.large {
			t.Run(fmt.Sprintf("%s/%s/op for op", c.setting, c.bounds), func(t *testing.T) {
				sameSets(t, search(t, commuting, true), search(t, allReductions, true))
			})
		}
	}
	for _, v := range variants {
		if !saves[v.name] {
			t.Errorf("without %s, no search has more states, so this test shows nothing about it", v.name)
		}
	}
}

// Without reductions, the search finds the histories of an explorer that remembers nothing. That
// one performs each sequence of steps from the start, with new nodes.
func TestSearchAgreesWithEnumeration(t *testing.T) {
	short.Skip(t, "searches without the reductions")
	for _, c := range []struct {
		setting string
		bounds  Bounds
		depth   int
	}{
		{"total", Bounds{Nodes: 2, Ops: 2, Faults: 1}, 4},
		{"primary bug=ack-before-sync", Bounds{Nodes: 2, Ops: 2, Faults: 1}, 4},
		{"total", Bounds{Nodes: 2, Ops: 1, Faults: 2}, 4},
	} {
		t.Run(c.setting, func(t *testing.T) {
			target, o := setting(t, c.setting)
			o.Bounds, o.Depth, o.without = c.bounds, c.depth, allReductions
			got, _ := judged(t, target, o, func(j job, h histories.History, _ checker.Result) string {
				// A crash in a first start counts as one event in all, and the enumeration has none.
				first := append(slices.Clip(j.path), j.last)[0]
				if j.heal || slices.ContainsFunc(first.entries, func(e entry) bool { return e.op.F == histories.CrashRecord }) {
					return ""
				}
				return exactly(h)
			})
			tr, err := o.trial(target)
			if err != nil {
				t.Fatal(err)
			}
			e := enumeration{newWorld(tr), c.bounds, set{}}
			var starts []step
			for n := range c.bounds.Nodes {
				starts = append(starts, step{node: n, kind: start})
			}
			e.extend(starts, c.depth)
			for h := range got { // the search may have reached it by a crash in a first start before
				if !e.found[h] {
					t.Errorf("the search has a history that the enumeration lacks:\n%s", h)
				}
			}
			all, _ := judged(t, target, o, func(_ job, h histories.History, _ checker.Result) string { return exactly(h) })
			for h := range e.found {
				if !all[h] {
					t.Fatalf("the search lacks this history:\n%s", h)
				}
			}
			t.Logf("%d histories", len(e.found))
		})
	}
}

type enumeration struct {
	world *world
	Bounds
	found set
}

// extend adds the histories of all executions that begin with steps, and have up to depth more.
func (e *enumeration) extend(steps []step, depth int) {
	nodes, out, effects := e.perform(steps)
	r := newRecorder(e.world)
	r.begin()
	r.add(out.entries)
	h, _ := r.history()
	e.found[exactly(h)] = true

	calls, crashes := 0, 0
	for _, s := range steps {
		calls, crashes = calls+bit(s.kind == request), crashes+bit(s.crash != nil)
	}
	if last := steps[len(steps)-1]; len(steps) > len(nodes) && last.crash == nil && crashes < e.Faults {
		for after := range effects + 1 {
			before, _, _ := e.perform(append(slices.Clone(steps[:len(steps)-1]), cut(last, &store.StepCrash{After: after})))
			for _, way := range ways(before[last.node], after) {
				e.extend(append(slices.Clone(steps[:len(steps)-1]), cut(last, way)), depth)
			}
		}
	}
	if depth == 0 {
		return
	}
	var next []step
	for n, p := range nodes {
		if !p.up {
			next = append(next, step{node: n, kind: start})
			continue
		}
		for _, op := range e.world.Workload.Menu(e.world.Params(), e.world.Nodes[n], 10*(n+1)+p.calls+1) {
			if calls < e.Ops {
				next = append(next, step{node: n, kind: request, op: &op})
			}
		}
		for _, t := range p.timers {
			next = append(next, step{node: n, kind: timer, timer: t.name})
		}
		for _, m := range out.sends {
			if m.to == n {
				next = append(next, step{node: n, kind: receive, message: &m})
			}
		}
		for _, way := range ways(p, 0) {
			if crashes < e.Faults {
				next = append(next, step{node: n, kind: crash, crash: way})
			}
		}
	}
	for _, s := range next {
		e.extend(append(slices.Clip(steps), s), depth-1)
	}
}

func cut(s step, c *store.StepCrash) step {
	s.crash = c
	return s
}

// ways returns a kill, and the power losses that the disk of p can tell from one.
func ways(p *process, after int) []*store.StepCrash {
	all := []*store.StepCrash{{After: after}}
	for lost := 0; lost <= len(p.disk.unsynced()) && len(p.disk.unsynced()) > 0; lost++ {
		all = append(all, &store.StepCrash{After: after, Power: true, Lost: lost})
	}
	return all
}

// perform returns the nodes after the steps, their output, and the number of effects of the last.
func (e *enumeration) perform(steps []step) (nodes []*process, out output, effects int) {
	for n := range e.Nodes {
		nodes = append(nodes, &process{host: host{world: e.world, node: n}})
	}
	for _, s := range steps {
		effects = len(nodes[s.node].do(&s, &out))
	}
	return nodes, out, effects
}

// What the nodes record and answer in the simulator, under all faults, they also do in some explored
// execution. So the world of the search is not tamer than that of the simulator.
func TestSearchCoversSimulator(t *testing.T) {
	short.Skip(t, "repeated searches")
	target, o := setting(t, "total")
	byNode := func(h histories.History) string {
		ops := map[string][]string{}
		for _, op := range h.All() {
			switch {
			case op.F == histories.CrashRecord:
				ops[nodeOf(op)] = append(ops[nodeOf(op)], "crash")
			case op.Process.Client() && op.Type == histories.OK: // the simulator delivers it later
				ops[nodeOf(op)+" answers"] = append(ops[nodeOf(op)+" answers"], string(op.Value))
			case !op.Process.Client() && nodeOf(op) != "" && op.F != histories.SentRecord && op.F != "lost-writes":
				ops[nodeOf(op)] = append(ops[nodeOf(op)], op.F+" "+string(op.Value))
			}
		}
		return fmt.Sprint(ops)
	}
	explored, _ := judged(t, target, o, func(j job, h histories.History, _ checker.Result) string {
		if j.heal {
			return ""
		}
		return byNode(h)
	})

	target.Workloads = slices.Clone(target.Workloads)
	target.Workloads[0].Final, target.Workloads[0].MinOps = nil, targets.MinOps{Sim: 1}
	target.Workloads[0].Ops = func(targets.Params) gen.Generator {
		return gen.Seq(gen.Of(gen.Op{F: "broadcast", Value: []byte("21"), Node: "n2"}), gen.Of(gen.Op{F: "broadcast", Value: []byte("31"), Node: "n3"}))
	}
	seen, crashed := set{}, 0
	for seed := range uint64(1000) {
		tr, err := run.NewTrial(target, store.Manifest{
			Seed: seed, Nodes: 3, Rate: 20, TimeLimit: 300 * time.Millisecond, Interval: 40 * time.Millisecond, Timeout: time.Minute,
			Nemesis: [][]string{{"kill", "loss"}, {"power", "duplicate"}, {"partition", "reorder"}}[seed%3],
		}, nil)
		if err != nil {
			t.Fatal(err)
		}
		h, _, err := tr.Simulate(context.Background())
		if err != nil {
			t.Fatal(err)
		}
		crashes := 0
		for i := range h.Len() {
			crashes += bit(h.F(i) == histories.CrashRecord)
		}
		if crashes > o.Faults {
			continue
		}
		if crashed, seen[byNode(h)] = crashed+crashes, true; !explored[byNode(h)] {
			t.Fatalf("seed %d: no explored execution has\n%s", seed, byNode(h))
		}
	}
	if len(seen) < 20 || crashed < 50 {
		t.Errorf("only %d different runs, and %d with a crash: want 20 and 50 at least", len(seen), crashed)
	}
}

// The records that a target declares as unordered are so for its checker. If a step makes a
// history invalid, no other order of the same ops hides that: each is invalid too, or was so before.
func TestUnorderedRecordsCommute(t *testing.T) {
	short.Skip(t, "searches without the reduction for each planted bug")
	for _, c := range explorableBugs() {
		t.Run(c, func(t *testing.T) {
			target, o := setting(t, c)
			depth := shallow(t, target, o)
			if depth == 0 {
				t.Skip("the search without the reduction would take too long")
			}
			o.Depth, o.without, o.Workers, o.neverHeal = depth, commuting, 1, true
			invalid := set{}                  // histories, by the outcomes that lead to them
			classes := map[string][2]string{} // a valid history of each class, and one that has just become invalid
			judged(t, target, o, func(j job, h histories.History, r checker.Result) string {
				key, before := "", false
				for _, by := range append(slices.Clip(j.path), j.last) {
					before = before || invalid[key]
					key += fmt.Sprint(by.marks, len(by.entries))
				}
				invalid[key] = r.Verdict == checker.Invalid
				if class := upToCommuting(h, target.Exploration.Unordered); !before {
					both := classes[class]
					both[bit(invalid[key])] = exactly(h)
					classes[class] = both
				}
				return ""
			})
			violations := 0
			for _, both := range classes {
				if violations += bit(both[1] != ""); both[0] != "" && both[1] != "" {
					t.Fatalf("this history is valid:\n%s\nbut not in this order:\n%s", both[0], both[1])
				}
			}
			if violations == 0 {
				t.Error("no history is invalid")
			}
		})
	}
}
