package repotest

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"strings"
	"testing"
)

// A productFile is a Go file that serves no tests.
type productFile struct {
	path      string // from the module's root
	syntax    *ast.File
	positions *token.FileSet
}

func productFiles(t *testing.T) (files []productFile) {
	t.Helper()
	positions := token.NewFileSet()
	for _, p := range packages(t) {
		if under(p.path, "internal/testaid") || strings.HasSuffix(p.path, "test") {
			continue
		}
		for _, name := range p.GoFiles {
			path := filepath.Join(p.path, name)
			syntax, err := parser.ParseFile(positions, path, nil, parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
			files = append(files, productFile{filepath.ToSlash(path), syntax, positions})
		}
	}
	return files
}

// parseStatement returns a file with one function, whose body is the statement.
func parseStatement(t *testing.T, statement string) *ast.File {
	t.Helper()
	f, err := parser.ParseFile(token.NewFileSet(), "x.go", "package x; func _() { "+statement+" }", parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	return f
}
