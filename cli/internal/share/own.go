package share

import (
	"path"
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/runfile"
	"github.com/torture-harness/torture/internal/blackbox/runlog"
	"github.com/torture-harness/torture/internal/histories/trace"
	"github.com/torture-harness/torture/internal/system/envsecret"
)

// ownFiles are the files in the directory of a run of torture's own nodes, besides drawings and the folders of nodes.
var ownFiles = []string{
	store.ManifestName, store.HistoryName, store.HistoryName + ".zst", store.ResultName, store.ScheduleName, store.TranscriptName,
	store.LogName, trace.FileName, runfile.Goroutines,
}

// copyOwnRun copies a run of a target in Go or of --bin. It masks the logs of the nodes, and changes no file that a
// replay reads. If a log has a secret, it also masks the result and the page, which may quote it.
func copyOwnRun(from, to store.Dir, limits store.Limits) error {
	secrets, hasSecret := envsecret.Set(), false
	mask := func(line string) string {
		masked := secrets.Log(line)
		hasSecret = hasSecret || masked != line
		return masked
	}
	err := eachFile(from, func(name string) error {
		node, ofNode := strings.CutPrefix(path.Dir(name), "nodes/")
		switch base := path.Base(name); {
		case ofNode && base == store.NodeLogName && !strings.Contains(node, "/"):
			return runlog.Copy(from, to, node, base, mask)
		case ofNode && base == store.NodeLogName+runlog.TimesSuffix: // Copy writes it
			return nil
		case slices.Contains(ownFiles, name) || isPage(name) || strings.HasPrefix(name, "nodes/"):
			return copyFile(from, to, name)
		}
		return nil
	})
	if err != nil || !hasSecret {
		return err
	}
	result, err := readFile(to, store.ResultName)
	if err != nil { // the run was not judged
		return nil
	}
	err = to.SaveFile(store.ResultName, maskQuotes(result))
	if err != nil {
		return err
	}
	_, err = writePage(to, limits)
	return err
}
