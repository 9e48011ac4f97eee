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
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/torture-harness/torture/cli/internal/hunts"
	"github.com/torture-harness/torture/cli/internal/site"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/secret"
	"github.com/torture-harness/torture/internal/trace"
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
	entries, err := os.ReadDir(filepath.Clean(to))
	if len(entries) > 0 {
		return fmt.Errorf("%s is not empty. Remove it, or name a new folder", to)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// A copier copies one store.
type copier struct {
	Result
	conductor *conduct.Conductor
	from, to  store.Dir
	records   []string // of hunts, by their paths within from
	values    []string // the secrets of the runs so far
	names     []string // of these runs, by which records refer to them
}

// Copy copies from, which is a run or a store, to a folder that CheckTarget has accepted. A run that cannot be read is
// left out, and gets an error. The other runs are still copied.
func Copy(ctx context.Context, conductor *conduct.Conductor, from, to string) (Result, error) {
	c := &copier{Result: Result{Dir: to}, conductor: conductor, from: store.Dir(from), to: store.Dir(filepath.Clean(to))}
	if err := os.MkdirAll(string(c.to), 0o777); err != nil {
		return c.Result, err
	}
	target, err := os.Stat(string(c.to))
	if err != nil {
		return c.Result, err
	}
	var errs []error
	err = fs.WalkDir(os.DirFS(from), ".", func(name string, e fs.DirEntry, err error) error {
		if err := errors.Join(err, ctx.Err()); err != nil {
			return err
		}
		if !e.IsDir() {
			return c.addFile(name, e)
		}
		isTemporary := name != "." && strings.HasPrefix(e.Name(), ".") && e.Name() != store.HuntsName
		info, err := e.Info()
		isCopy := err == nil && os.SameFile(info, target)
		if isTemporary || isCopy {
			return fs.SkipDir
		}
		original, copied := store.Dir(c.from.Path(name)), store.Dir(c.to.Path(name))
		if _, err := os.Lstat(original.Path(store.ManifestName)); err != nil {
			return nil
		}
		if err := c.addRun(original, copied); err != nil {
			errs = append(errs, fmt.Errorf("%s is left out: %w", original, errors.Join(err, os.RemoveAll(string(copied)))))
		}
		return fs.SkipDir
	})
	secrets := secret.New(secret.Sources{Values: c.values, Variables: os.Environ(), Public: c.names})
	for _, name := range c.records {
		errs = append(errs, c.addRecord(name, secrets))
	}
	return c.Result, errors.Join(append(errs, err)...)
}

func (c *copier) addRun(from, to store.Dir) error {
	var m struct {
		Version int
		Target  string
		System  bool
	}
	switch err := from.Load(store.ManifestName, &m); {
	case err != nil:
		return err
	case m.Version == 0 || m.Target == "":
		return fmt.Errorf("its %s is not that of a run", store.ManifestName)
	case m.System:
		secrets, err := copySystemRun(c.conductor, from, to)
		if err != nil {
			return err
		}
		c.values, c.Outlined = append(c.values, secrets.Values()...), c.Outlined+1
	default:
		if err := copyOwnRun(from, to); err != nil {
			return err
		}
	}
	c.Runs, c.names = c.Runs+1, append(c.names, filepath.Base(string(from)))
	return nil
}

// ownFiles are the files in the directory of a run of torture's own nodes, besides drawings and the folders of nodes.
var ownFiles = []string{
	store.ManifestName, store.HistoryName, store.HistoryName + ".zst", store.ResultName, store.ScheduleName, store.TranscriptName,
	store.LogName, trace.FileName, dumpName,
}

// dumpName is the file with the goroutines of a run that hung.
const dumpName = "goroutines.txt"

// isPage reports whether a file in a run's directory is its report, or the drawing of a checker.
func isPage(name string) bool {
	return path.Dir(name) == "." && (path.Ext(name) == ".html" || path.Ext(name) == ".svg")
}

func copyOwnRun(from, to store.Dir) error {
	return eachFile(from, func(name string) error {
		if slices.Contains(ownFiles, name) || isPage(name) || strings.HasPrefix(name, "nodes/") {
			return copyFile(from, to, name)
		}
		return nil
	})
}

// addFile copies a minimal history, and notes the record of a hunt. It ignores other files that belong to no run.
func (c *copier) addFile(name string, e fs.DirEntry) error {
	switch {
	case !e.Type().IsRegular():
	case strings.HasPrefix(name, store.AnomaliesName+"/"):
		return copyFile(c.from, c.to, name)
	case hunts.IsRecord(e.Name()):
		c.records = append(c.records, name)
	}
	return nil
}

// recordedCommand matches the members of a record that may have a command line.
var recordedCommand = regexp.MustCompile(`"(?:command|repeat|error|why)": *"(?:[^"\\]|\\.)*"`)

// addRecord copies the record of a hunt, and the page beside it. Only those of earlier revisions have secrets. Such a
// record is masked, and its page is left out.
func (c *copier) addRecord(name string, secrets *secret.Set) error {
	record, err := readFile(c.from, name)
	if err != nil {
		return err
	}
	masked := recordedCommand.ReplaceAllFunc(secrets.JSON(record), func(member []byte) []byte { return secrets.Strings(member, secrets.CommandLine) })
	if err := c.to.SaveFile(name, masked); err != nil {
		return err
	}
	c.Hunts++
	pageName := path.Join(path.Dir(name), site.HuntPageName)
	page, err := readFile(c.from, pageName)
	if err != nil || !bytes.Equal(masked, record) || secrets.Text(string(page)) != string(page) { // a shard has no page
		return nil
	}
	return c.to.SaveFile(pageName, page)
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
