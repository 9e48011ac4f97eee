package conduct

import (
	"fmt"
	"slices"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/timeline"
	"github.com/torture-harness/torture/run"
)

// strayClient returns why the client of a real system cannot have talked to its nodes, or "".
func strayClient(tr *run.Trial, h histories.History) string {
	if !tr.Manifest.System {
		return ""
	}
	return talksElsewhere(h, tr.Nodes)
}

// buffered are the operations that a client can answer from messages that it has received earlier.
var buffered = []string{"watch", "poll", "dequeue"}

// talksElsewhere returns why the clients of h cannot have talked to the run's nodes, or "". The
// proof is an operation that began and succeeded while every node was verified as halted.
func talksElsewhere(h histories.History, nodes []string) string {
	line, n, first := timeline.Of(h), 0, 0
	halts := map[string]timeline.Periods[int]{}
	for _, node := range nodes {
		halts[node] = line.Halted(node)
	}
	for c := range h.Spans() {
		ran := func(node string) bool { return !halts[node].Covers(c.Begin, c.End) }
		needsNode := !slices.Contains(buffered, h.F(c.Begin))
		if needsNode && c.Outcome == histories.OK && c.Begin < c.End && !slices.ContainsFunc(nodes, ran) {
			if n++; n == 1 {
				first = c.Begin
			}
		}
	}
	if n == 0 {
		return ""
	}
	which := fmt.Sprintf("op %d, a %s at %s,", first, h.F(first), h.Node(first))
	if n > 1 {
		which += fmt.Sprintf(" and %d more", n-1)
	}
	return which + " began and succeeded while all nodes were paused or down, so the client talks to something else than these nodes. " +
		"Make it connect only to the addresses in its requests, and not to one that the system advertises. Turn its cache off"
}
