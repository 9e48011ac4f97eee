package clusters

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/run/hunted"
)

func TestAHeavyClusterIsMeasuredBeforeTheNextStarts(t *testing.T) {
	// Three clusters become idle after their load. Further starts are 4 s apart, or 6 s if that load was heavy.
	for threads, want := range map[float64]int{8: 2, 30: 3} {
		synctest.Test(t, func(t *testing.T) {
			g := NewGate(nil, 5)
			var passes []*Pass
			measure := func(threads float64, reports int) {
				for range reports {
					time.Sleep(2 * time.Second)
					for _, p := range passes {
						p.report(hunted.Report{Load: histories.Load{Processors: 2, Ready: threads, For: 2 * time.Second}})
					}
				}
			}
			for range 3 {
				p := g.Enter()
				if p == nil {
					t.Fatalf("an idle machine refuses cluster %d", len(passes)+1)
				}
				passes = append(passes, p)
				measure(threads*float64(len(passes)), 3)
				measure(1, 20)
			}
			passes = append(passes, g.Enter())
			waited := 0
			for ; waited < 10 && g.Enter() == nil; waited++ {
				measure(1, 1)
			}
			if waited != want {
				t.Errorf("after %v threads for each cluster, a start follows %d reports of the one before; want %d", threads, waited, want)
			}
		})
	}
}

func TestAStartDuringATeardownDoesNotCrowdTheMachine(t *testing.T) {
	for _, over := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			g := NewGate(nil, 0)
			first := g.Enter()
			time.Sleep(time.Minute)
			first.report(hunted.Report{Load: histories.Load{Processors: 2, Ready: 1, For: time.Minute}})
			if over {
				first.Over()
			}
			if second := g.Enter(); second == nil || g.Crowded() == over {
				t.Errorf("the first run is over: %v; the second is admitted: %v; crowded: %v", over, second != nil, g.Crowded())
			}
		})
	}
}
