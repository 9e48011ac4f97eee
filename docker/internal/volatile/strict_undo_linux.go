package volatile

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"golang.org/x/sys/unix"
)

// lostNames returns the effect of undoNames, sorted by path.
func (fs *fileSystem) lostNames() (all []LostName) {
	for _, e := range fs.names.at {
		var st unix.Stat_t
		if e.current != 0 {
			_ = unix.Fstatat(e.dir.fd, e.name, &st, unix.AT_SYMLINK_NOFOLLOW)
		} else {
			_ = unix.Fstat(e.durable.fd, &st)
		}
		all = append(all, LostName{filepath.Join(fs.relative(e.dir), e.name), e.current != 0, e.durable != nil, st.Size, isDir(&st)})
	}
	slices.SortFunc(all, func(a, b LostName) int { return cmp.Compare(a.Path, b.Path) })
	return all
}

func isDir(st *unix.Stat_t) bool { return st.Mode&unix.S_IFMT == unix.S_IFDIR }

// undoNames gives each place its durable content. The file system must have been stopped, and the
// content of its files restored.
//
// It first moves all unsynced names to a temporary directory, so that the order of the second step
// does not matter. That step links or moves the durable inodes back.
func (fs *fileSystem) undoNames(backing string) (err error) {
	if len(fs.names.at) == 0 {
		return nil
	}
	dir, err := os.MkdirTemp(backing, ".power-loss-")
	if err != nil {
		return err
	}
	s := stage{dir: dir, paths: map[uint64]string{}, copies: map[*inode]int{}}
	defer func() {
		for _, fd := range s.copies {
			unix.Close(fd)
		}
		err = errors.Join(err, os.RemoveAll(dir))
	}()
	entries := slices.Collect(maps.Values(fs.names.at))
	for _, e := range entries {
		if err := s.takeAway(e); err != nil {
			return fmt.Errorf("remove %s/%s: %w", e.dir.name(), e.name, err)
		}
	}
	for _, e := range entries {
		if err := s.putBack(e); err != nil {
			return fmt.Errorf("restore %s/%s: %w", e.dir.name(), e.name, err)
		}
	}
	return nil
}

// A stage is the temporary directory of undoNames.
type stage struct {
	dir    string
	last   int
	paths  map[uint64]string // of the inodes in dir, by the number of the original
	copies map[*inode]int    // descriptors of the copies of removed inodes
}

// newPath returns an unused path for the inode with that number.
func (s *stage) newPath(ino uint64) string {
	s.last++
	s.paths[ino] = filepath.Join(s.dir, strconv.Itoa(s.last))
	return s.paths[ino]
}

func (s *stage) takeAway(e *entry) error {
	if e.current == 0 {
		return nil
	}
	return unix.Renameat(e.dir.fd, e.name, unix.AT_FDCWD, s.newPath(e.current))
}

func (s *stage) putBack(e *entry) error {
	if e.durable == nil {
		return nil
	}
	dir, err := s.revive(e.dir)
	if err != nil {
		return err
	}
	fd, err := s.revive(e.durable)
	if err != nil {
		return err
	}
	var st unix.Stat_t
	if err := unix.Fstat(fd, &st); err != nil {
		return err
	}
	if isDir(&st) {
		return unix.Renameat(unix.AT_FDCWD, s.paths[e.durable.ino], dir, e.name)
	}
	return unix.Linkat(unix.AT_FDCWD, fdPath(fd), dir, e.name, unix.AT_SYMLINK_FOLLOW)
}

// revive returns a descriptor of n, or of a copy if n was removed. Linux links no removed inode again.
func (s *stage) revive(n *inode) (int, error) {
	if fd, ok := s.copies[n]; ok {
		return fd, nil
	}
	var st unix.Stat_t
	if err := unix.Fstat(n.fd, &st); err != nil || st.Nlink > 0 {
		return n.fd, err
	}
	path := s.newPath(n.ino)
	if err := n.copyTo(path, &st); err != nil {
		return 0, err
	}
	fd, err := unix.Open(path, unix.O_PATH|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
	if err == nil {
		s.copies[n] = fd
	}
	return fd, err
}

// copyTo creates a copy of n, whose attributes are st. The copy of a directory is empty.
func (n *inode) copyTo(path string, st *unix.Stat_t) (err error) {
	kind := st.Mode & unix.S_IFMT
	switch kind {
	case unix.S_IFDIR:
		err = unix.Mkdir(path, 0)
	case unix.S_IFREG:
		err = n.copyContent(path, st.Size)
	case unix.S_IFLNK:
		var target []byte
		if target, err = n.target(); err == nil {
			err = unix.Symlink(string(target), path)
		}
	default:
		err = unix.Mknod(path, kind, int(st.Rdev))
	}
	if err == nil {
		err = unix.Lchown(path, int(st.Uid), int(st.Gid))
	}
	if err == nil && kind != unix.S_IFLNK {
		err = unix.Chmod(path, st.Mode&0o7777)
	}
	if err != nil {
		return err
	}
	return unix.UtimesNanoAt(unix.AT_FDCWD, path, []unix.Timespec{st.Atim, st.Mtim}, unix.AT_SYMLINK_NOFOLLOW)
}

// copyContent writes the content of f to a new file, and keeps its holes.
func (f *file) copyContent(path string, size int64) (err error) {
	to, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, to.Close()) }()
	if err := to.Truncate(size); err != nil {
		return err
	}
	buf := make([]byte, 64<<10)
	return f.eachExtent(0, size, func(at, end int64) error {
		for at < end {
			n, err := unix.Pread(f.fd, buf[:min(int64(len(buf)), end-at)], at)
			if n <= 0 {
				return cmp.Or(err, io.ErrUnexpectedEOF)
			}
			if _, err := to.WriteAt(buf[:n], at); err != nil {
				return err
			}
			at += int64(n)
		}
		return nil
	})
}
