package gossip

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/internal/histories/timeline"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/targets"
)

var uses = []targets.Use{
	{When: "high availability: there is no primary that can fail", Measure: "availability"},
	{When: "places that lose contact with each other, and must continue", Measure: "healing"},
	{When: "clients in many places, each near a replica", Measure: "distance"},
	{When: "many reads and many writes", Measure: "write-scaling"},
	{When: "but it takes some time until all replicas know a write", Measure: "convergence"},
	{When: "but users must merge conflicting values, if they often write the same keys", Measure: "conflicts"},
	{When: "but a write costs more traffic than one copy for each replica", Measure: "overhead"},
}

var replicas = []string{"n2", "n3", "n4", "n5", "n6"} // all nodes except the coordinator, n1

// partitioned returns a run in which a partition of the replicas begins after one second
// and lasts for the given time. The run ends two seconds later. The partition cuts the
// links in drop. The table of measured results shows the run under the given name.
func partitioned(name string, long time.Duration, drop nemesis.Grudge) targets.Setup {
	return targets.Setup{At: name, Rate: 200, For: long + 3*time.Second, Strikes: []targets.Strike{{
		From: time.Second, To: time.Second + long, Fault: nemesis.Fault{Kind: nemesis.Partition, Params: nemesis.Params{Drop: drop}},
	}}}
}

