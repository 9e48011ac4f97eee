package health

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
)

func TestPoints(t *testing.T) {
	const (
		before = `{"call":"sync","file":"log","side":"before","node":"n1","seen":4}`
		after  = `{"call":"sync","file":"log","side":"after","node":"n2","seen":6}`
		missed = `{"call":"rename","file":"snap","side":"after","seen":6}`
	)
	for _, c := range []struct {
		points []string
		want   checker.Verdict
		text   string
	}{
		{[]string{before, after, before}, checker.Valid, "crashes just before or after a disk operation, at 2 of 6 observed crash points"},
		{[]string{missed, before}, checker.Valid, "crashes just before or after a disk operation, at 1 of 6 observed crash points (1 of 2 crashes missed their point)"},
		{[]string{missed}, checker.Vacuous, "no victim reached its point in time, of 6 that were seen"},
		{[]string{`{"side":"before","seen":0}`}, checker.Vacuous, "no node was seen to write, sync, rename or unlink a file in a data directory"},
	} {
		ops := []histories.Op{{Type: histories.Invoke, F: "write", Node: "n1"}, {Type: histories.OK, F: "write", Node: "n1"}}
		for i, p := range c.points {
			value := json.RawMessage(fmt.Sprintf(`{"id":"kill-%d","kind":"kill","targets":["n1"],"verified":true,"point":%s}`, i, p))
			for _, f := range []string{histories.Inject, histories.Cure} {
				for _, typ := range []histories.Type{histories.Invoke, histories.OK} {
					ops = append(ops, histories.Op{Process: histories.Named("nemesis/kill"), Type: typ, F: f, Value: value})
				}
			}
		}
		r := Stats(StatsOptions{}).Check(t.Context(), inTurn(t, ops...))
		if r.Verdict != c.want || !slices.Contains(r.Checked, c.text) && !strings.HasSuffix(r.Why, c.text) {
			t.Errorf("%s: %s %s %q", c.points, r.Verdict, r.Why, r.Checked)
		}
	}
}
