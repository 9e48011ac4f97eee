package nemesis

import (
	"fmt"
	"path"
	"slices"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/data/diskfault"
)

// diskBrevity is the factor by which faults of disks are shorter than others, so that a short run
// sees each shape.
const diskBrevity = 2

var diskTraits = traits{params: []string{"delay", "file", "once", "shape"}, validate: Params.checkDisk}

// A LostName is a change of a directory that a power loss has undone, because the directory was not synced.
type LostName struct {
	Node   string `json:"node"`
	Path   string `json:"path"`   // in the node's container
	Change string `json:"change"` // creation, removal or replacement; a rename is a removal and one of the others
}

// A LostFile is a file whose unsynced data was dropped, at a power loss or after a failed sync.
type LostFile struct {
	Node  string `json:"node"`
	Path  string `json:"path"`  // in the node's container
	Bytes int64  `json:"bytes"` // written or cut without a successful sync
	// Renamed means that the file had replaced another one by a rename, before its data was synced.
	Renamed bool `json:"renamed,omitempty"`
}

func (p Params) checkDisk() (all []string) {
	wrong := func(format string, args ...any) { all = append(all, fmt.Sprintf(format, args...)) }
	switch {
	case !slices.Contains(diskfault.Shapes, p.Shape):
		wrong("disk needs params.shape slow, stall, fail-write, fail-sync or full, not %q", p.Shape)
	case p.Shape == diskfault.Slow && p.Delay <= 0:
		wrong("the shape slow needs params.delay: how much longer each sync takes")
	case p.Shape != diskfault.Slow && p.Delay != 0:
		wrong("params.delay is only for the shape slow, not for %s", p.Shape)
	case p.Once && !diskfault.HasIOErrors(p.Shape):
		wrong("params.once is only for the shapes fail-write and fail-sync, not for %s", p.Shape)
	}
	if _, err := path.Match(p.File, ""); err != nil {
		wrong("params.file %q is no pattern: want one such as *.wal or wal/*", p.File)
	}
	return all
}

// diskParams draws the parameters of the current fault of the state with index i, whose kind is disk.
// Each shape occurs once before any occurs again. Failed syncs come first, since programs mishandle them
// most, and a run may have time for only two or three faults.
// A third of the faults that fail writes or syncs do so only once.
func (s *schedule) diskParams(ctx gen.Context, i int) Params {
	n, count := s.states[i].n, uint64(len(diskfault.Shapes))
	first := []string{diskfault.FailSync}
	order := append(first, shuffled(s.rand(ctx, i, n-n%count, drawShape), without(diskfault.Shapes, first))...)
	p := Params{Shape: order[n%count]}
	switch r := s.rand(ctx, i, n, drawSeverity); {
	case p.Shape == diskfault.Slow:
		p.Delay = randomDuration(r, 5*time.Millisecond, time.Second)
	case diskfault.HasIOErrors(p.Shape):
		p.Once = r.IntN(3) == 0
	}
	return p
}

// holdsSyncs reports whether f makes the syncs of a disk slow, or stalls them.
func holdsSyncs(f Fault) bool { return f.Kind == Disk && !diskfault.Fails(f.Params.Shape) }

// powerLossAt is the share of a fault that holds syncs after which its victim loses power.
const powerLossAt = 0.8

// planPowerLoss returns s with a power loss late in the fault of l, if that fault holds syncs. now is
// the time of its injection. A node that has stopped waiting for a sync then loses data that it has
// acknowledged. A short run has few such faults, so a drawn power loss would seldom fall there.
func (s *schedule) planPowerLoss(ctx gen.Context, l kindState, now histories.Time) *schedule {
	if !holdsSyncs(l.fault) {
		return s
	}
	i := s.follower(Disk, Power)
	if i < 0 {
		return s
	}
	power := s.states[i]
	power.victim = l.fault.Targets[s.rand(ctx, i, l.n, drawVictims).IntN(len(l.fault.Targets))]
	power.due = now.Add(time.Duration(powerLossAt * float64((l.HealAt - now).Duration())))
	return s.with(i, power)
}
