package clusters

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/overload"
	"github.com/torture-harness/torture/internal/run/hunted"
)

// A machine is a model of a hunt's load, in steps of a second. A cluster starts for 5 s, works for 24 s, and
// is removed within 2 s.
type machine struct {
	processors int
	others     float64   // runnable threads outside the hunt
	costs      []float64 // mean runnable threads of a working cluster; each run draws one
}

// hunt returns the mean number of working clusters in an hour, the greatest number of runs at once, and the
// share of the time for which the machine was overloaded.
func (m machine) hunt() (mean float64, most int, overloaded float64) {
	const seconds, up, over, removed = 3600, 5, 29, 31
	type cluster struct {
		began int // also its seed
		cost  float64
	}
	var all []cluster
	p, r := newPacer(), rand.New(rand.NewPCG(1, 1))
	for second := range seconds {
		if now := time.Unix(int64(second), 0); p.admits(now) {
			p.begin(uint64(second), now)
			all = append(all, cluster{second, m.costs[r.IntN(len(m.costs))]})
		}
		load := histories.Load{Ready: m.others, Processors: m.processors, For: 2 * time.Second}
		for _, c := range all {
			switch age := second - c.began; {
			case age < up:
				load.Ready += 3
			case age < over:
				load.Ready += c.cost * (0.5 + r.Float64())
				mean += 1.0 / seconds
			}
		}
		if load.Overloaded() {
			overloaded += 1.0 / seconds
		}
		for _, c := range all {
			switch age := second - c.began; {
			case age == removed:
				p.end(uint64(c.began))
			case age == over:
				p.note(uint64(c.began), hunted.Report{Over: true})
			case age > up && (age-up)%2 == 0:
				p.note(uint64(c.began), hunted.Report{Load: load})
			}
		}
		most = max(most, len(all))
		all = slices.DeleteFunc(all, func(c cluster) bool { return second-c.began == removed })
	}
	return mean, most, overloaded
}

func TestClustersFollowTheLoad(t *testing.T) {
	for _, c := range []struct {
		machine
		least float64 // working clusters
	}{
		{machine{2, 0, []float64{0.5}}, 4},
		{machine{2, 0, []float64{2.1}}, 2},
		{machine{2, 0, []float64{0.5, 1, 2, 3, 6}}, 1.5},
		{machine{8, 0, []float64{0.5, 1, 2, 3, 6}}, 5},
		{machine{64, 0, []float64{1}}, 15},
	} {
		mean, most, overloaded := c.hunt()
		if mean < c.least || most > Most || overloaded > overloadShare {
			t.Errorf("%+v: %.1f clusters work, up to %d exist, and %.2f of the time is overloaded", c, mean, most, overloaded)
		}
	}
}

func TestBusyMachineGetsOneClusterAtATime(t *testing.T) {
	// The second cluster is the one that is being removed.
	if mean, most, _ := (machine{2, 30, []float64{1}}).hunt(); mean < 0.7 || mean > 1 || most != 2 {
		t.Errorf("%.1f clusters work, and up to %d exist", mean, most)
	}
}

// Under a quota, the processors of a large machine look idle.
func TestWaitsHoldBackStarts(t *testing.T) {
	for wait, want := range map[time.Duration]bool{time.Millisecond: true, 10 * time.Millisecond: false} {
		p := newPacer()
		p.begin(1, time.Unix(0, 0))
		p.note(1, hunted.Report{Load: histories.Load{Ready: 1, Processors: 64, For: 2 * time.Second, Wait: wait}})
		if got := p.admits(time.Unix(60, 0)); got != want {
			t.Errorf("after waits of %v, admits is %t", wait, got)
		}
	}
}

func TestSmallEngineHoldsBackStarts(t *testing.T) {
	for memory, want := range map[int64]bool{0: true, 2 * nodeMemory: true, 2*nodeMemory - 1: false} {
		p := newPacer()
		p.begin(1, time.Unix(0, 0))
		machine := overload.Machine{Load: histories.Load{Processors: 8, For: 2 * time.Second}, MemoryPerNode: memory}
		report, _ := new(hunted.Reporter).Note(histories.Op{Process: histories.World, F: histories.LoadRecord, Value: histories.Encode(machine)})
		if p.note(1, report); p.admits(time.Unix(60, 0)) != want {
			t.Errorf("with %d bytes for each node, admits is %t", memory, !want)
		}
	}
}

func TestOverloadedRunHoldsBackStartsWhileItRecoversSlowly(t *testing.T) {
	p, now := newPacer(), time.Unix(60, 0)
	p.begin(1, time.Unix(0, 0))
	for _, c := range []struct {
		ready      float64
		recovering time.Duration
		admits     bool
	}{{9, 0, false}, {0, slowRecovery - time.Second, true}, {0, slowRecovery, false}, {0, slowRecovery, true}} {
		p.note(1, hunted.Report{Load: histories.Load{Ready: c.ready, Processors: 2, For: 10 * time.Second}, Recovering: c.recovering})
		if p.admits(now) != c.admits {
			t.Errorf("after %v, admits is %t", p.runs[1].measured, !c.admits)
		}
	}
}

func TestRepetitionsHaveTheMachineToThemselves(t *testing.T) {
	p, now := newPacer(), time.Unix(60, 0)
	idle := hunted.Report{Load: histories.Load{Processors: 2, For: 2 * time.Second}}
	for seed := range uint64(3) {
		p.begin(seed, time.Unix(0, 0))
		p.note(seed, idle)
	}
	if !p.admits(now) || !p.askAlone(0) || !p.askAlone(2) || p.admits(now) || p.beginAlone(0) {
		t.Fatal("seeds 0 and 2 must wait for seed 1, and nothing else may start")
	}
	ended := uint64(1)
	for _, seed := range []uint64{0, 2} {
		p.end(ended)
		if p.admits(now) || !p.beginAlone(seed) {
			t.Fatalf("seed %d is not the next to start", seed)
		}
		p.note(seed, idle)
		if p.admits(now) || p.beginAlone(2) {
			t.Fatalf("a run may start beside seed %d", seed)
		}
		ended = seed
	}
	p.end(ended)
	if !p.admits(now) {
		t.Error("the hunt does not go on")
	}
}

func TestOverlapWithARemovalEarnsNoRepetition(t *testing.T) {
	p := newPacer()
	p.begin(1, time.Unix(0, 0))
	p.note(1, hunted.Report{Over: true})
	p.begin(2, time.Unix(30, 0))
	if p.askAlone(1) || p.askAlone(2) {
		t.Error("a seed waits, although its cluster has worked alone")
	}
}
