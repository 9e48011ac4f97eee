package run_test

import (
	"context"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/targets/all"
)

// Every run of every measure is valid and yields all figures, even if it is short.
func TestMeasures(t *testing.T) {
	short.Skip(t, "the runs of measures")
	const most = 500 * time.Millisecond
	for _, target := range all.Targets() {
		for _, u := range target.Uses {
			if _, ok := target.Measure(u.Measure); u.Measure != "" && !ok {
				t.Errorf("%s, %q: there is no measure %q", target.Name, u.When, u.Measure)
			}
		}
		for i, m := range target.Measures {
			if m.Claim == "" || m.Against == "" || m.Shows == nil || len(m.Runs) < 2 || slices.Index(target.MeasureNames(), m.Name) != i {
				t.Errorf("%s, measure %q: want a name of its own, a claim, what it is against, two runs and what they show", target.Name, m.Name)
			}
			for _, s := range m.Runs {
				t.Run(target.Name+"/"+m.Name+"/"+s.At, func(t *testing.T) {
					shorter := 1.0
					if s.For > most {
						shorter, s.For = float64(s.For)/float64(most), most
					}
					s.Strikes = slices.Clone(s.Strikes)
					for i := range s.Strikes {
						strike := &s.Strikes[i]
						strike.From, strike.To = time.Duration(float64(strike.From)/shorter), time.Duration(float64(strike.To)/shorter)
					}
					manifest, script := run.Measured(target, s, run.Simulator())
					trial, err := run.NewTrial(s.Target(target), manifest, script)
					if err != nil {
						t.Fatal(err)
					}
					h, r, err := trial.Simulate(context.Background())
					if err != nil || r.Verdict != checker.Valid && r.Verdict != checker.Vacuous {
						t.Fatalf("%s %s, %v\n%v", r.Verdict, r.Why, err, r.Anomalies[:min(5, len(r.Anomalies))])
					}
					for i, f := range trial.Figures(m.Columns, h) {
						if math.IsInf(float64(f), 0) || r.Verdict == checker.Valid && !f.Known() && shorter == 1 {
							t.Errorf("%s is %v", m.Columns[i].Name, f)
						}
					}
				})
			}
		}
	}
}
