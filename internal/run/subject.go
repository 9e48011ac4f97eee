package run

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/health"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/targets/canary"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
)

// A subject has the parts of a run that depend on whose nodes are tested.
type subject interface {
	// serving returns the nodes to which operations are addressed.
	serving() []string
	// health returns the checkers that hold for the nodes under any workload.
	health() []checker.Checker
	// final returns the generator that repeats the final operations g for as long as the nodes may need.
	final(g gen.Generator) gen.Generator
	// canaries returns the phase that follows the final operations, or nil.
	canaries() *canary.Phase
	// enough returns o with the further demands of the subject.
	enough(o health.StatsOptions) health.StatsOptions
	// aim returns the generator of the script's faults, with the victims that they have in this run.
	aim(faults gen.Generator) gen.Generator
	// slowestRestart implements Trial.SlowestRestart.
	slowestRestart() time.Duration
	// fatalLogs returns the expressions for one node's log, besides those of the target.
	fatalLogs(node string) []string
	// blindTo returns why torture cannot see the events of a trigger at the nodes, or "" if it can.
	blindTo(t nemesis.Trigger) string
	// unpromised implements Trial.Unpromised.
	unpromised() []string
}

func (tr *Trial) subject() subject {
	switch {
	case tr.Place.External:
		return externalSystem{realSystem{tr}}
	case tr.System != nil:
		return realSystem{tr}
	}
	return ownNodes{tr}
}

// ownNodes is the subject of a trial whose nodes are written against package node.
type ownNodes struct{ tr *Trial }

func (s ownNodes) serving() []string                              { return s.tr.Nodes }
func (ownNodes) enough(o health.StatsOptions) health.StatsOptions { return o }
func (ownNodes) aim(faults gen.Generator) gen.Generator           { return faults }
func (ownNodes) slowestRestart() time.Duration                    { return 0 }
func (ownNodes) fatalLogs(string) []string                        { return nil }

func (s ownNodes) health() []checker.Checker {
	traffic := s.tr.Target.Traffic.OrDefault()
	storm := health.StormOptions{Nodes: len(s.tr.Nodes), Operations: traffic.PerOperation, Seconds: traffic.PerSecond}
	return []checker.Checker{health.Panics(), health.Contract(), s.tr.recovery(), health.Storm(storm)}
}

func (s ownNodes) blindTo(t nemesis.Trigger) string {
	switch name := s.tr.Target.Name; {
	case t.On == nemesis.OnSend:
		return name + " is not a real system. In the simulator, its crashes fall next to messages without a trigger"
	case t.On == nemesis.OnDisk:
		return name + " is not a real system, and has no files. In the simulator, its crashes fall next to writes and syncs without a trigger"
	case t.On == nemesis.OnLog:
		return name + " is not a real system, and torture follows only the logs of those"
	case s.tr.Target.Primary == "":
		return name + " has no leader"
	}
	return ""
}

// realSystem is the subject of a trial with a System.
type realSystem struct{ tr *Trial }

func (s realSystem) serving() []string { return s.tr.System.Serving() }

// health leaves out the checkers of replies and messages, since the nodes record neither.
func (s realSystem) health() []checker.Checker {
	return []checker.Checker{health.Panics(), s.tr.recovery()}
}

func (s realSystem) enough(o health.StatsOptions) health.StatsOptions {
	o.Serving, o.Dependencies = s.serving(), s.tr.dependencies()
	return o
}

func (s realSystem) aim(faults gen.Generator) gen.Generator {
	if s.tr.upgradesPartOfGroup() {
		return faults
	}
	return followLeaders(faults, s.tr.Script, s.tr.Manifest.Reigns, s.tr.Target.Primary)
}

func (s realSystem) slowestRestart() (d time.Duration) {
	for _, n := range s.tr.System.Nodes {
		d = max(d, n.GraceTime()+n.BootTime())
	}
	return d
}

func (s realSystem) fatalLogs(node string) []string {
	n, _ := s.tr.System.Node(node)
	return n.FatalLogs
}

func (s realSystem) blindTo(t nemesis.Trigger) string {
	if t.On == nemesis.OnSend {
		return realsystem.WhyNoReceiver(*s.tr.System, t.To)
	}
	if t.On == nemesis.OnLeader && !slices.ContainsFunc(s.tr.System.Nodes, func(n system.Node) bool { return n.Leader != nil }) {
		return "no node has a probe for the leader. Declare x-torture.leader in a compose file, or trigger on the leader's line in the log: log:REGEXP"
	}
	return ""
}

// LogPatterns returns the patterns of lines that show a defect in the log of the named node: those
// of the target, followed by those of the node's declaration.
func (tr *Trial) LogPatterns(node string) ([]*regexp.Regexp, error) {
	t := tr.Target
	t.Logs = slices.Concat(t.Logs, tr.subject().fatalLogs(node))
	return t.LogPatterns()
}

// declare sets tr.System for a target that has one, and adapts the trial to it. The rest of the
// trial must be valid. isNew is false for a stored run.
func (tr *Trial) declare(isNew bool) error {
	if tr.Place.InProcess() {
		return fmt.Errorf("%s is a real system, which runs only in containers: leave out --world %s", tr.Target.Name, tr.Place.Name)
	}
	s, err := realsystem.Declare(tr.Target, tr.Workload, tr.params)
	if err != nil {
		return err
	}
	tr.System, tr.faults.Pace.Serving = &s, s.Serving()
	if err := errors.Join(tr.checkAddresses(), tr.checkAnswers(), tr.planUpgrade(), tr.sequence(0).CheckSystem()); err != nil {
		return err
	}
	tr.faults.JumpsOnly = true
	tr.recognizeApplication(isNew)
	if err := realsystem.CheckClocks(tr.Script); err != nil {
		return err
	}
	tr.Target, tr.Workload = realsystem.Route(tr.Target, tr.Workload, s)
	tr.Manifest.Writeback, err = realsystem.Writeback(tr.Manifest.Writeback, tr.Manifest.SyncTime > 0, tr.kinds, tr.Triggers())
	return err
}

// First returns the operation that must succeed before the run of a system begins.
func (tr *Trial) First() histories.Op {
	p := tr.params
	p.Variants = nil // the client has not declared its variants yet
	return tr.Workload.Final(p, tr.subject().serving()[0])[0].Op
}

// SlowestRestart returns the longest time that a node of the trial's system may take to end and to
// start again. It is 0 for torture's own nodes.
func (tr *Trial) SlowestRestart() time.Duration { return tr.subject().slowestRestart() }
