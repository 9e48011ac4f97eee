package run

import (
	"slices"
	"strings"

	"github.com/torture-harness/torture/nemesis"
)

// spareQuorums adds a limit to the default budget for each quorum that could lose its majority under
// it. A quorum gets no limit if the user's aim or sequence needs more of its nodes. The manifest
// records the result, so a stored run keeps the budget that it had.
func (tr *Trial) spareQuorums() {
	p := &tr.faults
	if tr.Manifest.Budget != "minority" || len(p.Kinds) == 0 {
		return
	}
	for _, quorum := range p.Quorums {
		if spare := (len(quorum) - 1) / 2; p.Budget.Of(len(p.Nodes)) <= spare {
			continue
		}
		var roles []string
		for _, n := range quorum {
			roles = append(roles, p.Roles[slices.Index(p.Nodes, n)])
		}
		before, text := p.Budget, tr.Manifest.Budget+"; "+strings.Join(slices.Compact(roles), ",")+"=minority"
		stricter, err := nemesis.ParseBudget(text, p.Cluster)
		p.Budget = stricter
		if err == nil && tr.checkSequence() == nil && p.Validate() == nil {
			tr.Manifest.Budget = text
		} else {
			p.Budget = before
		}
	}
}
