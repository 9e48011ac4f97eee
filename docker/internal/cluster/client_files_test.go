package cluster

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/torture-harness/torture/system"
)

func TestFilesThatACommandNames(t *testing.T) {
	root := t.TempDir()
	for _, name := range []string{"work/client.py", "work/my conf", "work/unnamed", "work/lib/a.jar", "work/lib/deep/b.jar", "outer", "shell"} {
		name = filepath.Join(root, name)
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte("content"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	imageLacks := func(path string) bool { return path != root+"/shell" && path != "/app/client.py" }
	for command, want := range map[string]string{
		`python3 ./client.py --config="my conf"`:    "/app/client.py,/app/my conf",
		`sh -c 'cd . && python3 client.py'`:         "/app/client.py",
		`java -cp lib/*:absent.jar Main`:            "/app/lib/a.jar,/app/lib/deep/b.jar",
		root + "/shell " + root + "/outer ../outer": "/outer," + root + "/outer",
		"client " + root + " .. 2>/dev/null":        "",
	} {
		files, err := namedFiles(system.Program{Command: command, Dir: filepath.Join(root, "work")}, "/app", imageLacks)
		var got []string
		for _, f := range files {
			got = append(got, f.Path)
		}
		if err != nil || strings.Join(got, ",") != want {
			t.Errorf("%s: got %q, %v: want %s", command, got, err, want)
		}
	}
}
