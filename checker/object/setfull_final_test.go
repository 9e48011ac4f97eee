package object

import (
	"fmt"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
)

// finalPhase returns a history in which the elements 1 and 2 are added, followed by the steps. A step such as n1?12 is a
// provisional read at n1 that returns both. With ! the read is overdue, and with : it has no mark. The step n1+3 is
// a test request that adds 3, n1~3 is one that times out, and n1/ is a read that is left to the leader.
func finalPhase(t *testing.T, steps string) histories.History {
	lines := ""
	call := func(f, argument, outcome, result, fields string) {
		lines += fmt.Sprintf(`{"process":0,"type":"invoke","f":%q,"value":%s%s}`+"\n", f, argument, fields)
		lines += fmt.Sprintf(`{"process":0,"type":%s,"f":%q,"value":%s%s}`+"\n", outcome, f, result, fields)
	}
	call("add", "1", `"ok"`, "1", `,"node":"n1"`)
	call("add", "2", `"ok"`, "2", `,"node":"n1"`)
	for step := range strings.FieldsSeq(steps) {
		fields, elements := fmt.Sprintf(`,"final":true,"node":%q`, step[:2]), strings.Join(strings.Split(step[3:], ""), ",")
		switch step[2] {
		case '+':
			call("add", elements, `"ok"`, elements, fields+`,"test-request":0`)
		case '~':
			call("add", elements, `"info"`, elements, fields+`,"test-request":0`)
		case '/':
			call("read", "null", `"fail","error":"not-leader"`, "null", fields)
		default:
			call("read", "null", `"ok"`, "["+elements+"]", fields+map[byte]string{'?': `,"overdue":false`, '!': `,"overdue":true`}[step[2]])
		}
	}
	return checkertest.ReadJSON(t, lines)
}

func TestFinalReadsOfEachNodeCount(t *testing.T) {
	for steps, want := range map[string]string{
		"n1!2 n2!12":                         "invalid: op 5 and all later reads at n1 lack 1, whose add was acknowledged in op 1; another node returns it",
		"n2!12 n1!2":                         "invalid: op 7 and all later reads lack 1",
		"n1:2 n2:12":                         "invalid: op 5 and all later reads at n1 lack 1",
		"n1? n2?12":                          "unknown: op 5 at n1 lacks 1 and 1 other element; the reads ended before",
		"n1?2 n2?12 n1?12":                   "valid",
		"n1?2 n1/ n2?12":                     "valid",
		"n1!2 n1?12":                         "valid",
		"n1!2 n1?2 n2?12":                    "invalid: op 5 and all later reads at n1 lack 1",
		"n1:2 n2:12 n1?12":                   "invalid: op 5 lacks 1, whose add was acknowledged in op 1; it came late, in op 9",
		"n1:2 n2:12 n1?2":                    "invalid: op 5 lacks 1, whose add was acknowledged in op 1; it may only be late",
		"n1!2 n2+3 n1?123":                   "invalid: op 5 lacks 1, whose add was acknowledged in op 1; it came only after further writes",
		"n1:12 n2:12 n2+3 n1?12 n1?123":      "valid",
		"n1:12 n2:12 n2+3 n1!12 n2!123":      "invalid: op 11 and all later reads at n1 lack 3",
		"n1:12 n2:12 n2+3 n1?12 n2?123":      "unknown: op 11 at n1 lacks 3",
		"n1:12 n2:12 n2~3 n2?123 n1?12":      "valid",
		"n1:12 n2:12 n2+3 n1!23 n2!123":      "invalid: op 11 and all later reads at n1 lack 1",
		"n1?12 n2?12 n2+3 n2!12 n1!12 n1!12": "invalid: op 15 and all later reads lack 3",
	} {
		r := SetFull(SetFullOptions{Settles: true}).Check(t.Context(), finalPhase(t, steps))
		got := r.Verdict.String() + ": " + r.Why
		if len(r.Anomalies) > 0 {
			got += r.Anomalies[0].Why
		}
		if !strings.HasPrefix(got, want) {
			t.Errorf("%s: %s, want %s", steps, got, want)
		}
	}
}

func TestSettledSetNeedsAFinalRead(t *testing.T) {
	h := checkertest.Compactly(t, `0 add 1; 0 add 2; 0 read [1]`)
	r := SetFull(SetFullOptions{Settles: true}).Check(t.Context(), h)
	if r.Verdict != checker.Vacuous || !strings.Contains(r.Why, "no final read") {
		t.Errorf("%v: %s", r.Verdict, r.Why)
	}
}

// A target that promises nothing under its flags gets provisional reads of its last writes, whichever checker it has.
func TestProvisionalReadExcusesNoLossOfALinearizableSet(t *testing.T) {
	r := SetFull(SetFullOptions{Linearizable: true}).Check(t.Context(), finalPhase(t, "n1:2 n1+3 n1?23"))
	if len(r.Anomalies) != 1 || r.Anomalies[0].Kind != "lost" {
		t.Errorf("got %+v, want the loss of the element 1", r)
	}
}
