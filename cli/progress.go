package cli

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/terminal"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/nodename"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/nemesis"
)

// watch shows the progress of the run tr, whose nodes have started, until stop is called. The caller
// passes each recorded op to note.
func (con console) watch(tr *run.Trial) (note func(histories.Op), stop func()) {
	if !con.drawsProgress() {
		return func(histories.Op) {}, func() {}
	}
	p := newProgress(tr)
	return p.begin(), con.draw(p)
}

// follow is like watch, but also shows the start and the removal of the nodes, and the check of the history. c must conduct the run.
func (con console) follow(c *conduct.Conductor, tr *run.Trial, violation *atomic.Pointer[checker.Anomaly]) (stop func()) {
	if !con.drawsProgress() {
		return func() {}
	}
	p := newProgress(tr)
	p.violation = violation
	p.attach(c)
	return con.draw(p)
}

func (con console) drawsProgress() bool { return terminal.Is(con.stderr) && !con.json }

// draw shows p in the last line of the terminal until stop is called.
func (con console) draw(p *progress) (stop func()) {
	done := make(chan struct{})
	var drawing sync.WaitGroup
	drawing.Go(func() {
		tick := time.NewTicker(200 * time.Millisecond)
		defer tick.Stop()
		for {
			select {
			case <-done:
				terminal.Redraw(con.stderr, "")
				return
			case <-tick.C:
				terminal.Redraw(con.stderr, p.line(time.Now()))
			}
		}
	})
	return func() {
		close(done)
		drawing.Wait()
	}
}

// A stage is a part of a run. The phases of the history all belong to stageRun.
type stage int

const (
	stageStart stage = iota
	stageRun
	stageRemoval
	stageCheck
)

// progress is the state of a run, as its recorded ops show it. Its methods may be called concurrently.
type progress struct {
	manifest store.Manifest
	external bool // the nodes run without torture
	realTime bool // the run's time also passes between ops

	violation *atomic.Pointer[checker.Anomaly] // that an interim check has found; nil: the run has no such checks

	mu       sync.Mutex
	stage    stage
	changed  time.Time     // real time of the last op, or of the beginning of the stage
	lastOp   time.Duration // in the run's time
	lastLoad time.Duration // the run's time of the last request of the main phase
	final    bool          // the final reads have begun
	counts   [5]int        // ops of clients, by histories.Type
	faults   []shownFault  // in the order of their injection
}

// A shownFault is a fault from the beginning of its injection to the end of its cure.
type shownFault struct {
	id, text string
	inForce  bool
}

func newProgress(tr *run.Trial) *progress {
	return &progress{manifest: tr.Manifest, external: tr.Place.External, realTime: !tr.Place.Repeatable(), changed: time.Now()}
}

// attach makes c tell p the ops and the stages of its run.
func (p *progress) attach(c *conduct.Conductor) {
	c.Watch = func(*run.Trial) (func(histories.Op), func()) {
		return p.begin(), func() { p.enter(stageCheck, time.Now()) }
	}
	c.Removing = func() { p.enter(stageRemoval, time.Now()) }
}

// begin enters stageRun, and returns the function that takes each recorded op.
func (p *progress) begin() func(histories.Op) {
	p.enter(stageRun, time.Now())
	return func(op histories.Op) { p.note(op, time.Now()) }
}

func (p *progress) enter(s stage, now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.stage, p.changed = s, now
}

// note takes an op that was recorded at the real time now.
func (p *progress) note(op histories.Op, now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.lastOp, p.changed = op.Time.Duration(), now
	switch {
	case op.Process.Client():
		p.counts[op.Type]++
		p.final = p.final || op.Final
		if op.Type == histories.Invoke && !op.Final && op.Ext[histories.Aftermath] == nil {
			p.lastLoad = p.lastOp
		}
	case op.Process.Nemesis():
		p.noteFault(op)
	}
}

func (p *progress) noteFault(op histories.Op) {
	if op.Type == histories.Invoke {
		if f, err := nemesis.Decode(op); err == nil && op.F == histories.Inject {
			p.faults = append(p.faults, shownFault{id: f.ID, text: faultText(f, p.manifest.Services)})
		}
		return
	}
	e, _ := histories.Decode[nemesis.Evidence](op)
	switch i := slices.IndexFunc(p.faults, func(f shownFault) bool { return f.id == e.ID }); {
	case i < 0:
	case op.F == histories.Inject && op.Type == histories.OK:
		p.faults[i].inForce = true
	default:
		p.faults = slices.Delete(p.faults, i, i+1)
	}
}

// faultText returns the kind of f with its victims, such as "kill n2" or "partition n1 ↔ n2 n3".
func faultText(f nemesis.Fault, services nodename.Services) string {
	victims := services.List(nodename.Sorted(f.Targets))
	if p := f.Params; p.From != "" || len(f.Targets) == 0 {
		victims = services.Links(nodename.Links{From: p.From, To: p.To, Links: p.Links, Drop: p.Drop})
	}
	return string(f.Kind) + " " + victims
}

// line returns the progress at the real time now. The counts come last, since a narrow terminal cuts the line.
func (p *progress) line(now time.Time) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	waited := now.Sub(p.changed)
	switch {
	case p.stage == stageStart && p.external:
		return fmt.Sprintf("connecting to %s, %.1fs", plural.Count(p.manifest.Nodes, "node"), waited.Seconds())
	case p.stage == stageStart:
		return fmt.Sprintf("starting %s, %.1fs", plural.Count(p.manifest.Nodes, "node"), waited.Seconds())
	case p.stage == stageRemoval && p.external:
		return fmt.Sprintf("disconnecting from %s, %.1fs", plural.Count(p.manifest.Nodes, "node"), waited.Seconds())
	case p.stage == stageRemoval:
		return fmt.Sprintf("removing %s, %.1fs", plural.Count(p.manifest.Nodes, "node"), waited.Seconds())
	case p.stage == stageCheck:
		return fmt.Sprintf("checking %s, %.1fs", plural.Count(p.counts[histories.Invoke], "operation"), waited.Seconds())
	}
	at := p.lastOp
	if p.realTime {
		at += waited
	}
	parts := []string{p.phase(at)}
	if p.violation != nil && p.violation.Load() != nil {
		parts = append(parts, "INVALID: "+p.violation.Load().Kind)
	}
	for _, f := range p.faults {
		if f.inForce {
			parts = append(parts, f.text)
		}
	}
	counts := fmt.Sprintf("%d ok, %d fail, %d info", p.counts[histories.OK], p.counts[histories.Fail], p.counts[histories.Info])
	return strings.Join(append(parts, counts), " · ")
}

// phase returns the name of the phase at the run's time at, with that time.
func (p *progress) phase(at time.Duration) string {
	m := p.manifest
	limit := max(m.TimeLimit, m.End)
	extended := m.TimeLimitMax > limit && p.lastLoad > limit+time.Second
	clientsGoOn := at < p.lastLoad+m.Timeout+time.Second
	switch {
	case p.final:
		return fmt.Sprintf("final reads at %.1fs", at.Seconds())
	case at <= limit:
		return fmt.Sprintf("load at %.1fs of %v", at.Seconds(), limit.Round(100*time.Millisecond))
	case extended && clientsGoOn:
		return fmt.Sprintf("overtime at %.1fs of at most %v", at.Seconds(), m.TimeLimitMax)
	}
	return fmt.Sprintf("recovery at %.1fs", at.Seconds())
}
