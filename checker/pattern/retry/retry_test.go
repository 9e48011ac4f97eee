package retry

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
)

// randomOptions returns rules with small numbers, so that calls often break them.
func randomOptions(r *rand.Rand) Options {
	o := Options{Base: 100, Cap: 400, Jitter: 60, Limit: 1 + r.IntN(5), Kind: jitters[r.IntN(len(jitters))]}
	if r.IntN(2) == 0 {
		o.Deadline = time.Duration(300 + r.IntN(900))
	}
	if r.IntN(3) == 0 {
		o.Tokens = 1 + r.IntN(4)
	}
	o.Slack = time.Duration(10 * r.IntN(2))
	return o
}

// calls makes the records of some callers that nearly follow the rules.
type calls struct {
	*rand.Rand
	o     Options
	plans bool // attempt-end records have the planned delay
	wild  int  // one in wild decisions is wrong; 0: none
	ops   []histories.Op
}

func (c *calls) wrong() bool { return c.wild > 0 && c.IntN(c.wild) == 0 }

func (c *calls) add(who, f string, at int, format string, args ...any) {
	c.ops = append(c.ops, histories.Op{Process: histories.Named(who), Type: histories.Info, F: f, Time: histories.Time(at), Value: checkertest.Raw(format, args...)})
}

// call adds a whole call that begins at the given time.
func (c *calls) call(who, name string, at int) {
	began, previous := at, time.Duration(0)
	for n := 0; n < 8; n++ {
		c.add(who, "attempt", at, `{"call":%q,"n":%d}`, name, n)
		at += 1 + c.IntN(20)
		if c.wrong() {
			return // it never ends
		}
		result := []string{"ok", "busy", "timeout", "invalid"}[min(c.IntN(8), 3)]
		if result == "invalid" && c.IntN(4) > 0 {
			result = "timeout"
		}
		after := 0
		if c.IntN(5) == 0 {
			after = c.IntN(600)
		}
		w := c.o.window(n, previous).from(time.Duration(after))
		wait := w.low + time.Duration(c.Int64N(int64(w.high-w.low)+1))
		if c.wrong() {
			wait = time.Duration(c.IntN(900))
		}
		previous = wait
		stop := result == "ok" || result == "invalid" || n+1 >= c.o.Limit || c.o.Deadline > 0 && at+int(wait) >= began+int(c.o.Deadline)
		if c.wrong() {
			stop = !stop
		}
		plan := ""
		if c.plans && !stop {
			plan = fmt.Sprintf(`,"wait":%d`, wait)
		}
		c.add(who, "attempt-end", at, `{"call":%q,"n":%d,"result":%q,"retryable":%t,"after":%d%s}`, name, n, result, result != "invalid", after, plan)
		if c.wrong() {
			c.add(who, "attempt-end", at+1, `{"call":%q,"n":%d,"result":"ok"}`, name, n)
		}
		if stop && (result != "ok" || c.wrong()) {
			if c.wrong() {
				result = "busy"
			}
			c.add(who, "give-up", at+1, `{"call":%q,"error":%q}`, name, result)
		}
		if stop && !c.wrong() {
			return
		}
		at += int(wait)
		if c.wrong() {
			at += c.IntN(30)
		}
	}
}

// history returns all records in the order of their times. After a crash, a caller's calls do
// not go on.
func (c *calls) history() []histories.Op {
	for i := range 1 + c.IntN(5) {
		c.call([]string{"c1", "c2"}[c.IntN(2)], fmt.Sprintf("q%d", i), 10*i+c.IntN(400))
	}
	slices.SortStableFunc(c.ops, func(a, b histories.Op) int { return cmp.Compare(a.Time, b.Time) })
	if c.IntN(6) > 0 {
		return c.ops
	}
	cut := c.IntN(len(c.ops))
	died := c.ops[cut].Process
	old, all := map[string]bool{}, []histories.Op(nil)
	for i, op := range c.ops {
		name := string(checkertest.Raw("%s", op.Value)[:11])
		if i == cut {
			all = append(all, histories.Op{Process: died, Type: histories.Info, F: histories.CrashRecord, Time: op.Time}, histories.Op{Process: died, Type: histories.Info, F: histories.RestartRecord, Time: op.Time})
		}
		if i < cut {
			old[name] = true
		}
		if i < cut || op.Process != died || !old[name] {
			all = append(all, op)
		}
	}
	return all
}

