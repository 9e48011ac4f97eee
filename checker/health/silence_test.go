package health

import (
	"cmp"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
)

// A node that drops single requests is reported, unless something else explains it.
func TestSingleRequestsWithoutAnswer(t *testing.T) {
	for _, c := range []struct {
		name    string
		dropped []int         // numbers of the requests that n1 does not answer
		latency time.Duration // of all others
		patient time.Duration // time after which clients give up
		lossy   bool
		loss    bool   // a fault makes a few messages get lost
		crash   bool   // n2 crashes during the first dropped request
		restart int    // n2 restarts a second before the request with this number; 0: never
		givesUp string // the error with which n1 gives up each dropped request
		want    int
	}{
		{name: "two dropped requests", dropped: []int{10, 30}, want: 1},
		{name: "one dropped request", dropped: []int{10}},
		{name: "links lose messages", dropped: []int{10, 30}, lossy: true},
		{name: "a fault loses messages", dropped: []int{10, 30}, loss: true},
		{name: "the cluster is slow", dropped: []int{10, 30}, latency: 700 * time.Millisecond},
		{name: "clients give up early", dropped: []int{10, 30}, patient: 300 * time.Millisecond},
		{name: "a node crashed meanwhile", dropped: []int{10, 30}, crash: true},
		{name: "the first requests after a peer's restart", dropped: []int{10, 11}, restart: 10},
		{name: "silence long after a peer's restart", dropped: []int{10, 11, 12}, restart: 10, want: 1},
		{name: "a success follows the restart", dropped: []int{10, 11}, restart: 9, want: 1},
		{name: "a caller gives up after timeouts", dropped: []int{10, 30}, givesUp: "timeout"},
		{name: "a caller keeps an error to itself", dropped: []int{10, 30}, givesUp: "busy", want: 1},
	} {
		var ops []histories.Op
		add := func(at histories.Time, p histories.Process, typ histories.Type, err string) {
			ops = append(ops, histories.Op{Time: at, Process: p, Type: typ, F: "read", Node: "n1", Error: err})
		}
		if c.loss {
			for _, typ := range []histories.Type{histories.Invoke, histories.OK} {
				ops = append(ops, histories.Op{Process: histories.Named("nemesis/loss"), Type: typ, F: histories.Inject, Value: checkertest.Raw(`{"id":"1","kind":"loss","params":{"probability":0.01},"verified":true}`)})
			}
		}
		now, dropped := histories.Time(0), map[int]bool{}
		for _, i := range c.dropped {
			dropped[i] = true
		}
		for i := range 40 {
			if c.restart > 0 && i == c.restart {
				for _, f := range []string{histories.CrashRecord, histories.RestartRecord} {
					ops = append(ops, histories.Op{Time: now.Add(time.Second), Process: histories.Named("n2"), Type: histories.Info, F: f})
				}
			}
			now = now.Add(2 * time.Second)
			if add(now, histories.Process(i), histories.Invoke, ""); !dropped[i] {
				add(now.Add(c.latency), histories.Process(i), histories.OK, "")
				continue
			}
			if c.crash && i == c.dropped[0] {
				ops = append(ops, histories.Op{Time: now, Process: histories.Named("n2"), Type: histories.Info, F: histories.CrashRecord})
			}
			if c.givesUp != "" {
				ops = append(ops, histories.Op{Time: now, Process: histories.Named("n1"), Type: histories.Info, F: "give-up", Value: checkertest.Raw(`{"error":%q}`, c.givesUp)})
			}
			wait := time.Second
			if c.patient > 0 {
				wait = c.patient
			}
			add(now.Add(wait), histories.Process(i), histories.Info, "timeout")
		}
		o := AvailabilityOptions{
			Nodes: map[string]string{"n1": "", "n2": ""}, Lossy: c.lossy,
			Services: []Service{{Doc: "reads", Needs: map[string]string{"": "one"}}},
		}
		if r := Availability(o).Check(t.Context(), checkertest.History(t, ops)); len(r.Anomalies) != c.want {
			t.Errorf("%s: got %v, want %d anomalies", c.name, r.Anomalies, c.want)
		}
	}
}

