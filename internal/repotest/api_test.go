package repotest

import (
	"flag"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/internal/testaid/apilist"
)

var rewrite = flag.Bool("rewrite", false, "complete "+apiList+", and write the map of rooms")

const apiList = "internal/repotest/testdata/api.txt"

// TestAPI compares the promised API with its checked-in list. A promise covers the fields and methods of a name, and the
// names that these expose. To promise a further name, add it as a line, and pass -rewrite. That flag ends no promise.
func TestAPI(t *testing.T) {
	inRoot(t)
	if runtime.GOOS != "linux" {
		t.Skip(apiList + " describes the API on Linux")
	}
	listed := strings.FieldsFunc(text(t, apiList), func(r rune) bool { return r == '\n' || r == '\r' })
	present := linesOfNames(apilist.Lines(strings.TrimSuffix(module, "/"), importable(t)), promisedNames(t))
	gone := slices.DeleteFunc(without(listed, present), func(line string) bool {
		return *rewrite && slices.ContainsFunc(present, func(other string) bool { return strings.HasPrefix(other, line+" ") })
	})
	added := without(present, listed)
	switch {
	case len(gone) > 0:
		t.Errorf("this API was removed or changed, which breaks the programs of others:\n%s\n"+
			"If users gain by that, give CHANGELOG.md the step, and delete these lines from %s", strings.Join(gone, "\n"), apiList)
	case *rewrite:
		err := os.WriteFile(apiList, []byte(strings.Join(present, "\n")+"\n"), 0o644)
		if err != nil {
			t.Fatal(err)
		}
	case len(added) > 0:
		t.Errorf("promised names expose this new API:\n%s\n"+
			"If it cannot be unexported, add it to %s: go test ./internal/repotest -run TestAPI -rewrite", strings.Join(added, "\n"), apiList)
	}
}

// topLevelName matches a name with its package, such as checker/linear.Model.
var topLevelName = regexp.MustCompile(`[a-z][\w/]*\.[A-Z]\w*`)

// promisedNames returns the top-level names in apiList.
func promisedNames(t *testing.T) map[string]bool {
	names := map[string]bool{}
	for line := range strings.Lines(text(t, apiList)) {
		names[topLevelName.FindString(line)] = true
	}
	return names
}

// linesOfNames returns those lines of an API that describe the names, or a name that such a line mentions.
func linesOfNames(all []string, names map[string]bool) []string {
	lines := slices.DeleteFunc(slices.Clone(all), func(line string) bool { return !names[topLevelName.FindString(line)] })
	known := len(names)
	for _, name := range topLevelName.FindAllString(strings.Join(lines, "\n"), -1) {
		names[name] = true
	}
	if len(names) == known {
		return lines
	}
	return linesOfNames(all, names)
}

// Users can name each type in the promised API, so that they can declare a variable or a function with it.
func TestAPILeaksNoType(t *testing.T) {
	inRoot(t)
	promised, all := promisedNames(t), importable(t)
	lines := strings.Join(linesOfNames(apilist.Lines(strings.TrimSuffix(module, "/"), all), promised), "\n")
	for _, hidden := range apilist.Leaks(strings.TrimSuffix(module, "/"), all) {
		if regexp.MustCompile(regexp.QuoteMeta(hidden) + `\b`).MatchString(lines) {
			t.Errorf("the promised API has the type %s, which other modules cannot name. Unexport what uses it, or add an alias such as checker.Reason", hidden)
		}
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
