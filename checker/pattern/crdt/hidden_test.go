package crdt

import (
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
)

func TestMissingUpdatesWithoutDots(t *testing.T) {
	for _, c := range []struct {
		kind, f, read string
		want          checker.Verdict
	}{
		{"lww-counter", "add", `"value":0`, checker.Unknown},
		{"lww-counter", "add", `"value":1`, checker.Valid},
		{"lww-register", "write", `"value":1,"vv":{"n1":1}`, checker.Unknown},
		{"lww-register", "write", `"value":1,"vv":{"n1":1,"n2":1}`, checker.Valid},
	} {
		h := checkertest.ReadJSON(t, `{"process":0,"type":"ok","node":"n1","value":1,"f":"`+c.f+`"}
{"process":1,"type":"ok","node":"n2","value":2,"f":"`+c.f+`"}
{"process":0,"type":"ok","node":"n1","f":"read","final":true,`+c.read+`}`)
		if r := Check(Options{Kind: c.kind}).Check(t.Context(), h); r.Verdict != c.want {
			t.Errorf("%s with %s: %s, want %s: %s %v", c.kind, c.read, r.Verdict, c.want, r.Why, r.Anomalies)
		}
	}
}
