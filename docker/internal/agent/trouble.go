//go:build linux

package agent

import (
	"cmp"
	"errors"
	"slices"

	"github.com/torture-harness/torture/docker/internal/control"
	"github.com/torture-harness/torture/docker/internal/volatile"
)

// serveTrouble performs a request about the malfunction of the disks. An agent that is sabotaged causes none.
func (a *agent) serveTrouble(r volatile.TroubleRequest) (_ volatile.TroubleState, lost []control.LostFiles, err error) {
	d := &a.disks
	d.mu.Lock()
	defer d.mu.Unlock()
	if r.Set != nil && !a.sabotaged && len(d.all) > 0 {
		d.troubler.Set(*r.Set)
	}
	for _, disk := range d.all {
		if r.Evict {
			files, failed := disk.Evict()
			lost, err = append(lost, summarizeFiles(files)), errors.Join(err, failed)
		}
	}
	var s volatile.TroubleState
	s.Now, s.Affected = d.troubler.State()
	return s, lost, err
}

// namedMax limits the lost names that a response has for a disk.
const namedMax = 3

// summarize returns the count of names, and those that most likely held data: directories and large
// files that are gone.
func summarize(names []volatile.LostName) control.LostNames {
	rank := func(n volatile.LostName) int {
		switch {
		case n.Gone && n.Dir:
			return 0
		case n.Gone:
			return 1
		}
		return 2
	}
	slices.SortStableFunc(names, func(a, b volatile.LostName) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(b.Size, a.Size))
	})
	return control.LostNames{Count: len(names), Some: names[:min(len(names), namedMax)]}
}

// filesMax limits the files with lost data that a response has for a disk.
const filesMax = 10

// summarizeFiles returns the count of files, and those that most likely explain an anomaly.
func summarizeFiles(files []volatile.LostFile) control.LostFiles {
	rank := func(f volatile.LostFile) int {
		if f.Renamed {
			return 0
		}
		return 1
	}
	slices.SortFunc(files, func(a, b volatile.LostFile) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(b.Bytes, a.Bytes), cmp.Compare(a.Path, b.Path))
	})
	return control.LostFiles{Count: len(files), Some: files[:min(len(files), filesMax)]}
}
