package run

import (
	"context"
	"fmt"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
)

// externalSystem is the subject of a trial whose System already runs.
type externalSystem struct{ realSystem }

// health leaves out the checker of crashes, since torture cannot see any.
func (s externalSystem) health() []checker.Checker {
	answers := func(ctx context.Context, h histories.History) checker.Result {
		r := s.tr.recovery().Check(ctx, h)
		r.Checked, r.Unchecked = nil, []string{"faults, crashes and logs of nodes that torture did not start"}
		return r
	}
	return []checker.Checker{checker.Func(answers), s.service()}
}

// checkAddresses returns an error unless the nodes have addresses exactly if the world starts none.
func (tr *Trial) checkAddresses() error {
	for _, n := range tr.System.Nodes {
		switch {
		case n.Address != "" && !tr.Place.External:
			return fmt.Errorf("node %s already runs at %s, so torture cannot start it in %s: leave out --world", n.Name, n.Address, tr.Place.Title)
		case n.Address == "" && tr.Place.External:
			return fmt.Errorf("node %s has no address, which the world %s needs", n.Name, tr.Place.Name)
		}
	}
	return nil
}
