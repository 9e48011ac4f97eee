package clusters

import (
	"slices"
	"sync"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/real/hunted"
	"github.com/torture-harness/torture/system"
)

// A Gate paces the clusters of runs in this process, as a Pool does for the processes of a hunt. It is safe for concurrent use.
type Gate struct {
	most int

	mu    sync.Mutex
	pace  *pacer
	begun uint64
}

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
	if g.most > 0 && len(g.pace.runs) >= g.most || !g.pace.admits(now) {
		return nil
	}
	g.begun++
	g.pace.begin(g.begun, now)
	return &Pass{gate: g, run: g.begun}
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
	p.gate.mu.Lock()
	defer p.gate.mu.Unlock()
	if p.gate.pace.runs[p.run] != nil { // a run that hangs has left already
		p.gate.pace.note(p.run, r)
	}
}

// Leave notes that the run's cluster is gone. It must be called once.
func (p *Pass) Leave() {
	p.gate.mu.Lock()
	defer p.gate.mu.Unlock()
	p.gate.pace.end(p.run)
}
