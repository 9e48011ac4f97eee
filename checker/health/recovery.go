package health

import (
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/option"
	"github.com/torture-harness/torture/internal/checker/recovery"
)

// RecoveryOptions says which nodes must answer after the last fault, how soon, and which
// errors count as answers.
type RecoveryOptions struct {
	// Nodes are the names of all nodes of the cluster.
	Nodes []string `json:"nodes"`
	// Recovery is the time that nodes may take after the last fault until they answer
	// again.
	Recovery time.Duration `json:"recovery,omitempty"`
	// Refusals are, by node, errors that count as answers, such as "not the primary".
	Refusals map[string][]string `json:"refusals,omitempty"`
}

// UnmarshalJSON accepts the field recovery as a number of nanoseconds or as text such as
// "5s".
func (o *RecoveryOptions) UnmarshalJSON(b []byte) error {
	type plain RecoveryOptions
	return option.Decode(b, (*plain)(o))
}

// Recovery returns a checker of one rule: every node answers again after the last fault.
// In the final phase, after the faults, clients repeat operations at each node. The node
// must answer each operation at least once, with success or one of the errors in
// o.Refusals.
//
// A node is judged only if
//
//   - it is up and a member of the group at the end,
//   - it has no file that a fault has corrupted,
//   - all faults had ended before the final phase,
//   - clients tried for at least o.Recovery, not counting attempts that began within
//     o.Recovery after the last fault, or that a client program left unanswered.
//
// Faults of kind membership, which remove nodes from the group, are an exception. They
// need not have ended, since the other nodes must also answer without the removed ones. A
// removed node is a member again once the harness has undone the fault.
//
// An object that the nodes call gone for as long is reported as lost.
//
// Nodes that crashed without a fault are judged by another checker, which the function
// Panics returns.
func Recovery(o RecoveryOptions) checker.Checker {
	return recovery.Checker(recovery.Options{Nodes: o.Nodes, Recovery: o.Recovery, Refusals: o.Refusals})
}

func declareRecovery() checker.Declaration {
	d := recovery.Declaration()
	d.New = checker.Bind(Recovery)
	d.Options = map[string]string{
		"nodes":    "the nodes of the cluster",
		"recovery": `how long a node may take to answer again, such as "5s"`,
		"refusals": "for each node, the errors that count as an answer",
	}
	d.Example = `--option nodes='["n1","n2"]' --option recovery=5s`
	return d
}
