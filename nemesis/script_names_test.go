package nemesis

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/torture-harness/torture/histories/store"
)

// resolveFault returns the fault with these fields after ResolveSchedule. It is on the third line of its file.
func resolveFault(t *testing.T, fields string) (string, error) {
	path := filepath.Join(t.TempDir(), "faults.jsonl")
	text := `{"schedule":1}` + "\n\n" + `{"time":"1s","process":"nemesis/any","f":"inject","value":{"id":"a",` + fields + "}}\n"
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	s, lines, err := store.Limits{}.ReadScheduleLines(path)
	if err != nil {
		t.Fatal(err)
	}
	ops, err := ResolveSchedule(s.Ops, "faults.jsonl", lines, shop)
	if err == nil {
		err = CheckScript(ops, shop.Nodes)
	}
	return strings.TrimSuffix(strings.TrimPrefix(string(ops[0].Value), `{"id":"a",`), "}"), err
}

func TestResolveSchedule(t *testing.T) {
	for _, c := range []struct{ in, want string }{
		{`"kind":"kill","targets":["app","n2","PG_2"]`, `"kind":"kill","targets":["n2","n3","n6"]`},
		{`"targets":["n3","n2"],"kind":"kill"`, `"targets":["n3","n2"],"kind":"kill"`},
		{`"kind":"partition","params":{"drop":{"app":["pg*"],"n2":["bank"]}}`, `"kind":"partition","params":{"drop":{"n2":["n5","n6","n7"],"n3":["n5","n6"]}}`},
		{`"kind":"partition","params":{"drop":{"app":["app"]}}`, `"kind":"partition","params":{"drop":{"n2":["n3"],"n3":["n2"]}}`},
		{`"kind":"loss","params":{"from":"worker","to":"bank","probability":1}`, `"kind":"loss","params":{"from":"n4","to":"n7","probability":1}`},
		{`"kind":"loss","params":{"from":"app","to":"bank","probability":1}`, `"kind":"loss","params":{"links":{"n2":["n7"],"n3":["n7"]},"probability":1}`},
		{`"kind":"loss","params":{"links":{"bank":["app"]},"probability":1}`, `"kind":"loss","params":{"links":{"n7":["n2","n3"]},"probability":1}`},
		{`"kind":"kill","targets":["bank"],"params":{"at":{"bank":[{"within":"1s"}]}}`, `"kind":"kill","targets":["n7"],"params":{"at":{"n7":[{"within":"1s"}]}}`},
		{`"kind":"kill","targets":["pg-1"],"params":{"trigger":{"on":"leader","node":"pg-1"}}`, `"kind":"kill","targets":["n5"],"params":{"trigger":{"on":"leader","node":"n5"}}`},
	} {
		if got, err := resolveFault(t, c.in); got != c.want || err != nil {
			t.Errorf("%s:\ngot  %s, %v\nwant %s", c.in, got, err, c.want)
		}
	}
	for _, c := range []struct{ in, want string }{
		{`"kind":"kill","targets":["db"]`, `faults.jsonl:3: fault a: there is no node "db" among [n1 n2 n3 n4 n5 n6 n7]. The other names are nginx (n1), app (n2, n3), worker (n4)`},
		{`"kind":"partition","params":{"drop":{"app":["zk*"]}}`, `faults.jsonl:3: fault a: there is no node "zk*"`},
		{`"kind":"loss","params":{"from":"db","to":"app","probability":1}`, `faults.jsonl:3: fault a: there is no node "db"`},
		{`"kind":"loss","params":{"from":"bank","to":"n7","probability":1}`, `two different nodes, not "n7" and "n7"`},
		{`"kind":"kill","targets":["n2"],"params":{"trigger":{"on":"leader","node":"app"}}`, `faults.jsonl:3: fault a: params.trigger.node is app, which stands for n2, n3. Name one`},
	} {
		if _, err := resolveFault(t, c.in); !says(err, c.want) {
			t.Errorf("%s:\ngot  %v\nwant %s", c.in, err, c.want)
		}
	}
}
