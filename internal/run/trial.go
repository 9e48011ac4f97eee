package run

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/health"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/checker/recovery"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/internal/histories/targetkind"
	"github.com/torture-harness/torture/internal/nemesis/drill"
	"github.com/torture-harness/torture/internal/nemesis/sequence"
	"github.com/torture-harness/torture/internal/sim"
	"github.com/torture-harness/torture/internal/sim/programs"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

// Trial is a run before it takes place: its manifest, and the target, nodes and faults
// that the manifest names.
type Trial struct {
	Manifest store.Manifest
	Target   targets.Target
	Workload targets.Workload
	Place    Place
	Nodes    []string
	Cast     targets.Cast   // the declared role of each of Nodes
	System   *system.System // the containers of a target that has a System, else nil
	Script   []histories.Op // invocations to replay; nil: the seed decides
	Schedule gen.Generator  // a user's faults, in place of drawn ones; nil: there is none
	Sabotage sim.Sabotage   // makes the simulator misbehave; only for tests

	params targets.Params
	kinds  []nemesis.Kind
	faults nemesis.Plan

	triggers []nemesis.Trigger
}

// NewTrial completes m with the defaults of the target and the world, and returns all
// errors in it at once. m.World names the simulator or one of places.
//
// If script has only faults, they replace the drawn faults, and the workload runs as
// usual. If it has clients' operations too, nothing but the script happens.
func NewTrial(t targets.Target, m store.Manifest, script []histories.Op, places ...Place) (*Trial, error) {
	place, err := placeOf(m.World, places)
	if err != nil {
		return nil, err
	}
	t = targets.Catalogue{t}.Unambiguous()[0]
	tr := &Trial{Manifest: m, Target: t.With(t.FlagsOf(m.Bug, m.Flags)), Script: script, Place: place}
	isNew := m.Version == 0
	var errs []error
	wrong := func(format string, args ...any) { errs = append(errs, fmt.Errorf(format, args...)) }
	defaultBudget := m.Budget == ""
	m = tr.complete()

	errs = append(errs, m.Validate())
	if !slices.Contains(t.WorkloadNames(), m.Workload) {
		wrong("target %s has no workload %q: it has %s", t.Name, m.Workload, strings.Join(t.WorkloadNames(), ", "))
	}
	if m.Bug != "" {
		if _, ok := t.Bug(m.Bug); !ok {
			wrong("target %s has no bug %q: it has %s", t.Name, m.Bug, cmp.Or(strings.Join(t.BugNames(), ", "), "none"))
		}
	}
	errs = append(errs, t.CheckKinds(), t.CheckFlags(m.Flags))
	if m.Keys != "" {
		_, err := gen.Distribution(m.Keys, 1)
		errs = append(errs, err)
	}
	if _, err := t.LogPatterns(); err != nil {
		errs = append(errs, err)
	}
	for _, s := range m.Nemesis {
		k, err := nemesis.ParseKind(s)
		if err == nil && !slices.Contains(t.Offered(), k) {
			err = fmt.Errorf("target %s does not offer fault %s: it offers %v", t.Name, k, t.Offered())
		}
		errs = append(errs, err)
		tr.kinds = append(tr.kinds, k)
	}
	errs = append(errs, place.unsupported(m, script)...)
	errs = append(errs, tr.checkProgram())
	if m.Quiet > 0 && m.Quiet >= m.TimeLimit {
		wrong("--quiet-time %v leaves clients no time to work: want less than --time-limit (%v)", m.Quiet, m.TimeLimit)
	}
	if m.Latency != "" && !slices.Contains(Latencies, m.Latency) {
		wrong("latency %q: want one of %s", m.Latency, strings.Join(Latencies, ", "))
	}
	errs = append(errs, t.CheckRoles(), t.CheckServices())
	tr.Cast, err = tr.Target.Cast(min(m.Nodes, store.NodesMax))
	errs = append(errs, err)
	cluster := tr.Target.Cluster(min(m.Nodes, store.NodesMax))
	if m.Swarm && !drawsBrief(m.Seed) {
		cluster.BriefRestart = 0
	}
	tr.Nodes = cluster.Nodes
	budget, err := nemesis.ParseBudget(m.Budget, cluster)
	errs = append(errs, err)
	aim, err := nemesis.ParseAim(m.Aim, cluster)
	errs = append(errs, err)
	// Overlaps hide the wrong answers of a cut-off node, but a system without a quorum may give any answer there.
	overlaps := tr.traits().NeedsNoQuorum() && 2*budget.Of(len(tr.Nodes)) > len(tr.Nodes)
	tr.faults = tr.clock().pace(nemesis.Plan{
		Kinds: tr.kinds, Interval: m.Interval, Aim: aim, Budget: budget, Cluster: cluster, TimeLimit: m.TimeLimit,
		MinOps: tr.minOps(), Swarm: m.Swarm, Separate: targetkind.Of(m).SeparateFaults && !overlaps, Outages: m.Outages,
	}, m)
	errs = append(errs, tr.readTriggers())
	if script == nil && errors.Join(errs...) == nil {
		if defaultBudget {
			tr.spareQuorums()
		}
		errs = append(errs, cmp.Or(tr.checkSequence(), tr.faults.Validate()))
	}
	errs = append(errs, nemesis.CheckScript(script, tr.Nodes), checkReigns(m.Reigns, tr.Nodes))
	nemeses, replays := nemesis.ScriptProcesses(script), tr.Replays()
	for _, op := range script {
		switch {
		case op.Process.Client() && op.Node != "" && !slices.Contains(tr.Nodes, op.Node):
			wrong("op %d: there is no node %q among %v", op.Index, op.Node, tr.Nodes)
		case op.Process.Nemesis() && replays && !slices.Contains(nemeses, op.Process):
			wrong("op %d: process %s injects faults, but its operation is %q: want inject or cure", op.Index, op.Process, op.F)
		}
	}
	tr.params = targets.Params{
		Options:  node.Options{Bug: m.Bug, Flags: m.Flags},
		Nodes:    tr.Nodes,
		Cast:     tr.Cast,
		Clients:  m.Clients,
		Rate:     m.Rate,
		Recovery: m.Recovery,
		Keys:     m.Keys,
		FirstKey: m.FirstKey,
	}
	if err := errors.Join(errs...); err != nil {
		return tr, err
	}
	if err := tr.chooseModel(); err != nil {
		return tr, err
	}
	if err = tr.chooseVariants(); err == nil && m.System {
		err = tr.declare(isNew)
	}
	if err != nil {
		return tr, err
	}
	return tr, tr.checkTriggers()
}

