package suggest

import (
	"os"
	"path/filepath"
	"runtime/debug"
	"strings"
	"testing"
	"testing/fstest"
)

// StartedBy returns words that start torture again.
func TestStartedBy(t *testing.T) {
	for name, want := range map[string]string{
		"torture": "torture", "torture.exe": "torture", "counter": "torture", "./counter": "./counter", "./torture": "./torture", "/opt/x/torture": "/opt/x/torture", "../my tools/torture": "'../my tools/torture'",
		"/tmp/go-build/torture": "/tmp/go-build/torture",
	} {
		if got := StartedBy(name, ""); got != want {
			t.Errorf("%s: %s, want %s", name, got, want)
		}
	}
	kept := "/home/me/.cache/go-build/ba/" + strings.Repeat("ba", 32) + "-d/torture"
	for _, name := range []string{"/tmp/go-build2284375186/b001/exe/torture", kept, `C:\Temp\go-build12\b001\exe\torture.exe`} {
		if got := StartedBy(name, ""); !strings.HasPrefix(got, "go run ") || strings.Contains(got, "go-build") {
			t.Errorf("%s: %s", name, got)
		}
	}
}

// goRunArgument returns a directory inside of the program's module, and an import
// path elsewhere.
func TestRunnable(t *testing.T) {
	root := t.TempDir()
	for path, content := range map[string]string{
		"ours/go.mod":        "// ours\nmodule example.org/ours // it is\n\ngo 1.26\n",
		"ours/nested/go.mod": "module \"example.org/ours/nested\"\n",
		"user/go.mod":        "module example.org/user\n\nrequire (\n\texample.org/ours v1.2.3\n)\n",
	} {
		if err := os.CopyFS(root, fstest.MapFS{path: {Data: []byte(content)}}); err != nil {
			t.Fatal(err)
		}
	}
	local := debug.Module{Path: "example.org/ours", Version: "(devel)"}
	released := debug.Module{Path: "example.org/ours", Version: "v1.2.3", Sum: "h1:x"}
	for _, test := range []struct {
		dir  string
		main debug.Module
		path string
		want string
	}{
		{"ours", local, "example.org/ours/cmd/torture", "./cmd/torture"},
		{"ours/cmd", local, "example.org/ours/cmd/torture", "./torture"},
		{"ours/cmd/torture", local, "example.org/ours/cmd/torture", "."},
		{"ours/docs/img", local, "example.org/ours/cmd/torture", "../../cmd/torture"},
		{"ours", local, "example.org/ours", "."},
		{"ours/nested", local, "example.org/ours/cmd/torture", "example.org/ours/cmd/torture"},
		{"user", released, "example.org/ours/cmd/torture", "example.org/ours/cmd/torture"},
		{".", local, "example.org/ours/cmd/torture", "example.org/ours/cmd/torture"}, // a workspace
		{".", released, "example.org/ours/cmd/torture", "example.org/ours/cmd/torture@v1.2.3"},
		{"ours/cmd", debug.Module{}, "command-line-arguments", "./torture"}, // go run torture/main.go
	} {
		info := &debug.BuildInfo{Path: test.path, Main: test.main}
		if got := goRunArgument(info, filepath.Join(root, "ours/cmd/torture/main.go"), filepath.Join(root, test.dir)); got != test.want {
			t.Errorf("%s of %s from %s: %s, want %s", test.path, test.main.Version, test.dir, got, test.want)
		}
	}
}
