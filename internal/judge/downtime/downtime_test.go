package downtime

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/data/outage"
	"github.com/torture-harness/torture/internal/data/rollout"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/nemesis"
)

const (
	ms, second = time.Millisecond, time.Second
	timeout    = second
)

var options = Options{Declares: OfFile("held").Declares, Redirects: []string{"unavailable"}}

// A call is a request as a store sees it.
type call struct {
	*rand.Rand
	at      time.Duration
	node, f string
	key     int
}

func (c call) in(from, to time.Duration) bool { return from <= c.at && c.at < to }

// A store returns the latency of a call beyond the usual one, and its error.
type store func(call) (time.Duration, string)

// A scene describes a run.
type scene struct {
	nodes  []string
	rate   float64
	load   time.Duration
	store  store
	faults []fault
}

type fault struct {
	from, to time.Duration
	nemesis.Fault
}

func faultAt(from, to time.Duration, kind nemesis.Kind, targets ...string) fault {
	return fault{from, to, nemesis.Fault{ID: fmt.Sprintf("%s-%.0f", kind, from.Seconds()), Kind: kind, Targets: targets}}
}

var one, three = []string{"n1"}, []string{"n1", "n2", "n3"}

// history returns a run in which up to ten clients send reads and writes at random times to random nodes.
func (s scene) history(t testing.TB, seed uint64) histories.History {
	return s.historyOf(t, seed, []string{"read", "write"}, nil)
}

// historyOf is history for the operations fs. Unless pick is nil, it draws their keys.
func (s scene) historyOf(t testing.TB, seed uint64, fs []string, pick func(*rand.Rand) int) histories.History {
	var ops []histories.Op
	add := func(at time.Duration, op histories.Op) {
		op.Time = histories.Time(at)
		ops = append(ops, op)
	}
	for _, f := range s.faults {
		evidence := histories.Encode(nemesis.Evidence{ID: f.ID, Kind: f.Kind, Checks: []nemesis.Check{{OK: true}}}.Conclude())
		for i, op := range []histories.Op{nemesis.InjectOp(f.Fault), nemesis.CureOp(f.Fault)} {
			at := []time.Duration{f.from, f.to}[i]
			if add(at, op); f.Kind == nemesis.Upgrade && i == 0 {
				add(0, rollout.Version{Name: f.Targets[0], Version: "v1", Next: "v2"}.Op())
				add(at, rollout.Version{Name: f.Targets[0], Version: "v2"}.Op())
			}
			op.Type, op.Value = histories.OK, evidence
			add(at, op)
		}
	}
	random := rand.New(rand.NewPCG(seed, 0))
	var free [10]time.Duration
	process := 0
	for at := ms; at < s.load; at += time.Duration(random.Float64() * 2 / s.rate * float64(second)) {
		client := slices.Index(free[:], slices.Min(free[:]))
		at = max(at, free[client])
		c := call{random, at, s.nodes[random.IntN(len(s.nodes))], fs[random.IntN(len(fs))], 0}
		process++
		op := histories.Op{Process: histories.Process(process), Type: histories.Invoke, F: c.f, Node: c.node}
		if pick != nil {
			c.key = pick(random)
			op.Key = histories.Encode(c.key)
		}
		took, err := s.store(c)
		add(at, op)
		switch took += ms + time.Duration(random.Int64N(int64(ms))); {
		case took > timeout:
			took, op.Type, op.Error = timeout, histories.Info, "timeout"
		case err != "":
			op.Type, op.Error = histories.Fail, err
		default:
			op.Type = histories.OK
		}
		free[client] = at + took
		add(at+took, op)
	}
	return byTime(t, ops)
}

