package causal

import (
	"testing"

	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/node/nodetest"
	"github.com/torture-harness/torture/targets/internal/group"
)

var algorithm = nodetest.Algorithm{New: group.NewCausal, Messages: group.Messages(), Roles: []string{"member"}}

func TestTranscripts(t *testing.T) { nodetest.Run(t, "testdata", algorithm) }

func TestPlain(t *testing.T) {
	key := []byte(`"x"`)
	for seed, bug := range []string{"", "compare-any"} {
		nodetest.Plain(t, algorithm, nodetest.Past{
			Nodes: 3, Steps: 1000, Seed: uint64(seed), Options: node.Options{Bug: bug},
			Requests: []node.Request{{F: "broadcast", Value: []byte("7")}, {F: "read"}, {F: "write", Key: key, Value: []byte("8")}, {F: "read", Key: key}},
		})
	}
}
