package breaker

import (
	"testing"

	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/node/nodetest"
	"github.com/torture-harness/torture/targets/internal/dependency"
)

// cast becomes the node of its declared role when it starts.
type cast struct {
	node.Node
	Options node.Options
}

func (c *cast) Start(env *node.Env) {
	if env.Is("dependency") {
		c.Node = dependency.New(c.Options)
	} else {
		c.Node = New(c.Options)
	}
	c.Node.Start(env)
}

var algorithm = nodetest.Algorithm{
	New:      func(o node.Options) node.Node { return &cast{Options: o} },
	Messages: Messages, Roles: []string{"dependency", "caller"}, Flags: Target.Defaults(),
}

func TestTranscripts(t *testing.T) { nodetest.Run(t, "testdata", algorithm) }

func TestPlain(t *testing.T) {
	for seed, bug := range append(Target.BugNames(), "") {
		nodetest.Plain(t, algorithm, nodetest.Past{
			Nodes: 3, Steps: 1000, Seed: uint64(seed), Options: node.Options{Bug: bug, Flags: Target.FlagsOf(bug, nil)},
			Requests: []node.Request{{F: "call", Value: []byte("7")}, {F: "call", Value: []byte("-7")}, {F: "call"}},
		})
	}
}
