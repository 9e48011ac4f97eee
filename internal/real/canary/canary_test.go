package canary

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
)

// A service returns the error of a write at a node, or "" for a success.
type service func(node string, r *rand.Rand) string

// failing returns a service at which a share of the writes fail: at one node, or with "" at all.
func failing(at string, share float64, err string) service {
	return func(node string, r *rand.Rand) string {
		if cmp.Or(at, node) == node && r.Float64() < share {
			return err
		}
		return ""
	}
}

var healthy = failing("", 0, "")

// A course has the service of five nodes before, during and after a fault.
type course struct {
	calm                  int // number of writes before the fault
	before, during, after service
}

// verdict returns the result of a run of writes whose canaries end when a Phase says so.
func (c course) verdict(t *testing.T, o Options, seed uint64) checker.Result {
	p, r := New(o, rateMax), rand.New(rand.NewPCG(seed, 0))
	var b histories.Builder
	var now histories.Time
	n := 0
	note := func(op histories.Op) {
		now = now.Add(5 * time.Millisecond)
		op.Index, op.Time = n, now
		if op, recorded := p.Note(gen.Context{}, op); recorded {
			n++
			if err := b.Add(op); err != nil {
				t.Fatal(err)
			}
		}
	}
	perform := func(op histories.Op, s service) {
		op.Type, op.Node = histories.Invoke, fmt.Sprint("n", 1+r.IntN(5))
		note(op)
		op.Type, op.Error = histories.OK, s(op.Node, r)
		if op.Error != "" {
			op.Type = histories.Fail
		}
		note(op)
	}
	writes := func(count int, s service) {
		for range count {
			perform(histories.Op{F: "write"}, s)
		}
	}
	writes(c.calm, c.before)
	perform(histories.Op{Process: histories.Named("nemesis/kill"), F: histories.Inject}, healthy)
	writes(100, c.during)
	note(histories.Op{Process: histories.World, Type: histories.Info, F: histories.HealRecord})
	writes(100, c.before)
	perform(histories.Op{F: "read", Final: true}, healthy)
	for p.begun = true; !p.done; {
		writes(1, c.after)
	}
	return Checker(o).Check(t.Context(), b.History())
}

func TestVerdicts(t *testing.T) {
	const seeds = 10
	flaky, taken := failing("", 0.3, "busy"), failing("", 0.3, "HTTP 409")
	for name, c := range map[string]struct {
		course
		undeclared bool
		want       checker.Verdict
	}{
		"as flaky as before":        {course{200, flaky, flaky, flaky}, false, checker.Valid},
		"a few failures":            {course{200, healthy, healthy, failing("", 0.04, "busy")}, false, checker.Valid},
		"a quarter fails":           {course{200, healthy, healthy, failing("", 0.25, "busy")}, false, checker.Invalid},
		"too short a baseline":      {course{30, healthy, healthy, failing("", 0.22, "busy")}, false, checker.Vacuous},
		"far flakier":               {course{200, flaky, flaky, failing("", 0.8, "busy")}, false, checker.Invalid},
		"half fail at one node":     {course{200, healthy, healthy, failing("n2", 0.5, "busy")}, false, checker.Invalid},
		"the fault's error stays":   {course{0, healthy, failing("n2", 1, "no quorum"), failing("n2", 1, "no quorum")}, false, checker.Invalid},
		"the client program hangs":  {course{200, healthy, healthy, failing("", 0.5, histories.ClientSilent)}, false, checker.Unknown},
		"a usual refusal prevails":  {course{200, taken, taken, failing("", 0.9, "HTTP 409")}, true, checker.Valid},
		"another status follows it": {course{200, taken, taken, failing("", 0.5, "HTTP 503")}, true, checker.Invalid},
		"an early outage returns":   {course{200, failing("", 0.02, "unavailable"), healthy, failing("", 0.5, "unavailable")}, true, checker.Invalid},
		"a new refusal":             {course{200, healthy, healthy, failing("", 1, "sold out")}, true, checker.Unknown},
	} {
		for seed := range uint64(seeds) {
			if r := c.verdict(t, Options{Patience: 8 * time.Second, Undeclared: c.undeclared}, seed); r.Verdict != c.want {
				t.Errorf("%s, seed %d: %v, want %v: %s %v", name, seed, r.Verdict, c.want, r.Why, r.Anomalies)
			}
		}
	}
}

func TestSuspiciousSamples(t *testing.T) {
	for _, c := range []struct {
		sample, usual ratio
		want          bool
	}{
		{ratio{1, 6}, ratio{0, 2000}, false},
		{ratio{3, 6}, ratio{60, 200}, false},
		{ratio{2, 3}, ratio{0, 30}, true},
		{ratio{3, 6}, ratio{0, 30}, true},
		{ratio{5, 25}, ratio{0, 30}, true},
		{ratio{9, 10}, ratio{10, 30}, true},
	} {
		if got := c.sample.suspicious(c.usual); got != c.want {
			t.Errorf("%+v after %+v: suspicious is %v, want %v", c.sample, c.usual, got, c.want)
		}
	}
}
