package health

import (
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
