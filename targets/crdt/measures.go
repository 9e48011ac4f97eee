package crdt

import (
	"fmt"
	"math"
	"slices"
	"strings"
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
	{When: "applications that work offline and merge later", Measure: "offline"},
	{When: "people who edit the same text in different places", Measure: "editing"},
	{When: "many reads and many writes", Measure: "write-scaling"},
	{When: "but it takes some time until all replicas know an update", Measure: "convergence"},
	{When: "but an update costs more traffic than one copy for each replica", Measure: "overhead"},
	{When: "but deleted text leaves tombstones", Measure: "state"},
}

var five = []string{"n1", "n2", "n3", "n4", "n5"}

// partitioned returns a run of five replicas with a partition, which ends two seconds
// before the run does. The parameter name is the run's name in the table of results, and
// rate the number of operations per second. The partition cuts the links in drop.
func partitioned(name string, rate float64, drop nemesis.Grudge) targets.Setup {
	const long = 10 * time.Second
	return targets.Setup{At: name, Nodes: len(five), Rate: rate, For: long, Strikes: []targets.Strike{{
		From: time.Second, To: long - 2*time.Second, Fault: nemesis.Fault{Kind: nemesis.Partition, Params: nemesis.Params{Drop: drop}},
	}}}
}

var measures = []targets.Measure{{
	Name:    "availability",
	Claim:   "Every replica serves the clients that reach it, even if it reaches no other replica.",
	Against: "partition",
	Runs: []targets.Setup{
		{At: "none", Rate: 200},
		partitioned("halves", 200, nemesis.Groups(five[:2], five[2:])),
		partitioned("each alone", 200, nemesis.Alone(five)),
	},
	Columns: []targets.Column{targets.Serving, targets.Answered(""), targets.Took("add", 0.5)},
	Shows: func(t targets.Table) targets.Finding {
		least := slices.Min(t.Of(targets.Serving))
		return targets.Finding{Holds: least == float64(len(five)), Says: fmt.Sprintf("in the worst partition, %v of %d nodes serve", least, len(five))}
	},
}, {
	Name:    "offline",
	Claim:   "A replica that was isolated for long merges soon after its return, even with thousands of updates of its own.",
	Against: "operations/s",
	Runs: targets.Each(func(rate float64) targets.Setup {
		s := partitioned("", rate, nemesis.Isolate(five, five[4:]))
		s.Reads = new(0.5)
		return s
	}, 200, 1000, 5000),
	Columns: []targets.Column{apart, reunion},
	Shows: func(t targets.Table) targets.Finding {
		updates, rounds := t.Of(apart), t.Of(reunion)
		last := len(rounds) - 1
		return targets.Finding{
			Holds: slices.Max(rounds) <= 2*math.Log2(float64(len(five)))+10,
			Says:  fmt.Sprintf("%v updates made in isolation reach all replicas %v rounds after its end, and %v updates after %v rounds", targets.Figure(updates[0]), targets.Figure(rounds[0]), targets.Figure(updates[last]), targets.Figure(rounds[last])),
		}
	},
}, {
	Name:    "editing",
	Claim:   "Users see their own changes to a text at once, however far away the other replicas are.",
	Against: "--latency",
	Runs: targets.Each(func(latency string) targets.Setup {
		return targets.Setup{Latency: latency, Flags: map[string]string{"type": "rga"}, Clients: 200, Rate: 600, Reads: new(0.5), For: 8 * time.Second}
	}, "lan", "wan", "geo"),
	Columns: []targets.Column{insert, everywhere(0.5)},
	Shows: func(t targets.Table) targets.Finding {
		own, others := t.Of(insert), t.Of(everywhere(0.5))
		return targets.Finding{
			Holds: own[2] < 2*own[0],
			Says:  fmt.Sprintf("if regions are 1 ms apart, a change takes %v ms, and all replicas show it after %v rounds; at 120 ms, it takes %v ms and %v rounds", targets.Figure(own[0]), targets.Figure(others[0]), targets.Figure(own[2]), targets.Figure(others[2])),
		}
	},
}, {
	Name:    "write-scaling",
	Claim:   "Writes scale as reads do, because every replica accepts them.",
	Against: "replicas",
	Runs: targets.Each(func(replicas int) targets.Setup {
		return targets.Setup{Nodes: replicas, Clients: 16 * replicas, Reads: new(0.0), For: 2 * time.Second}
	}, 2, 4, 8),
	Columns: []targets.Column{targets.PerSecond("add"), targets.Took("add", 0.5)},
	Shows:   targets.Grows(targets.PerSecond("add"), 0.9, 1.1),
}, {
	Name:    "convergence",
	Claim:   "The time until all replicas know an update grows with the logarithm of their number.",
	Against: "replicas",
	Runs: targets.Each(func(replicas int) targets.Setup {
		return targets.Setup{Nodes: replicas, Rate: 100 * float64(replicas), Reads: new(0.95), For: 8 * time.Second}
	}, 2, 4, 8, 16, 32),
	Columns: []targets.Column{everywhere(0.5), everywhere(0.99)},
	Shows: func(t targets.Table) targets.Finding {
		rounds := t.Of(everywhere(0.5))
		last := len(rounds) - 1
		each := (rounds[last] - rounds[0]) / float64(last)
		return targets.Finding{
			Holds: each < 3 && each > 0,
			Says:  fmt.Sprintf("from %s to %s replicas, the time grows from %v to %v rounds, by %v for each doubling", t.At[0], t.At[last], targets.Figure(rounds[0]), targets.Figure(rounds[last]), targets.Figure(math.Round(100*each)/100)),
		}
	},
}, {
	Name:    "overhead",
	Claim:   "An update costs more traffic than one copy for each replica, because replicas also forward the updates of others.",
	Against: "replicas",
	Runs: targets.Each(func(replicas int) targets.Setup {
		return targets.Setup{Nodes: replicas, Rate: 400, Reads: new(0.0), For: 8 * time.Second}
	}, 2, 4, 8, 16),
	Columns: []targets.Column{targets.BytesPer("add"), targets.MessagesPer("add")},
	Shows:   targets.Grows(targets.BytesPer("add"), 1, 3),
}, {
	Name:    "deltas",
	Claim:   "Messages between replicas do not grow with the size of a set, because they contain only what is new.",
	Against: "seconds",
	Runs: targets.Each(func(seconds int) targets.Setup {
		return targets.Setup{Flags: map[string]string{"type": "g-set"}, Rate: 200, Reads: new(0.0), For: time.Duration(seconds) * time.Second}
	}, 4, 8, 16, 32),
	Columns: []targets.Column{targets.PerSecond("add"), targets.BytesPer("add")},
	Shows:   targets.Grows(targets.BytesPer("add"), -0.1, 0.1),
}, {
	Name:    "state",
	Claim:   "An element that is removed from a set leaves the state. An element that is deleted from a text stays, and the state also stores the deletion.",
	Against: "--type",
	Runs: targets.Each(func(kind string) targets.Setup {
		return targets.Setup{Flags: map[string]string{"type": kind}, Rate: 200, Reads: new(0.0), For: 8 * time.Second}
	}, "g-set", "or-set", "rga"),
	Columns: []targets.Column{growth("add", "insert"), growth("remove", "delete")},
	Shows: func(t targets.Table) targets.Finding {
		set, text := t.Rows[1], t.Rows[2]
		by := func(bytes targets.Figure) string {
			if bytes < 0 {
				return fmt.Sprintf("shrinks by %v bytes", -bytes)
			}
			return fmt.Sprintf("grows by %v bytes", bytes)
		}
		return targets.Finding{
			Holds: set[1] < -set[0]/2 && text[1] > text[0]/2,
			Says:  fmt.Sprintf("the state of a set %s for each addition and %s for each removal; that of a text %s for each insertion and %s for each deletion", by(set[0]), by(set[1]), by(text[0]), by(text[1])),
		}
	},
}}

