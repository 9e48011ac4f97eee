package store

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"
)

func TestInterruptedWriteKeepsTheFile(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "history.jsonl.gz")
	if err := os.WriteFile(path, []byte("old"), 0o644); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	err := WriteText(ctx, path, func(w io.Writer) error {
		io.WriteString(w, "first")
		cancel()
		_, err := io.WriteString(w, "second")
		return err
	})
	content, _ := os.ReadFile(path)
	files, _ := os.ReadDir(dir)
	if !errors.Is(err, context.Canceled) || string(content) != "old" || len(files) != 1 {
		t.Errorf("got %v, the content %q and the files %v; want a cancellation, and only the old file", err, content, files)
	}
}
