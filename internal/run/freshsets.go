package run

import (
	"fmt"
	"slices"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/system"
)

const (
	fullSet      = 100 // acknowledged adds
	failuresOut  = 3   // a set may be out after so many failed adds, or reads, in a row
	oldReadEvery = 4   // one in so many reads goes to a retired set
)

// withFreshSets returns work with sets of bounded size, if the system already runs and its client serves any set.
// A judge program may rely on the workload's first keys.
func (tr *Trial) withFreshSets(work gen.Generator) gen.Generator {
	_, ofSets := tr.Workload.Variants[variant.SeveralSets]
	_, builtin := realsystem.DatabaseOf(tr.System)
	anySet := builtin || slices.Contains(tr.Manifest.Variants, variant.SeveralSets)
	if !tr.Place.External || !ofSets || !anySet || realsystem.JudgeOf(tr.System) != nil {
		return work
	}
	return &freshSets{g: work, firstKey: tr.Manifest.FirstKey, live: make([]liveSet, len(tr.Workload.Final(tr.params, tr.Nodes[0])))}
}

// freshSets moves the operations of g to new keys whenever all its sets are full. So reads stay small and frequent.
// The read-back reads the retired sets. A set that is out keeps all others in use: its outage can then be measured, and
// the load does not gather at a shard that is down.
type freshSets struct {
	g        gen.Generator // it never ends
	firstKey int
	retired  int       // number of sets
	live     []liveSet // never modified
	reads    uint64    // so far
}

// A liveSet counts the acknowledged adds of a set, and its failures since the last success of their kind.
type liveSet struct{ adds, failedAdds, failedReads int }

func (s liveSet) stays() bool {
	return s.adds < fullSet || max(s.failedAdds, s.failedReads) >= failuresOut
}

// position returns the number of op's key, counted from the run's first key.
func (f *freshSets) position(op gen.Op) (n int) {
	fmt.Sscanf(string(op.Key), `"k%d"`, &n)
	return n - f.firstKey
}

func (f *freshSets) Op(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	next := *f
	op, rest, at := f.g.Op(ctx.At(0))
	next.g = rest
	if op == nil {
		return nil, &next, at
	}
	i := f.position(*op)
	set := f.retired + i
	if op.F == "read" && f.retired > 0 {
		next.reads++
		if f.live[i].adds == 0 { // it may never get an add, and so no final read
			set -= len(f.live)
		} else if next.reads%oldReadEvery == 0 {
			set = ctx.At(next.reads).Rand().IntN(f.retired)
		}
	}
	op.Key = fmt.Appendf(nil, `"k%d"`, f.firstKey+set)
	return op, &next, 0
}

func (f *freshSets) Update(ctx gen.Context, ev gen.Op) gen.Generator {
	next, i := *f, f.position(ev)-f.retired
	next.g = f.g.Update(ctx.At(0), ev)
	if i < 0 || i >= len(f.live) || ev.Type == histories.Invoke || ev.Error == string(system.NotLeader) {
		return &next
	}
	next.live = slices.Clone(f.live)
	switch s := &next.live[i]; {
	case ev.F == "read" && ev.Type == histories.OK:
		s.failedReads = 0
	case ev.F == "read":
		s.failedReads++
	case ev.Type == histories.OK:
		s.adds, s.failedAdds = s.adds+1, 0
	default:
		s.failedAdds++
	}
	if !slices.ContainsFunc(next.live, liveSet.stays) {
		next.retired, next.live = f.retired+len(f.live), make([]liveSet, len(f.live))
	}
	return &next
}

func (f *freshSets) String() string { return "FreshSets(" + gen.Describe(f.g) + ")" }
