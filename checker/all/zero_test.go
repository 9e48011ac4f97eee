package all

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
)

func withOption(name, option, value string) (checker.Checker, error) {
	return Checkers().ByName(name, map[string]json.RawMessage{option: json.RawMessage(value)})
}

// An option that is given as 0 is judged as 0, and not as its default.
func TestOptionsOfZero(t *testing.T) {
	const opensAtOneOfThree = `
{"process":"n1","type":"info","f":"call","value":{"id":"a","decision":"admit"}}
{"process":"n1","type":"info","f":"call","value":{"id":"b","decision":"admit"}}
{"process":"n1","type":"info","f":"call","value":{"id":"c","decision":"admit"}}
{"process":"n1","type":"info","f":"result","value":{"id":"a","ok":true}}
{"process":"n1","type":"info","f":"result","value":{"id":"b","ok":true}}
{"process":"n1","type":"info","f":"result","value":{"id":"c","ok":false}}
{"process":"n1","type":"info","f":"state","value":{"from":"CLOSED","to":"OPEN"}}`
	const staleRead = `
{"process":0,"type":"ok","f":"write","value":1}
{"process":0,"type":"ok","f":"write","value":2}
{"process":1,"type":"ok","f":"read","value":1}`
	const moneyFromNowhere = `
{"process":0,"type":"ok","f":"ledger","value":[]}
{"process":0,"type":"ok","f":"balances","value":{"a":5},"entries":0}`
	for _, c := range []struct {
		checker, option, value, history string
		want                            []string
	}{
		{"breaker", "threshold", "0", opensAtOneOfThree, nil},
		{"breaker", "threshold", "0.5", opensAtOneOfThree, []string{"opened-without-cause"}},
		{"staleness", "max-delta", `"0s"`, staleRead, []string{"k-stale"}},
		{"idempotency", "initial", "0", moneyFromNowhere, []string{"money-not-conserved"}},
		{"idempotency", "opening", "0", moneyFromNowhere, []string{"balance-mismatch"}},
	} {
		made, err := withOption(c.checker, c.option, c.value)
		if err != nil {
			t.Fatal(err)
		}
		r := made.Check(t.Context(), checkertest.ReadJSON(t, c.history))
		if got := checkertest.KindsOf(r.Anomalies); !slices.Equal(got, c.want) || r.Verdict == checker.Unknown {
			t.Errorf("%s with %s=%s: %s %v %s, want the anomalies %v", c.checker, c.option, c.value, r.Verdict, got, r.Why, c.want)
		}
	}
}

// A value that has no meaning for an option is refused, and not replaced by the default.
func TestMeaninglessOptions(t *testing.T) {
	for _, c := range [][3]string{
		{"breaker", "window", `"0s"`}, {"breaker", "probes", "0"}, {"breaker", "threshold", "50"},
		{"staleness", "k", "0"}, {"lock", "permits", "0"},
	} {
		if _, err := withOption(c[0], c[1], c[2]); err == nil || !strings.Contains(err.Error(), c[1]) {
			t.Errorf("%s with %s=%s: got %v, want an error that names the option", c[0], c[1], c[2], err)
		}
	}
}
