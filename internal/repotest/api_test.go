package repotest

import (
	"flag"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/internal/testaid/apilist"
)

var rewrite = flag.Bool("rewrite", false, "add new exported names to "+apiList)

const apiList = "internal/repotest/testdata/api.txt"

// TestAPI compares the exported API with its checked-in list. -rewrite adds lines to the
// list, and never removes one.
func TestAPI(t *testing.T) {
	inRoot(t)
	if runtime.GOOS != "linux" {
		t.Skip(apiList + " describes the API on Linux")
	}
	saved, err := os.ReadFile(apiList)
	if err != nil {
		t.Fatal(err)
	}
	promised := strings.FieldsFunc(string(saved), func(r rune) bool { return r == '\n' || r == '\r' })
	present := apilist.Lines(strings.TrimSuffix(module, "/"), importable(t))

	if gone := without(promised, present); len(gone) > 0 {
		t.Errorf("this API was removed or changed, which breaks the programs of others:\n%s\n"+
			"Keep it, with an alias or a Deprecated function. If no release had it, or if such programs still compile, delete its lines from %s", strings.Join(gone, "\n"), apiList)
	}
	added := without(present, promised)
	if *rewrite {
		all := slices.Sorted(slices.Values(append(promised, added...)))
		if err := os.WriteFile(apiList, []byte(strings.Join(all, "\n")+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if len(added) > 0 {
		t.Errorf("this API is new, and will have to stay for ever:\n%s\n"+
			"If it cannot be unexported or internal, add it to %s: go test ./internal/repotest -run TestAPI -rewrite", strings.Join(added, "\n"), apiList)
	}
}

// Users can name each type in the exported API, so that they can declare a variable or a function with it.
func TestAPILeaksNoType(t *testing.T) {
	inRoot(t)
	if leaks := apilist.Leaks(strings.TrimSuffix(module, "/"), importable(t)); len(leaks) > 0 {
		t.Errorf("the exported API has these types, which other modules cannot name:\n%s\n"+
			"Unexport what uses them. If a release had that, add an alias such as checker.Reason", strings.Join(leaks, "\n"))
	}
}

// without returns the lines that others lacks.
func without(lines, others []string) []string {
	known := map[string]bool{}
	for _, line := range others {
		known[line] = true
	}
	return slices.DeleteFunc(slices.Clone(lines), func(line string) bool { return known[line] })
}

// importable returns the packages that other modules can import, as the compiler sees them.
func importable(t *testing.T) (all []*types.Package) {
	t.Helper()
	cmd := exec.Command("go", "list", "-export", "-f", "{{if and .GoFiles (ne .Name `main`)}}{{.ImportPath}} {{.Export}}{{end}}", "./...")
	cmd.Stderr = t.Output()
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%v: %v", cmd, err)
	}
	var paths []string
	compiled := map[string]string{}
	for line := range strings.Lines(string(out)) {
		path, file, _ := strings.Cut(strings.TrimSpace(line), " ")
		if compiled[path] = file; !strings.Contains(path+"/", "/internal/") {
			paths = append(paths, path)
		}
	}
	imports := importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) { return os.Open(compiled[path]) })
	for _, path := range paths {
		p, err := imports.Import(path)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, p)
	}
	return all
}
