package conduct

import (
	"fmt"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/histories/targetkind"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/system/upgrade"
	"github.com/torture-harness/torture/internal/targets/workload"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/targets"
)

// noteClaims fills in the common defects that the judged history h has exposed. Only a user's system
// gets their names, since the advice has flags that other targets lack.
func (o *Outcome) noteClaims(tr *run.Trial, h histories.History) {
	if tr.Place.InProcess() {
		return
	}
	m := tr.Manifest
	r := workload.Run{
		Workload: tr.Workload.Name, Model: m.Model, Variants: m.Variants, Nodes: tr.Nodes, Leader: tr.Target.Primary, Clients: m.Clients,
		TimeLimit: m.TimeLimit, External: tr.Place.External, Lenient: permitsAnomalies(tr), History: h, Result: o.Result,
	}
	if workload.Of("", r.Workload).BuiltinOnly && !tr.Workload.Builtin() {
		r.Workload = ""
	}
	if targetkind.Of(m).Catalogued {
		r.Target = tr.Target.Name
		o.Exposed = r.Claims().Exposed
		return
	}
	r.Leaderless = m.Application && tr.System != nil && realsystem.IsPlainApplication(*tr.System)
	c := r.Claims()
	o.Exposed, o.Finds, o.Misses = c.Exposed, c.Finds, slices.Concat(upgradeMisses(tr, o.Result), c.Misses, lackingVariants(m))
}

// upgradeMisses returns the defects of a deployment that a valid run with an upgrade could not show, each with what to try.
func upgradeMisses(tr *run.Trial, r checker.Result) (misses []string) {
	m := tr.Manifest
	if tr.System == nil || m.Schedule || r.Verdict != checker.Valid || !slices.Contains(m.Nemesis, string(nemesis.Upgrade)) {
		return nil
	}
	if len(upgrade.Services(*tr.System, upgrade.Names(tr.System.Nodes))) > 1 {
		misses = append(misses, fmt.Sprintf("an upgrade that fails in another order of the services: --seed %d reverses the order", m.Seed^1))
	}
	return append(misses, "incompatible versions of data that this workload does not touch: a run with another --workload")
}

// permitsAnomalies reports whether a permit of the target applies under the trial's flags and faults.
func permitsAnomalies(tr *run.Trial) bool {
	planned := func(k nemesis.Kind) bool { return slices.Contains(tr.Manifest.Nemesis, string(k)) }
	return slices.ContainsFunc(tr.Target.Permits, func(p targets.Permit) bool {
		return targets.Holds(p.When, tr.Options().Flags) && (p.Under == nil || slices.ContainsFunc(p.Under, planned))
	})
}