// complete sets the fields of the manifest that are zero to their defaults.
func (tr *Trial) complete() store.Manifest {
	m, t := &tr.Manifest, tr.Target
	m.Target, m.System = t.Name, t.System != nil
	defaults(&m.Version, store.ManifestVersion)
	m.Workload = t.WorkloadOf(m.Workload, m.Bug)
	m.Flags = t.FlagsApart(m.Latency, m.Bug, m.Flags)
	p := tr.Place
	m.World = p.Name
	tr.completeProgram()
	defaults(&m.Nodes, t.Size())
	wait := timeout(t, *m, p)
	if i := slices.Index(t.WorkloadNames(), m.Workload); i >= 0 {
		tr.Workload = t.Workloads[i]
	}
	defaults(&m.Clients, crowd(cmp.Or(tr.Workload.ClientsPerNode, 2)*m.Nodes, wait, p.Timeout))
	defaults(&m.Rate, cmp.Or(tr.Workload.Rate, 100))
	if m.Recovery == 0 {
		m.EarlyRecovery, m.DefaultRecovery = m.System && !p.External, m.System
	}
	defaults(&m.Recovery, 10*time.Second)
	defaults(&m.Timeout, wait)
	defaults(&m.Interval, p.Interval)
	if m.TimeLimit == 0 {
		m.TimeLimit = p.TimeLimit(m.Nemesis)
		if m.Outages {
			m.TimeLimit = max(m.TimeLimit, outageIntervals*m.Interval)
		}
		if tr.Script == nil && len(m.Nemesis) > 0 {
			m.TimeLimitMax = cmp.Or(tr.clock().timeLimitMax(*m), m.TimeLimitMax)
		}
		if tr.drawsRounds() {
			m.TimeLimitMax = max(m.TimeLimitMax, m.TimeLimit+sequence.Overtime(m.Sequence))
		}
	}
	if m.Quiet == NoQuiet {
		m.Quiet = 0
	}
	defaults(&m.Budget, sequence.DefaultBudget(m.Sequence))
	return *m
}

