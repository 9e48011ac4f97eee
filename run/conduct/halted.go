package conduct

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/faultkind"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/nemesis/ledger"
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
	halts, n, first := haltsIn(h), 0, 0
	for c := range h.Spans() {
		ran := func(node string) bool {
			reached := c.Begin // the node was halted from c.Begin to here
			for _, v := range halts[node] {
				if v.from < reached {
					reached = max(reached, v.to)
				}
			}
			return reached < c.End
		}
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

// span is a fault with its place in the history.
type span struct {
	histories.Interval
	fault nemesis.Fault
}

// faultSpans returns the faults of h in the order of their injection.
func faultSpans(h histories.History) (spans []span) {
	for _, v := range h.Intervals() {
		if s := (span{Interval: v}); json.Unmarshal(v.Value, &s.fault) == nil {
			spans = append(spans, s)
		}
	}
	return spans
}

// A halt is a range of indices in which a node executed nothing.
type halt struct{ from, to int }

// haltsIn returns the halts of each node that the evidence of faults proves, by their beginning.
func haltsIn(h histories.History) map[string][]halt {
	spans, halts := faultSpans(h), map[string][]halt{}
	for _, s := range spans {
		var e nemesis.Evidence
		kind := s.fault.Kind
		if !s.Verified || !faultkind.Of(kind).Stops() || json.Unmarshal(h.Value(s.InForce), &e) != nil {
			continue
		}
		for _, node := range s.fault.Targets {
			// Without a check, another fault has hidden this one at the node.
			if !slices.ContainsFunc(e.Checks, func(c nemesis.Check) bool { return c.Node == node && c.OK }) {
				continue
			}
			to := orEnd(h, s.Cure)
			if kind == nemesis.Pause {
				to = min(to, firstResumption(h, spans, s, node))
			}
			halts[node] = append(halts[node], halt{s.InForce, to})
		}
	}
	for _, all := range halts {
		slices.SortFunc(all, func(a, b halt) int { return a.from - b.from })
	}
	return halts
}

// firstResumption returns the index from which another fault may let node run despite the pause.
// A stop resumes the node to signal it, and a restarted process runs until it is paused again.
func firstResumption(h histories.History, spans []span, pause span, node string) int {
	first := h.Len()
	for _, o := range spans {
		switch kind := o.fault.Kind; {
		case !ledger.TakesDown(kind) || !slices.Contains(o.fault.Targets, node) || orEnd(h, o.Over) < pause.Inject:
		case kind == nemesis.Stop:
			first = min(first, o.Inject)
		default:
			first = min(first, orEnd(h, o.Cure))
		}
	}
	return first
}

// orEnd returns the index i, or the length of h if i is negative.
func orEnd(h histories.History, i int) int {
	if i < 0 {
		return h.Len()
	}
	return i
}
