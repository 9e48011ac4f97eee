package run_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/targets/total"
)

// A run of which nothing came is told of by the load of its machine, where time is real.
func TestOverloaded(t *testing.T) {
	containers := run.Simulator()
	containers.Name, containers.Exact = "containers", false
	var b strings.Builder
	fmt.Fprintln(&b, `{"process":0,"type":"invoke","f":"broadcast","value":1,"node":"n1","time":0}`)
	fmt.Fprintln(&b, `{"process":0,"type":"info","f":"broadcast","value":1,"node":"n1","time":5000000000}`)
	fmt.Fprintln(&b, `{"process":"world","type":"info","f":"load","value":{"ready":40,"processors":2,"for":9000000000},"time":9000000000}`)
	h, _, err := store.Read(strings.NewReader(b.String()), "test.jsonl", histories.ReadOptions{})
	if err != nil {
		t.Fatal(err)
	}
	for _, place := range []run.Place{containers, run.Simulator()} {
		tr, err := run.NewTrial(total.Target, store.Manifest{World: place.Name}, nil, place)
		if err != nil {
			t.Fatal(err)
		}
		r := tr.Checker().Check(t.Context(), h)
		told := strings.HasPrefix(r.Why, "the machine was overloaded")
		if r.Verdict != checker.Vacuous || told == place.Exact || len(r.Anomalies) == 0 == place.Exact {
			t.Errorf("%s: %v, %q, %d anomalies", place.Name, r.Verdict, r.Why, len(r.Anomalies))
		}
	}
}