// timeout returns how long clients wait for an answer, unless the user says otherwise.
func timeout(t targets.Target, m store.Manifest, p Place) time.Duration {
	if t.Timeout == nil || t.CheckFlags(m.Flags) != nil {
		return p.Timeout
	}
	own := t.Timeout(node.Options{Bug: m.Bug, Flags: t.FlagsOf(m.Bug, m.Flags)})
	if t.System != nil {
		return own
	}
	return max(p.Timeout, own)
}

// crowdMax is the greatest number of clients that crowd returns instead of a smaller one.
const crowdMax = 1000

// crowd returns the number of clients that keep up the load of n clients if they wait for
// answers up to timeout, instead of the time that is usual. With n of them, all would soon
// wait for calls that a fault disturbs, and none would be left for others.
func crowd(n int, timeout, usual time.Duration) int {
	longer := int((timeout + usual - 1) / usual)
	return max(n, min(n*longer, crowdMax))
}

func defaults[T comparable](field *T, value T) {
	var zero T
	if *field == zero {
		*field = value
	}
}

// Plan returns the input of Loop for a world whose clock shows start. It serves one run.
func (tr *Trial) Plan(start histories.Time) Plan {
	m := tr.Manifest
	p := Plan{Seed: m.Seed, Clients: m.Clients, replicas: tr.replicaAccount(), servers: tr.serverAccount()}
	if tr.Target.Route != nil {
		p.Route = tr.Target.Route(tr.params)
	}
	p.Nemeses = tr.faults.Processes()
	if tr.Script != nil {
		p.Nemeses = nemesis.ScriptProcesses(tr.Script)
	}
	if tr.Schedule != nil {
		p.Nemeses = nemesis.Plan{Kinds: tr.Target.Offered()}.Processes()
	}
	if tr.drills() {
		p.Nemeses = append(p.Nemeses, drill.Kind.Process())
	}
	if slices.ContainsFunc(nemesis.Kinds, func(k nemesis.Kind) bool { return k.Petitions() && slices.Contains(p.Nemeses, k.Process()) }) {
		p.Nemeses = append(p.Nemeses, nemesis.Administrator)
	}
	limit := histories.Time(max(m.TimeLimit, m.TimeLimitMax))
	if tr.Replays() {
		p.Generator = tr.clock().replay(tr)
		limit = max(limit, histories.Time(m.End))
	} else {
		p.canaries, p.relief = tr.subject().canaries(), tr.relief()
		if !tr.Place.InProcess() {
			p.load = &loadSwitch{}
		}
		p.Generator = tr.phases(start, p.canaries, p.load)
	}
	p.Generator = nemesis.Administered(p.Generator, tr.faults.Cluster)
	limit += start
	// Twice the limits of the phases, and time for slow cures.
	p.Deadline = 2*limit.Add(2*m.Recovery+40*m.Timeout) + histories.Time(2*time.Minute+6*tr.SlowestRestart()+3*tr.underLoad())
	p.grace = 3*tr.finalPatience() + 2*time.Minute // the rest of a round, a pause, and the first read of the next
	return p
}

// Replays reports whether the trial replays clients' operations, not only faults.
func (tr *Trial) Replays() bool {
	return slices.ContainsFunc(tr.Script, func(op histories.Op) bool { return op.Process.Client() }) || tr.Manifest.End > 0
}

