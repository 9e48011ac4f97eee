package breaker

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
	_ "github.com/torture-harness/torture/internal/testaid/testgc"
)

// calls makes the records of two breakers and a dependency. The breakers follow the definition,
// except for some wrong decisions.
type calls struct {
	*rand.Rand
	plainBreaker
	wild    int  // one in wild decisions is wrong; 0: none
	late    bool // the breakers do not change their states at present
	history []histories.Op
	now     time.Duration
	open    []string // calls without a result: breaker and id
}

func (c *calls) wrong() bool { return c.wild > 0 && c.IntN(c.wild) == 0 }

func (c *calls) record(who, f, format string, args ...any) {
	op := histories.Op{Process: histories.Named(who), Type: histories.Info, F: f, Time: histories.Time(c.now), Value: checkertest.Raw(format, args...)}
	c.history = append(c.history, op)
	c.add(op)
}

// change changes the state of a breaker if the definition demands it.
func (c *calls) change(who string) {
	round, state := c.round(who, len(c.ops))
	_, succeeded, failed := c.probes(round)
	to := ""
	switch {
	case state == closed && c.bad(round, c.now) >= c.Sustain && c.bad(round, c.now) >= 0, state == halfOpen && len(failed) > 0:
		to = open
	case state == open && c.now >= c.ops[round[0]].at+c.Cooldown:
		to = halfOpen
	case state == halfOpen && len(succeeded) >= c.Probes:
		to = closed
	}
	switch {
	case c.late:
		to = ""
	case c.wrong() && c.IntN(3) == 0:
		to = []string{"", open, closed, halfOpen}[c.IntN(4)]
	}
	if to != "" && to != state {
		c.record(who, "state", `{"from":%q,"to":%q}`, state, to)
	}
}

func (c *calls) step(n int) {
	c.now += time.Duration(c.IntN(30))
	who := []string{"b1", "b2"}[c.IntN(2)]
	if c.late = c.late && c.IntN(5) > 0; c.wrong() {
		c.late = c.IntN(2) == 0
	}
	switch luck := c.IntN(40); {
	case luck == 0:
		c.record(who, histories.CrashRecord, "{}")
		c.record(who, histories.RestartRecord, "{}")
	case luck < 20 || len(c.open) == 0:
		c.change(who)
		round, state := c.round(who, len(c.ops))
		passed, _, _ := c.probes(round)
		passes := state == closed || state == halfOpen && len(passed) < c.Probes
		if c.wrong() {
			passes = !passes
		}
		id := fmt.Sprint("q", n)
		c.record(who, "call", `{"id":%q,"decision":%q}`, id, map[bool]string{true: "admit", false: "reject"}[passes])
		if passes {
			c.open = append(c.open, who+id)
		}
		if passes && c.IntN(2) == 0 || c.wrong() {
			if c.wrong() {
				id += "x"
			}
			c.record("dep", "hit", `{"id":%q}`, id)
		}
	default:
		k := c.IntN(len(c.open))
		who, id := c.open[k][:2], c.open[k][2:]
		c.open = slices.Delete(c.open, k, k+1)
		fails := c.IntN(100) < []int{10, 90}[int(c.now)/200%2]
		c.record(who, "result", `{"id":%q,"ok":%t,"ignored":%t}`, id, !fails, fails && c.IntN(6) == 0)
		c.change(who)
	}
}

func TestAgreesWithDefinition(t *testing.T) {
	seen := map[string]int{}
	opened := 0
	checkertest.Random(t, 3000, func(t *testing.T, r *rand.Rand) {
		o := Options{Threshold: []float64{0.5, 0.5, AnyFailure}[r.IntN(3)], Volume: 1 + r.IntN(4), Window: time.Duration(50 + r.IntN(200)), Cooldown: time.Duration(1 + r.IntN(150)), Probes: 1 + r.IntN(3)}
		if r.IntN(2) == 0 {
			o.Sustain, o.Slack = time.Duration(r.IntN(40)), time.Duration(r.IntN(20))
		}
		c := calls{Rand: r, plainBreaker: plainBreaker{Options: o.withDefaults()}, wild: []int{0, 5, 20}[r.IntN(3)]}
		for n := range 20 + r.IntN(60) {
			c.step(n)
		}
		h := checkertest.History(t, c.history)
		res := Check(o).Check(t.Context(), h)
		for _, a := range slices.Concat(res.Anomalies, res.Permitted) {
			checkertest.CheckAnomaly(t, res, a, h)
		}
		want := c.kinds()
		maps.DeleteFunc(want, func(_ string, is bool) bool { return !is })
		for kind := range want {
			seen[kind]++
		}
		if got := checkertest.Kinds(res); !slices.Equal(got, slices.Sorted(maps.Keys(want))) {
			t.Errorf("%+v: found %v, want %v%s", o, got, slices.Sorted(maps.Keys(want)), show(h))
		}
		if c.wild == 0 {
			if opened += res.Stats["opened"].(int); res.Verdict != checker.Valid {
				t.Errorf("%+v: a breaker that follows the definition is %v: %v%s", o, res.Verdict, res.Anomalies, show(h))
			}
		}
	})
	// One kind is permitted, and golden histories show misclassified and stalled.
	if all := len(declare().Kinds) - 3; checkertest.Many() && (len(seen) != all || opened < 1000) {
		t.Errorf("%d kinds of anomalies were seen, want %d: %v; correct breakers opened %d times", len(seen), all, seen, opened)
	}
}

func show(h histories.History) string { return checkertest.ShowJSON(h) }

// A share that equals the threshold is not above it, however the threshold is rounded.
func TestShareAtTheThreshold(t *testing.T) {
	for percent := 1; percent < 100; percent++ {
		w := window{Options: Options{Threshold: float64(percent) / 100, Volume: 100, Window: time.Hour}}
		for i := range 100 {
			w.add(outcome{failed: i < percent})
		}
		if w.bad {
			t.Errorf("%d failures in 100 results are above the threshold %v", percent, w.Threshold)
		}
	}
}
