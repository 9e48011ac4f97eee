package outage

import (
	"fmt"
	"strings"
	"testing"
)

func TestDependencies(t *testing.T) {
	for _, c := range []struct{ roles, entry, want string }{
		{"lb app app db", "n1", "map[app:[n2 n3] db:[n4]]"},
		{"pg1 pg2 etcd-1 etcd-2", "n1 n2", "map[etcd*:[n3 n4]]"},
		{"api s3", "n1", "map[s3:[n2]]"},
		{"store store store", "n1", "map[]"},
		{"db1 db2 db3", "n1", "map[]"},
		{"east west", "n1 n2", "map[]"},
	} {
		roles := strings.Fields(c.roles)
		nodes := []string{"n1", "n2", "n3", "n4"}[:len(roles)]
		if got := fmt.Sprint(Dependencies(nodes, roles, strings.Fields(c.entry))); got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

func TestTakenAway(t *testing.T) {
	app := Application{Entry: []string{"n1"}, Dependencies: map[string][]string{"app": {"n2", "n3"}, "db": {"n4"}}}
	for fault, want := range map[string]string{
		`{"kind":"kill","targets":["n4"]}`:                                 "db",
		`{"kind":"pause","targets":["n1","n2","n3"]}`:                      "app, the client-facing service",
		`{"kind":"kill","targets":["n2"]}`:                                 "",
		`{"kind":"corrupt","targets":["n4"]}`:                              "",
		`{"kind":"membership","targets":["n4"]}`:                           "",
		`{"kind":"clock","targets":["n4"]}`:                                "",
		`{"kind":"duplicate","targets":["n4"]}`:                            "",
		`{"kind":"loss","targets":["n4"]}`:                                 "db",
		`{"kind":"client","targets":["n1"]}`:                               "the client-facing service",
		`{"kind":"client","targets":["n4"]}`:                               "",
		`{"kind":"partition","params":{"drop":{"n4":["n2","n3"]}}}`:        "app, db",
		`{"kind":"partition","params":{"drop":{"n4":["n1","n2","n3"]}}}`:   "db",
		`{"kind":"partition","params":{"drop":{"n2":["n1"],"n1":["n3"]}}}`: "app",
		`{"kind":"partition","params":{"drop":{"n2":["n1","n3","n4"]}}}`:   "",
		`{"kind":"delay","params":{"links":{"n2":["n4"],"n3":["n4"]}}}`:    "app, db",
		`{"kind":"delay","params":{"from":"n2","to":"n4"}}`:                "",
		`{"kind":"reorder","params":{"from":"n1","to":"n4"}}`:              "",
		`{"kind":"reset","targets":["n2"]}`:                                "app",
		`{"kind":"blackhole","params":{"from":"n2","to":"n4"}}`:            "app, db",
		`{"kind":"reply-loss","params":{"links":{"clients":["n1"]}}}`:      "the client-facing service",
		`{"kind":"kill","targets":"n4"}`:                                   "",
	} {
		f := Decode([]byte(fault))
		if got := strings.Join(app.TakenAway(f), ", "); got != want {
			t.Errorf("%s takes away %q, want %q", fault, got, want)
		}
		if got := (Application{Entry: []string{"n1"}}).TakenAway(f); got != nil {
			t.Errorf("%s takes %q away from a cluster", fault, got)
		}
	}
}
