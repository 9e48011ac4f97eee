package total

import (
	"fmt"
	"slices"
	"time"

	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/targets"
	"github.com/torture-harness/torture/targets/internal/group"
)

var uses = []targets.Use{
	{When: "nodes that must process the same commands in the same order, such as copies of a state machine", Measure: "loss"},
	{When: "a sequencer that may fail, if another node can replace it (--order sequencer or raft)", Measure: "takeover"},
	{When: "but replacing it requires that a majority stores each message before its delivery", Measure: "orders"},
	{When: "but each message must pass through the sequencer", Measure: "distance"},
	{When: "but the sequencer limits the throughput", Measure: "throughput"},
}

// orders returns a run for each value of the flag order.
func orders(setup func(flags map[string]string) targets.Setup) (all []targets.Setup) {
	for _, flags := range []map[string]string{fixed, replaced, agreed} {
		s := setup(flags)
		s.At = flags["order"]
		all = append(all, s)
	}
	return all
}

// outage leaves out kills that end before another node can take over.
var outage = targets.LongOutage("broadcast", 3*time.Second)

var took = targets.Took("broadcast", 0.5)

var measures = []targets.Measure{{
	Name:    "throughput",
	Claim:   "More members hardly increase throughput, because all messages pass through one sequencer.",
	Against: "nodes",
	Runs: targets.Each(func(n int) targets.Setup {
		return targets.Setup{Nodes: n, Clients: 200, Reads: new(0.0), For: 2 * time.Second}
	}, 3, 5, 9, 17),
	Columns: []targets.Column{targets.PerSecond("broadcast"), took},
	Shows:   targets.Grows(targets.PerSecond("broadcast"), -1, 0.25),
}, {
	Name:    "messages",
	Claim:   "A broadcast costs one message to each member, and one to the sequencer.",
	Against: "nodes",
	Runs: targets.Each(func(n int) targets.Setup {
		return targets.Setup{Nodes: n, Rate: 200, Reads: new(0.0), For: 8 * time.Second}
	}, 3, 5, 9, 17),
	Columns: []targets.Column{targets.MessagesPer("broadcast"), took, group.Everywhere(0.5), group.Everywhere(0.99)},
	Shows: func(t targets.Table) targets.Finding {
		l := t.Line(targets.MessagesPer("broadcast"))
		return targets.Finding{Holds: 0.9 < l.Slope && l.Slope < 1.5 && l.Fit > 0.99, Says: fmt.Sprintf("each further node adds %v messages, r² = %v", targets.Figure(l.Slope), targets.Figure(l.Fit))}
	},
}, {
	Name:    "orders",
	Claim:   "If another node can replace the sequencer, a broadcast also takes a round trip to a majority.",
	Against: "--order",
	Runs: orders(func(flags map[string]string) targets.Setup {
		return targets.Setup{Flags: flags, Rate: 200, Clients: 100, Reads: new(0.0), For: 8 * time.Second}
	}),
	Columns: []targets.Column{took, group.Everywhere(0.5), group.Everywhere(0.99), targets.MessagesPer("broadcast")},
	Shows: func(t targets.Table) targets.Finding {
		ms, messages := t.Of(took), t.Of(targets.MessagesPer("broadcast"))
		return targets.Finding{
			Holds: 1.5*ms[0] < min(ms[1], ms[2]),
			Says: fmt.Sprintf("a broadcast takes %v ms and %v messages with a fixed sequencer, %v ms and %v messages if it can be replaced, and %v ms and %v messages with Raft",
				targets.Figure(ms[0]), targets.Figure(messages[0]), targets.Figure(ms[1]), targets.Figure(messages[1]), targets.Figure(ms[2]), targets.Figure(messages[2])),
		}
	},
}, {
	Name:    "takeover",
	Claim:   "If the sequencer fails, broadcasts wait until it returns. With --order sequencer or raft, another node takes over within three seconds.",
	Against: "--order",
	Runs: orders(func(flags map[string]string) targets.Setup {
		return targets.Setup{Flags: flags, Rate: 100, Clients: 200, Reads: new(0.3), For: time.Minute, Faults: []nemesis.Kind{nemesis.Kill}, Aim: "primaries", Interval: 5 * time.Second}
	}),
	Columns: []targets.Column{outage, targets.Answered("broadcast")},
	Shows: func(t targets.Table) targets.Finding {
		out := t.Of(outage)
		return targets.Finding{
			Holds: max(out[1], out[2]) < min(3000, out[0]),
			Says: fmt.Sprintf("after the sequencer fails, no broadcast succeeds for %v ms if it is fixed, for %v ms if it can be replaced, and for %v ms with Raft",
				targets.Figure(out[0]), targets.Figure(out[1]), targets.Figure(out[2])),
		}
	},
}, {
	Name:    "distance",
	Claim:   "A message is delivered after a round trip to the sequencer.",
	Against: "--latency",
	Runs: targets.Each(func(latency string) targets.Setup {
		return targets.Setup{Latency: latency, Rate: 100, Clients: 100, For: 8 * time.Second}
	}, "lan", "wan", "geo"),
	Columns: []targets.Column{took},
	Shows: func(t targets.Table) targets.Finding {
		ms := t.Of(took)
		return targets.Finding{Holds: ms[0] >= 2 && ms[1] >= 80 && ms[2] >= 240, Says: fmt.Sprintf("delivery takes %v ms if regions are 1 ms apart, %v ms at 40 ms, and %v ms at 120 ms", targets.Figure(ms[0]), targets.Figure(ms[1]), targets.Figure(ms[2]))}
	},
}, {
	Name:    "loss",
	Claim:   "All nodes deliver the same messages, however many the network loses. Delivery only takes longer.",
	Against: "messages lost, %",
	Runs: targets.Each(func(lost float64) targets.Setup {
		s := targets.Setup{Rate: 100, Clients: 100, For: 12 * time.Second}
		s.Strikes = []targets.Strike{{To: s.For, Fault: nemesis.Fault{
			Kind: nemesis.Loss, Targets: []string{"n1", "n2", "n3", "n4", "n5"}, Params: nemesis.Params{Probability: lost / 100},
		}}}
		return s
	}, 1, 5, 20, 50),
	Columns: []targets.Column{
		targets.Answered("broadcast"), took, targets.Took("broadcast", 0.99),
		group.Everywhere(0.5), group.Everywhere(0.99), targets.MessagesPer("broadcast"),
	},
	Shows: func(t targets.Table) targets.Finding {
		late := t.Of(targets.Took("broadcast", 0.99))
		return targets.Finding{Holds: slices.IsSorted(late), Says: fmt.Sprintf("one broadcast in a hundred takes at least %v ms if %s %% of messages are lost, and %v ms if %s %% are lost", targets.Figure(late[0]), t.At[0], targets.Figure(late[len(late)-1]), t.At[len(late)-1])}
	},
}}
