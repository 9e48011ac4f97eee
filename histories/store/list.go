package store

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// Summary describes a stored run without reading its history.
type Summary struct {
	Name     string   `json:"name"` // name of the directory within the store
	Dir      Dir      `json:"dir"`
	Manifest Manifest `json:"manifest"`
	Verdict  string   `json:"verdict,omitempty"` // verdict in result.json
	State    State    `json:"state,omitempty"`   // state in result.json
	Complete bool     `json:"complete"`          // the run has a verdict
	Torn     bool     `json:"torn,omitempty"`    // the last line of the history is incomplete
	Size     int64    `json:"size"`              // total size of the files, in bytes
	Error    string   `json:"error,omitempty"`   // why other fields are missing
}

// AnomaliesName is the folder of a store in which torture check saves minimal histories. List
// leaves it out.
const AnomaliesName = "anomalies"

// HuntsName is the folder of a store that has a folder with the records of each hunt. List leaves it out.
// It is hidden, since scripts take STORE/* for the runs.
const HuntsName = ".hunts"

// List returns a summary of each run in the folder store, sorted by name. For a directory
// that is damaged or not a run, the summary has an Error.
func List(store string) ([]Summary, error) { return Limits{}.List(store) }

// List is like the function List, but applies the limits l.
func (l Limits) List(store string) ([]Summary, error) {
	entries, err := os.ReadDir(store)
	if err != nil {
		return nil, fmt.Errorf("list runs: %w", err)
	}
	var all []Summary
	for _, e := range entries {
		d := Dir(filepath.Join(store, e.Name()))
		if info, err := os.Stat(string(d)); err != nil || !info.IsDir() {
			continue
		}
		reserved := e.Name() == AnomaliesName || e.Name() == HuntsName
		if _, err := os.Lstat(d.Path(ManifestName)); reserved && errors.Is(err, fs.ErrNotExist) {
			continue
		}
		s := Summary{Name: e.Name(), Dir: d}
		if err := s.fill(l); err != nil {
			s.Error = err.Error()
		}
		all = append(all, s)
	}
	return all, nil
}

func (s *Summary) fill(l Limits) (err error) {
	if s.Manifest, err = s.Dir.readManifest(l); err != nil {
		return err // its size is not computed: a folder that is not a run may be huge
	}
	if s.Size, err = s.Dir.size(); err != nil {
		return err
	}
	if s.Torn, err = s.Dir.tornEnd(HistoryName); err != nil {
		return err
	}
	head, err := s.Dir.ReadResult(l)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	s.Complete, s.Verdict, s.State = head.Verdict != "", head.Verdict, head.State
	return nil
}

// size returns the total size of the files in d. It ignores files that disappear meanwhile,
// since the run may still be going on.
func (d Dir) size() (sum int64, err error) {
	err = filepath.WalkDir(string(d), func(_ string, e fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err != nil || !e.Type().IsRegular() {
			return err
		}
		if info, err := e.Info(); err == nil {
			sum += info.Size()
		}
		return nil
	})
	return sum, err
}

// tornEnd reports whether the last line of the file called name is incomplete.
func (d Dir) tornEnd(name string) (bool, error) {
	f, err := d.Open(name)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil || info.Size() == 0 {
		return false, err
	}
	var last [1]byte
	if _, err := f.ReadAt(last[:], info.Size()-1); err != nil {
		return false, err
	}
	return last[0] != '\n', nil
}
