package store

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// Opened is a run that was read from its directory.
type Opened struct {
	Dir
	Manifest Manifest
	History  histories.History // includes events that only the nodes had recorded, see Merge
	Torn     int               // number of incomplete records at the ends of files, which were left out
	Complete bool              // the run has a verdict
}

// Open reads a run from its directory. The run may have been killed at any time: the
// Completeness of its history tells.
func Open(dir string) (*Opened, error) { return Limits{}.Open(dir) }

// Open is like the function Open, but applies the limits l.
func (l Limits) Open(dir string) (*Opened, error) {
	o := &Opened{Dir: Dir(dir)}
	var err error
	if o.Manifest, err = o.readManifest(l); err != nil {
		return nil, fmt.Errorf("open run: %w", err)
	}
	h, info, err := o.readHistory(l, o.Manifest.nodeNames()...)
	if err != nil {
		return nil, fmt.Errorf("open run: %w", err)
	}
	var torn int
	if o.History, torn, err = mergeRecords(o.Dir, h, l); err != nil {
		return nil, fmt.Errorf("open run: %w", err)
	}
	if o.History, err = renameRepeats(o.Manifest, o.History); err != nil {
		return nil, fmt.Errorf("open run: %w", err)
	}
	o.History = o.History.WithCompleteness(o.completeness(o.History, l))
	o.Torn = info.Torn + torn
	result, err := o.ReadResult(l)
	o.Complete = err == nil && result.Verdict != ""
	return o, nil
}

func (d Dir) readManifest(l Limits) (m Manifest, err error) {
	path := d.Path(ManifestName)
	b, err := d.readDocument(ManifestName, l.record()/4)
	if errors.Is(err, fs.ErrNotExist) {
		return m, fmt.Errorf("%s is not the directory of a run: %w", d, err)
	}
	if err != nil {
		return m, err
	}
	if err := json.Unmarshal(migrated(b), &m); err != nil {
		return m, fmt.Errorf("%s: %w", path, jsontext.Reworded(err))
	}
	if m.Version < 1 || m.Version > ManifestVersion {
		return m, fmt.Errorf("%s: version %d is not supported: this torture reads versions 1 to %d", path, m.Version, ManifestVersion)
	}
	if err := m.Validate(); err != nil {
		return m, fmt.Errorf("%s: %w", path, err)
	}
	return m, nil
}

// readHistory reads history.jsonl, or history.jsonl.zst if there is no such file. If
// neither exists, because the run was killed early, the history is empty. nodes are the
// names of processes that are not clients.
func (d Dir) readHistory(l Limits, nodes ...string) (histories.History, ReadInfo, error) {
	for _, name := range []string{HistoryName, HistoryName + ".zst"} {
		f, err := d.Open(name)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return histories.History{}, ReadInfo{}, fmt.Errorf("read history: %w", err)
		}
		defer f.Close()
		return l.Read(f, d.Path(name), histories.ReadOptions{Recorders: nodes})
	}
	return histories.History{}, ReadInfo{}, nil
}
