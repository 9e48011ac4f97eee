package nemesis

import (
	"errors"
	"fmt"
	"slices"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/data/rollout"
)

// This file schedules the steps of a rolling upgrade. Like an operator, the schedule takes a step only if the
// system has served since the previous one. So a mixed cluster that cannot serve stays mixed until the run ends,
// and the test of recovery judges it in that state.

var upgradeTraits = traits{
	params: []string{"shape"},
	validate: func(p Params) []string {
		if slices.Contains([]string{rollout.Replace, rollout.Migrate, rollout.Restart}, p.Shape) {
			return nil
		}
		return []string{fmt.Sprintf("upgrade needs params.shape migrate or restart, or no shape, not %q", p.Shape)}
	},
}

func (f Fault) migrates() bool { return f.Kind == Upgrade && f.Params.Shape == rollout.Migrate }

// upgrading returns the nodes that have a next version.
func (c Cluster) upgrading() []string { return without(c.Nodes, without(c.Nodes, c.Upgrades)) }

// checkUpgrade returns an error if the plan cannot take all steps of its upgrade.
func (p Plan) checkUpgrade() error {
	switch {
	case p.Pace == nil || p.TimeLimit == 0:
		return errors.New("nemesis upgrade needs a real system in containers, and a time limit")
	case Aims(p.Aim.text, Upgrade):
		return fmt.Errorf("aim %q: an upgrade replaces each node that has a next version, so it has no aim. Use --schedule for another order", p.Aim)
	}
	for _, n := range p.upgrading() {
		if !p.Budget.Allows(p.Cluster, Fault{Kind: Upgrade, Targets: []string{n}}) {
			return fmt.Errorf("nemesis upgrade takes %s out of service, which the budget (%s) does not allow: raise --budget", n, p.Budget)
		}
	}
	return nil
}

// The first and the last step are planned at these shares of the load's duration, and the others evenly between them.
const firstStepAt, lastStepAt = 0.3, 0.75

// upgradeState is the progress of a schedule's upgrade. It is zero if the plan lacks that kind.
type upgradeState struct {
	steps    []string // the shape of each step
	begun    bool     // the first step has taken effect
	done     int      // number of steps that are over
	replaced []string // nodes; copied before a change
	failed   bool     // a step was not verified, so no further one follows

	due     histories.Time // earliest time of the next step
	service service        // since the last step
}

// planUpgrade draws the steps of the upgrade, if the plan has one. It changes s itself, which must be a new copy.
func (s *schedule) planUpgrade(ctx gen.Context) {
	i, c := slices.Index(s.rules.kinds, Upgrade), s.rules.cluster
	if i < 0 {
		return
	}
	steps := slices.Repeat([]string{rollout.Replace}, len(c.upgrading()))
	if len(c.Upgrades) > len(steps) {
		steps = slices.Insert(steps, 0, rollout.Migrate)
	}
	if len(steps) > 1 {
		steps = slices.Insert(steps, 1+s.rand(ctx, i, 0, drawShape).IntN(len(steps)-1), rollout.Restart)
	}
	s.upgrade.steps = append(steps, rollout.Restart)
	s.planStep(s.rules.start)
}

// planStep sets the time of the next step, which is no sooner than notBefore. It changes s itself, which must be a new copy.
func (s *schedule) planStep(notBefore histories.Time) {
	u, load := &s.upgrade, s.rules.limit-s.rules.pace.Quiet
	share := firstStepAt + (lastStepAt-firstStepAt)*float64(u.done)/float64(max(1, len(u.steps)-1))
	u.due = max(notBefore, s.rules.start.Add(time.Duration(share*float64(load))))
	s.states[slices.Index(s.rules.kinds, Upgrade)].due = u.due // kinds that wait for the budget get it in this order
}

// pending reports whether a step is in progress or still to come.
func (u upgradeState) pending() bool { return u.done < len(u.steps) && !u.failed }

func (u upgradeState) awaitsMigration() bool {
	return u.pending() && u.steps[u.done] == rollout.Migrate
}

// noteOutcome returns s after the invocation or completion ev of a client's operation.
func (s *schedule) noteOutcome(ev gen.Op) *schedule {
	if s.upgrade.steps == nil || ev.Type == histories.Invoke {
		return s
	}
	next := *s
	next.upgrade.service = s.upgrade.service.with(ev, !s.upgrade.begun, s.rules.minOps)
	return &next
}