var measures = []targets.Measure{{
	Name:    "availability",
	Claim:   "Every replica serves the clients that reach it, even if it reaches no other replica.",
	Against: "partition",
	Runs: []targets.Setup{
		{At: "none", Rate: 200},
		partitioned("halves", 6*time.Second, nemesis.Groups(replicas[:2], replicas[2:])),
		partitioned("each alone", 6*time.Second, nemesis.Alone(replicas)),
	},
	Columns: []targets.Column{targets.Serving, targets.Answered(""), targets.Took("write", 0.5)},
	Shows: func(t targets.Table) targets.Finding {
		answered := slices.Min(t.Of(targets.Answered("")))
		return targets.Finding{Holds: answered == 100, Says: fmt.Sprintf("in the worst partition, %v %% of operations are answered", targets.Figure(answered))}
	},
}, {
	Name:    "convergence",
	Claim:   "The time until all replicas know an update grows with the logarithm of their number.",
	Against: "replicas",
	Runs: targets.Each(func(n int) targets.Setup {
		return targets.Setup{Nodes: 1 + n, Rate: 50, Reads: new(0.0)}
	}, 5, 10, 20, 50),
	Columns: []targets.Column{everywhere(0.5), everywhere(0.99)},
	Shows: func(t targets.Table) targets.Finding {
		first, last := t.At[0], t.At[len(t.At)-1]
		xs, _ := t.X()
		t.At = nil // a straight line against the logarithms
		for _, x := range xs {
			t.At = append(t.At, fmt.Sprint(math.Log2(x)))
		}
		l, rounds := t.Line(everywhere(0.5)), t.Of(everywhere(0.5))
		return targets.Finding{
			Holds: 0 < l.Slope && l.Slope < 2 && l.Fit > 0.95,
			Says: fmt.Sprintf("%v rounds with %s replicas and %v with %s: %v more for each doubling, r² = %v",
				targets.Figure(rounds[0]), first, targets.Figure(rounds[len(rounds)-1]), last, targets.Figure(l.Slope), targets.Figure(l.Fit)),
		}
	},
}, {
	Name:    "healing",
	Claim:   "Soon after a partition ends, all replicas hold the same data, however long it lasted.",
	Against: "seconds apart",
	Runs: targets.Each(func(seconds int) targets.Setup {
		return partitioned("", time.Duration(seconds)*time.Second, nemesis.Groups(replicas[:2], replicas[2:]))
	}, 1, 4, 16),
	Columns: []targets.Column{healed},
	Shows: func(t targets.Table) targets.Finding {
		rounds := t.Of(healed)
		return targets.Finding{
			Holds: slices.Max(rounds) <= 2*math.Log2(float64(len(replicas)))+10,
			Says:  fmt.Sprintf("it takes %v rounds after a partition of %s s, and %v rounds after one of %s s", targets.Figure(rounds[0]), t.At[0], targets.Figure(rounds[2]), t.At[2]),
		}
	},
}, {
	Name:    "distance",
	Claim:   "Distant replicas do not slow down reads and writes, but it takes longer until all know an update.",
	Against: "--latency",
	Runs: targets.Each(func(latency string) targets.Setup {
		return targets.Setup{Latency: latency, Rate: 100, For: 8 * time.Second}
	}, "lan", "wan", "geo"),
	Columns: []targets.Column{targets.Took("read", 0.5), targets.Took("write", 0.5), everywhere(0.5)},
	Shows: func(t targets.Table) targets.Finding {
		near, far := t.Rows[0], t.Rows[2]
		return targets.Finding{
			Holds: far[0] < 2*near[0] && far[1] < 2*near[1] && far[2] > near[2],
			Says:  fmt.Sprintf("if regions are 120 ms apart, a read takes %v ms and a write %v ms, and all replicas know the write after %v rounds instead of %v", far[0], far[1], far[2], near[2]),
		}
	},
}, {
	Name:    "write-scaling",
	Claim:   "Writes scale as reads do, because every replica accepts them.",
	Against: "replicas",
	Runs: targets.Each(func(n int) targets.Setup {
		return targets.Setup{Nodes: 1 + n, Clients: 16 * n, Reads: new(0.0), For: 2 * time.Second}
	}, 2, 4, 8),
	Columns: []targets.Column{targets.PerSecond(""), targets.Took("", 0.5)},
	Shows:   targets.Grows(targets.PerSecond(""), 0.8, 1.2),
}, {
	Name:    "overhead",
	Claim:   "With more replicas, each copy of an update costs more traffic, because replicas also forward the updates of others.",
	Against: "copies",
	Runs: targets.Each(func(n int) targets.Setup {
		return targets.Setup{Nodes: 1 + n, Rate: 100, Reads: new(0.0), For: 8 * time.Second}
	}, 2, 4, 8, 16),
	Columns: []targets.Column{targets.BytesPer(""), targets.MessagesPer("")},
	Shows: func(t targets.Table) targets.Finding {
		cost := t.Of(targets.BytesPer(""))
		last := len(cost) - 1
		xs, _ := t.X()
		for i, x := range xs { // one copy is where the update was made
			cost[i] /= x - 1
		}
		return targets.Finding{
			Holds: cost[last] > 1.5*cost[0],
			Says:  fmt.Sprintf("each further copy costs %v bytes if there are %s copies, and %v bytes if there are %s", targets.Figure(cost[0]), t.At[0], targets.Figure(cost[last]), t.At[last]),
		}
	},
}, {
	Name:    "conflicts",
	Claim:   "The more writes use the same keys, the more of them conflict.",
	Against: "keys",
	Runs: targets.Each(func(n int) targets.Setup {
		return targets.Setup{Keys: fmt.Sprintf("uniform:%d", n), Rate: 400, For: 6 * time.Second}
	}, 1, 10, 100, 1000),
	Columns: []targets.Column{conflicting, values},
	Shows: func(t targets.Table) targets.Finding {
		share := t.Of(conflicting)
		last := len(share) - 1
		return targets.Finding{
			Holds: slices.IsSortedFunc(share, func(a, b float64) int { return cmp.Compare(b, a) }) && share[0] > 2*share[last],
			Says: fmt.Sprintf("at 400 operations/s, %v %% of writes conflict with another one if there is %s key, and %v %% if there are %s",
				targets.Figure(share[0]), t.At[0], targets.Figure(share[last]), t.At[last]),
		}
	},
}}

// conflicting is a table column: the percentage of writes that conflict with another one. Neither
// writer had then seen the other's value. Writes through the coordinator do not count, because
// it also writes keys that it has not read.
var conflicting = targets.Column{Name: "writes in conflict, %", Of: func(s targets.Sample) float64 {
	type write struct {
		update
		conflicts, counts bool
	}
	var all []*write
	byKey := map[string][]*write{}
	for i := range s.Len() {
		if s.F(i) != "update" {
			continue
		}
		u, err := updateOf(s.At(i))
		if err != nil || u.Op != "" {
			continue
		}
		w := &write{update: u, counts: s.Counts(i)}
		key := string(u.Key)
		for _, o := range byKey[key] { // it cannot have seen w, which came later
			if !w.saw(o.update) {
				w.conflicts, o.conflicts = true, true
			}
		}
		all, byKey[key] = append(all, w), append(byKey[key], w)
	}
	n, conflicts := 0, 0
	for _, w := range all {
		if w.counts {
			n++
			if w.conflicts {
				conflicts++
			}
		}
	}
	return 100 * float64(conflicts) / float64(n)
}}

