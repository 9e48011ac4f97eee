package recovery

import (
	"cmp"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/testaid/short"
)

var seeds = flag.Uint64("seeds", 5, "number of runs of each course")

// A request is a write of one of five keys at one of five nodes.
type request struct {
	node, key string
	*rand.Rand
}

// A service returns the error of a request, or "" for a success. An error that begins with "?" has an unknown outcome.
type service func(request) string

// failing returns a service at which a share of the writes fail: at one node, or with "" at all.
func failing(at string, share float64, err string) service {
	return func(r request) string {
		if cmp.Or(at, r.node) == r.node && r.Float64() < share {
			return err
		}
		return ""
	}
}

var healthy = failing("", 0, "")

// ledBy returns a service whose leader is s, and whose other nodes answer with an error.
func ledBy(leader, err string, s service) service {
	return func(r request) string {
		if r.node != leader {
			return err
		}
		return s(r)
	}
}

// rarely returns s, except that a node fails one request in fifty with an error.
func (s service) rarely(node, err string) service {
	return func(r request) string { return cmp.Or(failing(node, 0.02, err)(r), s(r)) }
}

// sharded returns a service in which the nth key has the nth of the owners, and the other nodes answer with an error.
func sharded(err string, owners ...string) service {
	return func(r request) string { return ledBy(owners[r.key[1]-'0'], err, healthy)(r) }
}

// A course has the service before, during and after a fault.
type course struct {
	calm                  int // number of writes before the fault
	before, during, after service
}

// verdict returns the result of a run whose probe ends when its Account says so. The system serves as before
// between the heal and the probe, unless the probe is the aftermath.
func (c course) verdict(t *testing.T, o Options, seed uint64, prelude ...histories.Op) checker.Result {
	o.Patience, o.ReadOnly = 8*time.Second, gen.ReadOnly
	o.Declares = func(_, err string) bool { return err == "held" }
	a, r := NewAccount(o), rand.New(rand.NewPCG(seed, 0))
	var b histories.Builder
	var now histories.Time
	n := 0
	add := func(op histories.Op) {
		now = now.Add(5 * time.Millisecond)
		op.Index, op.Time, n = n, now, n+1
		if a.Add(op); b.Add(op) != nil {
			t.Fatalf("op %v", op)
		}
	}
	answer := func(op histories.Op, s service) histories.Op {
		q := request{fmt.Sprint("n", 1+r.IntN(5)), fmt.Sprint("k", r.IntN(5)), r}
		op.Type, op.Node, op.Key, op.Error = histories.OK, q.node, histories.Encode(q.key), s(q)
		if strings.HasPrefix(op.Error, "?") {
			op.Type = histories.Info
		} else if op.Error != "" {
			op.Type = histories.Fail
		}
		return op
	}
	process := histories.Process(0)
	perform := func(count int, op histories.Op, s service) {
		for range count {
			if !op.Process.Nemesis() {
				op.Process, process = process, process+1
			}
			done := answer(op, s)
			add(histories.Op{Process: op.Process, Type: histories.Invoke, F: op.F, Node: done.Node, Key: done.Key, Final: op.Final})
			add(done)
		}
	}
	write := histories.Op{F: "write"}
	for _, op := range prelude {
		add(op)
	}
	perform(c.calm, write, c.before)
	perform(1, histories.Op{Process: histories.Named("nemesis/kill"), F: histories.Inject}, healthy)
	perform(100, write, c.during)
	add(histories.Op{Process: histories.World, Type: histories.Info, F: histories.HealRecord})
	goesOn := func(p *Probe) bool { return p == nil || !p.Decided() && now < p.Until() }
	for o.UnderLoad > 0 && goesOn(a.Aftermath) {
		perform(1, write, c.after)
	}
	if o.UnderLoad == 0 {
		perform(100, write, c.before)
	}
	perform(1, histories.Op{F: "read", Final: true}, healthy)
	for goesOn(a.Canaries) {
		done := answer(write, c.after)
		now = now.Add(5 * time.Millisecond)
		add(histories.Op{
			Process: histories.World, Type: histories.Info, F: CanaryRecord, Node: done.Node, Key: done.Key, Error: done.Error,
			Value: histories.Encode(Request{F: done.F, Began: now, Outcome: done.Type.String()}),
		})
	}
	return Checker(o).Check(t.Context(), b.History())
}

