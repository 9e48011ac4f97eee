package pod

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/hunt/hunts"
)

// Send writes the shard's record and its runs to w, except the runs named in have. While the hunt goes on,
// the record is that of an attempt, and only the examples of finds are sent. Before the hunt has a record, the
// archive is empty.
func (p *Pod) Send(w io.Writer, have []string) error {
	zip, _ := gzip.NewWriterLevel(w, gzip.BestSpeed) // the level is valid
	archive := tar.NewWriter(zip)
	crashed := p.marked(crashedMark) // before the record is read, which is the last one from then on
	if err := p.send(archive, have); err != nil {
		return err // without the end of the archive, so that Receive refuses it
	}
	if err := errors.Join(archive.Close(), zip.Close()); err != nil || !crashed {
		return err
	}
	return p.mark(sentMark)
}

func (p *Pod) send(archive *tar.Writer, have []string) error {
	ended := p.marked(endedMark) // before the record is read, which is final from then on
	s, err := p.standing()
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	name, runs := filepath.Base(s.Path()), s.Runs()
	arrived := !slices.ContainsFunc(runs, func(run string) bool { return !slices.Contains(have, run) })
	owesRecord := s.Undecided() && !p.marked(sentMark)
	if arrived && !owesRecord && p.marked(crashedMark) { // the pod makes way for the next attempt
		return p.Release()
	}
	if !ended {
		name = hunts.AttemptName(name)
	} else if runs, err = runsIn(p.store()); err != nil {
		return err
	}
	for _, run := range runs {
		if !slices.Contains(have, run) {
			if err := addTree(archive, p.store(), run); err != nil {
				return err
			}
		}
	}
	record, err := s.JSON()
	if err == nil {
		err = archive.WriteHeader(&tar.Header{Typeflag: tar.TypeReg, Name: name, Mode: 0o644, Size: int64(len(record))})
	}
	if err == nil {
		_, err = archive.Write(record)
	}
	return err
}

// runsIn returns the names of the runs in a store.
func runsIn(dir string) (names []string, err error) {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if exists(filepath.Join(dir, e.Name(), store.ManifestName)) {
			names = append(names, e.Name())
		}
	}
	return names, err
}

// addTree adds the regular files and the directories of the directory with that name in dir.
func addTree(archive *tar.Writer, dir, name string) error {
	files := os.DirFS(dir)
	return fs.WalkDir(files, name, func(name string, e fs.DirEntry, err error) error {
		if err != nil || !e.IsDir() && !e.Type().IsRegular() {
			return err
		}
		info, err := e.Info()
		if err != nil {
			return err
		}
		header, err := tar.FileInfoHeader(info, "")
		if err != nil {
			return err
		}
		header.Name = name
		if err := archive.WriteHeader(header); err != nil || e.IsDir() {
			return err
		}
		f, err := files.Open(name)
		if err != nil {
			return err
		}
		defer f.Close()
		_, err = io.Copy(archive, f)
		return err
	})
}

// incomingPattern matches the temporary directories of Receive in the folder of a hunt.
const incomingPattern = ".incoming-*"

// RemoveIncoming deletes the files that killed calls of Receive have left in folder. It would
// damage a transfer in progress, so the hunt must have ended.
func RemoveIncoming(folder string) {
	left, _ := fs.Glob(os.DirFS(folder), incomingPattern) // the pattern is valid
	for _, name := range left {
		_ = os.RemoveAll(filepath.Join(folder, name))
	}
}

// ErrCutShort means that an archive has not arrived whole.
var ErrCutShort = errors.New("the transfer was cut short")

// Receive reads an archive of Send. It moves the runs to the store runs, and then writes the record to
// folder, where it replaces an earlier copy. It returns the record's path, or "" for an empty archive.
// An archive that is cut short changes nothing.
func Receive(r io.Reader, runs, folder string) (string, error) {
	incoming, err := os.MkdirTemp(folder, incomingPattern)
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(incoming)
	name, record, err := unpack(r, incoming)
	if err != nil || name == "" {
		return "", err
	}
	entries, err := os.ReadDir(incoming)
	if err != nil {
		return "", err
	}
	for _, e := range entries {
		if to := filepath.Join(runs, e.Name()); !exists(to) { // else an earlier transfer has brought it
			if err := os.Rename(filepath.Join(incoming, e.Name()), to); err != nil {
				return "", err
			}
		}
	}
	if err := store.Dir(folder).SaveFile(name, record); err != nil {
		return "", err
	}
	_ = os.Remove(filepath.Join(folder, hunts.AttemptName(name))) // there may be none
	return filepath.Join(folder, name), nil
}

// unpack writes the runs of an archive to dir, and returns the record with its name.
func unpack(r io.Reader, dir string) (name string, record []byte, err error) {
	zip, err := gzip.NewReader(r)
	if err != nil {
		return "", nil, fmt.Errorf("%w: %w", ErrCutShort, err)
	}
	stream := wholeReader{zip}
	for archive := tar.NewReader(stream); ; {
		header, err := archive.Next()
		if err == io.EOF {
			_, err = io.Copy(io.Discard, stream) // the checksum is at the end
			return name, record, err
		} else if err != nil {
			return "", nil, err
		}
		switch to := filepath.Join(dir, filepath.FromSlash(header.Name)); {
		case !filepath.IsLocal(header.Name):
			err = fmt.Errorf("the archive has the file %q, which is outside of its store", header.Name)
		case header.Typeflag == tar.TypeDir:
			err = os.MkdirAll(to, fs.FileMode(header.Mode).Perm()|0o700)
		case strings.Contains(header.Name, "/"):
			err = writeFile(to, fs.FileMode(header.Mode).Perm()|0o600, archive)
		case hunts.IsRecord(header.Name) && header.Size <= store.RecordMax:
			name = header.Name
			record, err = io.ReadAll(archive)
		default:
			err = fmt.Errorf("the archive has the file %q, which is neither part of a run nor a record of at most %d MiB", header.Name, store.RecordMax>>20)
		}
		if err != nil {
			return "", nil, err
		}
	}
}

// A wholeReader marks its errors as ErrCutShort, which tells them from those of the local disk.
type wholeReader struct{ io.Reader }

func (r wholeReader) Read(b []byte) (int, error) {
	n, err := r.Reader.Read(b)
	if err != nil && err != io.EOF {
		err = fmt.Errorf("%w: %w", ErrCutShort, err)
	}
	return n, err
}
