package idempotency

import (
	"fmt"
	"maps"
	"math"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/internal/histories/timeline"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/targets"
)

var uses = []targets.Use{
	{When: "requests that cost money or send messages, and that clients repeat if they get no answer", Measure: "twice"},
	{When: "callers that repeat failed requests, which would pay twice without keys", Measure: "layers"},
	{When: "but each request needs another write, and its reply takes space until the key expires", Measure: "cost"},
	{When: "but a repetition after the retention time is a new request", Measure: "retention"},
	{When: "but retries keep an overloaded service down, unless callers have a budget for them", Measure: "overload"},
}

// size is the space that the store needs for a transfer and its key.
var size = targets.Column{Name: "bytes per transfer", Of: func(s targets.Sample) float64 {
	n, sum := 0., 0.
	for i := range s.Len() {
		if s.F(i) != "effect" || !s.Counts(i) {
			continue
		}
		if e, err := histories.Decode[record.TransferEffect](s.At(i)); err == nil {
			n, sum = n+1, sum+float64(e.Bytes)
		}
	}
	return sum / n
}}

// twice is the percentage of transfers that took effect more than once. Keys that clients used for
// several transfers do not count.
var twice = targets.Column{Name: "paid twice, %", Of: func(s targets.Sample) float64 {
	payloads, reused := map[string]transfer{}, map[string]bool{}
	for c := range s.Spans() {
		if t, err := histories.Decode[transfer](s.At(c.Begin)); s.F(c.Begin) == "transfer" && err == nil {
			first, known := payloads[t.Key]
			payloads[t.Key], reused[t.Key] = t, reused[t.Key] || known && first != t
		}
	}
	times, again := map[string]int{}, 0.
	for i := range s.Len() {
		if s.F(i) != "effect" || !s.Counts(i) {
			continue
		}
		if e, err := histories.Decode[record.TransferEffect](s.At(i)); err == nil && !reused[e.Key] {
			if times[e.Key]++; times[e.Key] == 2 {
				again++
			}
		}
	}
	return 100 * again / float64(len(times))
}}

// keys is the greatest number of keys that the store had at the same time.
var keys = targets.Column{Name: "keys in the store", Of: func(s targets.Sample) float64 {
	now, most := map[string]bool{}, math.NaN()
	for i := range s.Len() {
		if f := s.F(i); f != "effect" && f != "expire" {
			continue
		}
		e, err := histories.Decode[record.TransferEffect](s.At(i))
		if err != nil {
			continue
		}
		if s.F(i) == "expire" {
			delete(now, e.Key)
		} else if now[e.Key] = true; s.Counts(i) && !(float64(len(now)) <= most) {
			most = float64(len(now))
		}
	}
	return most
}}

// silent returns a run in which servers are cut off from their clients again and again. A client
// without an answer repeats its request at another server.
func silent(replies string) targets.Setup {
	return targets.Setup{
		Rate: 100, Clients: 300, For: 40 * time.Second, Reads: new(0.0), Flags: map[string]string{"replies": replies, "retention": "1h"},
		Faults: []nemesis.Kind{nemesis.Client}, Interval: time.Second,
	}
}

// layer is a combination of the means by which callers deal with failures.
type layer struct {
	name  string
	flags map[string]string
}

// through returns a run with the workload service for each layer. The argument more has further
// flags of all runs.
func through(s targets.Setup, more map[string]string, layers ...layer) (all []targets.Setup) {
	for _, l := range layers {
		one := s
		one.At, one.Workload, one.Flags = l.name, "service", maps.Clone(more)
		maps.Copy(one.Flags, l.flags)
		all = append(all, one)
	}
	return all
}

// everyone has the nodes of the default cluster.
var everyone = []string{"n1", "n2", "n3", "n4", "n5", "n6"}

// served returns a column with the percentage of transfers that succeed, of those that began when
// counts returned true. Its arguments are the beginnings of the transfer and of the first fault,
// and the end of that fault.
func served(when string, counts func(at, from, to histories.Time) bool) targets.Column {
	return targets.Column{Name: "answered " + when + ", %", Of: func(s targets.Sample) float64 {
		all, ok := 0., 0.
		faults := timeline.Of(s.History).Faults
		if len(faults) == 0 || faults[0].Possibly.To == histories.Never {
			return math.NaN()
		}
		from, to := s.Clock(faults[0].Inject), s.Clock(faults[0].Possibly.To)
		for c := range s.Calls("transfer") {
			if counts(s.Clock(c.Begin), from, to) {
				if all++; c.Outcome == histories.OK {
					ok++
				}
			}
		}
		return 100 * ok / all
	}}
}

var (
	before = served("before the fault", func(at, from, _ histories.Time) bool { return at < from })
	later  = served("5 s after it", func(at, _, to histories.Time) bool { return at > to.Add(5*time.Second) })
)

// attempts is the number of attempts for each request.
var attempts = targets.Column{Name: "attempts per request", Of: func(s targets.Sample) float64 {
	n, all := 0., 0.
	for i := range s.Len() {
		if s.F(i) == "attempt" && s.Counts(i) {
			n++
		}
	}
	for range s.Calls("") {
		all++
	}
	return n / all
}}