// values is a table column: the number of values that reads return, at most in 99 % of cases.
var values = targets.Column{Name: "values read (99 %)", Of: func(s targets.Sample) float64 {
	var all []float64
	for c := range s.Calls("read") {
		var read []json.RawMessage
		if c.Outcome == histories.OK && json.Unmarshal(s.Value(c.End), &read) == nil {
			all = append(all, float64(len(read)))
		}
	}
	return targets.Quantile(all, 0.99)
}}

// spread describes how an update reached the replicas.
type spread struct {
	by       string
	n        uint64
	from, to histories.Time // from: a replica accepted the update; to: the latest replica learned of it
	known    map[histories.Process]bool
}

// update is an update that a replica has accepted, with its version vector parsed.
type update struct {
	record.GossipUpdate
	seen map[node.ID]uint64
}

// updateOf returns the update of a record.
func updateOf(op histories.Op) (u update, err error) {
	if u.GossipUpdate, err = histories.Decode[record.GossipUpdate](op); err == nil {
		err = json.Unmarshal(u.Ctx, &u.seen)
	}
	return u, err
}

// saw reports whether the writer of u had seen o.
func (u update) saw(o update) bool {
	by, n := o.Dot.Dot()
	return u.seen[by] >= n
}

// spreads returns how all updates of a run spread, according to the replicas'
// records.
func spreads(s targets.Sample) (all []*spread) {
	open := map[string][]*spread{} // by key: not yet known to all
	for i := range s.Len() {
		switch s.F(i) {
		case "update":
			u, err := updateOf(s.At(i))
			if by, n := u.Dot.Dot(); err == nil && n > 0 {
				one := &spread{string(by), n, s.Clock(i), 0, map[histories.Process]bool{}}
				all, open[string(u.Key)] = append(all, one), append(open[string(u.Key)], one)
			}
		case "state":
			var seen map[string]uint64
			held, err := histories.Decode[record.GossipState](s.At(i))
			if err != nil || json.Unmarshal(held.Covered, &seen) != nil {
				continue
			}
			key := string(held.Key)
			open[key] = slices.DeleteFunc(open[key], func(u *spread) bool {
				if seen[u.by] >= u.n && !u.known[s.Process(i)] {
					u.known[s.Process(i)], u.to = true, s.Clock(i)
				}
				return u.everywhere(s)
			})
		}
	}
	return all
}

// everywhere reports whether all replicas know the update.
func (u *spread) everywhere(s targets.Sample) bool { return len(u.known) == len(s.Cast.Of("replica")) }

// roundsAfter returns the time until all replicas knew the update, in gossip rounds. It
// counts from the given time. It returns NaN if some replica never learned of the update.
func (u *spread) roundsAfter(s targets.Sample, from histories.Time) float64 {
	if !u.everywhere(s) {
		return math.NaN()
	}
	return max(0, float64((u.to-from).Duration())/float64(round))
}

// everywhere is a table column: the time until all replicas know an update, in gossip
// rounds. With q = 0.5 it shows the median, with 0.99 the time for 99 % of updates.
func everywhere(q float64) targets.Column {
	return targets.Column{Name: fmt.Sprintf("known to all, rounds (%g %%)", 100*q), Of: func(s targets.Sample) float64 {
		var rounds []float64
		for _, u := range spreads(s) {
			if s.From <= u.from && u.from < s.To {
				rounds = append(rounds, u.roundsAfter(s, u.from))
			}
		}
		return targets.Quantile(rounds, q)
	}}
}

// healed is a table column: the time from the end of a partition until all replicas know
// everything written before that end, in gossip rounds.
var healed = targets.Column{Name: "the same everywhere, rounds", Of: func(s targets.Sample) float64 {
	over, rounds := s.Clock(timeline.Of(s.History).Faults[0].Possibly.To), 0.0
	for _, u := range spreads(s) {
		if u.from < over {
			rounds = max(rounds, u.roundsAfter(s, over))
		}
	}
	return rounds
}}
