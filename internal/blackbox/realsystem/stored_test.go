package realsystem

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

func TestClientOutlivesItsDirectory(t *testing.T) {
	source, dir := t.TempDir(), store.Dir(t.TempDir())
	if err := os.WriteFile(filepath.Join(source, "client.py"), []byte("pass"), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := Save(dir, &system.System{Client: &system.Program{Command: "python3 './client.py'", Dir: source}}); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{source, dir.Path(store.ClientName)} {
		target, err := Target(nil, string(dir), store.Manifest{System: true, Services: []string{"db"}})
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
