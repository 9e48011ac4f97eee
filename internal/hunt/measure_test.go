package hunt_test

import (
	"context"
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/hunt"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/targets"
	"github.com/torture-harness/torture/targets/fifo"
	"github.com/torture-harness/torture/targets/total"
)

// What breaks a promise has no figures, however quick it is: the run is kept, and
// nothing is said of the claim. Other runs have theirs.
func TestBenchInvalid(t *testing.T) {
	target := total.Target
	target.Flags = append(target.Flags, targets.Bool("hasty", "deliver early", false))
	target.Nodes = nil
	for _, r := range total.Target.Nodes {
		r.New = func(o node.Options) node.Node {
			if o.Flag("hasty") == "true" {
				o.Bug = "local-first"
			}
			return total.New(o)
		}
		target.Nodes = append(target.Nodes, r)
	}
	m := targets.Measure{
		Name: "haste", Claim: "Haste pays.", Against: "--hasty", Columns: []targets.Column{targets.Took("broadcast", 0.5)},
		Runs: targets.Each(func(hasty string) targets.Setup {
			return targets.Setup{Flags: map[string]string{"hasty": hasty}, Rate: 200}
		}, "false", "true"),
		Shows: func(targets.Table) targets.Finding { panic("of an invalid run") },
	}
	target.Measures = []targets.Measure{m}
	c := &conduct.Conductor{Targets: targets.Catalogue{target}}
	runs, told := t.TempDir(), 0
	b := hunt.Bench{
		Seed: 1, Place: run.Simulator(), Store: runs, Limit: time.Minute, Each: func(done, all int) { told += 10*done + all },
		Workers: hunt.Workers{Count: 1, Start: func() (hunt.Worker, error) { return hunt.Here(c) }},
	}
	all, err := b.Take(context.Background(), []hunt.Task{{Target: target, Measure: m}})
	if err != nil || len(all) != 1 || told != 34 {
		t.Fatalf("%+v, %v, told %d", all, err, told)
	}
	got := all[0]
	if fair, hasty := got.Runs[0], got.Runs[1]; got.Verdict != checker.Invalid || got.Finding != nil || fair.Verdict != checker.Valid || len(fair.Figures) != 1 ||
		hasty.Verdict != checker.Invalid || hasty.Figures != nil {
		t.Errorf("%+v", got)
	}
	if _, err := os.Stat(got.Runs[1].Run + "/report.html"); err != nil {
		t.Errorf("the run is not kept: %v", err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	if _, err := b.Take(ctx, []hunt.Task{{Target: target, Measure: m}}); err != context.Canceled {
		t.Errorf("interrupted: %v", err)
	}
}

// A measure can compare its target with another one. The figures of both are those of its columns.
func TestBenchOther(t *testing.T) {
	setup := targets.Setup{At: "total", Workload: "broadcast", Rate: 200, For: time.Second}
	other := setup
	other.At, other.Other = "fifo", &fifo.Target
	m := targets.Measure{
		Name: "comparison", Against: "target", Runs: []targets.Setup{setup, other},
		Columns: []targets.Column{{Name: "sequencers", Of: func(s targets.Sample) float64 { return float64(len(s.Cast.Of("sequencer"))) }}},
		Shows:   func(t targets.Table) targets.Finding { return targets.Finding{Says: fmt.Sprint(t.Rows)} },
	}
	target := total.Target
	target.Measures = []targets.Measure{m}
	all, err := hunt.Bench{Seed: 1, Place: run.Simulator(), Limit: time.Minute}.Take(context.Background(), []hunt.Task{{Target: target, Measure: m}})
	if err != nil || len(all) != 1 || all[0].Finding == nil || all[0].Finding.Says != "[[1] [0]]" {
		t.Errorf("%+v, %v; want one sequencer in the first run, and none in the second", all, err)
	}
}

// A repeated run has the mean figures of its seeds.
func TestBenchRepeat(t *testing.T) {
	latency := targets.Took("broadcast", 0.5)
	setup := func(repeat int) targets.Setup { return targets.Setup{At: "run", Rate: 200, Repeat: repeat} }
	figure := func(seed uint64, repeat int) targets.Figure {
		target := total.Target
		m := targets.Measure{
			Name: "latency", Claim: "It has one.", Against: "nothing", Columns: []targets.Column{latency}, Runs: []targets.Setup{setup(repeat)},
			Shows: func(targets.Table) targets.Finding { return targets.Finding{} },
		}
		target.Measures = []targets.Measure{m}
		c := &conduct.Conductor{Targets: targets.Catalogue{target}}
		b := hunt.Bench{
			Seed: seed, Place: run.Simulator(), Limit: time.Minute,
			Workers: hunt.Workers{Count: 1, Start: func() (hunt.Worker, error) { return hunt.Here(c) }},
		}
		all, err := b.Take(context.Background(), []hunt.Task{{Target: target, Measure: m}})
		if err != nil || len(all[0].Runs[0].Figures) != 1 {
			t.Fatalf("%+v, %v", all, err)
		}
		return all[0].Runs[0].Figures[0]
	}
	first, second := figure(1, 0), figure(2, 0)
	if got, want := figure(1, 2), (first+second)/2; got != want || first == second {
		t.Errorf("seeds 1 and 2 have %v and %v, and together %v: want %v", first, second, got, want)
	}
}