// TestVerdicts judges each course with canaries, and as the aftermath of an application.
func TestVerdicts(t *testing.T) {
	short.Skip(t, "long courses of many services")
	flaky, taken, contended := failing("", 0.3, "busy"), failing("", 0.3, "HTTP 409"), failing("", 0.7, "deadlock")
	starved := func(leader string) service {
		return func(r request) string {
			if r.node == leader || r.IntN(10) == 0 {
				return ""
			}
			return "?timed out"
		}
	}
	for name, c := range map[string]struct {
		course
		undeclared bool
		want       checker.Verdict
	}{
		"as flaky as before":        {course{200, flaky, flaky, flaky}, false, checker.Valid},
		"a few failures":            {course{200, healthy, healthy, failing("", 0.04, "busy")}, false, checker.Valid},
		"a quarter fails":           {course{200, healthy, healthy, failing("", 0.25, "busy")}, false, checker.Invalid},
		"none served after ten":     {course{10, flaky, flaky, failing("", 1, "busy")}, false, checker.Invalid},
		"far flakier":               {course{200, flaky, flaky, failing("", 0.8, "busy")}, false, checker.Invalid},
		"half fail at one node":     {course{200, healthy, healthy, failing("n2", 0.5, "busy")}, false, checker.Invalid},
		"the client program hangs":  {course{200, healthy, healthy, failing("", 0.5, histories.ClientSilent)}, false, checker.Unknown},
		"as contended as before":    {course{200, contended, contended, contended}, false, checker.Valid},
		"new conflicts":             {course{200, healthy, healthy, contended}, false, checker.Invalid},
		"a declared refusal rises":  {course{200, failing("", 0.3, "held"), healthy, failing("", 0.9, "held")}, false, checker.Valid},
		"only a declared refusal":   {course{200, failing("", 0.3, "held"), healthy, failing("", 1, "held")}, false, checker.Unknown},
		"a usual refusal prevails":  {course{200, taken, taken, failing("", 1, "HTTP 409")}, true, checker.Valid},
		"another refusal follows":   {course{200, taken, taken, failing("", 0.5, "HTTP 503")}, true, checker.Unknown},
		"timeouts follow a refusal": {course{200, taken, taken, failing("", 0.5, "?timeout")}, true, checker.Invalid},
		"a rare error prevails":     {course{200, failing("", 0.01, "unavailable"), healthy, failing("", 0.5, "unavailable")}, true, checker.Unknown},
		"a new refusal":             {course{200, healthy, healthy, failing("", 1, "sold out")}, true, checker.Unknown},

		"followers were starved":        {course{35, starved("n1"), flaky, starved("n1")}, false, checker.Valid},
		"a starved node leads":          {course{200, starved("n1"), flaky, starved("n3")}, false, checker.Valid},
		"the leader starves too":        {course{400, starved("n1"), flaky, starved("")}, false, checker.Invalid},
		"a replica takes over":          {course{200, ledBy("n1", "read-only", healthy), flaky, ledBy("n2", "read-only", healthy)}, false, checker.Valid},
		"a new leader is as contended":  {course{400, ledBy("n1", notLeader, contended), flaky, ledBy("n2", notLeader, contended)}, false, checker.Valid},
		"a new leader fails":            {course{400, ledBy("n1", notLeader, healthy), flaky, ledBy("n2", notLeader, contended)}, false, checker.Invalid},
		"the leader of replicas fails":  {course{400, ledBy("n1", "read-only", healthy), flaky, ledBy("n1", "read-only", contended)}, false, checker.Invalid},
		"a follower failed once":        {course{400, ledBy("n1", notLeader, healthy).rarely("n2", "?timeout"), flaky, ledBy("n1", notLeader, contended)}, false, checker.Invalid},
		"that follower leads and fails": {course{2000, ledBy("n1", notLeader, healthy).rarely("n2", "?timeout"), flaky, ledBy("n2", notLeader, contended)}, false, checker.Invalid},
		"one node joins, and four fail": {course{200, failing("n5", 1, "loading"), flaky, ledBy("n5", "read-only", healthy)}, false, checker.Invalid},
		"a leader only refuses":         {course{400, ledBy("n1", notLeader, healthy), flaky, ledBy("n1", notLeader, failing("", 1, "held"))}, false, checker.Unknown},
		"one node takes all the shards": {course{200, sharded("moved", "n1", "n2", "n3", "n4", "n5"), flaky, sharded("moved", "n1", "n1", "n1", "n1", "n1")}, false, checker.Valid},
		"no node takes a shard":         {course{1000, sharded(notLeader, "n1", "n2", "n3", "n4", "n5"), flaky, sharded(notLeader, "n1", "n2", "", "n4", "n5")}, false, checker.Invalid},
	} {
		for _, underLoad := range []time.Duration{0, 10 * time.Second} {
			wrong := uint64(0)
			var example checker.Result
			runs := *seeds
			for seed := range runs {
				if r := c.verdict(t, Options{Undeclared: c.undeclared, UnderLoad: underLoad}, seed); r.Verdict != c.want {
					wrong++
					if example = r; r.Verdict == checker.Invalid {
						t.Errorf("%s, seed %d: a false alarm: %v", name, seed, r.Anomalies)
					}
				}
			}
			if wrong > 0 {
				t.Errorf("%s, under load for %v: %d of %d runs are not %v: %v %s", name, underLoad, wrong, runs, c.want, example.Verdict, example.Why)
			}
		}
	}
}

