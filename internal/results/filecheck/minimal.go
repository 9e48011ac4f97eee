package filecheck

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/excerpt"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/jsonl"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/shell"
	"github.com/torture-harness/torture/internal/results/shapes"
	"github.com/torture-harness/torture/report"
)

var notInFileNames = regexp.MustCompile(`[^A-Za-z0-9-]+`)

// saveMinimal saves a minimal history of each anomaly in r below dir, and returns them in the
// order of the anomalies. A file that cannot be written causes a warning.
//
// A file's name is the anomaly's kind and a hash of the content. So a second check prints the
// same names, and checks of different histories can share the folder.
func (judge *Judge) saveMinimal(ctx context.Context, j job, r checker.Result, dir string) []report.Minimal {
	guard, _ := j.checker.(shapes.Guard)
	guard.Brief = true
	cutter := excerpt.New(guard, j.history, r)
	saved := make([]report.Minimal, len(r.Anomalies))
	warned := false
	for _, i := range firstsFirst(r.Anomalies) {
		anomaly := r.Anomalies[i]
		m, err := judge.cutMinimal(ctx, cutter, anomaly, guard.NoTuples)
		if err != nil {
			saved[i].Why = err.Error()
			continue
		}
		hash := sha256.Sum256(m.content)
		path := filepath.Join(dir, store.AnomaliesName, fmt.Sprintf("%.60s-%x.jsonl", notInFileNames.ReplaceAllString(anomaly.Kind, "_"), hash[:5]))
		if err := createFile(path, m.content); err != nil {
			if !warned {
				judge.Warn("warning: minimal histories cannot be saved: %v. Name another folder with --report or --store", err)
			}
			saved[i].Why, warned = "it could not be written to "+filepath.Dir(path), true
			continue
		}
		saved[i] = report.Minimal{File: path, Ops: m.ops, Command: judge.Program + " check " + shell.Path(path) + " " + flagsOf(j.choice) + m.flags}
	}
	return saved
}

// firstsFirst returns the indices of the anomalies: those of the first of each kind, which the
// terminal shows, and then the others.
func firstsFirst(anomalies []checker.Anomaly) []int {
	var firsts, others []int
	for i, a := range anomalies {
		if slices.ContainsFunc(firsts, func(k int) bool { return anomalies[k].Kind == a.Kind }) {
			others = append(others, i)
		} else {
			firsts = append(firsts, i)
		}
	}
	return append(firsts, others...)
}

// minimalFile is a minimal history as JSON Lines.
type minimalFile struct {
	content []byte
	ops     int
	flags   string // flags that check needs to read the file, each after a space
}

// cutMinimal returns the minimal history of an anomaly. It reads the content as check would,
// and fails unless that reproduces the anomaly.
func (judge *Judge) cutMinimal(ctx context.Context, cutter *excerpt.Cutter, anomaly checker.Anomaly, noTuples bool) (m minimalFile, err error) {
	h, err := cutter.Cut(ctx, anomaly)
	if err != nil {
		return m, err
	}
	var content bytes.Buffer
	if err := jsonl.Write(&content, h); err != nil {
		return m, err
	}
	m.content, m.ops = content.Bytes(), h.Len()
	o := histories.ReadOptions{}
	for c := range h.Spans() {
		o.Compact = o.Compact || c.Begin == c.End
	}
	back, info, err := judge.Limits.Read(bytes.NewReader(m.content), "the minimal history", o)
	if err != nil {
		return m, err
	}
	if !cutter.Alike(ctx, h, back) {
		return m, errors.New("its calls lose the anomaly when they are read from a file")
	}
	if o.Compact {
		m.flags += " --compact"
	}
	if info.Tuples || noTuples {
		m.flags += " --independent=false"
	}
	if info.Backwards.Ops > 0 || info.Completeness == histories.Unmarked && hasTies(back) {
		m.flags += " --order " + OrderFile
	}
	return m, nil
}

// createFile writes a file and creates its folders, unless it has this content already. It
// fails if the file has another content. No reader sees a part of the file.
func createFile(path string, content []byte) error {
	switch info, err := os.Lstat(path); {
	case err == nil && info.Mode().IsRegular() && info.Size() == int64(len(content)):
		if old, err := os.ReadFile(path); err != nil || bytes.Equal(old, content) {
			return err
		}
		fallthrough
	case err == nil:
		return fmt.Errorf("%s exists with another content", path)
	case !errors.Is(err, fs.ErrNotExist):
		return err
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
		return err
	}
	temporary := filepath.Join(filepath.Dir(path), "."+rand.Text())
	defer os.Remove(temporary) // no effect after the rename
	err := os.WriteFile(temporary, content, 0o644)
	if err == nil {
		err = os.Rename(temporary, path)
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", path, errors.Unwrap(err)) // without the random name
	}
	return nil
}
