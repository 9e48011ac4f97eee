package run

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/checker"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/rollout"
	"github.com/torture-harness/torture/internal/system/upgrade"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
)

func (tr *Trial) upgrades() bool { return slices.Contains(tr.kinds, nemesis.Upgrade) }

// planUpgrade tells the plan of faults which containers of the trial's system have a next version, and their order. A trial without
// the fault upgrade forgets these versions, so that it needs none of their images.
func (tr *Trial) planUpgrade() error {
	if !tr.upgrades() {
		*tr.System = upgrade.Without(*tr.System)
		return nil
	}
	if !upgrade.Declared(*tr.System) {
		return errors.New("the fault upgrade needs a next version. Pass --upgrade IMAGE, or declare x-torture.upgrade in the compose file")
	}
	tr.faults.Upgrades = upgrade.Order(*tr.System, tr.Manifest.Seed)
	if tr.Script == nil && !tr.Manifest.Schedule {
		return tr.faults.Validate()
	}
	return tr.checkUpgradeSteps()
}

// checkUpgradeSteps returns an error for each step of the script that needs a next version which is not declared.
func (tr *Trial) checkUpgradeSteps() error {
	var errs []error
	for _, op := range tr.Script {
		if op.F != histories.Inject || !op.Process.Nemesis() {
			continue
		}
		f, _ := nemesis.Decode(op) // the script was checked
		i := slices.IndexFunc(f.Targets, func(n string) bool { return !slices.Contains(tr.faults.Upgrades, n) })
		switch {
		case f.Kind != nemesis.Upgrade:
		case f.Params.Shape == rollout.Replace && i >= 0:
			errs = append(errs, fmt.Errorf("op %d: fault %s: %s has no next version. Name one with --upgrade or x-torture.upgrade", op.Index, f.ID, f.Targets[i]))
		case f.Params.Shape == rollout.Migrate && upgrade.Names(tr.System.Jobs) == nil:
			errs = append(errs, fmt.Errorf("op %d: fault %s: no job has a next version. Name one with --upgrade or x-torture.upgrade", op.Index, f.ID))
		}
	}
	return errors.Join(errs...)
}

// countingPhases returns stats, whose result also says which phases of the upgrade the run has tested. An untested
// phase makes the run vacuous. In the run of a schedule it is only listed, since a schedule may omit steps on purpose.
func (tr *Trial) countingPhases(stats checker.Checker) checker.Checker {
	if !tr.upgrades() {
		return stats
	}
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		r, coverage := stats.Check(ctx, h), rollout.CoverageOf(h, gen.ReadOnly)
		if r.Stats != nil {
			r.Stats[rollout.Kind] = coverage
		}
		tr.noteOrder(&r, h)
		switch gaps := strings.Join(coverage.Gaps(tr.minOps()), ", and "); {
		case gaps == "":
			r.Checked = append(r.Checked, coverage.String())
		case tr.Manifest.Schedule:
			r.Unchecked = append(r.Unchecked, "a whole upgrade: "+gaps)
		default:
			return withGap(r, "few-operations:"+rollout.Kind, gaps)
		}
		return r
	})
}

// awaitSteady keeps a run going while a node may be in a crash loop after its step, so that a short load cannot hide the loop.
func (l *loop) awaitSteady(ctx context.Context) error {
	const askEvery = 100 * time.Millisecond
	unsteady := func(p histories.Player) bool { return p.Unsteady }
	for limit := l.world.Now().Add(l.grace); !l.over && slices.ContainsFunc(l.world.Roles(), unsteady) && l.world.Now() < limit; {
		op, ok, err := l.world.Wait(ctx, l.world.Now().Add(askEvery))
		if err := errors.Join(err, l.happened(op, ok)); err != nil {
			return err
		}
	}
	return nil
}

// noteOrder adds the order in which h has upgraded the jobs and nodes to r.
func (tr *Trial) noteOrder(r *checker.Result, h histories.History) {
	var names, phrases []string
	for _, v := range rollout.In(h) {
		if v.Next != "" {
			continue
		}
		phrase := "the job " + v.Name
		if n, ok := tr.System.Node(v.Name); ok {
			phrase = n.Name + " (" + n.Role + ")"
		}
		names, phrases = append(names, v.Name), append(phrases, phrase)
	}
	if r.Stats != nil && names != nil {
		r.Stats[rollout.Kind+"-order"] = names
	}
	if len(names) > 1 {
		r.Checked = slices.Insert(r.Checked, 0, "the upgrade in this order: "+strings.Join(phrases, ", "))
	}
}

// withGap returns r, a result of the checker stats, with a further anomaly that makes it vacuous.
func withGap(r checker.Result, kind, why string) checker.Result {
	names := kinds.Names(r.Checker)
	found := checker.Find(checker.Declaration{Name: r.Checker, Kinds: names, Timely: names})
	found.Emptyf(kind, "%s", why)
	gap := found.Result()
	if r.Verdict != checker.Valid {
		r.Anomalies = append(r.Anomalies, gap.Anomalies...)
		return r
	}
	gap.Stats, gap.Table, gap.Checked, gap.Unchecked = r.Stats, r.Table, r.Checked, r.Unchecked
	return gap
}

// upgradesPartOfGroup reports whether only some of the nodes that can lead have a next version. A replay must not
// exchange the names of such nodes.
func (tr *Trial) upgradesPartOfGroup() bool {
	group := slices.DeleteFunc(slices.Clone(tr.System.Nodes), func(n system.Node) bool { return n.Leader == nil })
	upgrading := len(upgrade.Names(group))
	return 0 < upgrading && upgrading < len(group)
}
