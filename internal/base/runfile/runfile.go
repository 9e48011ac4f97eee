// Package runfile names those files of a run's directory that may have secrets, for the packages that write, serve and
// copy them. Package store has the names of the other files.
package runfile

import (
	"path"
	"strings"
)

// Names of files and folders in a run's directory.
const (
	System       = "system.json"
	Mounted      = "files"        // the folder of the files that a system's containers mount
	Client       = "client"       // the folder of the files that the user's programs name
	Disk         = "disk.tar.zst" // in the folder of a node
	GeneratorLog = "generator.log"
	JudgeLog     = "judge.log"
	Goroutines   = "goroutines.txt" // of a run that hung
)

// IsOfSystem reports whether a file has the declaration of a system, a file of its containers or programs, or a disk.
// Such a file cannot be masked. name is a path within a run's directory, with slashes.
func IsOfSystem(name string) bool {
	folder, _, inFolder := strings.Cut(name, "/")
	return name == System || inFolder && (folder == Mounted || folder == Client || path.Base(name) == Disk)
}

// IsProgramLog reports whether a file has the stderr of the user's generator or judge.
func IsProgramLog(name string) bool { return name == GeneratorLog || name == JudgeLog }
