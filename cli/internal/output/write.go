package output

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/torture-harness/torture/histories/store"
)

// EnvSummary is the environment variable with the path of a file to which all commands of
// a GitHub Actions step append their summaries.
const EnvSummary = "GITHUB_STEP_SUMMARY"

// appends reports whether f is appended to the file of EnvSummary.
func (f File) appends() bool { return f.Kind.appends && isShared(f.Path) }

func isShared(path string) bool {
	named := os.Getenv(EnvSummary)
	return named != "" && sameFile(path, named)
}

// Replaces reports whether Write replaces the earlier content of f.
func (f File) Replaces() bool { return !isStream(f.Path) && !f.appends() }

// Write writes content to f, which Check must have accepted. If it fails, a regular file remains as it was. It
// creates missing folders. If the path is a symbolic link, it replaces the file that the link points to.
func (f File) Write(content []byte) (err error) {
	switch {
	case isStream(f.Path):
		err = writeTo(f.Path, os.O_WRONLY|os.O_APPEND, content) // it may be redirected to a log
	case f.appends():
		err = appendFile(f.Path, content)
	default:
		err = replaceFile(f.Path, content)
	}
	return f.named(err)
}

// Try fails if Write would fail. It changes no file.
func (f File) Try() error {
	switch {
	case isStream(f.Path):
		return nil // opening and closing a pipe would end its reader
	case f.appends():
		return f.named(appendFile(f.Path, nil))
	}
	probe := filepath.Join(filepath.Dir(target(f.Path)), ".try-"+rand.Text())
	err := replaceFile(probe, nil)
	if err != nil {
		return f.named(fmt.Errorf("write %s: %w", f.Path, errors.Unwrap(err)))
	}
	return f.named(os.Remove(probe))
}

// named returns err, which may be nil, with the source of f.
func (f File) named(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", f.Source, err)
}

func replaceFile(path string, content []byte) error {
	if real := target(path); real != entry(filepath.Clean(path)) { // otherwise errors keep the user's spelling
		path = real
	}
	return store.Dir(filepath.Dir(path)).SaveFile(filepath.Base(path), content)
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