// The calls between faults may prove a loss of service, but they may also have the damage of the first fault.
func TestShortBaseline(t *testing.T) {
	down := failing("n2", 1, "no quorum")
	for seed := range *seeds {
		if r := (course{0, healthy, down, down}).verdict(t, Options{}, seed); r.Verdict != checker.Invalid {
			t.Errorf("seed %d, a node served after the fault, and then stopped: %v %s", seed, r.Verdict, r.Why)
		}
		if r := (course{0, down, down, down}).verdict(t, Options{}, seed); r.Verdict != checker.Vacuous {
			t.Errorf("seed %d, a node never served: %v %v", seed, r.Verdict, r.Anomalies)
		}
	}
}

func TestBaselineFollowsFaultsBeforeTheFirstRequest(t *testing.T) {
	kill := histories.Named("nemesis/kill")
	prelude := []histories.Op{
		{Process: kill, Type: histories.Invoke, F: histories.Inject}, {Process: kill, Type: histories.OK, F: histories.Inject},
		{Process: histories.World, Type: histories.Info, F: histories.HealRecord},
	}
	flaky := failing("", 0.3, "busy")
	for _, c := range []course{{200, flaky, flaky, flaky}, {200, healthy, flaky, flaky}} {
		want, got := c.verdict(t, Options{}, 0), c.verdict(t, Options{}, 0, prelude...)
		if got.Verdict != want.Verdict || len(got.Anomalies) > 0 && !strings.Contains(got.Anomalies[0].Why, "of 200 before the first fault") {
			t.Errorf("the verdict is %v %v, and %v without the first fault", got.Verdict, got.Anomalies, want.Verdict)
		}
	}
}

// steadily returns a service at which each node fails a fixed number of its writes in every few.
func steadily(failed, of int) service {
	counts := map[string]int{}
	return func(r request) string {
		if counts[r.node]++; counts[r.node]%of < failed {
			return "conflict"
		}
		return ""
	}
}

// The baseline is too short for a quick proof, but that must not make the loss pass.
func TestLossUnderContentionIsNotValid(t *testing.T) {
	for seed := range *seeds {
		if r := (course{100, steadily(1, 2), healthy, steadily(3, 4)}).verdict(t, Options{}, seed); r.Verdict == checker.Valid {
			t.Errorf("seed %d: half of the writes failed before the fault, and three quarters after it: %v", seed, r.Checked)
		}
	}
}

// A starved follower may serve two of its first three requests by luck. It is no more like the leader for that.
func TestLuckyNodeIsNotPooledWithTheBest(t *testing.T) {
	var before []call
	for node, r := range []ratio{{0, 8}, {1, 3}, {7, 8}, {7, 8}} {
		for i := range int(r.all) {
			c := call{scope: scope{class: class{f: "write"}, node: fmt.Sprint("n", node)}, outcome: histories.OK}
			if i < int(r.failed) {
				c.outcome = histories.Info
			}
			before = append(before, c)
		}
	}
	failed := func(c call) bool { return c.outcome != histories.OK }
	if got := baselineOf(before, failed).usual(scope{class: class{f: "write"}, node: "n1"}).share(); got < 0.75 {
		t.Errorf("n1 may fail %.2f of its writes, want about as many as the other followers", got)
	}
}

