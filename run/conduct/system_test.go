package conduct

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

func TestClientOutlivesItsDirectory(t *testing.T) {
	source, dir := t.TempDir(), store.Dir(t.TempDir())
	if err := os.WriteFile(filepath.Join(source, "client.py"), []byte("pass"), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := saveSystem(dir, &system.System{Client: &system.Program{Command: "python3 './client.py'", Dir: source}}); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{source, dir.Path(store.ClientName)} {
		target, err := new(Conductor).target(string(dir), store.Manifest{System: true, Services: []string{"db"}})
		if err != nil {
			t.Fatal(err)
		}
		got := target.System(targets.Params{}).Client.Dir
		if content, _ := os.ReadFile(filepath.Join(got, "client.py")); got != want || string(content) != "pass" {
			t.Errorf("the client is %q in %s, want it in %s", content, got, want)
		}
		os.RemoveAll(source)
	}
}

func TestMildFaultsExposeLess(t *testing.T) {
	nodes := []string{"n1", "n2", "n3"}
	for _, c := range []struct {
		fault nemesis.Fault
		want  []string
	}{
		{nemesis.Fault{Kind: nemesis.Partition, Params: nemesis.Params{Drop: map[string][]string{"n1": {"n3"}, "n3": {"n1"}}}}, nil},
		{nemesis.Fault{Kind: nemesis.Pause, Targets: nodes}, nil},
		{nemesis.Fault{Kind: nemesis.Power, Targets: nodes[:2]}, []string{"nodes that cannot restart after a crash"}},
		{nemesis.Fault{Kind: nemesis.Stop, Targets: nodes}, []string{"state kept only in memory"}},
	} {
		var got []string
		for _, d := range commonDefects {
			if d.exposedBy(c.fault, nodes) {
				got = append(got, d.name)
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%+v exposes %q, want %q", c.fault, got, c.want)
		}
	}
}
