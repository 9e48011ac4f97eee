package twophase

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/torture-harness/torture/checker/pattern/commit"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/targets"
	"github.com/torture-harness/torture/targets/raft"
)

var uses = []targets.Use{
	{When: "transactions on data that is divided among several nodes", Measure: "latency"},
	{When: "changes to several databases or services that must all take effect, or none"},
	{When: "more transactions than consensus can handle, if few of them use the same objects", Measure: "raft-throughput"},
	{When: "but transactions on the same objects wait for each other over several round trips", Measure: "throughput"},
	{When: "but locks are held even longer if the nodes are far apart", Measure: "raft-distance"},
	{When: "but while a coordinator is down, its transactions keep their locks", Measure: "outage"},
	{When: "but a single failure stops more requests than with consensus", Measure: "raft-resilience"},
}

var measures = []targets.Measure{{
	Name:    "latency",
	Claim:   "A further participant adds messages, but hardly any latency, because all work at the same time.",
	Against: "participants",
	Runs: targets.Each(func(participants int) targets.Setup {
		return targets.Setup{Nodes: 2 + participants, Rate: 50, Reads: new(0.0), For: 40 * time.Second}
	}, 2, 3, 4),
	Columns: []targets.Column{everywhere, targets.MessagesPer("txn")},
	Shows:   targets.Grows(everywhere, -0.2, 0.5),
}, {
	Name:    "throughput",
	Claim:   "If transactions use the same few objects, more clients only wait longer for locks.",
	Against: "clients",
	Runs:    targets.Each(func(clients int) targets.Setup { return targets.Setup{Clients: clients, Reads: new(0.0)} }, 2, 10, 50),
	Columns: []targets.Column{targets.PerSecond("txn"), targets.Took("txn", 0.5)},
	Shows: func(t targets.Table) targets.Finding {
		rate, took := t.Of(targets.PerSecond("txn")), t.Of(targets.Took("txn", 0.5))
		return targets.Finding{
			Holds: rate[2] < 1.5*rate[1] && took[2] > 2*took[1],
			Says:  fmt.Sprintf("from 10 to 50 clients, throughput changes by ×%v and latency by ×%v", targets.Figure(rate[2]/rate[1]), targets.Figure(took[2]/took[1])),
		}
	},
}, {
	Name:    "outage",
	Claim:   "Participants that have voted keep their locks for as long as the coordinator is down.",
	Against: "outage, s",
	Runs:    targets.Each(outage, 2, 4, 8),
	Columns: []targets.Column{blocked, lockedKeys, targets.Answered("txn")},
	Shows:   targets.Grows(blocked, 0.8, 1.2),
}, {
	Name:    "raft-throughput",
	Claim:   "Two-phase commit has a higher throughput than Raft, unless transactions compete for few objects.",
	Against: "objects",
	Runs: withRaft(func(objects int) targets.Setup {
		return targets.Setup{Keys: fmt.Sprintf("uniform:%d", objects), Clients: 100}
	}, 5, 20, 100, 1000),
	Columns: []targets.Column{targets.PerSecond("txn"), targets.Took("txn", 0.5), targets.MessagesPer("txn")},
	Shows: func(t targets.Table) targets.Finding {
		own, other := apart(t.Of(targets.PerSecond("txn")))
		last := len(own) - 1
		return targets.Finding{
			Holds: own[0] < other[0] && own[last] > other[last],
			Says: fmt.Sprintf("with %s objects, two-phase commit executes %v transactions/s and Raft %v; with %s objects, %v and %v",
				t.At[0], targets.Figure(own[0]), targets.Figure(other[0]), t.At[2*last], targets.Figure(own[last]), targets.Figure(other[last])),
		}
	},
}, {
	Name:    "raft-distance",
	Claim:   "Distance between nodes costs two-phase commit more throughput than Raft, because locks are held for longer.",
	Against: "--latency",
	Runs: withRaft(func(latency string) targets.Setup {
		return targets.Setup{Latency: latency, Keys: "uniform:100", Clients: 100, For: 8 * time.Second}
	}, "lan", "wan", "geo"),
	Columns: []targets.Column{targets.PerSecond("txn"), targets.Took("txn", 0.5)},
	Shows: func(t targets.Table) targets.Finding {
		own, other := apart(t.Of(targets.PerSecond("txn")))
		last := len(own) - 1
		return targets.Finding{
			Holds: own[last]/own[0] < other[last]/other[0],
			Says: fmt.Sprintf("if regions are 1 ms apart, two-phase commit executes %v transactions/s and Raft %v; at 120 ms, %v and %v",
				targets.Figure(own[0]), targets.Figure(other[0]), targets.Figure(own[last]), targets.Figure(other[last])),
		}
	},
}, {
	Name:    "raft-resilience",
	Claim:   "Raft answers more requests than two-phase commit while one node after the other fails.",
	Against: "fault",
	Runs:    withRaft(eachInTurn, nemesis.Kill, nemesis.Pause, nemesis.Partition),
	Columns: []targets.Column{targets.Answered("txn"), targets.Took("txn", 0.5), targets.Took("txn", 0.99)},
	Shows: func(t targets.Table) targets.Finding {
		own, other := apart(t.Of(targets.Answered("txn")))
		holds, faults := true, []string{}
		for i := range own {
			holds = holds && own[i] < other[i]
			faults = append(faults, fmt.Sprintf("%v %% and %v %% (%s)", targets.Figure(own[i]), targets.Figure(other[i]), t.At[2*i]))
		}
		return targets.Finding{Holds: holds, Says: "two-phase commit and Raft answer " + strings.Join(faults, ", ") + " of requests"}
	},
}}

