package run

import (
	"fmt"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/nemesis"
)

// regions is the number of regions over which Latencies spread the nodes, in turn.
const regions = 3

// Latencies are the values of --latency: distances between the regions of a cluster.
var Latencies = []string{"lan", "wan", "geo"}

// farther is the additional one-way latency between two regions.
var farther = map[string]time.Duration{"lan": time.Millisecond, "wan": 40 * time.Millisecond, "geo": 120 * time.Millisecond}

// Far returns the delays between nodes in different regions. They are expressed as
// faults, but are in force for the whole run and do not appear in the history.
func (tr *Trial) Far() (all []nemesis.Fault) {
	longer := farther[tr.Manifest.Latency]
	for i, from := range tr.Nodes {
		for k, to := range tr.Nodes {
			if longer > 0 && i%regions != k%regions {
				all = append(all, nemesis.Fault{
					ID: fmt.Sprintf("latency-%s-%s", from, to), Kind: nemesis.Delay,
					Params: nemesis.Params{From: from, To: to, Delay: histories.Duration(longer)},
				})
			}
		}
	}
	return all
}
