// Package rundir finds the stored run in whose directory a path lies.
package rundir

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/runfile"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/histories/trace"
)

// Around returns the directory of the run that is or contains path, or "" if there is none. path must
// be absolute, and its folders must not be symbolic links.
func Around(path string) string {
	for ; !isRun(store.Dir(path)); path = filepath.Dir(path) {
		if path == filepath.Dir(path) {
			return ""
		}
	}
	return path
}

// isRun reports whether d has the files of a run, which may be damaged. Other programs have a run.json too.
func isRun(d store.Dir) bool {
	has := func(name string) bool {
		_, err := os.Lstat(d.Path(name))
		return err == nil
	}
	return has(store.ManifestName) && slices.ContainsFunc([]string{store.HistoryName, packedHistory, store.SystemName}, has)
}

const packedHistory = store.HistoryName + ".zst"

// reserved are the files and folders of a run that commands read or write by their names.
var reserved = []string{
	store.ManifestName, store.HistoryName, packedHistory, store.ResultName, store.ScheduleName, store.TranscriptName, store.ReportName,
	store.LogName, store.SystemName, store.ClientName, store.Dir("").NodePath("", ""), realsystem.OutlineName, trace.FileName,
	runfile.Mounted, runfile.GeneratorLog, runfile.JudgeLog, runfile.Goroutines,
}

// Owner returns the directory of the run to which the file at path belongs, or "". The file need not exist, since
// a new history.jsonl would hide a compressed one. A file that the user has added belongs to no run. path
// must be as for Around.
func Owner(path string) string {
	dir := Around(filepath.Dir(path))
	if dir == "" {
		return ""
	}
	within, _ := filepath.Rel(dir, path) // both are absolute
	first, _, _ := strings.Cut(within, string(filepath.Separator))
	if !slices.ContainsFunc(reserved, func(name string) bool { return strings.EqualFold(name, first) }) { // some file systems ignore case
		return ""
	}
	return dir
}
