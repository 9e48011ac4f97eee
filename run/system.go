package run

import (
	"errors"
	"fmt"
	"slices"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

// declare sets tr.System for a target that has one, and keeps clients away from its internal
// nodes. The rest of the trial must be valid.
func (tr *Trial) declare() error {
	t, w := tr.Target, tr.Workload
	if tr.Place.Exact {
		return fmt.Errorf("%s is a real system, which runs only in containers: leave out --world %s", t.Name, tr.Place.Name)
	}
	s, err := t.Declare(tr.params)
	if err != nil {
		return err
	}
	serving := s.Serving()
	switch {
	case s.Client == nil && t.Connect == nil:
		return fmt.Errorf("%s has no client: name a program with --client", t.Name)
	case s.Client != nil && w.Requests == nil:
		return fmt.Errorf("the workload %s of %s does not describe its requests, so no client program can serve it", w.Name, t.Name)
	case tr.Manifest.Clients < len(serving) && t.Route == nil:
		return fmt.Errorf("--clients %d leaves nodes of %s untested: want %d or more, one for each node", tr.Manifest.Clients, t.Name, len(serving))
	case w.Final == nil || len(w.Final(tr.params, serving[0])) == 0:
		return fmt.Errorf("the workload %s of %s has no final operation for %s: set Final", w.Name, t.Name, serving[0])
	}
	tr.System, tr.faults.Pace.Serving = &s, serving
	tr.Workload.Final = func(p targets.Params, node string) []targets.FinalOp {
		if !slices.Contains(serving, node) {
			return nil
		}
		return w.Final(p, node)
	}
	if t.Route == nil {
		tr.Target.Route = func(p targets.Params) gen.Route { // a client keeps its node when it becomes a new process
			return func(_ gen.Context, op gen.Op) string { return serving[int(op.Process)%p.Clients%len(serving)] }
		}
	}
	return tr.chooseDisks()
}

// chooseDisks sets the model of the disks if the run has power losses.
func (tr *Trial) chooseDisks() error {
	m := &tr.Manifest
	switch {
	case slices.Contains(tr.kinds, nemesis.Power):
		defaults(&m.Writeback, string(system.Writebacks[0]))
		if system.Writeback(m.Writeback).Doc() == "" {
			return fmt.Errorf("--writeback %s: want one of %v", m.Writeback, system.Writebacks)
		}
	case m.Writeback != "":
		return errors.New("--writeback matters only in a power loss: add power to --nemesis")
	}
	return nil
}

// serving returns the nodes to which operations are addressed.
func (tr *Trial) serving() []string {
	if tr.System == nil {
		return tr.Nodes
	}
	return tr.System.Serving()
}

// First returns the operation that must succeed before the run of a system begins.
func (tr *Trial) First() histories.Op { return tr.Workload.Final(tr.params, tr.serving()[0])[0].Op }

// SlowestRestart returns the longest time that a node of the trial's system may take to end and to
// start again. It is 0 for torture's own nodes.
func (tr *Trial) SlowestRestart() (d time.Duration) {
	if tr.System != nil {
		for _, n := range tr.System.Nodes {
			d = max(d, n.GraceTime()+n.BootTime())
		}
	}
	return d
}
