package filecheck

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/results/shapes"
)

// Read reads a history from the file at path, or from stdin if path is "-". It
// passes a warning to Warn for each oddity of the file, such as an incomplete last line.
func (judge *Judge) Read(path string, stdin io.Reader, o histories.ReadOptions) (h histories.History, info store.ReadInfo, err error) {
	if path == "-" {
		path = "standard input"
		h, info, err = judge.Limits.Read(stdin, path, o)
	} else {
		h, info, err = judge.Limits.ReadFile(path, o)
	}
	if uninvoked(err) && !o.Compact {
		err = fmt.Errorf("%w. If the file has only completions, without invocations, pass --compact", err)
	}
	if err != nil {
		return h, info, err
	}
	say := func(format string, args ...any) {
		judge.Warn("%s: "+format, append([]any{path}, args...)...)
	}
	if info.Torn > 0 {
		say("the last line is incomplete and was ignored")
	}
	if info.IndexBack > 0 {
		say("the index decreases in line %d, so it seems to number the ops of each process separately. The order of the file is used instead", info.IndexBack)
	}
	if info.Timed > 0 {
		say("%s with a call time and a return time: each is read as an invocation and a completion. Op numbers below count invocations and completions in the order of time, from 0", plural.Count(info.Timed, "record"))
	}
	if info.Endless > 0 {
		say("%s with the largest possible number as end time, which stands for an operation without an end: the outcome counts as unknown", plural.Count(info.Endless, "op"))
	}
	if info.Renumbered > 0 {
		say("the index of %s differs from the position in the file. Op numbers below are positions, from 0", plural.Count(info.Renumbered, "op"))
	}
	if info.Seconds {
		say("some times have fractions, so all times are read as seconds")
	}
	return h, info, nil
}

// readRenamed is Read with the renames of f, and with its option Unquote. The renames come before the
// splitting of tuples, since a renamed field may hold those.
func (judge *Judge) readRenamed(path string, stdin io.Reader, f Options) (h histories.History, info store.ReadInfo, err error) {
	if len(f.Renames) == 0 && !f.Unquote {
		return judge.Read(path, stdin, f.Read)
	}
	whole := f.Read
	whole.Independent = false
	if h, info, err = judge.Read(path, stdin, whole); err != nil {
		return h, info, err
	}
	if f.Unquote {
		h, _ = shapes.Unquoted(h)
	}
	if h, info.Tuples, err = f.Renames.Apply(h, f.Read.Independent); err != nil {
		err = fmt.Errorf("%s: %w", path, err)
	}
	return h, info, err
}

// nameOf returns the name of the file at path, for a message.
func nameOf(path string) string {
	if path == "-" {
		return "standard input"
	}
	return path
}

// errEmpty returns the error for a file without ops, whose workload cannot be guessed.
func errEmpty(path string) error {
	return fmt.Errorf("%s: the history is empty. Verify that this is the right file, and that the test has written its ops", nameOf(path))
}

// uninvoked reports whether err is about a completion without an invocation.
func uninvoked(err error) bool {
	var bad *histories.Malformed
	return errors.As(err, &bad) && bad.Other.Type == 0 && bad.Op.Type != histories.Invoke
}

// ReadToConvert returns the history at path: a file, a run's directory, or a run of Jepsen's
// store. Path "-" is standard input.
func (judge *Judge) ReadToConvert(stdin io.Reader, path string, independent bool) (histories.History, error) {
	if info, err := os.Stat(path); path != "-" && err == nil && info.IsDir() {
		if IsRun(path) {
			opened, err := judge.Limits.Open(path)
			if err != nil {
				return histories.History{}, err
			}
			if opened.Torn > 0 {
				judge.Warn("%s: the last line of %s is incomplete and was ignored", path, plural.Count(opened.Torn, "file"))
			}
			if v, ok := judge.storedVerdict(path); ok && v != checker.Valid {
				judge.Warn("note: the run is %s, but a check of the converted file may be valid. It skips %s", v, RestOfRun)
			}
			return opened.History, nil
		}
		found, err := HistoryIn(path)
		if err != nil {
			return histories.History{}, err
		}
		path = found
	}
	h, _, err := judge.Read(path, stdin, histories.ReadOptions{Independent: independent, Compact: true})
	return h, err
}

// HistoryIn returns the path of the history in dir, which must be the directory of a
// single run in Jepsen's store. If dir contains several runs, the error names one of them.
func HistoryIn(dir string) (path string, err error) {
	if path := jepsenHistory(dir); path != "" {
		return path, nil
	}
	for _, name := range []string{"latest", "current"} {
		if inner := filepath.Join(dir, name); jepsenHistory(inner) != "" {
			return "", fmt.Errorf("%s contains several Jepsen runs: pass one of them, such as %s", dir, inner)
		}
	}
	for _, name := range []string{"test.jepsen", "test.fressian"} {
		if _, err := os.Stat(filepath.Join(dir, name)); err == nil {
			return "", fmt.Errorf("%s is a Jepsen run without its history.edn, and torture does not read %s. Have Jepsen write history.edn", dir, name)
		}
	}
	for _, name := range []string{"T0.log", "T1.log", "history.bincode"} { // of Cobra and dbcop, which the reader names
		path := filepath.Join(dir, name)
		if info, err := os.Lstat(path); err == nil && info.Mode().IsRegular() {
			if _, _, err := store.ReadFile(path, histories.ReadOptions{}); err != nil {
				return "", err
			}
		}
	}
	return "", fmt.Errorf("%s is not the directory of a run: it has neither run.json (torture) nor history.edn (Jepsen)", dir)
}

// jepsenHistory returns the path of history.edn in dir, compressed or not, or "" if
// there is none.
func jepsenHistory(dir string) string {
	for _, name := range []string{"history.edn", "history.edn.gz", "history.edn.zst"} {
		path := filepath.Join(dir, name)
		if info, err := os.Lstat(path); err == nil && info.Mode().IsRegular() {
			return path
		}
	}
	return ""
}

// IsRun reports whether dir has a run.json, as each run of torture does.
func IsRun(dir string) bool {
	_, err := os.Stat(store.Dir(dir).Path(store.ManifestName))
	return !errors.Is(err, fs.ErrNotExist)
}
