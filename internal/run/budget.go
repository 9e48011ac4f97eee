package run

import (
	"slices"
	"strings"

	"github.com/torture-harness/torture/nemesis"
)

// spareQuorums adds a limit for each quorum to the default budget. A quorum gets none if the user's aim or
// sequence needs more of its nodes. The manifest records the result, so a stored run keeps its budget.
func (tr *Trial) spareQuorums() {
	p := &tr.faults
	if tr.Manifest.Budget != "minority" || len(p.Kinds) == 0 {
		return
	}
	for _, quorum := range p.Quorums {
		if len(quorum) == len(p.Nodes) {
			continue
		}
		var roles []string
		for _, n := range quorum {
			roles = append(roles, p.Roles[slices.Index(p.Nodes, n)])
		}
		names := slices.Compact(roles)
		if len(names) == 1 { // unlike the limit of a role, that of a list must hold as its own nodes see it
			names = quorum
		}
		before := p.Budget
		text := tr.Manifest.Budget + "; " + strings.Join(names, ",") + "=minority"
		stricter, err := nemesis.ParseBudget(text, p.Cluster)
		p.Budget = stricter
		if err == nil && tr.checkSequence() == nil && p.Validate() == nil {
			tr.Manifest.Budget = text
		} else {
			p.Budget = before
		}
	}
}
