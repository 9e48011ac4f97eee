package nodetest_test

import (
	"fmt"

	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/node/nodetest"
)

// tally is a node whose only state is a counter. Its handlers are left out.
type tally struct {
	node.Node
	count int
}

// Nodes with the same state have the same fingerprint.
func ExampleFingerprint() {
	one, _ := nodetest.Fingerprint(&tally{count: 1}, nil)
	same, _ := nodetest.Fingerprint(&tally{count: 1}, nil)
	other, _ := nodetest.Fingerprint(&tally{count: 2}, nil)
	fmt.Println(one == same, one == other)
	// Output: true false
}
