package raft

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker/internal/checkertest"
)

func TestProgressGetsItsWholeTime(t *testing.T) {
	const asked = `{"time":0,"process":"n1","type":"info","f":"leader","value":{"term":1}}
{"time":0,"process":"n2","type":"info","f":"vote","value":{"term":1,"for":"n1"}}
{"time":1,"process":1,"type":"invoke","f":"read","final":true}
`
	const lost = `{"time":9000000000,"process":"n2","type":"info","f":"vote","value":{"term":2,"for":"n2"}}` + "\n"
	ends := func(outcome string, seconds int) string {
		return fmt.Sprintf(`{"time":%d,"process":1,"type":%q,"f":"read","final":true}`, time.Duration(seconds)*time.Second, outcome)
	}
	for _, c := range []struct {
		name, rest string
		want       bool
	}{
		{"an open request", "", false},
		{"an early timeout", ends("info", 1), false},
		{"a late timeout", ends("info", 11), true},
		{"a late answer", ends("ok", 11), true},
		{"an answer soon after a lost election", lost + ends("ok", 11), false},
		{"an answer long after a lost election", lost + ends("ok", 20), true},
	} {
		r := Check(Options{Recovery: 10 * time.Second}).Check(t.Context(), checkertest.ReadJSON(t, asked+c.rest))
		if got := slices.Contains(checkertest.Kinds(r), "no-progress"); got != c.want {
			t.Errorf("%s: no-progress is %t, want %t", c.name, got, c.want)
		}
	}
}
