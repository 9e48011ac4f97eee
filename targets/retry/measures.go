package retry

import (
	"fmt"
	"math"
	"strconv"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/timeline"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/targets"
)

var uses = []targets.Use{
	{When: "a network that loses messages, or a dependency with short outages", Measure: "loss"},
	{When: "many callers of one dependency, if delays have jitter", Measure: "outage"},
	{When: "but retries add load to an overloaded dependency, unless they have a budget", Measure: "budget"},
	{When: "but calls may take effect twice, unless the dependency recognizes them"},
}

// attempts is the number of attempts for each successful call.
var attempts = targets.Column{Name: "attempts per successful call", Of: func(s targets.Sample) float64 {
	all, ok := 0., 0.
	for i := range s.Len() {
		if s.F(i) == "attempt" && s.Counts(i) {
			all++
		}
	}
	for c := range s.Calls("call") {
		if c.Outcome == histories.OK {
			ok++
		}
	}
	return all / ok
}}

// moment is the time in which attempts count as simultaneous.
const moment = 10 * time.Millisecond

// peak is the greatest number of attempts that begin within a moment, once the dependency is
// back.
var peak = targets.Column{Name: "most attempts in 10 ms", Of: func(s targets.Sample) float64 {
	most, count := math.NaN(), map[histories.Time]float64{}
	for _, v := range timeline.Of(s.History).Faults {
		for i := v.Cure; 0 <= i && i < s.Len(); i++ {
			if s.F(i) == "attempt" && s.Counts(i) {
				at := s.Clock(i) / histories.Time(moment)
				if count[at]++; !(count[at] <= most) {
					most = count[at]
				}
			}
		}
	}
	return most
}}

// recovered is the time from the end of the last outage until most of the calls that it delayed
// have succeeded.
var recovered = targets.Column{Name: "delayed calls served after, ms (95 %)", Of: func(s targets.Sample) float64 {
	var back histories.Time
	for _, v := range timeline.Of(s.History).Faults {
		if v.Cure >= 0 {
			back = max(back, s.Clock(v.Cure))
		}
	}
	var after []float64
	for c := range s.Calls("call") {
		if end := s.Clock(c.End); c.Outcome == histories.OK && s.Clock(c.Begin) < back && end >= back {
			after = append(after, targets.Milliseconds((end - back).Duration()))
		}
	}
	return targets.Quantile(after, 0.95)
}}

var measures = []targets.Measure{{
	Name:    "loss",
	Claim:   "Retries hide lost messages from clients.",
	Against: "attempts",
	Runs: targets.Each(func(n int) targets.Setup {
		return targets.Setup{Rate: 100, Clients: 400, For: 12 * time.Second, Flags: map[string]string{"attempts": strconv.Itoa(n)}, Strikes: []targets.Strike{{
			To: 12 * time.Second, Fault: nemesis.Fault{Kind: nemesis.Loss, Targets: []string{"n1", "n2", "n3", "n4", "n5"}, Params: nemesis.Params{Probability: 0.2}},
		}}}
	}, 1, 2, 3, 5),
	Columns: []targets.Column{targets.Answered("call"), attempts, targets.Took("call", 0.99)},
	Shows: func(t targets.Table) targets.Finding {
		ok := t.Of(targets.Answered("call"))
		first, last := ok[0], ok[len(ok)-1]
		return targets.Finding{Holds: last > 90 && last > first+20, Says: fmt.Sprintf("if a fifth of the messages is lost, %v %% of calls succeed with one attempt, and %v %% with up to %s", targets.Figure(first), targets.Figure(last), t.At[len(t.At)-1])}
	},
}, {
	Name:    "outage",
	Claim:   "After an outage, calls return together, unless delays have jitter.",
	Against: "--jitter",
	Runs: targets.Each(func(kind string) targets.Setup {
		return targets.Setup{
			Rate: 500, Clients: 5000, For: 12 * time.Second,
			Flags: map[string]string{"jitter": kind, "base": "1s", "cap": "4s", "attempt-timeout": "3s", "deadline": "10s", "parallel": "0"},
			Strikes: []targets.Strike{
				{From: time.Second, To: 2 * time.Second, Fault: nemesis.Fault{Kind: nemesis.Kill, Targets: []string{"n5"}}}, // a run needs successes during faults
				{From: 4 * time.Second, To: 6 * time.Second, Fault: nemesis.Fault{Kind: nemesis.Kill, Targets: []string{"n1"}}},
			},
		}
	}, "none", "additive", "equal", "full", "decorrelated"),
	Columns: []targets.Column{peak, attempts, recovered, targets.Answered("call")},
	Shows: func(t targets.Table) targets.Finding {
		most := t.Of(peak)
		worst := most[1]
		for _, n := range most[1:] {
			worst = max(worst, n)
		}
		return targets.Finding{Holds: most[0] > 2*worst, Says: fmt.Sprintf("after an outage of 2 s with 1,000 calls, up to %v attempts arrive within 10 ms without jitter, and at most %v with it", targets.Figure(most[0]), targets.Figure(worst))}
	},
}, {
	Name:    "budget",
	Claim:   "A retry budget limits the load that retries add to an overloaded dependency.",
	Against: "--tokens",
	Runs: targets.Each(func(tokens int) targets.Setup {
		return targets.Setup{Rate: 400, Clients: 2000, For: 8 * time.Second, Flags: map[string]string{"tokens": strconv.Itoa(tokens), "parallel": "2"}}
	}, 0, 10),
	Columns: []targets.Column{attempts, targets.PerSecond("call")},
	Shows: func(t targets.Table) targets.Finding {
		all := t.Of(attempts)
		return targets.Finding{Holds: all[1] < 0.8*all[0], Says: fmt.Sprintf("a dependency that can execute half of the calls gets %v attempts for each success, and %v with a budget", targets.Figure(all[0]), targets.Figure(all[1]))}
	},
}, contention, collapse}
