package clusters

import (
	"math"
	"strings"

	"github.com/torture-harness/torture/internal/histories/logevent"
	"github.com/torture-harness/torture/internal/histories/reach"
)

// This file learns which settings make a system take snapshots. A declaration lists only their values.

// A snapshotNeed says how often the system should take snapshots by itself in the runs of a lead.
type snapshotNeed float64

const (
	manySnapshots snapshotNeed = 1  // the lead needs a log that has lost its beginning
	fewSnapshots  snapshotNeed = -1 // a later snapshot would replace the one that the lead has timed
)

// A mean is an average of the values so far.
type mean struct{ sum, count float64 }

func (m mean) with(x float64) mean { return mean{m.sum + x, m.count + 1} }
func (m mean) value() float64      { return m.sum / max(1, m.count) }

// snapshotRates has the logarithms of the numbers of snapshots in a hunt's runs.
type snapshotRates struct {
	all       mean
	bySetting map[feature]mean
}

// add notes a run with the features f, which has reached these events.
func (s *snapshotRates) add(f features, reached reach.Counts) {
	if s.bySetting == nil {
		s.bySetting = map[feature]mean{}
	}
	x := math.Log1p(float64(reached.Events[logevent.Snapshot]))
	s.all = s.all.with(x)
	for _, setting := range f.situation {
		if strings.HasPrefix(setting.name, settingPrefix) {
			s.bySetting[setting] = s.bySetting[setting].with(x)
		}
	}
}

// suitability returns a factor for the worth of a run with the features f. It is about the square root of the ratio by which
// its settings multiply the snapshots, or the reciprocal for fewSnapshots. It is 1 if nothing is known about them.
func (s *snapshotRates) suitability(f features, need snapshotNeed) float64 {
	effect := 0.0
	for _, setting := range f.situation {
		if m, ok := s.bySetting[setting]; ok {
			effect += m.value() - s.all.value()
		}
	}
	return math.Exp(float64(need) * effect / 2)
}
