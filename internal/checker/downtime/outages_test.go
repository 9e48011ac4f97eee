package downtime

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/outage"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/nemesis"
)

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
		"hanging writes use up torture's connections": {func(at time.Duration) scripted {
			c := scripted{f: map[bool]string{true: "write", false: "read"}[turn(at)]}
			if during(at) {
				c.err = outage.TooManyWaitingConnections
			}
			return c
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
