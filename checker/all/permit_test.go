package all

import (
	"fmt"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/checker/internal/keyvalue"
	"github.com/torture-harness/torture/checker/kafka"
	"github.com/torture-harness/torture/checker/linear"
	"github.com/torture-harness/torture/checker/object"
	"github.com/torture-harness/torture/checker/txn"
)

// These checkers explain only their earliest anomalies, unless a permit needs the others.
func TestPermitSeesAnomaliesThatAreCostlyToExplain(t *testing.T) {
	const n = 3 * checker.CasesMax
	sequential, err := keyvalue.Declaration().Make(nil)
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		checker.Checker
		call string // shows an anomaly; # is a number
	}{
		"set":          {object.Set(), `"f":"add","value":#`},
		"linearizable": {linear.Linearizable(linear.Register(linear.RegisterOptions{}), linear.Options{}), `"f":"read","key":#,"value":7`},
		"key-value":    {sequential, `"f":"read","key":#,"value":7`},
		"txn":          {txn.ListAppend(txn.Options{}), `"f":"txn","value":[["r",#,[7]]]`},
		"kafka":        {kafka.New(kafka.Options{}), `"f":"poll","value":[["poll",{"#":[[0,7],[1,7]]}]]`},
	} {
		var text strings.Builder
		call := func(fields string) {
			fmt.Fprintf(&text, `{"process":0,"type":"invoke",%s}`+"\n"+`{"process":0,"type":"ok",%[1]s}`+"\n", fields)
		}
		for i := range n {
			call(strings.ReplaceAll(c.call, "#", fmt.Sprint(i)))
		}
		if name == "set" {
			call(`"f":"read","value":[]`)
		}
		h := checkertest.ReadJSON(t, text.String())
		if r := c.Check(t.Context(), h); len(r.Truncated) == 0 {
			t.Fatalf("%s: %v %s, and nothing is left out", name, r.Verdict, r.Why)
		}
		early := func(a checker.Anomaly) bool { return a.Ops[0] < 2*(n-1) }
		if r := checker.Permit(c, early).Check(t.Context(), h); r.Verdict != checker.Invalid {
			t.Errorf("%s, with the last anomaly forbidden: %v %s", name, r.Verdict, r.Why)
		}
		if r := checker.Permit(c, func(checker.Anomaly) bool { return true }).Check(t.Context(), h); r.Verdict == checker.Invalid || r.Verdict == checker.Unknown {
			t.Errorf("%s, with all permitted: %v %s", name, r.Verdict, r.Why)
		}
	}
}