// Checker returns the checker of the trial's history. It judges the guarantees of the
// workload, less the target's permits; the health of every node; and whether enough
// happened for the verdict to mean anything. further are parts that look at more than the
// history. The verdict follows the rules of docs/internals/verdicts.md, so an incomplete history is never valid.
func (tr *Trial) Checker(further ...checker.Checker) checker.Checker {
	if tr.Manifest.Explored != nil {
		return tr.exploredChecker()
	}
	promises := checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		params := tr.params
		params.Options.Flags = tr.Manifest.Judged(h)
		return tr.checkGuarantees(ctx, tr.Workload.Checker(params), h)
	})
	parts := append([]checker.Checker{promises}, tr.subject().health()...)
	if services := tr.Target.Availability(tr.Cast); len(services.Services) > 0 {
		services.Lossy = tr.Manifest.Conditions != nil && tr.Manifest.Conditions.Loss > 0
		parts = append(parts, health.Availability(services))
	}
	parts = append(parts, tr.answerCheckers()...)
	parts = append(parts, tr.downtimeCheckers()...)
	parts = append(parts, tr.replicaCheckers()...)
	parts = append(parts, tr.variantCheckers()...)
	parts = append(parts, tr.clock().checkers()...)
	if !tr.Replays() {
		parts = append(parts, tr.countingPhases(tr.countingRounds(tr.Stats())))
		if reads := tr.finalReads(); reads != nil {
			parts = append(parts, readBackChecker(reads[0].F, tr.System != nil))
		}
	}
	return tr.judge(checker.All(tr.Target.Name+"/"+tr.Workload.Name, append(parts, further...)...), true)
}

// Stats returns the part of the trial's checker that judges whether enough operations succeeded,
// and whether each kind of fault was observed.
func (tr *Trial) Stats() checker.Checker {
	return health.Stats(tr.subject().enough(health.StatsOptions{Faults: tr.Manifest.Nemesis, Triggers: tr.recordedTriggers(), MinOps: tr.minOps()}))
}

// recovery returns the checker of whether every node answers after the last fault.
func (tr *Trial) recovery() checker.Checker {
	return recovery.Checker(tr.recoveryOptions())
}

// minOps returns how many operations must succeed; with fewer, the run is vacuous.
func (tr *Trial) minOps() int { return tr.clock().minOps(tr.Workload.MinOps.OrDefault()) }

func (tr *Trial) clock() clock {
	if tr.Place.can().VirtualTime {
		return virtualTime{}
	}
	return realTime{}
}

// Node returns a new node for the name.
func (tr *Trial) Node(name string) node.Node {
	i := slices.Index(tr.Nodes, name)
	role, _ := tr.Target.Role(tr.Cast[i].Role)
	return role.New(tr.params.Options)
}

// Params returns the parameters for the functions of the trial's target.
func (tr *Trial) Params() targets.Params { return tr.params }

// Options returns the options that all nodes of the trial get.
func (tr *Trial) Options() node.Options { return tr.params.Options }

// Simulated returns a new simulated world for the trial.
func (tr *Trial) Simulated() *sim.World { return sim.New(tr.simulator()) }

// simulator returns the settings of the trial's simulated world.
func (tr *Trial) simulator() sim.Config {
	cfg := sim.Config{
		Seed: tr.Manifest.Seed, Nodes: tr.Nodes, Roles: tr.Cast.Roles(), New: tr.Node, Messages: tr.Target.Messages,
		Timeout: tr.Manifest.Timeout, Service: tr.Manifest.ServiceTime, Sync: tr.Manifest.SyncTime, Primary: tr.Target.Primary,
		Members: tr.Target.Members, Far: tr.Far(), Sabotage: tr.Sabotage,
		NewLeaders: slices.Contains(tr.triggers, nemesis.Trigger{On: nemesis.OnLeader}),
	}
	if t := tr.Target; t.WriteAhead && slices.ContainsFunc(tr.kinds, faultkind.DropsUnsynced) { // otherwise every write is as good as durable
		cfg.MustSync = func(c node.Change) bool { return c.Kind == node.NoteChange || t.Lazy == nil || !t.Lazy(c) }
	}
	if c := tr.Manifest.Conditions; c != nil {
		cfg.Conditions = *c
	}
	return cfg
}

// Simulate runs the trial in the simulator and judges it. An error means that torture
// failed, or that a node broke the contract of package node; the history up to then is
// returned with it. Only one simulation may run at a time in a process.
func (tr *Trial) Simulate(ctx context.Context) (_ histories.History, _ checker.Result, err error) {
	var b histories.Builder
	programs.Drive(tr.Manifest.Program, func() {
		var w World
		if w, err = tr.simulation(ctx, ""); err == nil {
			defer w.Close()
			err = Loop(ctx, tr.Plan(w.Now()), w, b.Add)
		}
	})
	h := b.History()
	if err != nil {
		return h, checker.Result{}, fmt.Errorf("seed %d: %w", tr.Manifest.Seed, err)
	}
	return h, tr.Checker().Check(ctx, h), nil
}
