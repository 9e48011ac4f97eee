package sequence

import (
	"slices"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/outage"
	"github.com/torture-harness/torture/internal/nemesis/exposure"
	"github.com/torture-harness/torture/nemesis"
)

// coverage counts what the checker stats demands of a run. The steps of rounds ignore it.
// Single mild faults fill the gaps at the end of the run.
type coverage struct {
	uses     map[nemesis.Kind]int // injections
	exposure *exposure.Count
	tried    []string                 // commands that were requested
	took     map[string]time.Duration // shortest duration of each command that has worked
	aimed    bool                     // a crash has waited for a crash point
	hit      bool                     // a crash has fallen at one
	fills    []gap                    // for each fault that was to fill a gap
}

func (c *Config) newCoverage() coverage {
	return coverage{exposure: exposure.New(c.MinOps, c.Pace.Serving)}
}

// extentOf returns the part of f that the count of operations needs. A sequence never aims at a link from clients.
func extentOf(f nemesis.Fault) outage.Fault {
	return outage.Fault{Kind: string(f.Kind), Targets: f.Targets}
}

// A gap is a reason for which the run would be vacuous. With only a kind, that kind lacks operations.
type gap struct {
	kind    nemesis.Kind
	command string // it has never worked
	point   bool   // no crash has fallen at its crash point
}

// fillsMax is the number of faults after which a gap is left open.
const fillsMax = 3

func (r *runner) noteInjection(f fault) {
	r.uses = with(r.uses, f.Kind, r.uses[f.Kind]+1)
	switch f.Kind {
	case nemesis.Maintenance:
		r.tried = including(r.tried, f.Params.F)
	case nemesis.Corrupt:
		r.damaged = f.Targets[0]
	}
}

// noteVerified handles ev, the verified injection of f.
func (r *runner) noteVerified(f fault, ev gen.Op) {
	if e, _ := histories.Decode[nemesis.Evidence](ev); e.Point != nil {
		r.aimed, r.hit = true, r.hit || e.Point.Node != ""
	}
	r.exposure = r.exposure.Verified(f.ID, extentOf(f.Fault))
	took := (ev.Time - f.at).Duration()
	if f.Kind == nemesis.Maintenance && (!r.worked(f.Params.F) || took < r.took[f.Params.F]) {
		r.took = with(r.took, f.Params.F, took)
	}
}

func (r *runner) worked(command string) bool {
	_, ok := r.took[command]
	return ok
}

// outlasts reports whether the operations after f count for its kind.
func (r *runner) outlasts(f nemesis.Fault) bool { return r.exposure.CountsAfter(extentOf(f)) }

// covered reports whether enough operations have succeeded under faults of kind k.
func (r *runner) covered(k nemesis.Kind) bool { return r.uses[k] > 0 && r.exposure.Enough(string(k)) }

// faultsCovered reports whether it would add nothing to keep the present faults in force.
func (r *runner) faultsCovered() bool {
	return !slices.ContainsFunc(r.faults, func(f fault) bool { return f.verified && !r.covered(f.Kind) && !r.outlasts(f.Fault) })
}

// gap returns the gap that the fewest faults have tried to fill, and whether one is worth a further fault.
func (r *runner) gap() (gap, bool) {
	var all []gap
	for _, k := range r.Kinds {
		if !r.covered(k) {
			all = append(all, gap{kind: k})
		}
	}
	for _, command := range r.tried {
		if !r.worked(command) {
			all = append(all, gap{kind: nemesis.Maintenance, command: command})
		}
	}
	if r.aimed && !r.hit {
		all = append(all, gap{kind: among(r.Kinds, crashes)[0], point: true})
	}
	if len(all) == 0 || r.work == nil {
		return gap{}, false
	}
	tries := func(g gap) int { return len(among(r.fills, []gap{g})) }
	g := slices.MinFunc(all, func(a, b gap) int { return tries(a) - tries(b) })
	return g, tries(g) < fillsMax
}

// closing reports whether the clients' remaining time is needed to fill gaps.
func (r *runner) closing() bool {
	longest := r.TimeLimit + r.Pace.Overtime - r.Pace.Quiet
	return r.reached(r.Start.Add(longest - min(longest/3, 20*time.Second)))
}

// mustFill reports whether the current round must give way to the filling of gaps.
func (r *runner) mustFill() bool {
	if r.filling || !r.closing() {
		return false
	}
	_, lacks := r.gap()
	return lacks
}

// fill adds one fault for the gap g. It strikes a follower, until enough operations have succeeded.
func (b *builder) fill(g gap) {
	switch {
	case g.kind == nemesis.Maintenance:
		a := b.command(func(a nemesis.Admin) bool { return a.F == g.command })
		b.castTarget(a)
		b.request(a, target, false)
	case g.kind == nemesis.Corrupt:
		b.castDamaged(victim)
		b.strike(g.kind, victim)
	case g.kind == nemesis.Membership:
		b.castMember(victim)
		b.strike(g.kind, victim)
	case g.kind == nemesis.Disk:
		b.castAs(victim, 1, func(r *runner) []string { return except(r.Nodes, where(r.Nodes, r.lacksData)) })
		b.strike(g.kind, victim)
	case g.point:
		b.castAny(victim)
		b.begin(g.kind, victim, atCall("write", "after", 3*time.Second))
	default:
		b.castBystander(victim)
		b.strike(g.kind, victim)
	}
	b.awaitInjections(anyFault)
	covered := func(r *runner) bool { return r.covered(g.kind) }
	countsLater := func(r *runner) bool { return r.outlasts(nemesis.Fault{Kind: g.kind, Targets: r.cast[victim]}) }
	b.await(patience, func(r *runner) bool { return covered(r) || countsLater(r) })
	b.healAll()
	b.await(patience, func(r *runner) bool { return covered(r) || !countsLater(r) })
}
