package clitest

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/torture-harness/torture/histories/store"
)

// root is the directory of the module. It is found before a test can change the working directory.
var root = func() string {
	dir, _ := os.Getwd()
	for !Exists(filepath.Join(dir, "go.mod")) && dir != filepath.Dir(dir) {
		dir = filepath.Dir(dir)
	}
	return dir
}()

// Exists reports whether there is a file or a directory at path.
func Exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// Read returns the content of the file whose path has these elements.
func Read(t *testing.T, path ...string) string {
	t.Helper()
	b, err := os.ReadFile(filepath.Join(path...))
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// Write writes a file into a temporary folder and returns its path.
func Write(t *testing.T, name, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(content), 0o644); err != nil {
		t.Fatal(err)
	}
	return path
}

// Put writes a file, and creates its folders.
func Put(t *testing.T, path, content string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(content), 0o644); err != nil {
		t.Fatal(err)
	}
}

// OnlyRun returns the directory of the only run in a store.
func OnlyRun(t *testing.T, store string) string {
	t.Helper()
	dirs, err := filepath.Glob(filepath.Join(store, "*", "run.json"))
	if err != nil || len(dirs) != 1 {
		t.Fatalf("runs in %s: %v, %v; want one", store, dirs, err)
	}
	return filepath.Dir(dirs[0])
}

// StoredRuns returns the path of the manifest of each run in a store.
func StoredRuns(runs string) []string {
	manifests, _ := filepath.Glob(filepath.Join(runs, "*", store.ManifestName)) // the pattern is valid
	return manifests
}

// ReleasedRuns copies the runs of a revision into a temporary store.
func ReleasedRuns(t *testing.T, revision string) (folder string) {
	t.Helper()
	folder = t.TempDir()
	if err := os.CopyFS(folder, os.DirFS(filepath.Join(root, "cli", "testdata", revision))); err != nil {
		t.Fatal(err)
	}
	return folder
}
