package timeline

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
)

var (
	nodes = []string{"n1", "n2", "n3"}
	kinds = []string{"kill", "stop", "pause", "partition", "membership"}
)

// A model writes a random history, and keeps the state of the cluster after each op.
type model struct {
	*rand.Rand
	ops    []histories.Op
	faults []modelFault
	down   [3]bool
	after  []snapshot
}

type modelFault struct {
	kind, node        string
	pending           string // the operation that has not completed
	cured             bool   // a cure has succeeded, or the injection has failed
	possibly, certain bool
}

type snapshot struct {
	faults []modelFault
	down   [3]bool
	late   time.Duration // length of the overload or stall that the op records
}

func (m *model) put(p histories.Process, typ histories.Type, f string, value any) {
	m.ops = append(m.ops, histories.Op{Time: histories.Time(len(m.ops)) * histories.Time(time.Second), Process: p, Type: typ, F: f, Value: histories.Encode(value)})
	m.after = append(m.after, snapshot{faults: slices.Clone(m.faults), down: m.down})
}

// advance writes the next op of fault k.
func (m *model) advance(k int) {
	f, p := &m.faults[k], histories.Named(fmt.Sprint("nemesis/", k))
	value := map[string]any{"id": fmt.Sprint("f", k), "kind": f.kind, "targets": []string{f.node}}
	switch name := f.pending; {
	case f.cured:
	case name == "":
		f.pending, f.certain = histories.Cure, false
		m.put(p, histories.Invoke, histories.Cure, value)
	case name == "new":
		f.pending = histories.Inject
		m.put(p, histories.Invoke, histories.Inject, value)
	default:
		typ, verified := []histories.Type{histories.OK, histories.OK, histories.Info, histories.Fail}[m.IntN(4)], m.IntN(4) > 0
		f.pending, f.certain = "", name == histories.Inject && typ == histories.OK && verified
		f.cured = name == histories.Inject && typ == histories.Fail || name == histories.Cure && typ == histories.OK && verified
		f.possibly = f.possibly && !f.cured
		m.put(p, typ, name, map[string]any{"verified": verified, "checks": []any{map[string]any{"node": f.node, "ok": true}}})
	}
}

func (m *model) step() {
	switch n := m.IntN(len(nodes)); m.IntN(14) {
	case 0:
		m.faults = append(m.faults, modelFault{kind: kinds[m.IntN(len(kinds))], node: nodes[n], pending: "new", possibly: true})
		m.advance(len(m.faults) - 1)
	case 1:
		m.down[n] = true
		m.put(histories.Named(nodes[n]), histories.Info, histories.CrashRecord, histories.Crash{Kind: "exit 1"})
	case 2:
		m.down[n] = false
		m.put(histories.Named(nodes[n]), histories.Info, histories.RestartRecord, histories.Restart{})
	case 3:
		if m.IntN(4) > 0 || slices.ContainsFunc(m.faults, func(f modelFault) bool { return f.pending == histories.Inject }) {
			return
		}
		for k := range m.faults {
			m.faults[k].possibly, m.faults[k].certain = false, false
		}
		m.put(histories.World, histories.Info, histories.HealRecord, struct{}{})
	case 4:
		d := time.Duration(1+m.IntN(3)) * time.Second
		if n == 0 {
			m.put(histories.World, histories.Info, histories.StallRecord, histories.Stall{For: d})
		} else {
			m.put(histories.World, histories.Info, histories.LoadRecord, histories.Load{Ready: float64(3 * n), Processors: 1, For: d})
		}
		if n != 1 {
			m.after[len(m.after)-1].late = d
		}
	case 5, 6, 7:
		m.put(histories.Process(len(m.ops)), histories.Invoke, "read", nil)
	default:
		if len(m.faults) > 0 {
			m.advance(m.IntN(len(m.faults)))
		}
	}
}

// gap reports whether two faults may be in force after op i, although one will never again be known to be,
// and the other has not yet been. All kinds of the model separate nodes.
func (m *model) gap(i int) bool {
	certainIn := func(snapshots []snapshot, k int) bool {
		return slices.ContainsFunc(snapshots, func(s snapshot) bool { return k < len(s.faults) && s.faults[k].certain })
	}
	for a, ending := range m.after[i].faults {
		for b, beginning := range m.after[i].faults {
			if a != b && ending.possibly && beginning.possibly && !certainIn(m.after[i:], a) && !certainIn(m.after[:i+1], b) {
				return true
			}
		}
	}
	return false
}

func of(t *testing.T, ops ...histories.Op) *Timeline {
	t.Helper()
	h, err := histories.Of(ops...)
	if err != nil {
		t.Fatal(err)
	}
	return Of(h)
}

func recordOf(node, f string) func(histories.Op) bool {
	return func(op histories.Op) bool { return op.F == f && op.Process.String() == node }
}

