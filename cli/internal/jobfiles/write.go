package jobfiles

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/torture-harness/torture/histories/store"
)

// replaceable reports whether path is a regular file, or does not exist yet. Pipes,
// devices and /dev/stdout cannot be replaced, only written to.
func replaceable(path string) bool {
	info, err := os.Stat(path)
	return (err != nil || info.Mode().IsRegular()) && !strings.HasPrefix(filepath.Clean(path), "/dev/")
}

// replaceFile replaces the file at path by content. If it fails, the old file remains. It
// creates missing folders. If path is a symbolic link, it replaces the file that the link
// points to.
func replaceFile(path string, content []byte) error {
	if !replaceable(path) {
		return writeTo(path, os.O_WRONLY, content)
	}
	if real, err := filepath.EvalSymlinks(path); err == nil {
		path = real
	}
	return store.Dir(filepath.Dir(path)).SaveFile(filepath.Base(path), content)
}

// shared reports whether path is the file that $GITHUB_STEP_SUMMARY names, to which other
// commands append too.
func shared(path string) bool {
	named := os.Getenv(EnvSummary)
	if named == "" {
		return false
	}
	a, errA := os.Stat(path)
	b, errB := os.Stat(named)
	return filepath.Clean(path) == filepath.Clean(named) || errA == nil && errB == nil && os.SameFile(a, b)
}

// trySummary fails if writeSummary would fail. It changes no file.
func trySummary(path string) error {
	switch {
	case shared(path):
		return appendFile(path, nil)
	case !replaceable(path):
		return nil // opening and closing a pipe would end its reader
	}
	probe := path + ".try"
	if err := replaceFile(probe, nil); err != nil {
		return fmt.Errorf("write %s: %w", path, errors.Unwrap(err))
	}
	return os.Remove(probe)
}

// writeSummary appends content to the file at path if the file is shared, and replaces the
// file otherwise.
func writeSummary(path string, content []byte) error {
	if shared(path) {
		return appendFile(path, content)
	}
	return replaceFile(path, content)
}

// appendFile appends content to the file at path, after an empty line. If it fails, the
// file remains as it was.
func appendFile(path string, content []byte) error {
	before := int64(0)
	if info, err := os.Stat(path); err == nil {
		before = info.Size()
	} else if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if before > 0 && len(content) > 0 {
		content = append([]byte("\n"), content...)
	}
	err := writeTo(path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, content)
	if err != nil && len(content) > 0 {
		_ = os.Truncate(path, before) // err says what is wrong
	}
	return err
}

// writeTo opens path with the flags how of package os, and writes content.
func writeTo(path string, how int, content []byte) error {
	f, err := os.OpenFile(path, how, 0o666)
	if err != nil {
		return err
	}
	_, err = f.Write(content)
	return errors.Join(err, f.Close())
}
