package run

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/targets"
)

// Measured returns the manifest of a benchmark's setup in a world, and the schedule of
// its faults; nil if it has none. The argument t is the target that declares the benchmark.
func Measured(t targets.Target, s targets.Setup, p Place) (store.Manifest, []histories.Op) {
	m := store.Manifest{
		Target: s.Target(t).Name, World: p.Name, Workload: s.Workload, Flags: s.Flags, Nodes: s.Nodes, Clients: s.Clients,
		Rate: cmp.Or(s.Rate, store.RateMax), ReadShare: s.Reads, Keys: s.Keys, Latency: s.Latency,
		TimeLimit: cmp.Or(s.For, 4*time.Second),
	}
	for _, phase := range s.Load {
		m.Load = append(m.Load, store.Phase{For: phase.For, Rate: phase.Rate})
	}
	cost := p.can().Cost
	m.ServiceTime, m.SyncTime, m.CPUs = cost.Service, cost.Sync, cost.CPUs
	for _, k := range s.Faults {
		m.Nemesis = append(m.Nemesis, string(k))
	}
	m.Aim, m.Interval = s.Aim, s.Interval
	var script []histories.Op
	for i, strike := range s.Strikes {
		f := strike.Fault
		f.ID = fmt.Sprintf("%s-%d", f.Kind, i+1)
		inject, cure := nemesis.InjectOp(f), nemesis.CureOp(f)
		inject.Time, cure.Time = histories.Time(strike.From), histories.Time(strike.To)
		script = append(script, inject, cure)
		if kind := string(f.Kind); !slices.Contains(m.Nemesis, kind) {
			m.Nemesis = append(m.Nemesis, kind)
		}
	}
	m.Schedule = script != nil
	return m, script
}

// Figures returns the values of a benchmark's columns for one history. The first quarter
// of the run is left out, as warm-up.
func (tr *Trial) Figures(columns []targets.Column, h histories.History) (row []targets.Figure) {
	s := targets.Sample{Params: tr.params, History: h}
	for c := range h.Spans() { // the first
		began := s.Clock(c.Begin)
		s.From, s.To = began.Add(tr.Manifest.TimeLimit/4), began.Add(tr.Manifest.TimeLimit)
		break
	}
	for _, c := range columns {
		row = append(row, targets.Figure(c.Of(s)))
	}
	return row
}
