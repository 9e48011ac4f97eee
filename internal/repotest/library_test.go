package repotest

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/internal/testaid/short"
)

// promisedPackages returns the folder of each package with a promised name.
func promisedPackages(t *testing.T) []string {
	folders := map[string]bool{}
	for name := range promisedNames(t) {
		folder, _, _ := strings.Cut(name, ".")
		folders[strings.Replace(folder, "torture", root, 1)] = true
	}
	return slices.Sorted(maps.Keys(folders))
}

// Each importable package is a built-in target or checker, or else promised. A promised one is documented, and has an example.
func TestImportablePackagesArePromised(t *testing.T) {
	inRoot(t)
	promised := promisedPackages(t)
	table := regexp.MustCompile(`(?s)## Packages for users.*?\n## `).FindString(text(t, "docs/reference/library.md"))
	for _, p := range packages(t) {
		isMain, isInternal := under(p.path, "cmd"), strings.Contains("/"+p.path+"/", "/internal/")
		builtIn := strings.HasPrefix(p.path, "targets/") || strings.HasPrefix(p.path, "checker/")
		if !isMain && !isInternal && !builtIn && !slices.Contains(promised, p.path) {
			t.Errorf("%s is importable, but has no name in %s: move it below internal", p.path, apiList)
		}
	}
	for _, folder := range promised {
		if !strings.Contains(table, "`"+strings.Replace(folder, root, "torture", 1)+"`") && !under(folder, "checker") {
			t.Errorf("docs/reference/library.md does not list %s", folder)
		}
		tests, _ := filepath.Glob(folder + "/*_test.go")
		hasExample := func(file string) bool {
			source, _ := os.ReadFile(file)
			return strings.Contains(string(source), "\nfunc Example")
		}
		if !slices.ContainsFunc(tests, hasExample) {
			t.Errorf("%s has no example", folder)
		}
	}
}

// readersOwn declares what an example without a package clause may expect of the reader's program.
const readersOwn = "var target targets.Target\nvar connect system.Connect\n"

// Each Go example of the user docs compiles as it stands, in another module, and uses only promised names.
// The whole files of one page form a package, and its other examples form a second one.
func TestExamplesCompileOutside(t *testing.T) {
	inRoot(t)
	short.Skip(t, "a build in another module")
	t.Parallel()
	here, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	r := reader{t, t.TempDir()}
	r.save("go.sum", text(t, "go.sum"))
	r.save("go.mod", strings.Replace(text(t, "go.mod"), "module "+strings.TrimSuffix(module, "/"), "module example.org/reader", 1)+
		fmt.Sprintf("require %[1]s v0.0.0\nreplace %[1]s => %[2]q\n", strings.TrimSuffix(module, "/"), here))
	manual, _ := filepath.Glob("docs/manual/*.md")
	reference, _ := filepath.Glob("docs/reference/*.md")
	examples := 0
	for i, page := range slices.Concat([]string{"README.md"}, manual, reference) {
		for j, rest := range strings.Split(text(t, page), "```go\n")[1:] {
			code, _, _ := strings.Cut(rest, "```")
			folder, whole := fmt.Sprint("page", i), strings.HasPrefix(code, "package ")
			if whole {
				folder += "/program"
			}
			err := os.MkdirAll(filepath.Join(r.dir, folder), 0o755)
			if err != nil {
				t.Fatal(err)
			}
			file := withImports(t, page, code)
			if whole {
				file = code
			} else {
				r.save(folder+"/own.go", withImports(t, page, readersOwn))
			}
			r.save(fmt.Sprintf("%s/example%d.go", folder, j), file)
			examples++
		}
	}
	cmd := exec.Command("go", "list", "-export", "./...") // it compiles, and links nothing
	cmd.Dir = r.dir
	out, err := cmd.CombinedOutput()
	if err != nil || examples < 10 {
		t.Errorf("%d examples: %v\n%s", examples, err, out)
	}
}

// withImports returns a file with the declarations of an example on a page. It fails the test for each name that is not promised.
func withImports(t *testing.T, page, code string) string {
	paths := map[string]string{"context": "context", "fmt": "fmt", "json": "encoding/json", "os": "os", "sync": "sync", "testing": "testing", "time": "time"}
	for _, folder := range promisedPackages(t) {
		full := path.Join(module, folder)
		paths[strings.Replace(path.Base(full), "generators", "gen", 1)] = full
	}
	file := code
	if !strings.HasPrefix(code, "package ") {
		file = "package example\n" + code
	}
	syntax, err := parser.ParseFile(token.NewFileSet(), page, file, 0)
	if err != nil {
		t.Fatal(err)
	}
	promised, imports := promisedNames(t), map[string]bool{}
	ast.Inspect(syntax, func(n ast.Node) bool {
		selected, isSelector := n.(*ast.SelectorExpr)
		if !isSelector {
			return true
		}
		name, isName := selected.X.(*ast.Ident)
		if !isName || !slices.Contains(syntax.Unresolved, name) || paths[name.Name] == "" {
			return true
		}
		imports[fmt.Sprintf("import %s %q\n", name.Name, paths[name.Name])] = true
		folder, ours := fromRoot(paths[name.Name])
		if used := cmp.Or(strings.TrimPrefix(folder, root), "torture") + "." + selected.Sel.Name; ours && !promised[used] {
			t.Errorf("%s uses %s, which %s lacks", page, used, apiList)
		}
		return true
	})
	return "package example\n" + strings.Join(slices.Sorted(maps.Keys(imports)), "") + code
}
