package run

import (
	"slices"
	"testing"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/histories/corruption"
	"github.com/torture-harness/torture/nemesis"
)

func corruptionOf(id, shape string) nemesis.Fault {
	return nemesis.Fault{ID: id, Kind: nemesis.Corrupt, Targets: []string{"n1"}, Params: nemesis.Params{Shape: shape}}
}

func TestScheduleNamesTheDamage(t *testing.T) {
	for want, d := range map[string]corruption.Damage{
		`{"shape":"flip","file":"/d/\\[1].log","byte":7,"bit":0}`:                {Shape: "flip", File: "/d/[1].log", Byte: 7},
		`{"shape":"misplace","file":"/d/db","byte":600,"length":512,"source":0}`: {Shape: "misplace", File: "/d/db", Byte: 600, Length: 512},
	} {
		var b histories.Builder
		d.Fault = "f"
		record := histories.Op{Index: 1, Process: histories.Named("n1"), Type: histories.Info, F: corruption.DamageRecord, Value: histories.Encode(d)}
		for _, op := range []histories.Op{nemesis.InjectOp(corruptionOf("f", d.Shape)), record} {
			if err := b.Add(op); err != nil {
				t.Fatal(err)
			}
		}
		f, err := nemesis.Decode(Schedule(b.History())[0])
		if got := string(histories.Encode(f.Params)); err != nil || got != want {
			t.Errorf("%s, %v; want %s", got, err, want)
		}
	}
}

// If each corruption followed the leader, a replay could damage a majority.
func TestReplayKeepsItsDamagedNode(t *testing.T) {
	a, b := corruptionOf("a", "flip"), corruptionOf("b", "flip")
	script := []histories.Op{nemesis.InjectOp(a), nemesis.CureOp(a), nemesis.InjectOp(b)}
	for i := range script {
		script[i].Time = histories.Time(10 * (i + 1))
	}
	reigns := []store.Reign{{From: 1, Leaders: []string{"n1"}}, {From: 15, Leaders: []string{"n2"}}}
	g := followLeaders(nemesis.Script(script, 100), script, reigns, "leader")
	ctx := gen.NewContext(1, []string{"n1", "n2", "n3"}, 1, nemesis.ScriptProcesses(script), nil).
		WithRoles([]histories.Player{{Node: "n1"}, {Node: "n2"}, {Node: "n3", Plays: "leader"}})
	var victims []string
	for _, due := range script {
		ctx.Time = due.Time
		op, rest, _ := gen.Ask(g, ctx)
		f, _ := nemesis.Decode(*op)
		op.Type = histories.OK
		victims, g = append(victims, f.Targets...), gen.Tell(rest, ctx, *op)
	}
	if want := []string{"n3", "n3"}; !slices.Equal(victims, want) {
		t.Errorf("victims %v, want %v", victims, want)
	}
}
