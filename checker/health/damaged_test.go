package health

import (
	"slices"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/corruption"
)

func nodeRecord(node, f, value string) histories.Op {
	return histories.Op{Process: histories.Named(node), Type: histories.Info, F: f, Value: []byte(value)}
}

// Only the damaged node is excused, and only while it has some damage.
func TestDamagedNodeMayEndOrDecline(t *testing.T) {
	exit, loop := nodeRecord("n1", histories.CrashRecord, `{"kind":"exit 1"}`), nodeRecord("n1", histories.CrashRecord, `{"kind":"supervised"}`)
	own, other := nodeRecord("n1", corruption.DamageRecord, `{}`), nodeRecord("n2", corruption.DamageRecord, `{}`)
	restored := nodeRecord("n1", corruption.RefusalRecord, `{"restored":true}`)
	erased := nodeRecord("n1", corruption.ErasureRecord, `null`)
	ask := histories.Op{Type: histories.Invoke, F: "read", Node: "n1", Final: true}
	fail := ask
	fail.Type = histories.Fail
	for i, c := range []struct {
		ops                  []histories.Op
		crashed, unrecovered bool
	}{
		{[]histories.Op{own, exit}, false, false},
		{[]histories.Op{exit, own}, true, false},
		{[]histories.Op{own, exit, restored}, false, false},
		{[]histories.Op{own, restored, exit}, true, false},
		{[]histories.Op{own, own, restored, exit}, false, false},
		{[]histories.Op{own, restored, ask, fail}, false, true},
		{[]histories.Op{own, exit, erased}, false, false},
		{[]histories.Op{own, own, erased, exit}, true, false},
		{[]histories.Op{own, erased, ask, fail}, false, true},
		{[]histories.Op{own, erased, own, exit}, false, false},
		{[]histories.Op{other, exit}, true, false},
		{[]histories.Op{own, ask, fail, loop, loop, loop}, false, false},
		{[]histories.Op{other, ask, fail, loop, loop, loop}, true, true},
	} {
		h := inTurn(t, c.ops...)
		crashed, unrecovered := Panics().Check(t.Context(), h).Anomalies, Recovery(RecoveryOptions{}).Check(t.Context(), h).Anomalies
		if (len(crashed) > 0) != c.crashed || (len(unrecovered) > 0) != c.unrecovered {
			t.Errorf("case %d: %v, %v", i, crashed, unrecovered)
		}
	}
}

func TestNodeThatStaysDownMakesNoRunVacuous(t *testing.T) {
	for refusal, want := range map[string][]string{
		`{"restored":false}`: {"fault-not-verified:delay"},
		`{"restored":true}`:  {"fault-not-verified:delay", "fault-not-verified:disk", "fault-not-verified:kill"},
	} {
		ops := []histories.Op{nodeRecord("n1", corruption.DamageRecord, `{}`), nodeRecord("n1", corruption.RefusalRecord, refusal)}
		for _, op := range afterFault(t, "corrupt", "").All() { // its operations succeed only after the cure
			ops = append(ops, op)
		}
		r := Stats(StatsOptions{Faults: []string{"corrupt", "delay", "disk", "kill"}, MinOps: 2}).Check(t.Context(), inTurn(t, ops...))
		if got := anomalyKinds(r); !slices.Equal(got, want) {
			t.Errorf("%s: %v, want %v", refusal, got, want)
		}
	}
}

func anomalyKinds(r checker.Result) (all []string) {
	for _, a := range r.Anomalies {
		all = append(all, a.Kind)
	}
	return slices.Sorted(slices.Values(all))
}
