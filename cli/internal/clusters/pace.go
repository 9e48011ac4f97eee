package clusters

import (
	"time"

	"github.com/torture-harness/torture/histories"
)

// Most is the largest number of clusters that a hunt chooses by itself. An engine with default
// settings has addresses for about 30 networks.
const Most = 24

const (
	// wantedLoad is the number of runnable threads for each processor that a hunt aims at. It is half
	// of an overload, since the load of a cluster comes in bursts.
	wantedLoad = 2
	// overloadShare is the part of a run for which the machine may be overloaded. At a third, a run may lose its verdict.
	overloadShare = 0.2
)

// bearable returns the number of clusters that the machine bears, by the load that it had in h while
// that many ran. It at most doubles the number.
func bearable(h histories.History, clusters int) int {
	var measured time.Duration
	var load float64 // threads for each processor, times seconds
	for i := range h.Len() {
		if h.Process(i) != histories.World || h.F(i) != histories.LoadRecord {
			continue
		}
		if l, err := histories.Decode[histories.Load](h.At(i)); err == nil && l.Processors > 0 {
			measured, load = measured+l.For, load+l.Ready/float64(l.Processors)*l.For.Seconds()
		}
	}
	switch {
	case measured == 0:
		return clusters
	case histories.Overloaded(h).For.Seconds() > overloadShare*measured.Seconds():
		return max(1, clusters-max(1, clusters/4))
	}
	growth := min(2, wantedLoad*measured.Seconds()/max(load, 1e-9))
	return min(Most, max(clusters, int(float64(clusters)*growth)))
}
