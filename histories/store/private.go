package store

import (
	"io/fs"
	"path/filepath"

	"github.com/torture-harness/torture/internal/base/runfile"
)

// modeOf returns the permissions of a new file of a run's directory. The declaration of a system, its files, its
// disks and the output of its programs may have secrets, so only their owner can read them.
func modeOf(name string) fs.FileMode {
	if runfile.IsOfSystem(filepath.ToSlash(name)) || runfile.IsProgramLog(name) {
		return 0o600
	}
	return 0o644
}
