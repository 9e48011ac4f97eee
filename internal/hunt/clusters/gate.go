package clusters

import (
	"slices"
	"sync"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/run/hunted"
	"github.com/torture-harness/torture/system"
)

// A Gate paces the clusters of runs in this process, as a Pool does for the processes of a hunt. It is safe for concurrent use.
type Gate struct {
	most int

	mu      sync.Mutex
	pace    *pacer
	begun   uint64
	heavy   bool // the load for each working cluster has exceeded heavyLoad
	crowded bool // see Crowded
}

// heavyLoad is a number of runnable threads for each processor. A cluster with that load overloads the machine by itself.
const heavyLoad = 2 * spareLoad

// NewGate returns a Gate for runs of the system s, which may be nil. It admits as many clusters as the machine bears,
// and at most most, unless that is 0.
func NewGate(s *system.System, most int) *Gate {
	if HasFixedSubnet(s) {
		most = 1
	}
	return &Gate{most: most, pace: newPacer()}
}

// HasFixedSubnet reports whether s declares a subnet, which only one cluster can use at a time. s may be nil.
func HasFixedSubnet(s *system.System) bool {
	return s != nil && slices.ContainsFunc(s.Networks, func(n system.Network) bool { return n.Subnet != "" })
}

// Enter admits a run if there is room for its cluster, and otherwise returns nil.
func (g *Gate) Enter() *Pass {
	g.mu.Lock()
	defer g.mu.Unlock()
	now := time.Now()
	if g.most > 0 && len(g.pace.runs) >= g.most || g.heavy && g.unmeasured() || !g.pace.admits(now) {
		return nil
	}
	g.begun++
	g.pace.begin(g.begun, now)
	g.crowded = g.crowded || g.pace.runs[g.begun].crowded
	return &Pass{gate: g, run: g.begun}
}

// Crowded reports whether g has ever admitted a run before the last operation of another. A run that starts during
// another's teardown does not count, since that also happens on a machine that bears only one cluster.
func (g *Gate) Crowded() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.crowded
}

// unmeasured reports whether a run is too young for the averaged load to include it. The pacer then expects about the
// load of the other runs. That is far too little if these only wait for their final reads.
func (g *Gate) unmeasured() bool {
	for _, r := range g.pace.runs {
		if !r.over && r.measured < loadMemory {
			return true
		}
	}
	return false
}

// A Pass belongs to one run that a Gate has admitted.
type Pass struct {
	gate     *Gate
	run      uint64
	reporter hunted.Reporter
}

// Note takes the run's next op, which may tell the load of the machine.
func (p *Pass) Note(op histories.Op) {
	if report, ok := p.reporter.Note(op); ok {
		p.report(report)
	}
}

// Over notes that the run's last operation has ended.
func (p *Pass) Over() { p.report(hunted.Report{Over: true}) }

func (p *Pass) report(r hunted.Report) {
	g := p.gate
	g.mu.Lock()
	defer g.mu.Unlock()
	run := g.pace.runs[p.run]
	if run == nil { // a run that hangs has left already
		return
	}
	g.pace.note(p.run, r)
	if _, working := g.pace.count(); run.working() && run.measured >= loadMemory && g.pace.load > heavyLoad*float64(working) {
		g.heavy = true
	}
}

// Leave notes that the run's cluster is gone. It must be called once.
func (p *Pass) Leave() {
	p.gate.mu.Lock()
	defer p.gate.mu.Unlock()
	p.gate.pace.end(p.run)
}
