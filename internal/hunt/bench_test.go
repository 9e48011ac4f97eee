package hunt

import (
	"testing"
	"time"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/targets/all"
)

// BenchmarkSimulated is a whole simulated run of each target as a hunt draws it: virtual seconds and
// node events a second of one core.
func BenchmarkSimulated(b *testing.B) {
	for _, t := range all.Targets() {
		b.Run(t.Name, func(b *testing.B) {
			simulate(b, &Hunt{Target: t, Base: faulty(t, store.Manifest{})})
		})
	}
}

// simulate does the seeds of h, one after the other.
func simulate(b *testing.B, h *Hunt) {
	w, err := Here(&conduct.Conductor{Targets: all.Targets()})
	if err != nil {
		b.Fatal(err)
	}
	var virtual time.Duration
	var steps uint64
	for seed := uint64(0); b.Loop(); seed++ {
		res, err := w.Simulate(b.Context(), Request{Manifest: h.Manifest(seed)})
		if err != nil || res.Error != "" {
			b.Fatal(res.Error, err)
		}
		virtual += res.Virtual
		steps += res.Steps
	}
	b.ReportMetric(virtual.Seconds()/b.Elapsed().Seconds(), "virtual-s/s")
	b.ReportMetric(float64(steps)/b.Elapsed().Seconds(), "events/s")
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "seeds/s")
}

// BenchmarkSteady is a minute of each target in an ordinary world, without faults and
// with all: what a change is measured by, since what hunts draw changes.
func BenchmarkSteady(b *testing.B) {
	for _, t := range all.Targets() {
		for _, faults := range []string{"none", "all"} {
			b.Run(t.Name+"/"+faults, func(b *testing.B) {
				m := store.Manifest{Nodes: 5, Clients: 10, Rate: 100, TimeLimit: time.Minute}
				if faults == "all" {
					m = faulty(t, m)
				}
				simulate(b, &Hunt{Target: t, Base: m, Steady: true})
			})
		}
	}
}