// The key fails for the rest of the load too, so most of its past is the outage itself.
func TestKeyThatBreaksBeforeTheFaultIsStarved(t *testing.T) {
	for seed := range *seeds {
		served := 0
		breaks := func(r request) string {
			if r.key != "k2" {
				return ""
			}
			if served++; served <= 8 {
				return ""
			}
			return "read-only"
		}
		if r := (course{400, breaks, breaks, breaks}).verdict(t, Options{}, seed); r.Verdict != checker.Invalid {
			t.Errorf("seed %d: %v %s", seed, r.Verdict, r.Why)
		}
	}
}

// No request reached the new leader before the fault, so the baseline does not show that it refused them.
func TestFailoverToANodeWithoutAPast(t *testing.T) {
	var before, after []call
	for _, node := range []string{"n1", "n2", "n3"} {
		for i := range 100 {
			c := call{scope: scope{class: class{f: "write"}, node: node}, outcome: histories.OK}
			refused := c
			refused.outcome = histories.Fail
			if i < 20 && node != "n2" {
				before = append(before, map[bool]call{true: c, false: refused}[node == "n1"])
			}
			after = append(after, map[bool]call{true: c, false: refused}[node == "n2"])
		}
	}
	failed := func(c call) bool { return c.outcome != histories.OK }
	former := scope{class: class{f: "write"}, node: "n1"}
	if got := baselineOf(before, failed).expected(former, sampleOf(after, failed)).share(); got < 0.9 {
		t.Errorf("the former leader may refuse %.2f of its writes, want all", got)
	}
}

// Only n1 got a delete before the fault. Afterwards n1 refuses deletes, and n2 serves them. Other classes must tell
// whether that is a failover. Each word of a story has a class, a node, + for success or - for failure, and a count.
// The class r only reads. The class d is the delete, whose calls are added to each story.
func TestFailoverOfARareClass(t *testing.T) {
	sampled := func(story string) (calls []call) {
		for word := range strings.FieldsSeq(story) {
			c, count := call{scope: scope{class: class{f: word[:1], readOnly: word[0] == 'r'}, node: word[1:2]}, outcome: histories.OK}, 0
			if word[2] == '-' {
				c.outcome = histories.Fail
			}
			fmt.Sscan(word[3:], &count)
			calls = append(calls, slices.Repeat([]call{c}, count)...)
		}
		return calls
	}
	for name, c := range map[string]struct {
		before, after string
		excused       float64
	}{
		"the refusals of writes have moved":     {"w1+20 w2-5", "w1-20 w2+20", 1},
		"n2 has always served another write":    {"w1+20 w2-5 x2+90", "w1-20 w2+20 x2+90", 1},
		"only two classes together suffice":     {"w1+20 x1+20 w2-3 x2-3", "w1-20 x1-20 w2+20 x2+20", 1},
		"n2 refused too few writes":             {"w1+20 w2-4", "w1-20 w2+20", 0},
		"n2 still refuses writes":               {"w1+20 w2-5", "w1-20 w2-20", 0},
		"n2 got no further write":               {"w1+20 w2-5", "w1-20", 0},
		"n1 still serves writes":                {"w1+20 w2-5", "w1+20 w2+20", 0},
		"n1 often had conflicts":                {"w1+14 w1-6 w2-20", "w1-20 w2+20", 1},
		"only a third node refuses now":         {"w1+20 w2-5 w3+20", "w1+20 w2+20 w3-20", 0},
		"a third node fails one delete":         {"w1+20 w2-5 w3+20 d3+20", "w1+20 w2+20 w3-20 d3+19 d3-1", 0},
		"a third node has always refused":       {"w1+20 w2-5 w3-20", "w1+20 w2+20 w3-20", 0},
		"only the refusals of reads have moved": {"r1+20 r2-20", "r1-20 r2+20", 0},
	} {
		failed := func(c call) bool { return c.outcome != histories.OK }
		before, now := baselineOf(sampled(c.before+" d1+20"), failed), sampleOf(sampled(c.after+" d1-20 d2+20"), failed)
		if got := before.expected(scope{class: class{f: "d"}, node: "1"}, now).share(); got != c.excused {
			t.Errorf("%s: n1 may refuse %.2f of its deletes, want %v", name, got, c.excused)
		}
	}
}

