package run

import (
	"cmp"
	"slices"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/internal/nemesis/follow"
	"github.com/torture-harness/torture/internal/nemesis/sequence"
	"github.com/torture-harness/torture/nemesis"
)

// RecordedFaults returns the faults of h as a script, and m with what their replay needs. It is
// for real systems. Their clients run the workload anew, since recorded operations would fall
// behind at the first timeout that the original did not have.
func RecordedFaults(m store.Manifest, h histories.History, primary string) (store.Manifest, []histories.Op) {
	script := slices.DeleteFunc(Schedule(h), func(op histories.Op) bool { return !op.Process.Nemesis() })
	if slices.Contains(m.Variants, variant.LargeValues) {
		m.SizedFor = cmp.Or(m.SizedFor, m.TimeLimit)
	}
	if len(script) == 0 {
		return m, nil
	}
	limit := m.TimeLimit + m.Extension(h)
	if sequence.Recorded(script) {
		limit = sequenceLength(m, h, script)
	}
	delayPinnedCrashes(script, h, histories.Time(limit))
	m.TimeLimit, m.TimeLimitMax = limit, 0
	m.Reigns, m.Schedule = reigns(h, primary), true
	return m, script
}

// sequenceLength returns a time limit that covers the load of h, and all injections of its script. Unlike
// other replays, that of a sequence may have outlasted its own time limit.
func sequenceLength(m store.Manifest, h histories.History, script []histories.Op) time.Duration {
	m.Schedule, m.TimeLimitMax = false, m.TimeLimit // Extension ignores a run of fixed length
	limit := m.TimeLimit + m.Extension(h)
	for _, op := range script {
		if op.F == histories.Inject {
			limit = max(limit, op.Time.Duration())
		}
	}
	return limit
}

// following plays a script, in which nodes that lead now take the names of the recorded leaders. Unhealed
// faults, damaged files and upgrades hold nodes to their names, so that faults stay within their budget.
type following struct {
	script  gen.Generator
	primary string
	led     func(gen.Op) []string // returns the recorded leaders that an operation follows
	// whole means that the script repeats a whole simulated run, whose failure depends on the past of each node.
	// Clients' operations and all faults that leave traces then hold nodes to their names too.
	whole bool

	names  follow.Names
	faults []nemesis.Fault // those that hold nodes to their names
	curing []string        // IDs of the faults whose cure has begun
	used   []string        // nodes that clients have used
}

// followLeaders returns faults, the generator of a real system's script, with victims that follow the leader.
func followLeaders(faults gen.Generator, script []histories.Op, reigns []store.Reign, primary string) gen.Generator {
	led := map[string][]string{} // the newest leader at the original injection, by the fault's id
	for _, op := range script {
		var before []string
		for _, r := range reigns {
			if op.F != histories.Inject || r.From > op.Time {
				break
			}
			for _, n := range r.Leaders {
				if len(r.Leaders) == 1 || !slices.Contains(before, n) {
					led[faultID(op)] = []string{n}
				}
			}
			before = r.Leaders
		}
	}
	if len(led) == 0 {
		return faults
	}
	return &following{script: faults, primary: primary, led: func(op gen.Op) []string { return led[faultID(op)] }}
}

func (f *following) Op(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	op, rest, at := gen.Ask(f.script, ctx)
	next := *f
	next.script = rest
	switch {
	case op == nil && rest == nil:
		return nil, nil, 0
	case op == nil:
		return nil, &next, at
	}
	// Among several nodes that pass a real system's probe, the newest leader is unknown.
	if leading := ctx.Playing(f.primary); f.whole || op.F == histories.Inject && len(leading) == 1 {
		next.names = f.names.Following(ctx.Nodes, f.led(*op), leading, f.holding(*op), f.used...)
	}
	return next.rename(*op), &next, at
}

// holding returns the faults that hold nodes to their names when op begins. A triggered fault strikes the node of its
// event in any case, so later faults must follow it there. Only a fault whose cure has not begun prevents that.
func (f *following) holding(op gen.Op) []nemesis.Fault {
	if fault, _ := nemesis.Decode(op); f.whole || !followsEvent(fault) {
		return f.faults
	}
	return slices.DeleteFunc(slices.Clone(f.faults), func(earlier nemesis.Fault) bool {
		return slices.Contains(f.curing, earlier.ID) && !faultkind.Of(earlier.Kind).Lasts
	})
}

// followsEvent reports whether nemesis.Script has aimed f at the node of its event.
func followsEvent(f nemesis.Fault) bool {
	return f.Params.Trigger != nil && f.Params.Trigger.Node != ""
}

// rename returns op with the names of the replay, and notes its fault or its node.
func (f *following) rename(op gen.Op) *gen.Op {
	switch {
	case op.Process.Client():
		if op.Node = f.names.Of(op.Node); !slices.Contains(f.used, op.Node) {
			f.used = append(slices.Clip(f.used), op.Node)
		}
	case op.F == histories.Inject:
		fault, _ := nemesis.Decode(op) // the script was checked
		if f.whole || !followsEvent(fault) {
			fault = fault.Renamed(f.names.Of)
		}
		op.Value, f.faults = histories.Encode(fault), append(slices.Clip(f.faults), fault)
	case op.F == histories.Cure:
		f.curing = append(slices.Clip(f.curing), faultID(op))
	}
	return &op
}

func (f *following) Update(ctx gen.Context, ev gen.Op) gen.Generator {
	next := *f
	next.script = gen.Tell(f.script, ctx, ev)
	if ev.Process.Nemesis() && ev.F == histories.Cure && ev.Type == histories.OK {
		next.faults = slices.DeleteFunc(slices.Clone(f.faults), func(fault nemesis.Fault) bool {
			traits := faultkind.Of(fault.Kind)
			return fault.ID == doneID(ev) && !traits.Lasts && !(f.whole && traits.LeavesTraces())
		})
	}
	return &next
}