func TestAgreesWithDefinition(t *testing.T) {
	seen := map[string]int{}
	checkertest.Random(t, 6000, func(t *testing.T, r *rand.Rand) {
		o := randomOptions(r)
		c := calls{Rand: r, o: o, plans: r.IntN(2) == 0, wild: []int{0, 8, 20}[r.IntN(3)]}
		ops := c.history()
		h := checkertest.History(t, ops)
		res := Check(o).Check(t.Context(), h)
		if res.Verdict != checker.Valid && res.Verdict != checker.Invalid {
			t.Fatalf("%v %s%s", res.Verdict, res.Why, checkertest.Show(h))
		}
		for _, a := range res.Anomalies {
			checkertest.CheckAnomaly(t, res, a, h)
		}
		want := newPlainRetry(ops, o).kinds()
		maps.DeleteFunc(want, func(_ string, is bool) bool { return !is })
		for kind := range want {
			seen[kind]++
		}
		if got := checkertest.Kinds(res); !slices.Equal(got, slices.Sorted(maps.Keys(want))) {
			t.Errorf("%+v: found %v, want %v%s", o, got, slices.Sorted(maps.Keys(want)), checkertest.Show(h))
		}
		if c.wild == 0 && o.Tokens == 0 && len(want) > 0 {
			t.Errorf("%+v: a caller that follows the rules breaks them: %v%s", o, want, checkertest.Show(h))
		}
	})
	if checkertest.Many() && len(seen) != 15 {
		t.Errorf("%d kinds of anomalies were seen, want 15: %v", len(seen), seen)
	}
}

