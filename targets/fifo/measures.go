package fifo

import (
	"fmt"
	"time"

	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/targets"
	"github.com/torture-harness/torture/targets/internal/group"
)

var uses = []targets.Use{
	{When: "messages that only have to keep the order of their sender, such as a sensor's readings", Measure: "size"},
	{When: "senders that must continue without contact to the other nodes", Measure: "availability"},
	{When: "a network that loses messages", Measure: "loss"},
	{When: "but a TCP connection alone loses messages when it ends", Measure: "reconnects"},
	{When: "but an answer may arrive before the message of another sender that it answers"},
}

var measures = []targets.Measure{
	group.Size("A broadcast costs one message to each other node, and takes as long as the slowest of them.", 0.9, 1.5),
	group.Loss("All nodes deliver all messages, however many the network loses. Delivery only takes longer.", nil),
	group.Availability("Every node accepts broadcasts, even if it reaches no other node."),
	{
		Name:    "reconnects",
		Claim:   "With --by tcp, nodes lose messages whenever a connection ends. Numbers prevent this.",
		Against: "--by",
		Runs: targets.Each(func(by string) targets.Setup {
			s := targets.Setup{Flags: map[string]string{"by": by}, Rate: 100, Clients: 100, Reads: new(0.0), For: 12 * time.Second}
			for second := 2; second < 10; second += 2 {
				from := time.Duration(second) * time.Second
				s.Strikes = append(s.Strikes, targets.Strike{From: from, To: from + time.Second, Fault: nemesis.Fault{Kind: nemesis.Kill, Targets: []string{"n2"}}})
			}
			return s
		}, "numbers", "tcp"),
		Columns: []targets.Column{group.Missing, group.Everywhere(0.5)},
		Shows: func(t targets.Table) targets.Finding {
			missing := t.Of(group.Missing)
			return targets.Finding{
				Holds: missing[0] == 0 && missing[1] > 0,
				Says:  fmt.Sprintf("if a node restarts four times, %v messages do not reach all nodes with numbers, and %v with TCP alone", missing[0], missing[1]),
			}
		},
	},
}
