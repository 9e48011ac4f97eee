package clusters

import (
	"cmp"
	"context"
	"slices"
	"testing"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/histories/timeline"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/run/containers"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/targets"
)

// replicas is a world in virtual time, in which each node serves alone unless it is down. Every fault takes effect.
type replicas struct {
	run.World
	nodes  []string
	now    histories.Time
	flying []histories.Op      // completions, by their time
	down   map[string][]string // the nodes that each fault has halted, by its ID
}

func (w *replicas) Nodes() []string           { return w.nodes }
func (w *replicas) Roles() []histories.Player { return nil }
func (w *replicas) Now() histories.Time       { return w.now }
func (w *replicas) Stamp(*histories.Op)       {}

func (w *replicas) Invoke(op histories.Op) {
	done, took := op, 5*time.Millisecond
	done.Type = histories.OK
	if f, err := nemesis.Decode(op); !op.Process.Client() && err == nil {
		done.Value, took = histories.Encode(nemesis.Evidence{ID: f.ID, Kind: f.Kind, Verified: true}), 500*time.Millisecond
		if delete(w.down, f.ID); op.F == histories.Inject && f.Kind.Disabling() && f.Kind != nemesis.Partition {
			w.down[f.ID] = f.Targets
		}
	} else if gen.ReadOnly(op) {
		done.Value = []byte("[]")
	}
	for _, victims := range w.down {
		if op.Process.Client() && slices.Contains(victims, op.Node) {
			done.Type = histories.Fail
		}
	}
	done.Time = w.now.Add(took)
	w.flying = append(w.flying, done)
	slices.SortStableFunc(w.flying, func(a, b histories.Op) int { return cmp.Compare(a.Time, b.Time) })
}

func (w *replicas) Wait(_ context.Context, until histories.Time) (op histories.Op, ok bool, err error) {
	if len(w.flying) == 0 || w.flying[0].Time > until {
		w.now = max(w.now, until)
		return op, false, nil
	}
	op, w.flying = w.flying[0], w.flying[1:]
	w.now = max(w.now, op.Time)
	return op, true, nil
}

// scheduled returns the faults of the run m within its time limit. Its rate is lowered to save time.
func scheduled(t *testing.T, p *Plan, m store.Manifest) histories.History {
	m.Rate = 20
	tr, err := run.NewTrial(p.target, m, nil, containers.Options{}.Place())
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var b histories.Builder
	err = run.Loop(ctx, tr.Plan(0), &replicas{nodes: tr.Nodes, down: map[string][]string{}}, func(op histories.Op) error {
		if op.Time.Duration() > m.TimeLimit {
			cancel()
		}
		return b.Add(op)
	})
	if ctx.Err() == nil && err != nil {
		t.Fatalf("seed %d: %v", m.Seed, err)
	}
	return b.History()
}

// overlapsIn counts the pairs of a kill and a partition that were certainly in force at once, and left several nodes
// out of service. It also counts the kills and partitions that began within a second after the heal of an outage of a second or more.
func overlapsIn(h histories.History, nodes []string) (overlaps, disturbed int) {
	faults := slices.DeleteFunc(slices.Clone(timeline.Of(h).Faults), func(f timeline.Fault) bool { return f.Kind != "kill" && f.Kind != "partition" })
	spec := func(f timeline.Fault) nemesis.Fault {
		spec, _ := nemesis.Decode(h.At(f.Inject))
		return spec
	}
	for _, a := range faults {
		for _, b := range faults {
			together := !b.Certainly.Empty() && a.Certainly.Overlaps(b.Certainly.From, b.Certainly.To)
			if a.Kind == "kill" && b.Kind == "partition" && together && nemesis.Unable(nodes, spec(a), spec(b)) > 1 {
				overlaps++
			}
			leftBacklog := a.Over >= 0 && h.Time(a.Cure) > h.Time(a.InForce).Add(time.Second)
			if leftBacklog && b.Inject > a.Cure && h.Time(b.Inject) < h.Time(a.Over).Add(time.Second) {
				disturbed++
			}
		}
	}
	return overlaps, disturbed
}

func TestHuntWithoutAQuorumSoonOverlapsFaultsAndDisturbsCatchUps(t *testing.T) {
	const runs = 15 // of a hunt of five minutes on a small machine
	p, _ := planOf(t, store.Manifest{Workload: targets.EventualSet})
	hunts := uint64(100)
	if testing.Short() {
		hunts = 5
	}
	for i := range hunts {
		first, overlapping, disturbing := i*1000, 0, 0
		for _, m := range (model{}).hunt(t, NewQueue(p, shareFrom(first)), runs) {
			if !slices.Contains(m.Nemesis, "kill") || !slices.Contains(m.Nemesis, "partition") {
				continue
			}
			overlaps, disturbed := overlapsIn(scheduled(t, p, m), p.cluster().Nodes)
			overlapping, disturbing = overlapping+min(1, overlaps), disturbing+min(1, disturbed)
		}
		if 3*overlapping < runs || 3*disturbing < runs {
			t.Errorf("from seed %d, %d of %d runs overlap faults and %d disturb a catch-up: want a third", first, overlapping, runs, disturbing)
		}
	}
}

func TestOnlyASystemWithoutAQuorumGetsOverlapsFromTheStart(t *testing.T) {
	for _, c := range []struct {
		workload, budget string
		want             bool
	}{{targets.EventualSet, atAll, true}, {targets.EventualSet, "2", true}, {"set", atAll, false}} {
		m := store.Manifest{Workload: c.workload, Budget: c.budget, Nemesis: []string{"kill", "partition"}, TimeLimit: time.Minute, Interval: 2 * time.Second}
		p, _ := planOf(t, m)
		h := scheduled(t, p, p.First())
		var early []histories.Op
		for _, op := range h.All() {
			if op.Time.Duration() < m.TimeLimit/2 {
				early = append(early, op)
			}
		}
		if overlaps, _ := overlapsIn(historyOf(t, early), p.cluster().Nodes); overlaps > 0 != c.want {
			t.Errorf("%+v: the first half of the run has %d overlaps", c, overlaps)
		}
	}
}

func TestQuorumsAndGivenLimitsRuleOutOverlappingOutages(t *testing.T) {
	for _, given := range []store.Manifest{
		{},
		{Workload: "set,eventual-set"},
		{Workload: targets.EventualSet, Budget: "minority"},
		{Workload: targets.EventualSet, Aim: "n1"},
		{Workload: targets.EventualSet, Nemesis: []string{"partition", "pause"}},
		{Workload: targets.EventualSet, Nemesis: []string{"kill", "partition"}, Sequence: "lag"},
	} {
		if p, _ := planOf(t, given); slices.ContainsFunc(p.leads, func(l lead) bool { return l.overlaps }) {
			t.Errorf("%+v has the lead with overlaps", given)
		}
	}
}

func TestOverlapsLoseTheirPriorityOnceTheyRepeatAFailure(t *testing.T) {
	short.Skip(t, "hunts of many seeds")
	p, _ := planOf(t, store.Manifest{Workload: targets.EventualSet})
	overlaps := func(m store.Manifest) bool { return p.leadOf(m.Seed) >= 0 && p.leads[p.leadOf(m.Seed)].overlaps }
	usual := count(model{}.hunt(t, NewQueue(p, shareFrom(0)), 90), overlaps)
	found := count(model{fails: overlaps}.hunt(t, NewQueue(p, shareFrom(0)), 90), overlaps)
	if usual < 30 || usual > 45 || found > usual/2 {
		t.Errorf("%d of 90 runs have overlaps, and %d if these all fail", usual, found)
	}
}
