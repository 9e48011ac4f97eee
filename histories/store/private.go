package store

import (
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// filesName is the folder of a run's directory that has the files which a system's containers mount.
const filesName = "files"

// modeOf returns the permissions of a new file of a run's directory. The declaration of a system, its files, its
// disks and the output of its programs may have secrets, so only their owner can read them.
func modeOf(name string) fs.FileMode {
	name = filepath.ToSlash(name)
	folder, _, inFolder := strings.Cut(name, "/")
	isPrivate := slices.Contains([]string{SystemName, "generator.log", "judge.log"}, name)
	if isPrivate || inFolder && (folder == filesName || folder == ClientName || path.Base(name) == DiskName) {
		return 0o600
	}
	return 0o644
}
