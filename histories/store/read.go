package store

import (
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/edn"
	"github.com/torture-harness/torture/histories/internal/plume"
	"github.com/torture-harness/torture/histories/internal/scan"
	"github.com/torture-harness/torture/histories/jsonl"
)

// ReadInfo reports the format of a file, how its ops were interpreted, and oddities that
// were found.
type ReadInfo struct {
	histories.ReadInfo
	Format     string // jsonl, edn, or text for that of PolySI and Plume
	Compressed bool
	Torn       int // number of incomplete records at the end of the file, which were left out: 0 or 1
}

// InputError is an error in the content of a file, with its line and field.
type InputError = scan.InputError

// ReadFile reads the history in the file path, which may also be a pipe. See Limits.Read
// for the formats. For a run's directory, Open may return more ops: it also reads events
// that a node saved in its own file, but that never reached the harness. The history
// in a run's directory has the Completeness of that run.
func ReadFile(path string, o histories.ReadOptions) (histories.History, ReadInfo, error) {
	return Limits{}.ReadFile(path, o)
}

// ReadFile is like the function ReadFile, but applies the limits l.
func (l Limits) ReadFile(path string, o histories.ReadOptions) (histories.History, ReadInfo, error) {
	f, err := os.Open(path)
	if err != nil {
		return histories.History{}, ReadInfo{}, fmt.Errorf("read history: %w", err)
	}
	defer f.Close()
	h, info, err := l.Read(f, path, o)
	if err != nil {
		return h, info, err
	}
	if d, m, ok := l.runOf(path); ok {
		info.Completeness = d.completeness(h, l)
		if !o.Bare { // with Bare, there are no records to rename
			h, err = renameRepeats(m, h)
		}
		h = h.WithCompleteness(info.Completeness)
	}
	return h, info, err
}

// runOf returns the directory and the manifest of the run whose history is the file path. ok is
// false if the file belongs to no run that can be opened.
func (l Limits) runOf(path string) (d Dir, m Manifest, ok bool) {
	if real, err := filepath.EvalSymlinks(path); err == nil {
		path = real
	}
	if plainName(filepath.Base(path)) != HistoryName {
		return d, m, false
	}
	d = Dir(filepath.Dir(path))
	m, err := d.readManifest(l)
	return d, m, err == nil
}

// Read reads a history from r with the default limits. See Limits.Read.
func Read(r io.Reader, name string, o histories.ReadOptions) (histories.History, ReadInfo, error) {
	return Limits{}.Read(r, name, o)
}

// Read reads a history from r. It recognises
//
//   - JSON Lines, JSON objects over several lines, and a JSON array of ops
//   - EDN as written by Jepsen, Knossos and elle-cli
//   - the text of PolySI and Plume, whose transactions become completions without invocations
//   - UTF-8, UTF-16 with a byte order mark, and compression by zstd, gzip and bzip2
//
// name is the file's name for error messages. Its suffix, such as .edn.gz, matters only if
// the content could be either JSON or EDN. See histories.Reader for how ops are interpreted.
//
// An incomplete record at the end of the file is left out, and counted in ReadInfo.Torn.
// Other errors in the text are of type *InputError. They wrap a *histories.Malformed if an
// op contradicts earlier ones.
func (l Limits) Read(r io.Reader, name string, o histories.ReadOptions) (histories.History, ReadInfo, error) {
	var info ReadInfo
	size := sizeOf(r)
	in, compressed, done, err := unpack(r, name, l)
	if err != nil {
		return histories.History{}, info, err
	}
	defer done()
	if info.Compressed = compressed; compressed {
		size = 0
	}
	info.Format = formatOf(name, in)
	if info.Format == "text" {
		o.Compact, o.Independent, size = true, false, 0
	}
	reader := histories.NewReader(o, size)
	switch info.Format {
	case "text":
		err = plume.ReadInto(in, name, l.record(), reader)
	case "edn":
		info.Torn, err = edn.ReadInto(in, name, l.record(), reader)
	default: // JSON keeps the bytes of values, so they are not checked
		info.Torn, err = jsonl.ReadInto(in, name, l.record(), reader)
	}
	if err != nil {
		return histories.History{}, info, err
	}
	var h histories.History
	if h, info.ReadInfo, err = reader.History(); err != nil {
		return h, info, scan.AtLine(name, info.IndexBack, err)
	}
	return h, info, nil
}

// sizeOf returns the number of bytes that can be read from r, or 0 if it is unknown.
func sizeOf(r io.Reader) int64 {
	switch r := r.(type) {
	case *os.File:
		if info, err := r.Stat(); err == nil && info.Mode().IsRegular() {
			return info.Size()
		}
	case interface{ Len() int }:
		return int64(r.Len())
	}
	return 0
}
