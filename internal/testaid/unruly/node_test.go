package unruly

import (
	"testing"

	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/node/nodetest"
)

func TestPlain(t *testing.T) {
	nodetest.Plain(t, nodetest.Algorithm{New: New, Messages: Messages}, nodetest.Past{
		Nodes: 3, Steps: 1000, Seed: 1, Options: node.Options{Bug: "chatters"},
		Requests: []node.Request{{F: "echo", Value: []byte("7")}},
	})
}