var insert = targets.Took("insert", 0.5)

// observations holds what clients' reads show about the spread of updates.
type observations struct {
	s       targets.Sample
	reads   map[string][]observedRead // by replica, in the order of their answers
	updates []update                  // acknowledged updates, in the order of their answers
}

// observedRead is the version vector that a read returned, and the time of the answer.
type observedRead struct {
	at histories.Time
	vv map[string]uint64
}

// update is an acknowledged update: the n-th that the replica has accepted.
type update struct {
	at      histories.Time // time of the acknowledgement
	replica string
	n       uint64
}

// observe collects what the answers to clients in a run show about the spread of updates.
func observe(s targets.Sample) observations {
	k := observations{s, map[string][]observedRead{}, nil}
	for i := range s.Len() {
		if !s.Process(i).Client() || s.Type(i) != histories.OK {
			continue
		}
		op := s.At(i)
		if vv, ok, _ := histories.DecodeExt[map[string]uint64](op, "vv"); ok {
			k.reads[op.Node] = append(k.reads[op.Node], observedRead{op.Time, vv})
		}
		if d, ok, _ := histories.DecodeExt[record.Pair](op, "dot"); ok {
			own := dotOf(d)
			k.updates = append(k.updates, update{op.Time, string(own.By), own.N})
		}
	}
	return k
}

