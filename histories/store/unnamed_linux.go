package store

import (
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// createUnnamed creates a file without a name in the folder of path, which is within root. The file
// vanishes with the process, unless link has given it the name path. f is nil if the file system
// cannot do that.
func createUnnamed(root *os.Root, path string, mode os.FileMode) (f *os.File, link func() error) {
	inFolder := func(do func(folder int) error) error {
		folder, err := root.Open(filepath.Dir(path))
		if err != nil {
			return err
		}
		defer folder.Close()
		return do(int(folder.Fd()))
	}
	var fd int
	if err := inFolder(func(folder int) (err error) {
		fd, err = unix.Openat(folder, ".", unix.O_TMPFILE|unix.O_WRONLY|unix.O_CLOEXEC, uint32(mode))
		return err
	}); err != nil {
		return nil, nil
	}
	f, self := os.NewFile(uintptr(fd), path), fmt.Sprintf("/proc/self/fd/%d", fd)
	if _, err := os.Stat(self); err != nil {
		f.Close()
		return nil, nil
	}
	return f, func() error {
		return inFolder(func(folder int) error {
			return unix.Linkat(unix.AT_FDCWD, self, folder, filepath.Base(path), unix.AT_SYMLINK_FOLLOW)
		})
	}
}
