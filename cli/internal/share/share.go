// Package share copies stored runs and hunts without their secrets, so that a CI job can upload them.
//
// The logs of all nodes are masked. The copy of a run of torture's own nodes can be replayed. That of a real system
// lacks the files that only a replay needs, and the commands of a drill. Files that torture does not know are left out.
package share

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/torture-harness/torture/cli/internal/site"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/histories/secret"
	"github.com/torture-harness/torture/internal/hunt/hunts"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/report"
)

// Result describes a copy, as --json prints it.
type Result struct {
	Dir   string `json:"dir"`
	Runs  int    `json:"runs"`
	Hunts int    `json:"hunts"` // records of hunts and shards
	// Outlined is the number of runs of real systems, whose copies cannot be replayed.
	Outlined int `json:"outlined"`
}

// A copier copies one store.
type copier struct {
	Result
	conductor *conduct.Conductor
	from, to  store.Dir
	target    fs.FileInfo // of the folder to, which may be within from
	leftOut   []error     // one for each run that could not be copied

	// These files belong to no run. They are copied last, and masked for the secrets of all runs.
	records map[string][]string // the paths of the records of hunts, by their folders
	minimal []string            // the paths of minimal histories

	values []string // the secrets of the runs so far
	names  []string // of these runs, by which records refer to them
}

// Copy copies from, which is a run or a store, to a missing or empty folder. A run that cannot be read is
// left out, and gets an error. The other runs are still copied. If Copy has made the folder and copies nothing, it
// removes the folder again.
func Copy(ctx context.Context, conductor *conduct.Conductor, from, to string) (_ Result, err error) {
	c := &copier{Result: Result{Dir: to}, conductor: conductor, from: store.Dir(from), to: store.Dir(filepath.Clean(to)), records: map[string][]string{}}
	if _, err := os.Lstat(string(c.to)); err != nil {
		defer os.Remove(string(c.to)) // which fails unless it is empty
	}
	if err := os.MkdirAll(string(c.to), 0o777); err != nil {
		return c.Result, err
	}
	if c.target, err = os.Stat(string(c.to)); err != nil {
		return c.Result, err
	}
	err = fs.WalkDir(os.DirFS(from), ".", func(name string, e fs.DirEntry, err error) error {
		if err := errors.Join(err, ctx.Err()); err != nil {
			return err
		}
		return c.visit(name, e)
	})
	errs := append(c.leftOut, err)
	secrets := secret.New(secret.Sources{Values: c.values, Variables: os.Environ(), Public: c.names})
	for _, folder := range slices.Sorted(maps.Keys(c.records)) {
		errs = append(errs, c.addHunt(folder, secrets))
	}
	for _, name := range c.minimal {
		errs = append(errs, c.addMinimal(name, secrets))
	}
	return c.Result, errors.Join(errs...)
}

// visit copies an entry of the store if it is a run, and notes it if it is another known file. It returns
// fs.SkipDir for a folder that needs no further search.
func (c *copier) visit(name string, e fs.DirEntry) error {
	isTemporary := name != "." && strings.HasPrefix(e.Name(), ".") && e.Name() != store.HuntsName
	switch {
	case e.IsDir():
		if isTemporary || c.isTarget(name) || c.addIfRun(name) {
			return fs.SkipDir
		}
	case e.Type() == fs.ModeSymlink:
		// The command list shows a linked run too. Any other link may lead to a cycle, or to files that are not ours.
		if !c.isTarget(name) && !c.addIfRun(name) {
			c.warn("%s is left out, since it is a symbolic link that does not lead to a run", c.from.Path(name))
		}
	case isTemporary, !e.Type().IsRegular():
	case strings.HasPrefix(name, store.AnomaliesName+"/"):
		c.minimal = append(c.minimal, name)
	case hunts.IsRecord(e.Name()):
		c.records[path.Dir(name)] = append(c.records[path.Dir(name)], name)
	}
	return nil
}

// isTarget reports whether an entry of the store is the folder of the copy.
func (c *copier) isTarget(name string) bool {
	info, err := os.Stat(c.from.Path(name))
	return err == nil && os.SameFile(info, c.target)
}

