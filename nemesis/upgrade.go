package nemesis

import (
	"errors"
	"fmt"
	"slices"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/rollout"
)

// This file schedules the steps of a rolling upgrade. Like an operator, the schedule takes a step only if the
// previous victim is healthy, and the system has served since. So a mixed cluster that cannot serve stays mixed until the run ends,
// and the test of recovery judges it in that state.

var upgradeTraits = traits{
	params:    []string{"shape", "wait"},
	steps:     upgrade{},
	followUps: []Kind{Kill, Power, Pause}, // the node crashes while its next version converts its data
	validate: func(p Params) []string {
		if slices.Contains([]string{rollout.Replace, rollout.Migrate, rollout.Restart}, p.Shape) {
			return nil
		}
		return []string{fmt.Sprintf("upgrade needs params.shape migrate or restart, or no shape, not %q", p.Shape)}
	},
}

func (f Fault) migrates() bool { return f.Kind == Upgrade && f.Params.Shape == rollout.Migrate }

// upgrading returns the nodes that have a next version, in the order of their upgrade.
func (c Cluster) upgrading() []string { return without(c.Upgrades, without(c.Upgrades, c.Nodes)) }

// anyUnsteady reports whether a node may be in a crash loop after its step. No further step may begin then.
func anyUnsteady(ctx gen.Context) bool {
	return slices.ContainsFunc(ctx.Roles(), func(p histories.Player) bool { return p.Unsteady })
}

func (upgrade) check(p Plan) error {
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

// stagePause is the least time between two steps, if the run may be extended. Errors in the first two seconds after a
// step do not count, and the rest shows whether this mixture of versions fails requests.
const stagePause = 5 * time.Second

// upgrade is the stepper of a rolling upgrade.
type upgrade struct {
	rules    *rules
	steps    []string // the shape of each step
	begun    bool     // the first step has taken effect
	over     int      // number of steps that are over
	replaced []string // nodes; copied before a change
	failed   bool     // a step was not verified, so no further one follows

	at      histories.Time // earliest time of the next step
	service service        // since the last step

	others []string       // IDs of the faults of other kinds that are in force; copied before a change
	calmTo histories.Time // end of the calm, see withCalm
}

func (upgrade) begin(r *rules, d draws) stepper {
	steps := slices.Repeat([]string{rollout.Replace}, len(r.cluster.upgrading()))
	if len(r.cluster.Upgrades) > len(steps) {
		steps = slices.Insert(steps, 0, rollout.Migrate)
	}
	if len(steps) > 1 {
		steps = slices.Insert(steps, 1+d.rand(0, drawShape).IntN(len(steps)-1), rollout.Restart)
	}
	return upgrade{rules: r, steps: append(steps, rollout.Restart)}.planned(r.start)
}

// planned returns u with the time of its next step, which is no sooner than notBefore.
func (u upgrade) planned(notBefore histories.Time) upgrade {
	load := u.rules.limit - u.rules.pace.Quiet
	share := firstStepAt + (lastStepAt-firstStepAt)*float64(u.over)/float64(max(1, len(u.steps)-1))
	u.at = max(notBefore, u.rules.start.Add(time.Duration(share*float64(load))))
	return u
}

// withCalm returns u with a calm from now on. In a calm no other fault begins, so that the errors of the present mixture of
// versions count against the deployment. It ends stagePause after the last cure, or after Pace.Patience if a cure does
// not come. Before the overtime, other faults then get a head start, so that the next step can still meet them.
func (u upgrade) withCalm(now histories.Time) upgrade {
	if u.calmTo = now.Add(stagePause); len(u.others) > 0 {
		u.calmTo = u.calmTo.Add(u.rules.pace.Patience)
	}
	if len(u.rules.kinds) == 1 || now >= u.rules.start.Add(u.rules.limit) {
		return u.planned(max(u.calmTo, now.Add(u.rules.interval/2)))
	}
	return u.planned(u.calmTo.Add(u.rules.interval))
}

// pending reports whether a step is in progress or still to come.
func (u upgrade) pending() bool { return u.over < len(u.steps) && !u.failed }

func (u upgrade) awaitsMigration() bool { return u.pending() && u.steps[u.over] == rollout.Migrate }

func (u upgrade) awaitsService() bool { return u.pending() && !u.service.served }

func (u upgrade) due() (histories.Time, bool) { return u.at, u.pending() && u.service.served }

// done reports whether all steps are over, and the system has served after the last one.
func (u upgrade) done() bool { return u.over == len(u.steps) && u.service.served }

// holdsOthers reports whether other faults must wait. They wait for a migration, since few jobs promise to survive
// faults. They also wait while a step is overdue for lack of service, and while an upgraded node is slow to start. So they
// cannot be the reason if the system never recovers. Finally, they wait during a calm.
func (u upgrade) holdsOthers(now histories.Time, slow []string) bool {
	startsSlowly := slices.ContainsFunc(slow, func(n string) bool { return slices.Contains(u.replaced, n) })
	return startsSlowly || now < u.calmTo || u.awaitsMigration() && now >= u.at || u.awaitsService() && now >= u.at.Add(u.rules.interval)
}

// stuckPatience is the longest wait of a step for service, as a multiple of Pace.Patience.
const stuckPatience = 3

func (u upgrade) stuck(now histories.Time) bool {
	return u.failed || u.awaitsService() && now >= u.at.Add(stuckPatience*u.rules.pace.Patience)
}

// next returns the fault of the next step. Nodes are replaced in the order of Cluster.Upgrades, but a leader comes last. Many systems
// demand that, since an old follower may not understand a new leader.
func (u upgrade) next(sc clusterState, d draws) (f Fault, ok bool) {
	f = Fault{Kind: Upgrade, Params: Params{Shape: u.steps[u.over], Wait: true}}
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
		victims = shuffled(d.rand(uint64(u.over), drawFault), victims)
	}
	for _, n := range without(victims, halted(sc.inForce)) {
		if f.Targets = []string{n}; sc.allows(f) {
			return f, true
		}
	}
	return f, false
}

func (u upgrade) after(ev gen.Op, f Fault) stepper {
	switch {
	case ev.Process.Client():
		u.service = u.service.with(ev, !u.begun, u.rules.minOps)
	case !u.pending():
	case f.Kind != Upgrade:
		return u.afterOther(ev, f)
	case ev.F == histories.Inject:
		u.begun, u.failed = true, ev.Type != histories.OK
		if f.Params.Shape == rollout.Replace {
			u.replaced = slices.Concat(u.replaced, f.Targets)
		}
	case ev.Type == histories.OK:
		u.over, u.service = u.over+1, u.service.anew()
		switch pause := u.rules.interval / 2; {
		case u.rules.pace.Overtime == 0:
			return u.planned(ev.Time.Add(pause))
		case f.Params.Shape == rollout.Restart:
			return u.planned(ev.Time.Add(max(pause, stagePause)))
		}
		return u.withCalm(ev.Time)
	}
	return u
}

// afterOther returns u after the completed injection or cure ev of f, which is no step.
func (u upgrade) afterOther(ev gen.Op, f Fault) upgrade {
	if u.awaitsMigration() { // a migration needs a system that has recovered from all faults
		u.service = u.service.anew()
	}
	switch {
	case ev.F == histories.Inject && ev.Type != histories.Fail: // a refused fault gets no cure
		u.others = append(slices.Clip(u.others), f.ID)
	case ev.Type == histories.OK:
		u.others = without(u.others, []string{f.ID})
	default:
		return u
	}
	if ev.Time < u.calmTo {
		return u.withCalm(ev.Time)
	}
	return u
}