// withRaft returns two runs for each of values: one of this target, and one of the target raft.
// Both have the same transactions and faults, on five nodes.
func withRaft[T any](setup func(T) targets.Setup, values ...T) (all []targets.Setup) {
	for _, own := range targets.Each(setup, values...) {
		own.Workload, own.Nodes = "append", 5
		other := own
		other.At, other.Other = own.At+", raft", &raft.Target
		all = append(all, own, other)
	}
	return all
}

// apart returns the figures of this target and those of the target raft. The argument has them
// in the order of withRaft.
func apart(figures []float64) (own, other []float64) {
	for i := 0; i < len(figures); i += 2 {
		own, other = append(own, figures[i]), append(other, figures[i+1])
	}
	return own, other
}

// eachInTurn returns the setup of a run in which each of five nodes has a fault of the given kind,
// one after the other, for half of the time.
func eachInTurn(k nemesis.Kind) targets.Setup {
	nodes := []string{"n1", "n2", "n3", "n4", "n5"}
	s := targets.Setup{Rate: 100, Clients: 200, For: 22 * time.Second}
	for i := range nodes {
		f := nemesis.Fault{Kind: k, Targets: nodes[i : i+1]}
		if k == nemesis.Partition {
			f = nemesis.Fault{Kind: k, Params: nemesis.Params{Drop: nemesis.Isolate(nodes, nodes[i:i+1])}}
		}
		from := time.Duration(2+4*i) * time.Second
		s.Strikes = append(s.Strikes, targets.Strike{From: from, To: from + 2*time.Second, Fault: f})
	}
	return s
}

// outages is the number of times that a coordinator fails in a run of the measure outage.
const outages = 5

// outage returns the setup of a run in which a coordinator is down again and again, for some
// seconds each time. It has more objects than the blocked transactions can lock.
func outage(seconds int) targets.Setup {
	s := targets.Setup{Clients: 20, Reads: new(0.0), Keys: "uniform:100"}
	for range outages {
		from := s.For + 2*time.Second
		s.For = from + time.Duration(seconds)*time.Second
		s.Strikes = append(s.Strikes, targets.Strike{From: from, To: s.For, Fault: nemesis.Fault{Kind: nemesis.Kill, Targets: []string{"n1"}}})
	}
	s.For += 2 * time.Second
	return s
}

// everywhere is the latency of transactions that all participants take part in.
var everywhere = targets.Column{Name: "txn at all participants, ms", Of: func(s targets.Sample) float64 {
	whole := map[string]bool{}
	for i := range s.Len() {
		if s.F(i) != "begin" {
			continue
		}
		r, err := histories.Decode[record.CommitBegin](s.At(i))
		whole[r.Tx] = err == nil && len(r.Participants) == len(s.Cast.Of("participant"))
	}
	var all []float64
	for c := range s.Calls("txn") {
		if tx, _, _ := histories.DecodeExt[string](s.At(c.End), "tx"); c.Outcome == histories.OK && whole[tx] {
			all = append(all, targets.Milliseconds((s.Time(c.End) - s.Time(c.Begin)).Duration()))
		}
	}
	return targets.Quantile(all, 0.5)
}}

// blocked is the longest time for which a participant that had voted did not know the
// decision.
var blocked = targets.Column{Name: "blocked, ms", Of: func(s targets.Sample) float64 {
	longest := time.Duration(0)
	for _, w := range waits(s) {
		longest = max(longest, w.For)
	}
	return targets.Milliseconds(longest)
}}

// lockedKeys is the number of objects that stayed locked in an outage, on average.
var lockedKeys = targets.Column{Name: "locked objects", Of: func(s targets.Sample) float64 {
	keys := 0
	for _, w := range waits(s) {
		if w.For >= 500*time.Millisecond {
			keys += w.Keys
		}
	}
	return float64(keys) / outages
}}

// waits returns the times between votes and decisions.
func waits(s targets.Sample) []commit.Wait {
	all, _ := commit.Waits(context.Background(), s.History) // the run's own checker reports bad records
	return all
}
