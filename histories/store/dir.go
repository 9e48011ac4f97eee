// Package store keeps runs on disk, each in its own directory. It also reads and writes
// histories in files of several formats.
package store

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"

	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/base/runfile"
)

// Dir is the path of a run's directory:
//
//	run.json                    the Manifest, written first
//	history.jsonl               the history, one op on each line, written during the run
//	nodes/<id>/log              output of a node's process
//	nodes/<id>/records.jsonl    events that the node itself recorded (in containers)
//	nodes/<id>/client.log       stderr of the client programs at a node of a foreign system
//	nodes/<id>/disk.tar.zst     data directories of a node of a foreign system
//	system.json, client/        declaration of a foreign system, and files of its client program
//	files/                      the files that its nodes mount, each once
//	schedule.jsonl              the faults and operations that the run repeated, if it was a replay
//	transcript.txt              the events of an explored run
//	torture.log                 torture's own log of the run
//	result.json, report.html    the verdict and the report, written after each check
//
// The declaration of a foreign system, its files, its disks and its logs may have secrets. Only the owner can read them.
type Dir string

// Names of files in a run's directory.
const (
	ManifestName   = "run.json"
	HistoryName    = "history.jsonl"
	ResultName     = "result.json"
	ScheduleName   = "schedule.jsonl"
	TranscriptName = "transcript.txt"
	ReportName     = "report.html"
	LogName        = "torture.log"
	SystemName     = runfile.System // "system.json"
	ClientName     = runfile.Client // "client"
	nodesName      = "nodes"
)

// Names of files in the folder of a node, within a run's directory.
const (
	RecordsName   = "records.jsonl"
	NodeLogName   = "log"
	ClientLogName = "client.log"
	DiskName      = runfile.Disk // "disk.tar.zst"
)

// Path returns the path of the file called name in the run's directory d.
func (d Dir) Path(name string) string { return filepath.Join(string(d), name) }

// NodePath returns the path of a node's file in the run's directory d:
// d/nodes/<node>/<name>.
func (d Dir) NodePath(node, name string) string {
	return filepath.Join(string(d), nodesName, node, name)
}

// Save writes v as JSON to the file called name. It replaces an older file as a whole or,
// after an error or a crash, not at all.
func (d Dir) Save(name string, v any) error {
	b, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return fmt.Errorf("save %s: %w", d.Path(name), err)
	}
	return d.SaveFile(name, append(b, '\n'))
}

// Load decodes the JSON in the file called name into v. The file may have RecordMax bytes,
// since the declarations of earlier revisions contain the files of all nodes.
func (d Dir) Load(name string, v any) error {
	b, err := d.readDocument(name, RecordMax)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(b, v); err != nil {
		return fmt.Errorf("%s: %w", d.Path(name), jsontext.Reworded(err))
	}
	return nil
}

// SaveFile is like Save, but writes content. If name contains folders, they are created.
func (d Dir) SaveFile(name string, content []byte) error {
	return d.writeAtomically(name, func(f *os.File) error {
		_, err := f.Write(content)
		return err
	})
}
