package downtime

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/outage"
	"github.com/torture-harness/torture/nemesis"
)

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
