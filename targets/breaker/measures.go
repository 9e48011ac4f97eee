package breaker

import (
	"fmt"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/targets"
)

var uses = []targets.Use{
	{When: "a dependency with long outages, which callers need not wait for", Measure: "outage"},
	{When: "but calls are rejected for a while after the dependency has recovered", Measure: "cooldown"},
}

// wasted is the number of calls per second that callers send in vain.
var wasted = targets.Column{Name: "failed calls/s", Of: func(s targets.Sample) (n float64) {
	for i := range s.Len() {
		if s.F(i) != "result" || !s.Counts(i) {
			continue
		}
		if r, err := histories.Decode[record.BreakerResult](s.At(i)); err == nil && !r.OK && !r.Ignored {
			n++
		}
	}
	return n / s.Seconds()
}}

var measures = []targets.Measure{{
	Name:    "outage",
	Claim:   "A circuit breaker saves most of the calls that would fail in an outage.",
	Against: "--breaker",
	Runs: targets.Each(func(on bool) targets.Setup {
		return outage(map[string]string{"breaker": fmt.Sprint(on)})
	}, false, true),
	Columns: []targets.Column{wasted, targets.Answered("call")},
	Shows: func(t targets.Table) targets.Finding {
		sent := t.Of(wasted)
		return targets.Finding{Holds: sent[1] < sent[0]/4, Says: fmt.Sprintf("callers send %v calls per second in vain, and %v with circuit breakers", targets.Figure(sent[0]), targets.Figure(sent[1]))}
	},
}, {
	Name:    "cooldown",
	Claim:   "After an outage, calls are rejected until the cooldown ends.",
	Against: "--cooldown, s",
	Runs: targets.Each(func(seconds int) targets.Setup {
		return outage(map[string]string{"cooldown": fmt.Sprintf("%ds", seconds)})
	}, 1, 2, 5),
	Columns: []targets.Column{wasted, targets.Answered("call")},
	Shows: func(t targets.Table) targets.Finding {
		ok := t.Of(targets.Answered("call"))
		return targets.Finding{Holds: ok[2] < ok[0], Says: fmt.Sprintf("%v %% of calls succeed with a cooldown of %s s, and %v %% with one of %s s", targets.Figure(ok[0]), t.At[0], targets.Figure(ok[2]), t.At[2])}
	},
}}

// outage returns a run in which the dependency is down for ten seconds.
func outage(flags map[string]string) targets.Setup {
	flags["parallel"] = "0"
	return targets.Setup{Rate: 200, Clients: 1000, For: 24 * time.Second, Flags: flags, Strikes: []targets.Strike{
		{From: time.Second, To: 2 * time.Second, Fault: nemesis.Fault{Kind: nemesis.Kill, Targets: []string{"n5"}}}, // a run needs successes during faults
		{From: 8 * time.Second, To: 18 * time.Second, Fault: nemesis.Fault{Kind: nemesis.Kill, Targets: []string{"n1"}}},
	}}
}