// TestAgreesWithModel asks about each op of a client, since the op that ends a period still belongs to it.
func TestAgreesWithModel(t *testing.T) {
	for seed := range uint64(500) {
		m := &model{Rand: rand.New(rand.NewPCG(seed, 0))}
		for range 80 {
			m.step()
		}
		m.put(histories.Process(len(m.ops)), histories.Invoke, "read", nil)
		line := of(t, m.ops...)
		contact := line.Contact(nodes)
		for i, s := range m.after {
			want := func(what string, got, want bool) {
				if got != want {
					t.Fatalf("seed %d, op %d: %s is %t, want %t", seed, i, what, got, want)
				}
			}
			some := func(is func(modelFault) bool) bool { return slices.ContainsFunc(s.faults, is) }
			want("injected", line.First() <= i, len(s.faults) > 0)
			want("paused before", line.First("pause") <= i, some(func(f modelFault) bool { return f.kind == "pause" }))
			late := false
			for j := max(0, i-1); j < len(m.after); j++ {
				late = late || m.after[j].late > 0 && time.Duration(j-i)*time.Second <= m.after[j].late
			}
			want("late", line.LateBetween(i, i, time.Second), late)
			state := contact.States[contact.During(i)]
			want("in a gap", state.Gap, m.gap(i))
			if !m.ops[i].Process.Client() {
				continue
			}
			faulty := some(func(f modelFault) bool { return f.possibly })
			want("possibly in force", line.Faulty().Contains(i), faulty)
			want("certainly in force", line.Faults.union(func(f Fault) Period[int] { return f.Certainly }).Contains(i), some(func(f modelFault) bool { return f.certain }))
			healed, ok := line.Healed()
			laterOps := slices.ContainsFunc(m.ops[i:], func(op histories.Op) bool { return op.F == histories.Inject || op.F == histories.HealRecord })
			want("healed", ok && healed < i, !faulty && !laterOps)
			if i == len(m.ops)-1 {
				_, ok := line.Healed("membership")
				want("healed but for membership", ok, !some(func(f modelFault) bool { return f.possibly && f.kind != "membership" }))
			}
			for n, node := range nodes {
				_, down := line.CrashAt(node, i)
				want(node+" crashed", down, s.down[n])
				want(node+" down", line.Down(node).Contains(i), s.down[n])
				want(node+" removed", line.Removed(node).Contains(i), some(func(f modelFault) bool { return !f.cured && f.kind == "membership" && f.node == node }))
				out := some(func(f modelFault) bool { return f.possibly && f.kind != "partition" && f.node == node })
				want(node+" out of service", state.Out[n], out || s.down[n])
				since := m.ops[line.Started(node, i)+1 : i+1]
				want(node+" restarted since its start", slices.ContainsFunc(since, recordOf(node, histories.RestartRecord)), false)
				want(node+" crashed before", line.Lives.Of(node, i, i) > 0, slices.ContainsFunc(m.ops[:i], recordOf(node, histories.CrashRecord)))
				want(node+" crashes later", line.Lives.Next(node, i) != histories.Never, slices.ContainsFunc(m.ops[i:], recordOf(node, histories.CrashRecord)))
				ends := func(f modelFault) bool { return f.node == node && (f.kind == "kill" || f.kind == "stop") }
				ended := some(func(f modelFault) bool { return f.certain && ends(f) })
				paused := some(func(f modelFault) bool { return f.certain && f.node == node && f.kind == "pause" })
				if ended || !paused || !some(ends) { // otherwise another fault may have resumed the node
					want(node+" halted", line.Halted(node).Contains(i), ended || paused)
				}
			}
		}
	}
}

func TestPeriodsAgreeWithSets(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		var list []Period[int]
		var in [60]bool // by twice the moment, so that the gap between two periods shows
		for range r.IntN(5) {
			p := Period[int]{r.IntN(30), r.IntN(30)}
			list = append(list, p)
			for m := 2 * p.From; m <= 2*p.To; m++ {
				in[m] = true
			}
		}
		all, from := Union(list), r.IntN(30)
		to, length := from+r.IntN(30-from), 0
		for m := from; m < to; m++ {
			if in[2*m+1] {
				length++
			}
		}
		last := 0
		for m := range to + 1 {
			if in[2*m] {
				last = m
			}
		}
		if all.Last(to) != last {
			t.Fatalf("%v: the last moment up to %d is %d, want %d", list, to, all.Last(to), last)
		}
		asked := in[2*from : 2*to+1]
		if all.Overlaps(from, to) != slices.Contains(asked, true) || all.Covers(from, to) == slices.Contains(asked, false) || all.Within(from, to) != length {
			t.Fatalf("%v from %d to %d: overlaps %t, covers %t, within %d", list, from, to, all.Overlaps(from, to), all.Covers(from, to), all.Within(from, to))
		}
	}
}

func op(process string, typ histories.Type, f, value string) histories.Op {
	return histories.Op{Process: histories.Named(process), Type: typ, F: f, Value: []byte(value)}
}

func TestJepsenNemesis(t *testing.T) {
	var ops []histories.Op
	for _, f := range []string{"stop", "start-partition", "start-partition", "stop-partition", "stop-partition", "kill"} {
		ops = append(ops, op("nemesis", histories.Info, f, "null"))
	}
	line := of(t, ops...)
	if got, want := line.Faulty(), (Periods[int]{{1, 3}, {5, histories.Never}}); !slices.Equal(got, want) {
		t.Errorf("got the periods %v, want %v", got, want)
	}
	if _, ok := line.Healed(); !ok {
		t.Error("an inferred fault keeps the history from being healed")
	}
}

func TestHealRecordDuringInjection(t *testing.T) {
	line := of(t,
		op("nemesis/kill", histories.Invoke, histories.Inject, `{"id":"kill-1","kind":"kill"}`),
		op("world", histories.Info, histories.HealRecord, `{}`),
		op("nemesis/kill", histories.OK, histories.Inject, `{"verified":true}`))
	if _, ok := line.Healed(); ok {
		t.Error("the heal record has ended a fault that was verified after it")
	}
}

func TestFirstInExploredRun(t *testing.T) {
	line := of(t,
		op("nemesis/asynchrony", histories.Invoke, histories.Inject, `{"id":"asynchrony-1","kind":"asynchrony"}`),
		op("n1", histories.Info, histories.CrashRecord, `{"kind":"power"}`))
	for kind, want := range map[string]int{"loss": 0, "power": 1, "kill": 2, "clock": 2} {
		if got := line.First(kind); got != want {
			t.Errorf("the first %s fault is at op %d, want %d", kind, got, want)
		}
	}
}
