package health

import (
	"encoding/json"
	"fmt"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// points reports how many crash points of a foreign system's disks were seen, and how many of them were
// struck. If faults waited for such points and struck none, the run has not tested what was asked for.
func (s *stats) points(h histories.History) {
	type point struct{ Call, File, Side string }
	struck := map[point]bool{}
	var seen, crashes, missed int
	for _, v := range s.line.Faults {
		var e struct {
			Point *struct {
				point
				Node string
				Seen int
			}
		}
		if !v.Verified || json.Unmarshal(h.Value(v.InForce), &e) != nil || e.Point == nil {
			continue
		}
		seen, crashes = max(seen, e.Point.Seen), crashes+1
		if e.Point.Node == "" {
			missed++
		} else {
			struck[e.Point.point] = true
		}
	}
	if crashes == 0 {
		return
	}
	s.Stats["points-seen"], s.Stats["points-struck"], s.Stats["points-missed"] = seen, len(struck), missed
	if len(struck) > 0 {
		phrase := fmt.Sprintf("crashes just before or after a disk operation, at %d of %d observed crash points", len(struck), seen)
		if missed > 0 {
			phrase += fmt.Sprintf(" (%d of %d crashes missed their point)", missed, crashes)
		}
		s.Looked(phrase)
		return
	}
	why := fmt.Sprintf("no victim reached its point in time, of %d that were seen", seen)
	if seen == 0 {
		why = "no node was seen to write, sync, rename or unlink a file in a data directory"
	}
	s.With(fact.Points.Is(seen)).Emptyf("trigger-not-fired:disk", "no crash fell at a crash point: %s", why)
}
