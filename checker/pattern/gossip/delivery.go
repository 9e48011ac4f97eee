package gossip

import (
	"maps"
	"math"
	"slices"
	"time"

	"github.com/torture-harness/torture/checker/internal/causal"
)

// noteArrivals notes which versions have arrived at a replica: its state v has them, and
// its earlier knowledge m does not. It reports a version that arrived later than the
// option Bound allows.
func (g *gossip) noteArrivals(k *key, m knowledge, v view) {
	at := g.h.Time(v.op)
	arrived := func(w *version) {
		if !g.superseded(w, m) {
			w.arrivals++
			w.lastArrival = max(w.lastArrival, at)
			g.checkOverdue(w, v.replica, v.op)
		}
	}
	for replica, n := range v.versions.prefix {
		for _, w := range k.logs[replica].between(causal.Entry(m.versions.prefix, replica), n) {
			if !slices.Contains(m.versions.extra, w.Dot) {
				arrived(w)
			}
		}
	}
	for _, d := range v.versions.extra {
		if w := g.versions.of(d); w != nil && w.key == k && !m.versions.has(d) {
			arrived(w)
		}
	}
}

// superseded reports whether version w makes no difference to a replica that knows the
// versions in m. That is so if the last write wins and m has a newer version. Then the
// replica need not record the arrival of w.
func (g *gossip) superseded(w *version, m knowledge) bool {
	return g.lww && m.effect.newest != nil && m.effect.newest.later(w)
}

// checkOverdue reports the anomaly undelivered if version w took longer to reach a
// replica than the option Bound allows. The argument op is the index of the op until
// which the replica did not know w. The time counts from the update, or from the end of
// the last fault if that was later. Periods in which the harness made no progress do not
// count.
func (g *gossip) checkOverdue(w *version, replica int32, op int) {
	since := max(g.h.Time(w.op), g.healed)
	if late := g.h.Time(op) - since; g.Bound > 0 && !g.uncured && late.Duration() > g.Bound+g.stalled {
		g.once("undelivered", w.Dot, g.replicas.Texts[replica], []int{w.op, op}, "%s did not know %s (written in op %d) before op %d, %v after the update or the last cure", g.replicas.Texts[replica], w, w.op, op, late)
	}
}

// measureDelivery adds statistics to the result: how long updates took to reach all replicas.
// It also reports updates that never reached some replica.
func (g *gossip) measureDelivery() {
	if g.Bound == 0 {
		g.Skipped("delivery times: the option bound is not set")
	} else if g.uncured {
		g.Skipped("delivery times: a fault was not healed")
	}
	if g.states == 0 {
		return
	}
	var took []time.Duration
	converged := g.healed
	for _, k := range g.all {
		g.Key = k.name
		for _, log := range k.logs {
			for _, w := range log.versions {
				if g.checkMissing(k, w); w.arrivals < len(g.recorders) {
					continue
				}
				took = append(took, (w.lastArrival - g.h.Time(w.op)).Duration())
				if g.h.Time(w.op) <= g.healed {
					converged = max(converged, w.lastArrival)
				}
			}
		}
	}
	g.Key = ""
	if len(took) == 0 {
		return
	}
	slices.Sort(took)
	g.Stats["spread-median-ns"], g.Stats["spread-max-ns"] = took[len(took)/2], took[len(took)-1]
	if n := len(g.recorders); g.Round > 0 && n > 1 {
		rounds := func(d time.Duration) float64 {
			return math.Round(100*float64(d)/float64(g.Round)/math.Log2(float64(n))) / 100
		}
		g.Stats["spread-rounds-per-log2-n"] = rounds(took[len(took)/2])
		if g.healed > 0 {
			g.Stats["convergence-ns"], g.Stats["convergence-rounds-per-log2-n"] = (converged - g.healed).Duration(), rounds((converged - g.healed).Duration())
		}
	}
}

// checkMissing reports the anomaly undelivered if some replica still did not know version
// w at the end of the history, although the time that the option Bound allows had passed.
func (g *gossip) checkMissing(k *key, w *version) {
	if w.arrivals == len(g.recorders) || g.Bound == 0 {
		return
	}
	for _, replica := range slices.Sorted(maps.Keys(g.recorders)) {
		c := k.replica(replica)
		if !c.versions.has(w.Dot) && !g.superseded(w, c.knowledge) && w.N > causal.Entry(g.finalVectors[replica].seen, int(w.Replica)) {
			g.checkOverdue(w, replica, g.h.Len()-1)
		}
	}
}
