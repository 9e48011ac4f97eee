//go:build linux || darwin

package capacity

import (
	"errors"
	"path/filepath"
	"syscall"
)

// freeDisk returns the number of bytes that a user can still write to the folder dir, which need not exist yet.
func freeDisk(dir string) (bytes int64, known bool) {
	var s syscall.Statfs_t
	err := syscall.Statfs(dir, &s)
	if parent := filepath.Dir(dir); errors.Is(err, syscall.ENOENT) && parent != dir {
		return freeDisk(parent)
	}
	return int64(s.Bavail) * int64(s.Bsize), err == nil && s.Blocks > 0 // some file systems have no size
}