func (c *copier) warn(format string, args ...any) {
	if c.conductor.Say != nil {
		c.conductor.Say(report.Plain("warning: "+fmt.Sprintf(format, args...), 4000))
	}
}

// addIfRun copies an entry of the store if it has a manifest, and reports whether it has one.
func (c *copier) addIfRun(name string) bool {
	original, copied := store.Dir(c.from.Path(name)), store.Dir(c.to.Path(name))
	if _, err := os.Lstat(original.Path(store.ManifestName)); err != nil {
		return false
	}
	if err := c.addRun(original, copied); err != nil {
		c.leftOut = append(c.leftOut, fmt.Errorf("%s is left out: %w", original, errors.Join(err, os.RemoveAll(string(copied)))))
		return true
	}
	for _, link := range linksIn(original) {
		c.warn("%s is left out, since it is a symbolic link within a run", original.Path(link))
	}
	return true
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
		if err := copyOwnRun(from, to, c.conductor.Limits); err != nil {
			return err
		}
	}
	c.Runs++
	c.names = append(c.names, filepath.Base(string(from)))
	return nil
}

// isPage reports whether a file in a run's directory is its report, or the drawing of a checker.
func isPage(name string) bool {
	return path.Dir(name) == "." && (path.Ext(name) == ".html" || path.Ext(name) == ".svg")
}

// addMinimal copies a minimal history that the command check has saved.
func (c *copier) addMinimal(name string, secrets *secret.Set) error {
	f, err := c.from.Open(name)
	if err != nil {
		return err
	}
	defer f.Close()
	return copyOps(f, c.to, name, secrets)
}

// addHunt copies the records in a folder, and the hunt's page if the folder has one. A record that cannot be read gets
// an error. The other records are still copied.
//
// A stored hunt may have secrets in these files. Its records are then masked. Its page is left out,
// because the page repeats the records in forms that cannot be masked reliably. The page of a hunt of drills is made anew.
func (c *copier) addHunt(folder string, secrets *secret.Set) error {
	var errs []error
	var hunt recordTraits
	for _, name := range c.records[folder] {
		record, err := c.addRecord(name, secrets)
		errs, hunt = append(errs, err), recordTraits{hunt.hasSecret || record.hasSecret, hunt.ofDrills || record.ofDrills}
	}
	if err := errors.Join(errs...); err != nil { // the page may have the secrets of an unread record
		return err
	}
	pageName := path.Join(folder, site.HuntPageName)
	page, err := readFile(c.from, pageName)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	if hunt.ofDrills {
		return c.writeHuntPage(folder)
	}
	if hunt.hasSecret || secrets.Text(string(page)) != string(page) {
		c.warn("%s is left out, since its hunt has recorded a secret. The command merge prints the result of the masked records", c.from.Path(pageName))
		return nil
	}
	if secret.MaskPositions(string(page)) != string(page) { // its bug reports may quote logs
		return c.writeHuntPage(folder)
	}
	return c.to.SaveFile(pageName, page)
}

// writeHuntPage makes the page of the hunt in a folder from the copied records and runs.
func (c *copier) writeHuntPage(folder string) error {
	r, err := hunts.Merge([]string{c.to.Path(folder)}, "torture", c.conductor.Limits)
	if err != nil {
		return err
	}
	return site.WriteHunt(c.to.Path(path.Join(folder, site.HuntPageName)), r, c.conductor.Limits)
}

// recordTraits are the reasons for which the page of a hunt cannot be copied.
type recordTraits struct{ hasSecret, ofDrills bool }

// addRecord copies a record in masked form.
func (c *copier) addRecord(name string, secrets *secret.Set) (traits recordTraits, err error) {
	record, err := readFile(c.from, name)
	if err != nil {
		return traits, err
	}
	record, traits.ofDrills = omitInRecord(record)
	masked := maskRecord(record, secrets)
	traits.hasSecret = !bytes.Equal(masked, record)
	if err := c.to.SaveFile(name, masked); err != nil {
		return traits, err
	}
	c.Hunts++
	return traits, nil
}
