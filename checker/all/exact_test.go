package all

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
)

// An incomplete check is unknown, and names the option that accepts it.
func TestLawIncompleteCheckIsUnknown(t *testing.T) {
	var scattered []histories.Op // adds of unknown outcome, whose subsets all have different sums
	call := func(ops []histories.Op, op histories.Op) []histories.Op {
		invocation := op
		invocation.Type = histories.Invoke
		return append(ops, invocation, op)
	}
	for i := range 40 {
		scattered = call(scattered, histories.Op{Process: histories.Process(i + 1), Type: histories.Info, F: "add", Value: checkertest.Raw("%d", int64(3)<<i+1)})
	}
	scattered = call(scattered, histories.Op{Type: histories.OK, F: "add", Value: checkertest.Raw("1")})
	scattered = call(scattered, histories.Op{Type: histories.OK, F: "read", Value: checkertest.Raw("1"), Final: true})

	// Many concurrent writes of one key. They lose updates, so no stronger model holds.
	var crowd []histories.Op
	for _, phase := range []histories.Type{histories.Invoke, histories.OK} {
		for i := range 70 {
			crowd = append(crowd, histories.Op{Process: histories.Process(i), Type: phase, F: "txn", Value: checkertest.Raw(`[["r",1,null],["w",1,%d]]`, i)})
		}
	}
	crowd = call(crowd, histories.Op{Type: histories.OK, F: "txn", Value: checkertest.Raw(`[["r",1,69]]`)})

	const skew = `0 txn [["r",1,null],["%[1]s",2,1]]; 1 txn [["r",2,null],["%[1]s",1,1]]`
	const overlapping = `0 txn [["w",1,1]]; 0 txn [["r",1,1],["r",2,null]]; 0 txn [["r",1,1],["r",2,null]]; 0 txn [["r",2,null],["r",3,null]]`
	tested := map[string]bool{}
	for _, x := range []struct {
		checker, options string
		h                histories.History
	}{
		{"list-append", `{"model":"update-serializable"}`, checkertest.Compactly(t, fmt.Sprintf(skew, "append"))},
		{"append", `{"model":"update-serializable"}`, checkertest.Compactly(t, fmt.Sprintf(skew, "append"))},
		{"rw-register", `{"model":"update-serializable"}`, checkertest.Compactly(t, fmt.Sprintf(skew, "w"))},
		{"rw-register", `{"model":"read-committed","linearizable-keys":true}`, checkertest.History(t, crowd)},
		{"long-fork", `{}`, checkertest.Compactly(t, overlapping)},
		{"counter", `{}`, checkertest.History(t, scattered)},
		{"crdt", `{}`, checkertest.History(t, scattered)},
	} {
		tested[x.checker] = true
		var options map[string]json.RawMessage
		if err := json.Unmarshal([]byte(x.options), &options); err != nil {
			t.Fatal(err)
		}
		check := func() checker.Result {
			c, err := Checkers().ByName(x.checker, options)
			if err != nil {
				t.Fatal(err)
			}
			return c.Check(t.Context(), x.h)
		}
		if r := check(); r.Verdict != checker.Unknown || !strings.Contains(r.Why, "--option exact=false") || len(r.Checked) > 0 {
			t.Errorf("%s %s: %v %s %v, with %q checked", x.checker, x.options, r.Verdict, r.Why, r.Anomalies, r.Checked)
		}
		options["exact"] = checkertest.Raw("false")
		if r := check(); r.Verdict != checker.Valid || r.Unproven == "" {
			t.Errorf("%s %s without a proof: %v %s, unproven %q", x.checker, x.options, r.Verdict, r.Why, r.Unproven)
		}
	}
	if i := slices.IndexFunc(Checkers(), func(d checker.Declaration) bool { return d.Options["exact"] != "" && !tested[d.Name] }); i >= 0 {
		t.Errorf("the checker %s has the option exact, and no case", Checkers()[i].Name)
	}
}
