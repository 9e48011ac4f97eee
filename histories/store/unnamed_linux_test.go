package store

import (
	"io"
	"os"
	"path/filepath"
	"testing"
)

// While a file is written, its folder has nothing that a SIGKILL would leave behind.
func TestPartialFileHasNoName(t *testing.T) {
	dir := t.TempDir()
	root, err := os.OpenRoot(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer root.Close()
	probe, _ := createUnnamed(root, "probe", 0o644)
	if probe == nil {
		t.Skip("the file system has no files without a name")
	}
	probe.Close()
	err = WriteText(t.Context(), filepath.Join(dir, "h.jsonl"), func(w io.Writer) error {
		_, err := io.WriteString(w, oneJSON)
		if left, _ := os.ReadDir(dir); len(left) > 0 {
			t.Errorf("the folder has %v", left)
		}
		return err
	})
	if left, _ := os.ReadDir(dir); err != nil || len(left) != 1 || string(contentOf(t, filepath.Join(dir, "h.jsonl"))) != oneJSON {
		t.Errorf("in the end the folder has %v: %v", left, err)
	}
}
