package run

import (
	"slices"
	"testing"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/nemesis"
)

func TestFaultsFollowTheLeader(t *testing.T) {
	kill := nemesis.Fault{ID: "a", Kind: nemesis.Kill, Targets: []string{"n1"}}
	pause := nemesis.Fault{ID: "b", Kind: nemesis.Pause, Targets: []string{"n3"}}
	again := nemesis.Fault{ID: "c", Kind: nemesis.Kill, Targets: []string{"n2"}}
	script := []histories.Op{nemesis.InjectOp(kill), nemesis.InjectOp(pause), nemesis.CureOp(kill), nemesis.CureOp(pause), nemesis.InjectOp(again)}
	for i := range script {
		script[i].Time = histories.Time(10 * (i + 1))
	}
	reigns := []store.Reign{{From: 1, Leaders: []string{"n1"}}, {From: 15, Leaders: []string{"n1", "n2"}}}
	g := followLeaders(nemesis.Script(script, 100), script, reigns, "leader")
	ctx := gen.NewContext(1, []string{"n1", "n2", "n3"}, 1, nemesis.ScriptProcesses(script), nil).
		WithRoles([]histories.Player{{Node: "n1"}, {Node: "n2"}, {Node: "n3", Plays: "leader"}})
	var victims []string
	for _, due := range script {
		ctx.Time = due.Time
		op, rest, _ := gen.Ask(g, ctx)
		f, _ := nemesis.Decode(*op)
		victims, g = append(victims, f.Targets...), gen.Tell(rest, ctx, *op)
		op.Type = histories.OK
		g = gen.Tell(g, ctx, *op)
	}
	if want := []string{"n3", "n1", "n3"}; !slices.Equal(victims, want) {
		t.Errorf("victims %v, want %v", victims, want)
	}
}

// If a crash followed the leader while an earlier victim restarts, two nodes would be down.
func TestRestartingNodeKeepsItsName(t *testing.T) {
	kill := nemesis.Fault{ID: "a", Kind: nemesis.Kill, Targets: []string{"n1"}}
	power := nemesis.Fault{ID: "b", Kind: nemesis.Power, Targets: []string{"n1"}}
	script := []histories.Op{nemesis.InjectOp(kill), nemesis.CureOp(kill), nemesis.InjectOp(power)}
	for i := range script {
		script[i].Time = histories.Time(10 * (i + 1))
	}
	for cure, want := range map[histories.Type]string{histories.Invoke: "n1", histories.Info: "n1", histories.OK: "n3"} {
		g := followLeaders(nemesis.Script(script, 100), script, []store.Reign{{From: 1, Leaders: []string{"n1"}}}, "leader")
		ctx := gen.NewContext(1, []string{"n1", "n2", "n3"}, 1, nemesis.ScriptProcesses(script), nil)
		var last nemesis.Fault
		for _, due := range script {
			ctx.Time = due.Time
			op, rest, _ := gen.Ask(g, ctx)
			last, _ = nemesis.Decode(*op)
			if g = rest; op.F == histories.Cure {
				op.Type = cure
				g, ctx = gen.Tell(g, ctx, *op), ctx.WithRoles([]histories.Player{{Node: "n3", Plays: "leader"}})
			}
		}
		if last.Targets[0] != want {
			t.Errorf("after a cure of the type %v, the victims are %v: want %s", cure, last.Targets, want)
		}
	}
}

// Otherwise a fault that overlapped the triggered one would strike a second node.
func TestNamesFollowATriggeredFaultDuringACure(t *testing.T) {
	kill := nemesis.Fault{ID: "a", Kind: nemesis.Kill, Targets: []string{"n1"}}
	cued := nemesis.Fault{ID: "b", Kind: nemesis.Pause, Targets: []string{"n3"}, Params: nemesis.Params{Trigger: &nemesis.Trigger{On: nemesis.OnLeader, Node: "n3"}}}
	f := &following{}
	f.rename(nemesis.InjectOp(kill))
	if held := f.holding(nemesis.InjectOp(cued)); len(held) != 1 {
		t.Errorf("before the cure, the faults %v hold their nodes", held)
	}
	f.rename(nemesis.CureOp(kill))
	if held, usual := f.holding(nemesis.InjectOp(cued)), f.holding(nemesis.InjectOp(kill)); len(held) != 0 || len(usual) != 1 {
		t.Errorf("during the cure, %v hold their nodes against a triggered fault, and %v against another", held, usual)
	}
}
