package compose_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/torture-harness/torture/internal/blackbox/compose"
)

// The script check runs these files, but only at night.
func TestExamplesLoad(t *testing.T) {
	t.Chdir("../../../examples")
	files, _ := filepath.Glob("*/compose.yaml")
	if len(files) == 0 {
		t.Fatal("there is no compose file")
	}
	for _, file := range files {
		s, _, err := compose.Read(t.Context(), file)
		if err != nil || len(s.Serving()) == 0 {
			t.Errorf("%s has the serving nodes %v and the error %v: want some, and no error", file, s.Serving(), err)
		}
	}
}

func TestDatabasesNeedNoClient(t *testing.T) {
	t.Chdir("../../../examples")
	for files, want := range map[string]string{
		"mariadb/compose.yaml":                          "mysql:// at db",
		"galera/compose.yaml":                           "mysql:// at service-n1",
		"postgres/compose.yaml":                         "postgres:// at db",
		"postgres/compose.yaml postgres/pgbouncer.yaml": "postgres:// at pgbouncer",
		"patroni/compose.yaml":                          "postgres:// at db",
		"patroni/compose.yaml patroni/haproxy.yaml":     "postgres:// at haproxy",
		"redis/compose.yaml":                            "redis:// at redis",
		"redis/cluster.yaml":                            "redis:// at redis",
		"redis/sentinel.yaml":                           "redis+sentinel:// at redis",
		"etcd/compose.yaml":                             "etcd:// at etcd",
	} {
		p, err := compose.Load(t.Context(), compose.Options{Files: strings.Fields(files), Database: "auto"})
		if err != nil {
			t.Fatal(err)
		}
		scheme, _, _ := strings.Cut(p.System.Database, "://")
		first, _ := p.System.Node(p.System.Serving()[0])
		if got := scheme + ":// at " + first.Role; got != want {
			t.Errorf("%s: got %s, want %s", files, got, want)
		}
	}
}

func TestExampleOfRegistersHasOnlyNodes(t *testing.T) {
	s, notes, err := compose.Read(t.Context(), "../../../examples/python-register/compose.yaml")
	if err != nil || len(notes) > 0 || len(s.Serving()) != 3 {
		t.Errorf("got nodes %v, notes %q and error %v: want only three nodes", s.Serving(), notes, err)
	}
}