// The three rules about random delays agree with their definitions, for callers that draw the
// delays well, badly or not at all.
func TestSpreadAgreesWithDefinition(t *testing.T) {
	// The limit solves 2·exp(-2x²) = 10⁻⁶. The checker rounds it up to three decimals.
	limit := math.Ceil(1000*math.Sqrt(math.Log(2/1e-6)/2)) / 1000
	seen := map[string]int{}
	checkertest.Random(t, 1500, func(t *testing.T, r *rand.Rand) {
		o := Options{Base: 100 * time.Millisecond, Jitter: 100 * time.Millisecond, Kind: jitters[r.IntN(len(jitters))]}
		how, n, burst := r.IntN(4), 1+r.IntN(80), r.IntN(2) == 0
		var ops []histories.Op
		var waits, times []float64
		w := o.window(0, 0)
		for i := range n {
			at, x := time.Duration(i)*time.Second, r.Float64()
			if burst {
				at = time.Duration(i) * 100 * time.Microsecond
			}
			switch how {
			case 1: // no jitter
				x = 0.25
			case 2: // two values
				x = float64(r.IntN(2))
			case 3: // too short
				x *= x * x
			}
			wait := w.low + time.Duration(x*float64(w.high-w.low))
			waits, times = append(waits, float64(wait)), append(times, float64(at+wait))
			for _, f := range []string{"attempt", "attempt-end"} {
				ops = append(ops, histories.Op{Process: histories.Named("c1"), Type: histories.Info, F: f, Time: histories.Time(at), Value: checkertest.Raw(`{"call":"q%d","result":"busy","wait":%d}`, i, wait)})
			}
		}
		want := map[string]bool{}
		random := w.high > w.low
		equal := 0
		for i := range waits {
			if slices.Contains(waits[:i], waits[i]) {
				equal++
			}
		}
		want["no-jitter"] = random && equal >= 3 && 100*equal > n
		for _, x := range waits {
			below, upTo := 0., 0.
			for _, y := range waits {
				if y < x {
					below++
				}
				if y <= x {
					upTo++
				}
			}
			share := (x - float64(w.low)) / float64(w.high-w.low)
			distance := max(math.Abs(upTo/float64(n)-share), math.Abs(below/float64(n)-share))
			if random && !want["no-jitter"] && distance*math.Sqrt(float64(n)) > limit {
				want["uneven-jitter"] = true
			}
		}
		if mean := sum(times) / float64(n); burst && n >= 30 && o.Kind != "decorrelated" {
			squares := 0.
			for _, x := range times {
				squares += (x - mean) * (x - mean)
			}
			wide := float64(w.high - w.low)
			if o.Kind == "none" {
				wide = float64(o.Base)
			}
			want["thundering-herd"] = math.Sqrt(squares/float64(n-1)) < wide/math.Sqrt(12)/2
		}
		maps.DeleteFunc(want, func(_ string, is bool) bool { return !is })
		h := checkertest.History(t, ops)
		res := Check(o).Check(t.Context(), h)
		for _, a := range res.Anomalies {
			checkertest.CheckAnomaly(t, res, a, h)
		}
		if got := checkertest.Kinds(res); !slices.Equal(got, slices.Sorted(maps.Keys(want))) {
			t.Errorf("%+v, %d delays of sort %d: found %v, want %v%s", o, n, how, got, want, checkertest.Show(h))
		}
		for kind := range want {
			seen[fmt.Sprint(kind, how)]++
		}
		if how == 0 && len(want) > 0 && o.Kind != "none" {
			t.Errorf("random delays are reported as %v", want)
		}
	})
	if checkertest.Many() && len(seen) < 7 {
		t.Errorf("%v", seen)
	}
}

func sum(xs []float64) (s float64) {
	for _, x := range xs {
		s += x
	}
	return s
}

// Delays double without overflow, however many there are.
func TestBackoff(t *testing.T) {
	o := Options{Base: time.Second, Cap: 4 * time.Second}
	for n, want := range map[int]time.Duration{0: time.Second, 1: 2 * time.Second, 2: 4 * time.Second, 3: 4 * time.Second, 64: 4 * time.Second, 1000: 4 * time.Second} {
		if got := o.backoff(n); got != want {
			t.Errorf("before retry %d: %v, want %v", n, got, want)
		}
	}
	o.Cap = 0
	if got := o.backoff(80); got < 365*24*time.Hour {
		t.Errorf("without a cap, retry 80 comes after %v", got)
	}
}

// A caller that was paused is late without fault.
func TestPausedCaller(t *testing.T) {
	const text = `{"process":"c1","type":"info","f":"attempt","value":{"call":"a"},"time":0}
{"process":"c1","type":"info","f":"attempt-end","value":{"call":"a","result":"busy","wait":100},"time":10}
{"process":"nemesis/pause","type":"invoke","f":"inject","value":{"id":"pause-1","kind":"pause","targets":["c1"]},"time":20}
{"process":"nemesis/pause","type":"ok","f":"inject","value":{"verified":true},"time":21}
{"process":"nemesis/pause","type":"invoke","f":"cure","value":{"id":"pause-1","kind":"pause"},"time":5000}
{"process":"nemesis/pause","type":"ok","f":"cure","value":{"verified":true},"time":5001}
{"process":"c1","type":"info","f":"attempt","value":{"call":"a"},"time":5002}
{"process":"c1","type":"info","f":"attempt-end","value":{"call":"a","result":"ok"},"time":5003}`
	h := checkertest.ReadJSON(t, text)
	if r := Check(Options{Base: 100}).Check(t.Context(), h); r.Verdict != checker.Valid {
		t.Errorf("%v %v", r.Verdict, r.Anomalies)
	}
}
