package gossip

import (
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
)

func TestWritesWithoutDots(t *testing.T) {
	const write = `{"process":0,"type":"ok","f":"write","key":"a","value":2,"node":"n1"}` + "\n"
	read := func(values string) string {
		return `{"process":0,"type":"ok","f":"read","key":"a","node":"n1","value":` + values + "}\n"
	}
	update := func(value string) string {
		return `{"process":"n1","type":"info","f":"update","value":{"f":"write","key":"a","dot":["n1",1],"value":` + value + "}}\n"
	}
	for history, want := range map[string]checker.Verdict{
		write + read("[2]"):               checker.Valid,
		write + read("[]"):                checker.Vacuous,
		update("2") + write + read("[2]"): checker.Valid,
		update("1") + write + read("[]"):  checker.Invalid,
	} {
		if r := Check(Options{}).Check(t.Context(), checkertest.ReadJSON(t, history)); r.Verdict != want {
			t.Errorf("%s, want %s: %s %v\n%s", r.Verdict, want, r.Why, r.Anomalies, history)
		}
	}
}
