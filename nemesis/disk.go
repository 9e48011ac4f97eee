package nemesis

import (
	"fmt"
	"path"
	"slices"
	"time"

	"github.com/torture-harness/torture/internal/histories/diskfault"
)

// diskBrevity is the factor by which faults of disks are shorter than others, so that a short run
// sees each shape.
const diskBrevity = 2

var diskTraits = traits{
	params: []string{"delay", "file", "once", "shape"}, validate: Params.checkDisk,
	vary: diskParams, brevity: diskBrevity, overlap: &powerLossInSync,
}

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

// diskParams draws the parameters of the next fault of a disk.
// Each shape occurs once before any occurs again. Failed syncs come first, since programs mishandle them
// most, and a run may have time for only two or three faults.
// A third of the faults that fail writes or syncs do so only once.
func diskParams(_ Params, d draws) Params {
	n, count := d.n, uint64(len(diskfault.Shapes))
	first := []string{diskfault.FailSync}
	order := append(first, shuffled(d.rand(n-n%count, drawShape), without(diskfault.Shapes, first))...)
	p := Params{Shape: order[n%count]}
	switch r := d.rand(n, drawSeverity); {
	case p.Shape == diskfault.Slow:
		p.Delay = randomDuration(r, 5*time.Millisecond, time.Second)
	case diskfault.HasIOErrors(p.Shape):
		p.Once = r.IntN(3) == 0
	}
	return p
}

// powerLossAt is the share of a fault that holds syncs after which its victim loses power.
const powerLossAt = 0.8

// powerLossInSync is a power loss late in a fault that slows or stalls syncs. A node that has stopped waiting for a sync then
// loses data that it has acknowledged. A short run has few such faults, so a drawn power loss would seldom fall there.
var powerLossInSync = overlap{
	kind: Power, awaitsEffect: true,
	suits: func(f Fault, _ Cluster) bool { return !diskfault.Fails(f.Params.Shape) },
	plan: func(f firstFault, d draws) (string, time.Duration) {
		return f.Targets[d.rand(f.n, drawVictims).IntN(len(f.Targets))], time.Duration(powerLossAt * float64(f.lasts))
	},
}
