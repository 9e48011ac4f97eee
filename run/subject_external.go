package run

import (
	"fmt"

	"github.com/torture-harness/torture/checker"
)

// externalSystem is the subject of a trial whose System already runs.
type externalSystem struct{ realSystem }

// health leaves out the checker of crashes, since torture cannot see any.
func (s externalSystem) health() []checker.Checker { return []checker.Checker{s.tr.recovery()} }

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
