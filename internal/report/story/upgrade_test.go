package story

import (
	"testing"

	"github.com/torture-harness/torture/checker"
)

// A schedule may lack the step of the migration. The drawing ends with the request, so its label needs the end.
func TestTheDrawingHasTheStartAndTheEndOfAMigration(t *testing.T) {
	for _, step := range []string{`"params":{"shape":"migrate"}`, `"targets":["n1"]`} {
		h := parse(t, `0 world info version {"name":"schema","job":true,"version":"v1","next":"v2"}
13 nemesis/upgrade invoke inject {"id":"a","kind":"upgrade",`+step+`}
15 0@n1 invoke add 2
17 0@n1 info add 2 timeout
22 world info version {"name":"schema","job":true,"version":"v2"}
23 nemesis/upgrade ok inject {"verified":true}
`)
		faults := Involved(Run{History: h}, checker.Anomaly{Kind: "late-answer", Ops: []int{3}}).Faults
		if len(faults) != 1 || faults[0].From != 1 || faults[0].To != 4 || faults[0].Effect != "the migration (job schema) ran from 13.000s to 22.000s" {
			t.Errorf("with %s, the drawing has %+v", step, faults)
		}
	}
}