func TestRoundsCompareAllClassesTogether(t *testing.T) {
	type counts = map[string][2]float64 // failed and all canaries, by class
	healthy, failing := counts{"a": {0, 12}, "b": {0, 12}, "c": {0, 12}}, counts{"a": {9, 12}, "b": {9, 12}, "c": {9, 12}}
	for name, c := range map[string]struct {
		first, second counts
		load          Load // of the second round
		loss          bool
	}{
		"no class proves it alone":  {healthy, failing, Load{}, true},
		"a heavier load":            {healthy, failing, Load{Rate: 1}, false},
		"another mix of classes":    {counts{"a": {18, 20}, "b": {0, 200}}, counts{"a": {180, 200}, "b": {0, 20}}, Load{}, false},
		"a new class that fails":    {counts{"a": {0, 100}}, counts{"a": {0, 10}, "b": {90, 100}}, Load{}, false},
		"a new class that succeeds": {healthy, counts{"a": {9, 12}, "b": {9, 12}, "c": {9, 12}, "d": {0, 100}}, Load{}, true},
	} {
		var rounds Rounds
		compare := func(l Load, n counts) string {
			return rounds.Compare(l, checker.Result{Parts: []checker.Result{{Checker: Declaration().Name, Stats: map[string]any{byClassStat: n}}}})
		}
		if loss := compare(Load{}, c.first) + compare(c.load, c.second); (loss != "") != c.loss {
			t.Errorf("%s: %q", name, loss)
		}
	}
}

func TestDifferenceOfRatios(t *testing.T) {
	for _, c := range []struct {
		a, b ratio
		odds float64
	}{
		{ratio{60, 200}, ratio{3, 10}, 0},
		{ratio{3, 6}, ratio{60, 200}, 0},
		{ratio{2, 3}, ratio{0, 30}, likely},
		{ratio{55, 250}, ratio{0, 30}, likely},
		{ratio{5, 5}, ratio{0, 30}, proven},
		{ratio{50, 500}, ratio{0, 150}, proven},
		{ratio{50, 50}, ratio{}, 0},
	} {
		for _, odds := range []float64{likely, proven} {
			if got := c.a.differs(c.b, odds); got != (c.odds >= odds) || got != c.b.differs(c.a, odds) {
				t.Errorf("%v and %v differ by %v to 1: %v", c.a, c.b, odds, got)
			}
		}
	}
}

func TestBaselineGrowsOnlyWhileFailuresAreSteady(t *testing.T) {
	for _, c := range []struct {
		failures []int // in each hundred calls
		want     int
	}{
		{[]int{15, 22, 19}, 300},
		{[]int{15, 22, 75, 20}, 200},
		{[]int{0, 3, 3}, 100},
	} {
		var calls []call
		for i := range 100 * len(c.failures) {
			calls = append(calls, call{outcome: histories.OK})
			if i%100 < c.failures[i/100] {
				calls[i].outcome = histories.Fail
			}
		}
		if got := steadyStart(calls, func(c call) bool { return c.outcome != histories.OK }); len(got) != c.want {
			t.Errorf("%v: the baseline has %d calls, want %d", c.failures, len(got), c.want)
		}
	}
}

// A tenth of the calls hardly changes the share of all failures.
func TestBaselineEndsWhenOneNodeBreaks(t *testing.T) {
	var calls []call
	for i := range 1000 {
		c := call{scope: scope{class: class{f: "write"}, node: fmt.Sprint("n", i%10)}, outcome: histories.OK}
		if i/10%5 == 0 || i >= 200 && c.node == "n3" {
			c.outcome = histories.Fail
		}
		calls = append(calls, c)
	}
	if got := steadyStart(calls, func(c call) bool { return c.outcome != histories.OK }); len(got) != 200 {
		t.Errorf("the baseline has %d calls, want the 200 before n3 broke", len(got))
	}
}

// In a workload that declares no refusals, only the outcome of a request tells an outage from a right answer.
func TestUndeclaredErrors(t *testing.T) {
	for _, c := range []struct {
		err           string
		before, after float64 // the shares of requests that end with err
		want          checker.Verdict
	}{
		{"503 service unavailable", 0, 1, checker.Unknown},
		{"?503 service unavailable", 0, 1, checker.Invalid},
		{"the store is read-only", 0, 0.7, checker.Unknown},
		{"connection refused", 0.1, 1, checker.Valid},
		{"deadlock", 0, 1, checker.Unknown},
		{"sold out", 0, 1, checker.Unknown},
	} {
		run := course{400, failing("", c.before, c.err), healthy, failing("", c.after, c.err)}
		r := run.verdict(t, Options{Undeclared: true}, 1)
		if r.Verdict != c.want || c.want == checker.Unknown && !strings.Contains(r.Why, "make the client answer info") {
			t.Errorf("%s: %v (%s), want %v", c.err, r.Verdict, r.Why, c.want)
		}
	}
}
