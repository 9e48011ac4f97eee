package run

import (
	"fmt"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/nemesis/drill"
)

// externalSystem is the subject of a trial whose System already runs.
type externalSystem struct{ realSystem }

// health leaves out the checker of crashes, since torture cannot see any.
func (s externalSystem) health() []checker.Checker { return []checker.Checker{s.tr.recovery()} }

// slowestRestart allows for the commands of a drill, which may restart a node.
func (s externalSystem) slowestRestart() time.Duration {
	if s.tr.drills() {
		return drill.Longest(s.tr.Manifest)
	}
	return s.realSystem.slowestRestart()
}

// drills reports whether the trial's fault is a command of the user.
func (tr *Trial) drills() bool { return tr.Place.External && tr.Manifest.Drill != nil }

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
