package run

import (
	"context"
	"fmt"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
)

// externalSystem is the subject of a trial whose System already runs.
type externalSystem struct{ realSystem }

// health leaves out the checker of crashes, since torture cannot see any.
func (s externalSystem) health() []checker.Checker {
	answers := func(ctx context.Context, h histories.History) checker.Result {
		r := withoutBlame(s.tr.recovery()).Check(ctx, h)
		r.Unchecked = []string{"faults, crashes and logs of nodes that torture did not start"}
		return r
	}
	return []checker.Checker{checker.Func(answers)}
}

// withoutBlame returns c with no verdict in place of the anomaly no-recovery. Its cause may be the
// network, or a fault that the user has injected. Neither explains an object that is gone.
func withoutBlame(c checker.Checker) checker.Checker {
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		r := c.Check(ctx, h)
		if r.Verdict != checker.Invalid {
			return r
		}
		why := r.Anomalies[0].Why + "; torture cannot see the cause"
		r.Anomalies = slices.DeleteFunc(r.Anomalies, func(a checker.Anomaly) bool { return a.Kind == "no-recovery" })
		delete(r.Truncated, "no-recovery")
		if len(r.Anomalies) == 0 {
			return checker.Result{Checker: r.Checker, Why: why}
		}
		return r
	})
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
