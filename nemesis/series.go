package nemesis

import (
	"slices"

	gen "github.com/torture-harness/torture/generators"
)

// A killed process leaves its unsynced writes in the page cache. The next process reads them, and
// may act on them before it syncs. A power loss then undoes writes that other nodes rely on.
// Independent faults hardly ever fall into both of these short windows. So if a plan has both
// kinds of crashes, some faults are a series of them:
//
//   - In the simulator, a fault names its further crashes in Params.Then. Each falls just before
//     a sync.
//   - In containers, nothing can aim at a sync. The follow-up of a crash has the other kind.
const (
	// seriesShare is the share of kills and power losses that begin a series of crashes.
	seriesShare = 1.0 / 3
	// thenMax is the greatest number of crashes in Params.Then.
	thenMax = 3
)

// mixesCrashes reports whether a kill and a power loss may strike each other's victims. The plan
// must have both kinds, and no aim for only one of them.
func (p Plan) mixesCrashes() bool {
	return slices.ContainsFunc(p.Kinds, func(k Kind) bool { return table[k].otherCrash != "" && slices.Contains(p.Kinds, table[k].otherCrash) }) &&
		!slices.ContainsFunc(p.Aim.terms, func(t term) bool { return table[t.kind].otherCrash != "" })
}

// series draws the further crashes of the present fault of kind i. The result is nil unless the
// fault begins a series. Brief restarts and mild faults begin none, because they must stay harmless
// for clients.
func (s *schedule) series(ctx gen.Context, i int, l kindState) []Kind {
	all := table[l.kind].further
	if !s.rules.mixesCrashes || s.rules.containers || all == nil || l.brief || l.mild {
		return nil
	}
	r := s.rand(ctx, i, l.n, drawSeries)
	if r.Float64() >= seriesShare {
		return nil
	}
	return all[r.IntN(len(all))]
}