var measures = []targets.Measure{{
	Name:    "cost",
	Claim:   "An idempotency key costs a further write, and space for the reply.",
	Against: "--replies",
	Runs: targets.Each(func(replies string) targets.Setup {
		return targets.Setup{Rate: 50, Flags: map[string]string{"replies": replies}, Reads: new(0.0), For: 20 * time.Second}
	}, "none", "memory", "atomic"),
	Columns: []targets.Column{targets.Took("transfer", 0.5), targets.MessagesPer("transfer"), size},
	Shows: func(t targets.Table) targets.Finding {
		took, bytes := t.Of(targets.Took("transfer", 0.5)), t.Of(size)
		return targets.Finding{
			Holds: took[2] > 1.2*took[0] && bytes[2] > 2*bytes[0],
			Says:  fmt.Sprintf("a transfer takes %v ms and %v bytes without a key, and %v ms and %v bytes with one", targets.Figure(took[0]), targets.Figure(bytes[0]), targets.Figure(took[2]), targets.Figure(bytes[2])),
		}
	},
}, {
	Name:    "twice",
	Claim:   "Replies must be stored together with the transfer: a server that remembers them in memory pays twice.",
	Against: "--replies",
	Runs:    targets.Each(silent, "none", "memory", "atomic"),
	Columns: []targets.Column{twice, targets.Answered("transfer")},
	Shows: func(t targets.Table) targets.Finding {
		again := t.Of(twice)
		return targets.Finding{
			Holds: again[2] == 0 && again[1] > 0,
			Says:  fmt.Sprintf("%v %% of transfers are paid twice without keys, %v %% with keys in the memory of each server, and %v %% with keys in the store", targets.Figure(again[0]), targets.Figure(again[1]), targets.Figure(again[2])),
		}
	},
}, {
	Name:    "retention",
	Claim:   "The number of stored keys grows with the retention time.",
	Against: "--retention, s",
	Runs: targets.Each(func(seconds int) targets.Setup {
		return targets.Setup{Rate: 50, For: 40 * time.Second, Flags: map[string]string{"retention": fmt.Sprintf("%ds", seconds)}, Reads: new(0.0)}
	}, 2, 5, 10, 20),
	Columns: []targets.Column{keys, twice},
	Shows:   targets.Grows(keys, 0.7, 1.1),
}, {
	Name:    "layers",
	Claim:   "Retries alone pay twice, and idempotency keys prevent this.",
	Against: "callers",
	Runs: through(targets.Setup{
		Rate: 50, Clients: 300, For: 40 * time.Second, Reads: new(0.0),
		Strikes: []targets.Strike{{To: 40 * time.Second, Fault: nemesis.Fault{Kind: nemesis.Loss, Targets: everyone, Params: nemesis.Params{Probability: 0.1}}}},
	}, map[string]string{"breaker": "false", "tokens": "0", "retention": "1h"},
		layer{"one attempt, no keys", map[string]string{"attempts": "1", "replies": "none"}},
		layer{"retries, no keys", map[string]string{"replies": "none"}},
		layer{"retries and keys", nil},
	),
	Columns: []targets.Column{targets.Answered("transfer"), attempts, twice},
	Shows: func(t targets.Table) targets.Finding {
		again := t.Of(twice)
		return targets.Finding{
			Holds: again[0] == 0 && again[1] > 0 && again[2] == 0,
			Says:  fmt.Sprintf("if a tenth of the messages is lost, callers that repeat requests pay %v %% of transfers twice, and %v %% with keys", targets.Figure(again[1]), targets.Figure(again[2])),
		}
	},
}, {
	Name:    "overload",
	Claim:   "Retries without a budget keep an overloaded service down after the fault is gone.",
	Against: "callers",
	Runs: through(targets.Setup{
		Rate: 100, Clients: 1000, For: 32 * time.Second, Reads: new(0.0),
		Strikes: []targets.Strike{{From: 10 * time.Second, To: 13 * time.Second, Fault: nemesis.Fault{Kind: nemesis.Kill, Targets: []string{"n2"}}}},
	}, map[string]string{"breaker": "false", "tokens": "0", "work": "100ms", "slowdown": "12ms", "attempt-timeout": "300ms"},
		layer{"one attempt", map[string]string{"attempts": "1"}},
		layer{"retries", nil},
		layer{"retries with a budget", map[string]string{"tokens": "10"}},
		layer{"retries and breakers", map[string]string{"breaker": "true"}},
	),
	Columns: []targets.Column{before, later, attempts},
	Shows: func(t targets.Table) targets.Finding {
		ok := t.Of(later)
		return targets.Finding{
			Holds: ok[0] > 80 && ok[1] < 50 && ok[2] > 80,
			Says:  fmt.Sprintf("long after a server was down for 3 s, %v %% of transfers succeed with retries, and %v %% if these have a budget", targets.Figure(ok[1]), targets.Figure(ok[2])),
		}
	},
}}
