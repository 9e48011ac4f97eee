package downtime

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/nemesis"
)

func TestDeploymentIsJudgedByItsErrors(t *testing.T) {
	// The steps end at 11 s, 17 s and 23 s.
	steps := []fault{faultAt(10*second, 11*second, nemesis.Upgrade, "n1"), faultAt(16*second, 17*second, nemesis.Upgrade, "n2"), faultAt(22*second, 23*second, nemesis.Upgrade, "n3")}
	share := func(base, raised float64, from, to time.Duration) store {
		return failing("HTTP 500", func(c call) bool { return c.Float64() < map[bool]float64{false: base, true: raised}[c.in(from, to)] })
	}
	for name, c := range map[string]struct {
		store  store
		others []fault
		stage  string // that fails
	}{
		"no errors":                           {store: share(0, 0, 0, 0)},
		"always flaky":                        {store: share(0.05, 0, 0, 0)},
		"always a little flaky":               {store: share(0.003, 0, 0, 0)},
		"errors around a step":                {store: share(0, 0.5, 10*second, 12900*ms)},
		"a long election":                     {store: down(22*second, 28*second)},
		"a long election meets a fault":       {down(22*second, 29*second), []fault{faultAt(27*second, 28*second, nemesis.Kill, "n1")}, ""},
		"errors under another fault":          {share(0, 0.5, 26*second, 29900*ms), []fault{faultAt(26*second, 28*second, nemesis.Kill, "n1")}, ""},
		"a slow restart meets a step":         {down(13100*ms, 16500*ms), []fault{faultAt(13100*ms, 13200*ms, nemesis.Kill, "n1")}, ""},
		"errors of the old version":           {store: share(0, 0.2, 0, 10*second)},
		"errors between two steps":            {store: share(0, 0.1, 11*second, 16*second), stage: "mixed"},
		"the next step mends it":              {store: down(10*second, 16500*ms), stage: "mixed"},
		"a flaky system gets worse":           {store: share(0.03, 0.3, 11*second, 22*second), stage: "mixed"},
		"the new version is flaky":            {store: share(0, 0.05, 23*second, time.Hour), stage: "new"},
		"a long election, with redirections":  {store: failing("not-leader", func(c call) bool { return c.node != "n1" || c.in(22*second, 28*second) })},
		"an election ends just before a step": {store: failing("not-leader", func(c call) bool { return c.node != "n1" || c.in(10*second, 15500*ms) })},
		"a brief change of the leader":        {store: failing("not-leader", func(c call) bool { return c.node != "n1" || c.in(14*second, 14300*ms) })},
		"followers redirect, then know no leader": {store: func(c call) (time.Duration, string) {
			switch {
			case c.node != "n1" && c.in(13200*ms, 15*second):
				return 0, "no leader"
			case c.node != "n1" || c.in(10*second, 15*second):
				return 0, "not-leader"
			}
			return 0, ""
		}},
		"writes stall once": {store: func(c call) (time.Duration, string) {
			return map[bool]time.Duration{true: time.Hour}[c.f == "write" && c.in(13500*ms, 14400*ms)], ""
		}},
		"the mixed cluster loses its leader": {store: failing("not-leader", func(c call) bool { return c.node != "n1" || c.in(14*second, 15500*ms) }), stage: "mixed"},
		"a late start, then errors": {stage: "mixed", store: failing("HTTP 500", func(c call) bool {
			return c.at < 2*second || c.in(11*second, 16*second) && c.IntN(10) == 0
		})},
		"some requests hang": {stage: "mixed", store: func(c call) (time.Duration, string) {
			return map[bool]time.Duration{true: time.Hour}[c.in(13*second, 14900*ms) && c.IntN(8) == 0], ""
		}},
		"the new version never serves": {store: down(22*second, time.Hour), stage: "new"},
	} {
		for seed := range short.Rounds(uint64(60)) {
			r := judge(Deployment(options, 10*second), scene{three, 100, 32 * second, c.store, slices.Concat(steps, c.others)}.history(t, seed))
			found := len(r.Anomalies) == 1 && strings.Contains(r.Anomalies[0].Why, "in the "+c.stage+" cluster, between")
			if stages := StagesIn(r); len(stages) != 3 || c.stage == "" && r.Verdict != checker.Valid || c.stage != "" && !found {
				t.Errorf("%s, seed %d: got %v in %v, want an anomaly in the stage %q", name, seed, r.Anomalies, stages, c.stage)
			}
		}
	}
}

func TestDoubtfulFailuresLeaveADeploymentUndecided(t *testing.T) {
	step := faultAt(10*second, 11*second, nemesis.Upgrade, "n1")
	flaky := failing("sold out", func(c call) bool { return c.in(16*second, 22*second) && c.IntN(3) == 0 })
	own := options
	own.Undeclared = true
	for want, c := range map[string]struct {
		o      Options
		faults []fault
	}{
		"right answers":           {own, []fault{step}},
		"--nemesis upgrade alone": {options, []fault{step, faultAt(14*second, 15*second, nemesis.Kill, "n1")}},
	} {
		r := judge(Deployment(c.o, 10*second), scene{one, 100, 25 * second, flaky, c.faults}.history(t, 1))
		if r.Verdict != checker.Unknown || !strings.Contains(r.Why, want) {
			t.Errorf("got %v %s %v, want %q", r.Verdict, r.Why, r.Anomalies, want)
		}
	}
}

// Each of a hundred clients sends a request every five seconds, so most notice a restart only after Settling.
func TestDeadConnectionsDoNotCountAgainstADeployment(t *testing.T) {
	for failures, want := range map[int]checker.Verdict{1: checker.Valid, 2: checker.Invalid} {
		h := scene{one, 1, 0, nil, []fault{faultAt(10*second, 11*second, nemesis.Upgrade, "n1")}}.history(t, 0)
		var ops []histories.Op
		for _, op := range h.All() {
			ops = append(ops, op)
		}
		for i := range 600 {
			op := histories.Op{Time: histories.Time(time.Duration(i) * 50 * ms), Process: histories.Process(i % 100), Type: histories.Invoke, F: "read", Node: "n1"}
			end := op
			if end.Type = histories.OK; 200 <= i && i < 200+100*failures && i%2 == 0 {
				end.Type, end.Error = histories.Fail, "broken pipe"
			}
			ops = append(ops, op, end)
		}
		if r := judge(Deployment(options, 10*second), byTime(t, ops)); r.Verdict != want {
			t.Errorf("%d failures of each client: got %v %v, want %v", failures, r.Verdict, r.Anomalies, want)
		}
	}
}