// upgradeMayProceed reports whether the next step may begin once it is due.
func (s *schedule) upgradeMayProceed() bool {
	return s.upgrade.pending() && s.upgrade.service.served
}

// upgradeIsTested reports whether all steps are over, and the system has served after the last one.
func (s *schedule) upgradeIsTested() bool {
	return s.upgrade.done == len(s.upgrade.steps) && s.upgrade.service.served
}

// upgradeNeedsCalm reports whether other faults must wait. They wait for a migration, since few jobs promise to survive
// faults. They also wait while a step is overdue for lack of service, and while an upgraded node is slow to start. So they
// cannot be the reason if the system never recovers.
func (s *schedule) upgradeNeedsCalm(ctx gen.Context) bool {
	u := s.upgrade
	startsSlowly := func(l kindState) bool {
		return l.slow && slices.ContainsFunc(l.fault.Targets, func(n string) bool { return slices.Contains(u.replaced, n) })
	}
	if u.replaced != nil && slices.ContainsFunc(s.states, startsSlowly) {
		return true
	}
	return u.awaitsMigration() && ctx.Time >= u.due || u.pending() && !s.upgradeMayProceed() && ctx.Time >= u.due.Add(s.rules.interval)
}

// yieldsToUpgrade reports whether the upgrade keeps faults of kind k waiting.
func (s *schedule) yieldsToUpgrade(ctx gen.Context, k Kind) bool {
	return k != Upgrade && s.upgradeNeedsCalm(ctx)
}

// stuckPatience is the longest wait of a step for service, as a multiple of Pace.Patience.
const stuckPatience = 3

// upgradeIsStuck reports whether more time is unlikely to finish the upgrade.
func (s *schedule) upgradeIsStuck(ctx gen.Context) bool {
	u := s.upgrade
	return u.failed || u.pending() && !s.upgradeMayProceed() && ctx.Time >= u.due.Add(stuckPatience*s.rules.pace.Patience)
}

// upgradeStep returns the fault of the next step, without an ID. ok is false if other faults are in its way.
// i is the index of the kind in s.states.
//
// Nodes are replaced in their order, but a leader comes last. Many systems demand that, since an old follower
// may not understand a new leader.
func (s *schedule) upgradeStep(ctx gen.Context, i int, sc clusterState) (f Fault, ok bool) {
	u := s.upgrade
	f = Fault{Kind: Upgrade, Params: Params{Shape: u.steps[u.done]}}
	// A follow-up may have struck the latest victim during its start, so that its new version has not answered yet.
	if n := len(u.replaced); n > 0 && slices.Contains(halted(sc.inForce), u.replaced[n-1]) {
		return f, false
	}
	// Many systems add a member only while all others run, so steps could keep a removed one out until the run ends.
	if slices.ContainsFunc(sc.inForce, func(other Fault) bool { return other.Kind == Membership }) {
		return f, false
	}
	victims := sc.upgrading()
	switch f.Params.Shape {
	case rollout.Migrate:
		return f, len(sc.inForce) == 0
	case rollout.Replace:
		old := without(victims, u.replaced)
		victims = append(without(old, sc.primaries()), old...)[:1]
	case rollout.Restart:
		if len(victims) == 0 { // only jobs have a next version
			victims = sc.Nodes
		}
		victims = shuffled(s.rand(ctx, i, uint64(u.done), drawFault), victims)
	}
	for _, n := range without(victims, halted(sc.inForce)) {
		if f.Targets = []string{n}; sc.allows(f) {
			return f, true
		}
	}
	return f, false
}

// noteUpgrade returns s after ev, the completion of an injection or a cure of f. f may have any kind.
func (s *schedule) noteUpgrade(f Fault, ev gen.Op) *schedule {
	if !s.upgrade.pending() {
		return s
	}
	next := *s
	switch u := &next.upgrade; {
	case f.Kind != Upgrade && u.awaitsMigration(): // a migration needs a system that has recovered from all faults
		u.service = u.service.anew()
	case f.Kind != Upgrade:
	case ev.F == histories.Inject:
		u.begun, u.failed = true, ev.Type != histories.OK
		if f.Params.Shape == rollout.Replace {
			u.replaced = slices.Concat(u.replaced, f.Targets)
		}
	case ev.Type == histories.OK:
		u.done, u.service, next.states = u.done+1, u.service.anew(), slices.Clone(s.states)
		next.planStep(ev.Time.Add(s.rules.interval / 2))
	}
	return &next
}
