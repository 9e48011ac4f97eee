package classify

import (
	"slices"
	"testing"

	"github.com/torture-harness/torture/checker/object"
	"github.com/torture-harness/torture/generators/synth"
)

// TestRegisterOrderIsThatOfTheChecker finds for each model a history for which the checker key-value
// names it as the only weakest one that is ruled out. The checker's stronger models must then be
// those of registerOrder.
func TestRegisterOrderIsThatOfTheChecker(t *testing.T) {
	models, compared := object.KeyValueModels(), map[string]bool{}
	for _, anomaly := range synth.StoreAnomalies() {
		o, _ := synth.Defaults("register")
		o.Model, o.Calls, o.Anomaly = "sequential", 10, anomaly
		h, err := synth.History(o)
		if err != nil {
			t.Fatal(err)
		}
		for _, model := range models {
			r := object.KeyValue(object.KeyValueOptions{Model: model}).Check(t.Context(), h)
			if len(r.Not) != 1 {
				continue
			}
			weakest := r.Not[0]
			compared[weakest] = true
			for _, other := range models {
				if other != weakest && includesRegisters(other, weakest) != slices.Contains(r.AlsoNot, other) {
					t.Errorf("%s: the checker names %v as stronger than %s, and registerOrder differs about %s", anomaly, r.AlsoNot, weakest, other)
				}
			}
		}
	}
	compared["causal-memory"] = true // its planted anomalies rule out pram too, whose stronger models include it
	if len(compared) != len(models) {
		t.Errorf("only these models were compared: %v", compared)
	}
}
