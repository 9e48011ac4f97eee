package group

import (
	"fmt"
	"slices"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/targets"
)

// Size returns a benchmark: the price of a broadcast in clusters of different sizes. It is the
// same for all targets of this package, so that their tables can be compared. The claim is true
// if each further node adds between least and most messages to a broadcast.
func Size(claim string, least, most float64) targets.Measure {
	return targets.Measure{
		Name: "size", Claim: claim, Against: "nodes",
		Runs: targets.Each(func(n int) targets.Setup {
			return targets.Setup{Nodes: n, Rate: 200, Clients: 100, Reads: new(0.0), For: 8 * time.Second}
		}, 3, 5, 9, 17),
		Columns: []targets.Column{Everywhere(0.5), Everywhere(0.99), targets.MessagesPer("broadcast")},
		Shows: func(t targets.Table) targets.Finding {
			messages, late := t.Line(targets.MessagesPer("broadcast")), t.Of(Everywhere(0.5))
			return targets.Finding{
				Holds: least < messages.Slope && messages.Slope < most,
				Says: fmt.Sprintf("each further node adds %v messages; with %s nodes, all have delivered a message after %v ms, and with %s nodes after %v ms",
					targets.Figure(messages.Slope), t.At[0], targets.Figure(late[0]), t.At[len(t.At)-1], targets.Figure(late[len(late)-1])),
			}
		},
	}
}

// Loss returns a benchmark: the price of a broadcast if the network loses messages. It is the
// same for all targets of this package. The claim is true if the more messages are lost, the
// longer it takes until all nodes have delivered one.
func Loss(claim string, flags map[string]string) targets.Measure {
	return targets.Measure{
		Name: "loss", Claim: claim, Against: "messages lost, %",
		Runs: targets.Each(func(lost float64) targets.Setup {
			s := targets.Setup{Flags: flags, Rate: 100, Clients: 100, Reads: new(0.0), For: 12 * time.Second}
			if lost > 0 {
				s.Strikes = []targets.Strike{{To: s.For, Fault: nemesis.Fault{
					Kind: nemesis.Loss, Targets: []string{"n1", "n2", "n3", "n4", "n5"}, Params: nemesis.Params{Probability: lost / 100},
				}}}
			}
			return s
		}, 0, 1, 5, 20, 50),
		Columns: []targets.Column{Everywhere(0.5), Everywhere(0.99), targets.MessagesPer("broadcast")},
		Shows: func(t targets.Table) targets.Finding {
			late, last := t.Of(Everywhere(0.99)), len(t.At)-1
			return targets.Finding{
				Holds: slices.IsSorted(late),
				Says: fmt.Sprintf("99 %% of messages are delivered by all nodes within %v ms if none is lost, and within %v ms if %s %% are lost",
					targets.Figure(late[0]), targets.Figure(late[last]), t.At[last]),
			}
		},
	}
}

// Availability returns a benchmark: the share of broadcasts that partitioned nodes accept.
func Availability(claim string) targets.Measure {
	nodes := []string{"n1", "n2", "n3", "n4", "n5"}
	partitioned := func(name string, drop nemesis.Grudge) targets.Setup {
		return targets.Setup{At: name, Rate: 200, For: 8 * time.Second, Strikes: []targets.Strike{{
			From: time.Second, To: 7 * time.Second, Fault: nemesis.Fault{Kind: nemesis.Partition, Params: nemesis.Params{Drop: drop}},
		}}}
	}
	return targets.Measure{
		Name: "availability", Claim: claim, Against: "partition",
		Runs: []targets.Setup{
			{At: "none", Rate: 200, For: 8 * time.Second},
			partitioned("halves", nemesis.Groups(nodes[:2], nodes[2:])),
			partitioned("each alone", nemesis.Alone(nodes)),
		},
		Columns: []targets.Column{targets.Serving, targets.Answered("broadcast"), targets.Took("broadcast", 0.5)},
		Shows: func(t targets.Table) targets.Finding {
			answered := slices.Min(t.Of(targets.Answered("broadcast")))
			return targets.Finding{Holds: answered == 100, Says: fmt.Sprintf("in the worst partition, %v %% of broadcasts are answered", targets.Figure(answered))}
		},
	}
}

// Everywhere returns a table column: the time from a broadcast until all nodes have delivered
// the message, in ms, at quantile q. Messages that some node never delivers are left out, but
// Missing counts them.
func Everywhere(q float64) targets.Column {
	return targets.Column{Name: fmt.Sprintf("delivered by all, ms (%g %%)", 100*q), Of: func(s targets.Sample) float64 {
		var times []float64
		for _, d := range deliveries(s) {
			if d.nodes == len(s.Nodes) {
				times = append(times, targets.Milliseconds((d.last - d.sent).Duration()))
			}
		}
		return targets.Quantile(times, q)
	}}
}

// Missing is a table column: the number of messages that some node never delivers.
var Missing = targets.Column{Name: "missing at some node", Of: func(s targets.Sample) (n float64) {
	for _, d := range deliveries(s) {
		if d.nodes < len(s.Nodes) {
			n++
		}
	}
	return n
}}

// delivery describes how a message reached the nodes, according to their records.
type delivery struct {
	sent, last histories.Time // times of the broadcast and of the latest delivery
	nodes      int            // number of nodes that have delivered the message
}

// deliveries returns how the messages of the measured interval reached the nodes.
func deliveries(s targets.Sample) (all []*delivery) {
	byID := map[string]*delivery{}
	for i := range s.Len() {
		f := s.F(i)
		if f != "bcast" && f != "deliver" {
			continue
		}
		m, err := histories.Decode[record.Broadcast](s.At(i))
		if err != nil {
			continue
		}
		switch d := byID[m.ID]; {
		case f == "bcast" && d == nil && s.Counts(i):
			d = &delivery{sent: s.Clock(i)}
			byID[m.ID], all = d, append(all, d)
		case f == "deliver" && d != nil:
			d.last, d.nodes = s.Clock(i), d.nodes+1
		}
	}
	return all
}
