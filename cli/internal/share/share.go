// Package share copies stored runs and hunts without their secrets, so that a CI job can upload them.
//
// The copy of a run of torture's own nodes is complete. That of a real system lacks the files that only a replay
// needs, and its logs are masked. Files that torture does not know are left out.
package share

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/torture-harness/torture/cli/internal/hunts"
	"github.com/torture-harness/torture/cli/internal/site"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/real/realsystem"
	"github.com/torture-harness/torture/run/conduct"
)

// Result describes a copy, as --json prints it.
type Result struct {
	Dir   string `json:"dir"`
	Runs  int    `json:"runs"`
	Hunts int    `json:"hunts"` // records of hunts and shards
	// Outlined is the number of runs of real systems, whose copies cannot be replayed.
	Outlined int `json:"outlined"`
}

// CheckTarget returns an error unless the folder to is missing or empty. Older files in it might have secrets.
func CheckTarget(to string) error {
	entries, err := os.ReadDir(to)
	if len(entries) > 0 {
		return fmt.Errorf("%s is not empty. Remove it, or name a new folder", to)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// Copy copies from, which is a run or a store, to the folder to. A run that cannot be read is left out, and
// gets an error. The other runs are still copied.
func Copy(ctx context.Context, c *conduct.Conductor, from, to string) (Result, error) {
	r := Result{Dir: to}
	if err := os.MkdirAll(to, 0o777); err != nil {
		return r, err
	}
	target, err := os.Stat(to)
	if err != nil {
		return r, err
	}
	var skipped []error
	err = fs.WalkDir(os.DirFS(from), ".", func(name string, e fs.DirEntry, err error) error {
		if err := errors.Join(err, ctx.Err()); err != nil {
			return err
		}
		original, copied := filepath.Join(from, name), filepath.Join(to, name)
		if !e.IsDir() {
			return r.addFile(store.Dir(from), store.Dir(to), name, e)
		}
		isTemporary := name != "." && strings.HasPrefix(e.Name(), ".") && e.Name() != store.HuntsName
		if info, err := e.Info(); isTemporary || err == nil && os.SameFile(info, target) {
			return fs.SkipDir
		}
		if _, err := os.Lstat(store.Dir(original).Path(store.ManifestName)); err != nil {
			return nil
		}
		if err := r.addRun(c, store.Dir(original), store.Dir(copied)); err != nil {
			skipped = append(skipped, fmt.Errorf("%s is left out: %w", original, errors.Join(err, os.RemoveAll(copied))))
		}
		return fs.SkipDir
	})
	return r, errors.Join(append(skipped, err)...)
}

func (r *Result) addRun(c *conduct.Conductor, from, to store.Dir) error {
	var m struct{ System bool }
	err := from.Load(store.ManifestName, &m)
	if err == nil && m.System {
		err = copySystemRun(c, from, to)
	} else if err == nil {
		err = eachFile(from, func(name string) error { return copyFile(from, to, name) })
	}
	if err != nil {
		return err
	}
	if r.Runs++; m.System {
		r.Outlined++
	}
	return nil
}

// addFile copies a file that belongs to no run, if it is the record of a hunt or a minimal history.
func (r *Result) addFile(from, to store.Dir, name string, e fs.DirEntry) error {
	switch {
	case !e.Type().IsRegular():
		return nil
	case strings.HasPrefix(name, store.AnomaliesName+"/"):
		return copyFile(from, to, name)
	case !hunts.IsRecord(e.Name()):
		return nil
	}
	record, err := readFile(from, name)
	if err != nil {
		return err
	}
	r.Hunts++
	masked := maskedRecord(record)
	page := filepath.Join(filepath.Dir(name), site.HuntPageName)
	if _, err := os.Lstat(from.Path(page)); err == nil && bytes.Equal(masked, record) { // else it has the same secrets
		if err := copyFile(from, to, page); err != nil {
			return err
		}
	}
	return to.SaveFile(name, masked)
}

// recordedCommand matches the members of a record that have a command line.
var recordedCommand = regexp.MustCompile(`"(?:command|repeat|error|why)": *"(?:[^"\\]|\\.)*"`)

// maskedRecord returns the record of a hunt without secrets. Only records of earlier revisions have any.
func maskedRecord(record []byte) []byte {
	secrets := realsystem.Secrets(nil, nil)
	return recordedCommand.ReplaceAllFunc(record, func(member []byte) []byte {
		return secrets.Strings(member, secrets.Command)
	})
}

// eachFile calls do with the name of each regular file in dir and below it.
func eachFile(dir store.Dir, do func(name string) error) error {
	return fs.WalkDir(os.DirFS(string(dir)), ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil || !e.Type().IsRegular() {
			return err
		}
		return do(name)
	})
}

func readFile(dir store.Dir, name string) ([]byte, error) {
	f, err := dir.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(f)
}

func copyFile(from, to store.Dir, name string) error {
	in, err := from.Open(name)
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := to.Append(name)
	if err != nil {
		return err
	}
	_, err = io.Copy(out, in)
	return errors.Join(err, out.Close())
}