// roundsAfter returns how long it took until clients had seen update u at every replica.
// It counts from the given time, in rounds: a round is the interval at which a replica
// contacts a peer. It returns NaN if clients never saw u at some replica.
func (k observations) roundsAfter(from histories.Time, u update) float64 {
	last := from
	for _, node := range k.s.Nodes {
		reads := k.reads[node]
		i, _ := slices.BinarySearchFunc(reads, u.n, func(r observedRead, n uint64) int {
			if r.vv[u.replica] >= n {
				return 1
			}
			return -1
		})
		if i == len(reads) {
			return math.NaN()
		}
		last = max(last, reads[i].at)
	}
	return float64((last - from).Duration()) / float64(tick)
}

// everywhere returns a table column: the time until all replicas know an update. It
// counts in rounds: a round is the interval at which a replica contacts a peer. With q =
// 0.5 it shows the median, with 0.99 the time for 99 % of updates.
//
// It counts updates of the run's first half only, so that the rest of the run is long
// enough for them to spread.
func everywhere(q float64) targets.Column {
	return targets.Column{Name: fmt.Sprintf("known to all, rounds (%g %%)", 100*q), Of: func(s targets.Sample) float64 {
		k := observe(s)
		var rounds []float64
		for _, u := range k.updates {
			if s.From <= u.at && u.at < (s.From+s.To)/2 {
				rounds = append(rounds, k.roundsAfter(u.at, u))
			}
		}
		return targets.Quantile(rounds, q)
	}}
}

// growth returns a table column: the number of bytes by which an average operation
// enlarges the encoded state of a replica. It counts the operations named in f, such as
// "add".
func growth(f ...string) targets.Column {
	return targets.Column{Name: "bytes for each " + strings.Join(f, " or "), Of: func(s targets.Sample) float64 {
		all := state{Items: map[node.ID][]item{}} // state of a replica that knows all updates so far
		size, sum, n := 0, 0.0, 0.0
		for i := range s.Len() {
			if s.F(i) != "update" {
				continue
			}
			note, err := histories.Decode[record.CRDTUpdate](s.At(i))
			own := dotOf(note.Dot)
			put, _, refusal := all.update(kindOf(s.Options), node.Request{F: note.F, Value: note.Value}, own.By)
			if err != nil || refusal != nil {
				return math.NaN()
			}
			d := delta{Before: all.Known, Known: all.Known.With(own)}
			if put != nil {
				put.dot = own
				put.Time, _ = note.TS.Timestamp()
				d.Items = []item{*put}
			}
			if note.Observed != nil {
				for _, o := range *note.Observed {
					d.Gone = append(d.Gone, dotOf(o))
				}
			}
			all.merge(d)
			before := size
			if size = len(Messages.Append(nil, delta{Items: all.after(nil), Known: all.Known})); s.Counts(i) && slices.Contains(f, note.F) {
				sum, n = sum+float64(size-before), n+1
			}
		}
		return sum / n
	}}
}

// dotOf returns the name of an update, called dot, from its form in a history: [replica,
// n] for the n-th update of that replica.
func dotOf(pair record.Pair) dot {
	by, n := pair.Dot()
	return dot{By: by, N: n}
}

// apart is a table column for runs in which a partition isolates the last replica. It
// shows how many updates this replica accepted in that time.
var apart = targets.Column{Name: "updates alone", Of: func(s targets.Sample) float64 {
	return float64(len(alone(s, observe(s))))
}}

// reunion is a table column for runs in which a partition isolates a replica. It shows
// how long after the partition all replicas know all updates made before its end. It
// counts in rounds: a round is the interval at which a replica contacts a peer.
var reunion = targets.Column{Name: "merged, rounds", Of: func(s targets.Sample) float64 {
	k := observe(s)
	cut := timeline.Of(s.History).Faults[0]
	cured, rounds := s.Time(cut.Possibly.To), 0.0
	for _, u := range k.updates {
		if u.at < cured {
			rounds = max(rounds, k.roundsAfter(cured, u))
		}
	}
	return rounds
}}

// alone returns the updates that the last replica accepted while a partition isolated it.
// The argument k has all updates of the run.
func alone(s targets.Sample, k observations) (all []update) {
	cut := timeline.Of(s.History).Faults[0]
	for _, u := range k.updates {
		if u.replica == s.Nodes[len(s.Nodes)-1] && s.Time(cut.Certainly.From) <= u.at && u.at < s.Time(cut.Certainly.To) {
			all = append(all, u)
		}
	}
	return all
}
