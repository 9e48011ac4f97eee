package damage

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

const (
	pageSize = 4096
	// snapshotMax limits the pages of a snapshot that are not all zeros, in bytes.
	snapshotMax = 1 << 30
)

// A snapshot is a copy of the data directories in memory, by the paths that the node uses.
type snapshot map[string]*entry

// An entry is a directory, a symbolic link or a regular file.
type entry struct {
	dir      int    // index of the data directory
	rel      string // path within it
	mode     fs.FileMode
	uid, gid int
	modified time.Time
	link     string
	size     int64
	pages    map[int64][]byte // by offset, without those of zeros; snapshots share them
}

// take copies dirs. It shares the pages that are the same in earlier.
func take(dirs []Dir, earlier snapshot) (snapshot, error) {
	s, room := snapshot{}, int64(snapshotMax)
	for i, d := range dirs {
		err := within(d, func(root *os.Root) error {
			return walk(root, ".", func(rel string, info fs.FileInfo) (err error) {
				name, stat := path.Join(d.Name, rel), info.Sys().(*syscall.Stat_t)
				e := &entry{dir: i, rel: rel, mode: info.Mode(), uid: int(stat.Uid), gid: int(stat.Gid), modified: info.ModTime()}
				switch e.mode.Type() {
				case fs.ModeDir:
				case fs.ModeSymlink:
					e.link, err = root.Readlink(rel)
				case 0:
					err = e.load(root, earlier[name], &room)
				default:
					return nil // a socket or a pipe has no content
				}
				if err == nil {
					s[name] = e
				}
				return err
			})
		})
		if err != nil {
			return nil, fmt.Errorf("copy %s: %w", d.Name, err)
		}
	}
	return s, nil
}

// within calls do with d as a root, which no path can leave.
func within(d Dir, do func(*os.Root) error) error {
	root, err := os.OpenRoot(d.Path)
	if err != nil {
		return err
	}
	defer root.Close()
	return do(root)
}

// walk visits rel and everything below it, parents first. It skips what disappears meanwhile, since
// the node runs during the first snapshot. Unlike fs.WalkDir, it accepts names that are not UTF-8.
func walk(root *os.Root, rel string, visit func(rel string, info fs.FileInfo) error) error {
	info, err := root.Lstat(rel)
	if err == nil {
		err = visit(rel, info)
	}
	var names []string
	if err == nil && info.IsDir() {
		var dir *os.File
		if dir, err = root.OpenFile(rel, os.O_RDONLY|syscall.O_DIRECTORY, 0); err == nil {
			names, err = dir.Readdirnames(0)
			dir.Close()
		}
	}
	for i := 0; err == nil && i < len(names); i++ {
		err = walk(root, filepath.Join(rel, names[i]), visit)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// load reads the file's pages, and subtracts their size from room. It skips holes, which may be
// terabytes long.
func (e *entry) load(root *os.Root, earlier *entry, room *int64) error {
	f, err := root.OpenFile(e.rel, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	if e.size, err = f.Seek(0, io.SeekEnd); err != nil {
		return err
	}
	e.pages = map[int64][]byte{}
	var buf, zeros [pageSize]byte
	for at := int64(0); at < e.size; at += pageSize {
		if at, err = f.Seek(at, unix.SEEK_DATA); errors.Is(err, unix.ENXIO) {
			break
		} else if err != nil {
			return err
		}
		at -= at % pageSize
		clear(buf[:])
		if _, err := f.ReadAt(buf[:], at); err != nil && err != io.EOF {
			return err
		}
		if buf == zeros {
			continue
		}
		if *room -= pageSize; *room < 0 {
			return fmt.Errorf("the data directories hold more than %d MiB, which is too much to keep a copy in memory", snapshotMax>>20)
		}
		if e.pages[at] = earlier.page(at); !bytes.Equal(e.pages[at], buf[:]) {
			e.pages[at] = bytes.Clone(buf[:])
		}
	}
	return nil
}

// page returns the page at an offset, or nil if it has only zeros. e may be nil.
func (e *entry) page(at int64) []byte {
	if e == nil {
		return nil
	}
	return e.pages[at]
}

// read returns n bytes from an offset on. Beyond the end of the file they are zeros. e may be nil.
func (e *entry) read(at, n int64) []byte {
	b := make([]byte, n)
	for done := int64(0); done < n; {
		in := (at + done) % pageSize
		if page := e.page(at + done - in); page != nil {
			copy(b[done:], page[in:])
		}
		done += pageSize - in
	}
	return b
}
