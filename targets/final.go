package targets

import (
	"slices"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/system"
)

// FinalOp is an operation of the final phase of a run, in which every node must answer
// after all faults have ended. It is repeated until the node answers.
type FinalOp struct {
	gen.Op
	// Refusal is an error with which the node may refuse the operation, or "" if the node
	// must execute it. For example, a replica refuses reads if only the primary may serve
	// them. Such a refusal counts as an answer.
	Refusal string
}

// AnsweredBy reports whether the completion ev answers f. It does if the operation
// succeeded, or if it failed with the error f.Refusal.
func (f FinalOp) AnsweredBy(ev gen.Op) bool {
	return ev.Type == histories.OK || ev.Type == histories.Fail && f.Refusal != "" && ev.Error == f.Refusal
}

// FinalPhase returns the operations of w that every node must answer at the end of a run,
// after all faults. It returns nil if w has none. All nodes are asked at the same time,
// so that a node without an answer does not delay the others. Each node gets its
// operations one after the other. The caller must limit the time.
func (w Workload) FinalPhase(p Params) gen.Generator {
	if w.Final == nil {
		return nil
	}
	var all []gen.Generator
	for _, node := range p.Nodes {
		var each []gen.Generator
		for _, f := range w.Final(p, node) {
			op := f.Op
			op.Node, op.Final = node, true
			each = append(each, gen.Until(f.AnsweredBy, gen.Delay(100*time.Millisecond, gen.Repeat(gen.Of(op)))))
		}
		if g := gen.Seq(each...); g != nil {
			all = append(all, &unlessDeclined{final: g, node: node, patience: p.Recovery})
		} else {
			all = append(all, nil)
		}
	}
	return gen.Any(all...)
}

// Refusals returns, for each node, the errors that count as answers at the end of a run,
// when every node must answer. For example, a replica may refuse reads.
func (w Workload) Refusals(p Params) map[string][]string {
	refusals := map[string][]string{}
	if w.Final == nil {
		return refusals
	}
	// A node may have discarded the changes that a final watch asks for. In contrast, a lock that
	// stays held has not recovered.
	compacts := slices.ContainsFunc(w.Requests, func(r system.Request) bool { return slices.Contains(r.Refusals, compacted) })
	for _, node := range p.Nodes {
		if compacts {
			refusals[node] = []string{string(compacted)}
		}
		for _, f := range w.Final(p, node) {
			if f.Refusal != "" {
				refusals[node] = append(refusals[node], f.Refusal)
			}
		}
	}
	return refusals
}

// Asked returns a function for the field Workload.Final, which lists what each node must
// answer at the end of a run. The function returns ops for every node.
func Asked(ops ...gen.Op) func(Params, string) []FinalOp {
	return func(Params, string) (all []FinalOp) {
		for _, op := range ops {
			all = append(all, FinalOp{Op: op})
		}
		return all
	}
}
