package causal

import (
	"fmt"
	"time"

	"github.com/torture-harness/torture/targets"
	"github.com/torture-harness/torture/targets/internal/group"
)

var uses = []targets.Use{
	{When: "messages that answer each other, such as comments, which must not arrive before the question", Measure: "size"},
	{When: "senders that must continue without contact to the other nodes", Measure: "availability"},
	{When: "a network that loses messages", Measure: "loss"},
	{When: "but each message carries a vector clock, which grows with the number of nodes", Measure: "clocks"},
	{When: "but nodes deliver concurrent messages in different orders, so copies of a state machine may differ"},
}

var measures = []targets.Measure{
	group.Size("Causal order costs no more messages than the order of each sender: one to each other node.", 0.9, 1.5),
	group.Loss("All nodes deliver all messages, however many the network loses. Delivery only takes longer.", nil),
	group.Availability("Every node accepts broadcasts, even if it reaches no other node."),
	{
		Name:    "clocks",
		Claim:   "Messages grow with the number of nodes, because of their vector clocks.",
		Against: "nodes",
		Runs: targets.Each(func(n int) targets.Setup {
			return targets.Setup{Nodes: n, Rate: 200, Clients: 100, Reads: new(0.0), For: 4 * time.Second}
		}, 3, 9, 33),
		Columns: []targets.Column{perMessage},
		Shows: func(t targets.Table) targets.Finding {
			l := t.Line(perMessage)
			return targets.Finding{Holds: l.Slope > 1 && l.Fit > 0.9, Says: fmt.Sprintf("each further node adds %v bytes to a message, r² = %v", targets.Figure(l.Slope), targets.Figure(l.Fit))}
		},
	},
}

// perMessage is a table column: the average size of the messages between nodes.
var perMessage = targets.Column{Name: "bytes per message", Of: func(s targets.Sample) float64 {
	messages, bytes := s.Sent()
	return bytes / messages
}}
