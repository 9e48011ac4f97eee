package report

import (
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/checker/fact"
)

func TestResultsNameServices(t *testing.T) {
	h, _, err := store.Limits{}.Read(strings.NewReader(`
{"time":1,"process":"nemesis/delay","type":"invoke","f":"inject","value":{"id":"d","kind":"delay","params":{"delay":"1s","links":{"n2":["n4"],"n3":["n4"],"n4":["n2","n3"]}}}}
{"time":2,"process":"nemesis/delay","type":"ok","f":"inject","value":{"id":"d","kind":"delay","verified":true,"checks":[{"node":"n4","peer":"n2","want":"delay","got":"1s","ok":true}]}}
{"time":3,"process":"nemesis/partition","type":"invoke","f":"inject","value":{"id":"p","kind":"partition","params":{"drop":{"n2":["n1"]}}}}
{"time":4,"process":"nemesis/partition","type":"ok","f":"inject","value":{"id":"p","kind":"partition","verified":true}}
{"time":5,"process":0,"node":"n1","type":"invoke","f":"read"}
{"time":6,"process":0,"node":"n1","type":"ok","f":"read","value":1}
`), "h.jsonl", histories.ReadOptions{})
	if err != nil {
		t.Fatal(err)
	}
	odd := checker.Anomaly{Kind: "odd", Part: "own", Why: "n4 lost a row", Ops: []int{5}, Facts: fact.Map{"crash": []byte(`"SIGSEGV in put"`)}}
	in := Input{
		Manifest: store.Manifest{Target: "shop", World: "docker", System: true, Services: []string{"lb", "app", "app", "db"}, Budget: "minority; app=1"},
		History:  h,
		Result: checker.Result{
			Checker: "all", Verdict: checker.Invalid, Anomalies: []checker.Anomaly{odd}, Unchecked: []string{"recovery of n3"},
			Parts: []checker.Result{{Checker: "own", Verdict: checker.Invalid}},
		},
	}
	var terminal, page strings.Builder
	if err := Text(&terminal, in); err != nil {
		t.Fatal(err)
	}
	if err := HTML(&page, in); err != nil {
		t.Fatal(err)
	}
	broken := Cases("", in, "")[0]
	for _, c := range []struct {
		got  string
		want []string
	}{
		{terminal.String(), []string{"odd: n4 (db) lost a row (SIGSEGV in put)", "n1 (lb)  ok", "recovery of n3 (app)", "(--budget): minority; app=1",
			"messages from n2 (app) and n3 (app) to n4 (db) and back", "n2 (app) could not hear n1 (lb)",
		}},
		{page.String(), []string{"<td>n2 n3 (app) ↔ n4 (db)</td>", "<td>n4 (db) – n2 (app)</td>", "<td>n1 (lb)</td>", `"nodes":["n1 (lb)","n2 (app)","n3 (app)","n4 (db)"]`, "n1 (lb) n2 n3 (app) n4 (db)", "recovery of n3 (app)"}},
		{broken.Why + broken.Text, []string{"odd: n4 (db) lost a row", "n2 n3 (app) ↔ n4 (db)", "n1 (lb) → n2 (app)"}},
	} {
		for _, want := range c.want {
			if !strings.Contains(c.got, want) {
				t.Errorf("no %q in:\n%.3000s", want, c.got)
			}
		}
	}
}