// Each excuse covers the unanswered requests that it explains, and no others.
func TestExcusesForSilenceAreBounded(t *testing.T) {
	ms := func(n int) histories.Time { return histories.Time(time.Duration(n) * time.Millisecond) }
	record := func(at int, node, f, value string, args ...any) histories.Op {
		return histories.Op{Time: ms(at), Process: histories.Named(node), Type: histories.Info, F: f, Value: checkertest.Raw(value, args...)}
	}
	restart := func(node string) []histories.Op {
		return []histories.Op{record(7000, node, histories.CrashRecord, "{}"), record(7000, node, histories.RestartRecord, "{}")}
	}
	givenUp := func(attempts ...int) (ops []histories.Op) {
		for _, at := range attempts {
			ops = append(ops, record(at, "n1", "attempt", `{"call":%d}`, at), record(30_500, "n1", "give-up", `{"call":%d,"error":"timeout"}`, at))
		}
		return ops
	}
	// elections returns a restart, and then one election a second until 30 s, each with this many votes.
	elections := func(from, votes int) []histories.Op {
		ops := []histories.Op{record(from, "n2", histories.CrashRecord, "{}"), record(from, "n2", histories.RestartRecord, "{}")}
		for at := from + 1000; at <= 30_000; at += 1000 {
			for n := range votes {
				ops = append(ops, record(at, fmt.Sprint("n", n+1), "vote", `{"term":%d,"for":"n1"}`, at))
			}
		}
		return ops
	}
	together, apart := []int{30_000, 30_010, 30_020}, []int{30_000, 30_600, 31_200}
	for _, c := range []struct {
		name    string
		dropped []int // times of the requests that n1 does not answer, in ms
		records []histories.Op
		want    int
	}{
		{"requests before the reset of a connection", together, restart("n2"), 0},
		{"requests after the reset", apart, restart("n2"), 1},
		{"resets of two connections", apart, slices.Concat(restart("n2"), restart("n3")), 0},
		{"each call is given up", together, givenUp(30_001, 30_011, 30_021), 0},
		{"one call is given up", together, givenUp(30_021), 1},
		{"earlier calls are given up", together, givenUp(29_001, 29_011, 29_021), 1},
		{"five elections are lost", apart, elections(25_000, 1), 0},
		{"the candidate had a majority", apart, elections(25_000, 2), 1},
		{"more elections are lost than chance explains", apart, elections(5000, 1), 1},
	} {
		var ops []histories.Op
		request := func(at, took int, outcome histories.Type) {
			op := histories.Op{Time: ms(at), Process: histories.Process(at), Type: histories.Invoke, F: "read", Node: "n1"}
			end := op
			end.Time, end.Type = ms(at+took), outcome
			ops = append(ops, op, end)
		}
		for i := range 20 {
			request(40_000+100*i, 1, histories.OK)
		}
		for _, at := range c.dropped {
			request(at, 1000, histories.Info)
		}
		for at := 0; at < 30_000; at += 1000 { // the times of clients date the restarts
			ops = append(ops, histories.Op{Time: ms(at), Process: histories.Process(at), Type: histories.Invoke, F: "read", Node: "n3"})
		}
		ops = append(ops, c.records...)
		slices.SortStableFunc(ops, func(a, b histories.Op) int { return cmp.Compare(a.Time, b.Time) })
		o := AvailabilityOptions{
			Nodes:    map[string]string{"n1": "", "n2": "", "n3": ""},
			Services: []Service{{Doc: "reads", Needs: map[string]string{"": "majority"}, Settles: 2 * time.Second}},
		}
		if r := Availability(o).Check(t.Context(), checkertest.History(t, ops)); len(r.Anomalies) != c.want {
			t.Errorf("%s: got %v, want %d anomalies", c.name, r.Anomalies, c.want)
		}
	}
}