func byTime(t testing.TB, ops []histories.Op) histories.History {
	slices.SortStableFunc(ops, func(a, b histories.Op) int { return cmp.Compare(a.Time, b.Time) })
	for i := range ops {
		ops[i].Index = i
	}
	h, err := histories.Of(ops...)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

// failing returns a store that fails the calls that it selects.
func failing(err string, selects func(call) bool) store {
	return func(c call) (time.Duration, string) {
		if selects(c) {
			return 0, err
		}
		return 0, ""
	}
}

func down(from, to time.Duration) store {
	return failing("refused", func(c call) bool { return c.in(from, to) })
}

func paused(from, to time.Duration) store {
	return func(c call) (time.Duration, string) {
		if c.in(from, to) {
			return to - c.at, ""
		}
		return 0, ""
	}
}

func judge(c checker.Checker, h histories.History) checker.Result {
	return checker.All("test", c).Check(context.Background(), h)
}

func kindsOf(r checker.Result) string {
	var all []string
	for _, a := range r.Anomalies {
		all = append(all, a.Kind)
	}
	return strings.Join(slices.Compact(all), " ")
}

func TestPlantedOutagesAreMeasuredAndLimited(t *testing.T) {
	const from = 3 * second
	for name, planted := range map[string]func(from, to time.Duration) store{"down": down, "paused": paused} {
		for _, length := range []time.Duration{500 * ms, 4 * second, 30 * second} {
			for seed := range short.Rounds(uint64(40)) {
				nodes := [][]string{one, three}[seed%2]
				h := scene{nodes, 100, length + 6*second, planted(from, from+length), nil}.history(t, seed)
				all := Outages(h, options, nil)
				for _, o := range all {
					if o.Open || o.From.Duration() < from || o.Duration > length+50*ms || o.Duration < length-200*ms || o.Failed+o.Delayed == 0 {
						t.Errorf("%s for %v, seed %d: %+v", name, length, seed, o)
					}
				}
				if len(all) != 2 {
					t.Errorf("%s for %v, seed %d: %v", name, length, seed, all)
				}
				for limit, want := range map[time.Duration]string{length - 300*ms: "long-outage", length + 300*ms: ""} {
					if got := kindsOf(judge(Limit(options, limit, outage.Needs{}), h)); got != want {
						t.Errorf("%s for %v, seed %d, limit %v: got %q, want %q", name, length, seed, limit, got, want)
					}
				}
			}
		}
	}
}

// No request of its kind may succeed during an outage, and nine in ten long periods of failures must be found.
func TestOutagesAgreeWithTheDefinition(t *testing.T) {
	for seed := range short.Rounds(uint64(200)) {
		random := rand.New(rand.NewPCG(seed, 1))
		var weather [20]float64 // by second: the share of the requests that fail
		for i := range weather[1:] {
			weather[1+i] = []float64{0, 0, 0.5, 0.9, 1}[random.IntN(5)]
		}
		h := scene{one, 20 + 200*random.Float64(), 19 * second, failing("busy", func(c call) bool { return c.Float64() < weather[c.at/second] }), nil}.history(t, seed)
		var want []Outage // with the middle of each period as its start
		for _, f := range []string{"read", "write"} {
			var failures []histories.Span
			served := false
			flush := func() {
				if n := len(failures); served && n > 0 && (h.Time(failures[n-1].End)-h.Time(failures[0].Begin)).Duration() >= Shortest+10*ms {
					want = append(want, Outage{Requests: f + "s", From: (h.Time(failures[0].Begin) + h.Time(failures[n-1].End)) / 2})
				}
				failures, served = nil, true
			}
			for c := range h.Spans() {
				if h.F(c.Begin) == f && c.Outcome == histories.OK {
					flush()
				} else if h.F(c.Begin) == f {
					failures = append(failures, c)
				}
			}
			flush()
		}
		all := Outages(h, options, nil)
		for _, o := range all {
			for c := range h.Spans() {
				if end := h.Time(c.End); c.Outcome == histories.OK && h.F(c.Begin)+"s" == o.Requests && o.From < end && end < o.To() {
					t.Errorf("seed %d: op %d succeeded during %v", seed, c.End, o)
				}
			}
		}
		missed := slices.DeleteFunc(slices.Clone(want), func(w Outage) bool {
			return slices.ContainsFunc(all, func(o Outage) bool { return o.Requests == w.Requests && o.From <= w.From && w.From <= o.To() })
		})
		if len(want)-len(missed) < len(want)*9/10 || len(want) == 0 { // a failure that overlaps a success belongs to no gap
			t.Errorf("seed %d: got %v, which lacks %v", seed, all, missed)
		}
	}
}

func TestWhatCountsAsAnOutage(t *testing.T) {
	during := func(c call) bool { return c.in(3*second, 6*second) }
	for name, c := range map[string]struct {
		rate  float64
		store store
		want  string
	}{
		"one node refuses":          {100, failing("refused", func(c call) bool { return during(c) && c.node == "n1" }), ""},
		"two refuse, at a low rate": {5, failing("refused", func(c call) bool { return c.node != "n1" }), ""},
		"one node hangs until the end": {100, func(c call) (time.Duration, string) {
			return map[bool]time.Duration{true: time.Hour}[c.node == "n1" && c.at > 8900*ms], ""
		}, ""},
		"all start late": {100, down(0, 3*second), ""},
		"a lock is held": {100, failing("held", during), ""},
		"a lock is held, and followers redirect": {100, func(c call) (time.Duration, string) {
			switch {
			case c.node != "n1":
				return 0, "not-leader"
			case during(c):
				return 0, "held"
			}
			return 0, ""
		}, ""},
		"only refusals are answered": {100, func(c call) (time.Duration, string) {
			if c.f == "write" && during(c) {
				return 0, []string{"held", "no quorum"}[c.IntN(2)]
			}
			return 0, ""
		}, "writes"},
		"followers redirect": {100, failing("not-leader", func(c call) bool { return c.node != "n1" }), ""},
		"no node leads":      {100, failing("not-leader", func(c call) bool { return c.f == "write" && (during(c) || c.node != "n1") }), "writes"},
		"all nodes decline":  {100, failing("unavailable", during), "reads, writes"},
		"only replicas answer": {100, func(c call) (time.Duration, string) {
			switch {
			case c.f == "write" && c.node != "n1":
				return 0, "held"
			case c.f == "write" && during(c):
				return 0, "refused"
			}
			return 0, ""
		}, "writes"},
		"reads fail for ever": {100, failing("gone", func(c call) bool { return c.f == "read" && c.at > 3*second }), "open reads"},
	} {
		for seed := range short.Rounds(uint64(40)) {
			var got []string
			for _, o := range Outages(scene{three, c.rate, 9 * second, c.store, nil}.history(t, seed), options, nil) {
				got = append(got, map[bool]string{true: "open "}[o.Open]+o.Requests)
			}
			if slices.Sort(got); strings.Join(got, ", ") != c.want {
				t.Errorf("%s, seed %d: got %q, want %q", name, seed, got, c.want)
			}
		}
	}
}

func TestFinalReadsAtAReplicaAreNoOutage(t *testing.T) {
	var b histories.Builder
	read := func(at time.Duration, node, err string) {
		op := histories.Op{Time: histories.Time(at), Type: histories.Invoke, F: "read", Node: node, Final: at > 5*second}
		end := op
		if end.Type, end.Error = histories.OK, err; err != "" {
			end.Type = histories.Fail
		}
		if b.Add(op) != nil || b.Add(end) != nil {
			t.Fatal("the history is malformed")
		}
	}
	for at := 10 * ms; at <= 5*second; at += 10 * ms {
		read(at, "n2", "")
	}
	for at := 6 * second; at < 15*second; at += 500 * ms {
		read(at, "n1", "not-leader")
	}
	read(15*second, "n2", "")
	if all := Outages(b.History(), options, nil); len(all) > 0 {
		t.Errorf("got %v", all)
	}
}

func TestOutageNamesItsFaultAndErrors(t *testing.T) {
	store := func(c call) (time.Duration, string) {
		switch {
		case c.f == "read":
		case c.in(3*second, 4*second), c.in(6*second, 7*second):
			return 0, fmt.Sprintf("read tcp 127.0.0.1:%d->127.0.0.1:6379:\nreset", 40000+c.IntN(9999))
		case c.in(38*second, 39*second):
			return 0, "SQLSTATE 57014"
		}
		return 0, ""
	}
	faults := []fault{faultAt(3*second, 5*second, nemesis.Clock, "n1"), faultAt(2900*ms, 5500*ms, nemesis.Kill, "n1"), faultAt(6500*ms, 7*second, nemesis.Pause, "n1")}
	stats := map[string]any{}
	if err := json.Unmarshal(histories.Encode(map[string]any{OutagesStat: Outages(scene{one, 50, 40 * second, store, faults}.history(t, 1), options, nil)}), &stats); err != nil {
		t.Fatal(err)
	}
	const reset = ": read tcp 127.0.0.1:N->127.0.0.1:6379: reset ×"
	all, _ := OutagesIn(stats)
	wants := []string{"under kill-3 of n1" + reset, "after kill-3 of n1" + reset, "without a fault: SQLSTATE 57014 ×"}
	if !slices.EqualFunc(all, wants, func(o Outage, want string) bool { return strings.HasSuffix(o.String(), fmt.Sprint(want, o.Failed)) }) {
		t.Errorf("got %q, want %q", all, wants)
	}
}

func TestSomeFaultsAreNamedLongAfterTheirEnd(t *testing.T) {
	for want, f := range map[string]fault{
		"after upgrade-1 of n1": faultAt(second, 2*second, nemesis.Upgrade, "n1"),
		"after drill-1":         faultAt(second, 2*second, "drill"),
	} {
		h := scene{one, 20, 45 * second, down(40*second, 43*second), []fault{f}}.history(t, 1)
		if all := Outages(h, options, nil); len(all) == 0 || all[0].Cause() != want {
			t.Errorf("got %v, want %q", all, want)
		}
	}
}

func TestFaultOfAnotherToolIsNamed(t *testing.T) {
	for want, stop := range map[string]time.Duration{"under a fault of the nemesis": 5 * second, "after a fault of the nemesis": 2500 * ms} {
		var ops []histories.Op
		for _, op := range (scene{one, 50, 6 * second, down(3*second, 4*second), nil}).history(t, 1).All() {
			ops = append(ops, op)
		}
		for f, at := range map[string]time.Duration{"start-partition": 2 * second, "stop-partition": stop} {
			op := histories.Op{Time: histories.Time(at), Process: histories.Named("nemesis"), Type: histories.Info, F: f}
			ops = append(ops, op, op)
		}
		if all := Outages(byTime(t, ops), options, nil); len(all) == 0 || all[0].Cause() != want {
			t.Errorf("got %v, want %q", all, want)
		}
	}
}

func TestLimitCountsOnlyTheTimeInWhichTheSystemCanServe(t *testing.T) {
	cut := func(drop map[string][]string) fault {
		f := faultAt(3*second, 6*second, nemesis.Partition, "n1")
		f.Params.Drop = drop
		return f
	}
	kill := func(from, to time.Duration, nodes ...string) fault { return faultAt(from, to, nemesis.Kill, nodes...) }
	for name, c := range map[string]struct {
		faults []fault
		want   string
	}{
		"a minority":                  {[]fault{kill(3*second, 6*second, "n1")}, "long-outage"},
		"a majority":                  {[]fault{kill(3*second, 6*second, "n1", "n2")}, ""},
		"a majority, by two faults":   {[]fault{kill(3*second, 6*second, "n1"), faultAt(3500*ms, 7*second, nemesis.Pause, "n2")}, ""},
		"a majority, for too short":   {[]fault{kill(3*second, 4500*ms, "n1", "n2")}, "long-outage"},
		"one node after the other":    {[]fault{kill(3*second, 4500*ms, "n1"), kill(4600*ms, 6*second, "n2")}, "long-outage"},
		"the only database":           {[]fault{kill(3*second, 6*second, "db")}, ""},
		"one of two replicas":         {[]fault{kill(3*second, 6*second, "a1")}, "long-outage"},
		"an isolated node":            {[]fault{cut(map[string][]string{"n1": {"n2", "n3"}})}, "long-outage"},
		"no side has a majority":      {[]fault{cut(map[string][]string{"n1": {"n2", "n3"}, "n2": {"n3"}})}, ""},
		"all clocks":                  {[]fault{faultAt(3*second, 6*second, nemesis.Clock, three...)}, "long-outage"},
		"a fault without any victims": {[]fault{kill(3*second, 6*second)}, "long-outage"},
	} {
		needs := outage.Needs{Groups: [][]string{three, {"db"}, {"a1", "a2"}}}
		r := judge(Limit(options, second, needs), scene{three, 50, 9 * second, down(3*second, 6*second), c.faults}.history(t, 1))
		if kindsOf(r) != c.want || c.want == "" && len(r.Unchecked) == 0 {
			t.Errorf("%s: got %v and %q, want %q", name, r.Anomalies, r.Unchecked, c.want)
		}
	}
}

func TestOutageWithoutAnEndMayExceedTheLimit(t *testing.T) {
	for load, want := range map[time.Duration]checker.Verdict{4 * second: checker.Unknown, 6 * second: checker.Valid} {
		r := judge(Limit(options, 3*second, outage.Needs{}), scene{one, 100, load, down(3*second, 5*second), nil}.history(t, 1))
		if r.Verdict != want || (len(r.Checked) > 0) != (want == checker.Valid) {
			t.Errorf("a load of %v: got %v (%s) with %q checked, want %v", load, r.Verdict, r.Why, r.Checked, want)
		}
	}
}

// A scripted call has the value of its invocation, and the result or the error of its completion.
type scripted struct {
	took                   time.Duration
	node, f, value, result string
	err                    string
	ext                    map[string]json.RawMessage // of the completion
}

// everyTenMs returns a history of 6 s, in which script describes the call that begins at each time.
func everyTenMs(t *testing.T, script func(at time.Duration) scripted) histories.History {
	var ops []histories.Op
	for at := 10 * ms; at < 6*second; at += 10 * ms {
		c := script(at)
		op := histories.Op{Time: histories.Time(at), Process: histories.Process(at / ms), Type: histories.Invoke, F: c.f, Node: cmp.Or(c.node, "n1"), Value: []byte(cmp.Or(c.value, "null"))}
		end := op
		end.Time, end.Type, end.Value, end.Error, end.Ext = op.Time.Add(ms+c.took), histories.OK, []byte(cmp.Or(c.result, "null")), c.err, c.ext
		if c.err != "" {
			end.Type = histories.Fail
		}
		if c.f != "" {
			ops = append(ops, op, end)
		}
	}
	return byTime(t, ops)
}

func TestOnlyEffectsEndAnOutageAndClientsBeginNone(t *testing.T) {
	during := func(at time.Duration) bool { return 2*second <= at && at < 4*second }
	turn := func(at time.Duration) bool { return at/(10*ms)%2 == 0 }
	for name, c := range map[string]struct {
		script func(at time.Duration) scripted
		want   string
	}{
		"dequeues find nothing": {func(at time.Duration) scripted {
			switch {
			case turn(at):
				return scripted{f: "dequeue"}
			case during(at):
				return scripted{f: "enqueue", err: "full"}
			}
			return scripted{f: "enqueue"}
		}, "writes"},
		"dequeues drain a backlog": {func(at time.Duration) scripted {
			switch {
			case turn(at):
				return scripted{f: "dequeue", result: "7"}
			case during(at):
				return scripted{f: "enqueue", err: "full"}
			}
			return scripted{f: "enqueue"}
		}, "writes (partial: enqueue)"},
		"only repeats succeed": {func(at time.Duration) scripted {
			switch {
			case turn(at):
				return scripted{f: "submit", value: "0"}
			case during(at):
				return scripted{f: "submit", value: fmt.Sprint(int(at)), err: "no quorum"}
			}
			return scripted{f: "submit", value: fmt.Sprint(int(at))}
		}, "writes"},
		"the primary's clients hang in writes": {func(at time.Duration) scripted {
			switch {
			case at == 2*second:
				return scripted{f: "write", took: 2 * second}
			case during(at):
				return scripted{node: "n2", f: "read", took: 300 * ms, err: "refused"}
			case turn(at):
				return scripted{f: "write"}
			}
			return scripted{node: []string{"n1", "n2"}[at/(20*ms)%2], f: "read"}
		}, "writes"},
		"a client starts slowly": {func(at time.Duration) scripted {
			switch {
			case at == 2*second:
				return scripted{f: "write", took: 2 * second, ext: map[string]json.RawMessage{outage.StartField: histories.Encode(2 * second)}}
			case during(at):
				return scripted{}
			}
			return scripted{f: "write"}
		}, ""},
	} {
		var got []string
		for _, o := range Outages(everyTenMs(t, c.script), options, nil) {
			if got = append(got, o.Subject()); o.Duration < 1900*ms || o.Duration > 2100*ms {
				t.Errorf("%s: %v", name, o)
			}
		}
		if strings.Join(got, ", ") != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestSlowStartOfAFurtherClientDecidesNothing(t *testing.T) {
	for _, first := range []string{"write", "read"} {
		h := everyTenMs(t, func(at time.Duration) scripted {
			switch {
			case at == 2*second:
				return scripted{f: "write", took: 2 * second, err: "timeout"}
			case at == 2400*ms:
				return scripted{f: first, took: 1500 * ms, ext: map[string]json.RawMessage{outage.StartField: histories.Encode(1500 * ms)}}
			case 2*second < at && at <= 3900*ms:
				return scripted{}
			}
			return scripted{f: "write"}
		})
		for limit, want := range map[time.Duration]checker.Verdict{300 * ms: checker.Invalid, second: checker.Unknown, 2 * second: checker.Valid} {
			if r := judge(Limit(options, limit, outage.Needs{}), h); r.Verdict != want {
				t.Errorf("it begins with a %s, limit %v: got %v, want %v", first, limit, r.Verdict, want)
			}
		}
	}
}

func TestLimitZeroAllowsNoFailure(t *testing.T) {
	briefly := func(c call) bool { return c.in(3*second, 3100*ms) }
	for name, c := range map[string]struct {
		store  store
		faults []fault
		want   string
	}{
		"some errors":        {failing("HTTP 502", briefly), nil, "failed-request"},
		"declared refusals":  {failing("held", briefly), nil, ""},
		"a late start":       {down(0, second), nil, ""},
		"redirections":       {failing("not-leader", briefly), nil, ""},
		"the node is killed": {down(3*second, 4*second), []fault{faultAt(3*second, 4100*ms, nemesis.Kill, "n1")}, ""},
		"errors afterwards":  {down(3*second, 4100*ms), []fault{faultAt(3*second, 4*second, nemesis.Kill, "n1")}, "failed-request"},
		"an outage":          {down(3*second, 4*second), nil, "long-outage"},
		"a pause":            {paused(3*second, 3600*ms), nil, ""},
		"a pause too long":   {paused(3*second, 4500*ms), nil, "failed-request"},
	} {
		r := judge(Limit(options, 0, outage.Needs{Groups: [][]string{one}}), scene{one, 100, 6 * second, c.store, c.faults}.history(t, 1))
		if kindsOf(r) != c.want {
			t.Errorf("%s: got %v, want %q", name, r.Anomalies, c.want)
		}
	}
}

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
