package targets

import (
	"bytes"
	"fmt"
	"slices"
	"time"

	"github.com/torture-harness/torture/checker"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/checker/reason"
	"github.com/torture-harness/torture/internal/histories/catchup"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/internal/targets/rounds"
)

// This file looks for a replica that stands still behind the address of a node, where one final read proves little.

const (
	// Reads are repeated until completeRounds in a row show nothing wrong, or have taken completeMax. Random reads then
	// miss one of five replicas in 0.1% of all runs.
	completeRounds, completeMax = 32, 2 * time.Second
	// reconnectEvery is the number of these rounds that share their connections, each of which may stay at one replica.
	reconnectEvery = 3
)

// connections is the choice between old and new connections for repeated reads.
type connections bool

const (
	renewed connections = true
	kept    connections = false // the model may promise something for each connection
)

// A confirmation counts the rounds of reads that have shown nothing wrong.
type confirmation struct {
	complete  int            // number of the latest such rounds
	completed histories.Time // the end of the first of them
	turn      int            // selects the clients; it stays while their reads lack something
}

// suffices counts one more round, and reports whether there are enough.
func (c *confirmation) suffices(p Params, now histories.Time) bool {
	c.complete++
	if c.complete == 1 {
		c.completed = now
	}
	c.turn++
	return c.complete >= completeRounds || now >= c.completed.Add(min(completeMax, p.CatchUpLimit/10))
}

// round returns a round that repeats the reads.
func (c confirmation) round(p Params, past rounds.Past, reads []gen.Op, overdue bool, links connections) gen.Generator {
	return p.marked(past, overdue, gen.Map(func(read gen.Op) gen.Op {
		if links == renewed && c.complete > 0 && c.complete%reconnectEvery == 0 {
			read = catchup.With(read, catchup.Reconnect, true)
		}
		return catchup.With(read, catchup.Confirms, true)
	}, p.spreadFrom(c.turn, past, reads)))
}

// steadiness is the state of the rounds that repeat the final reads until their results stay the same. It suits the
// workloads in which a read does not tell by itself whether it lacks something.
type steadiness struct {
	confirmation
	reads   []gen.Op
	results map[requestAt]gen.Op // the latest one of each read
	overdue bool                 // the reads before these rounds were overdue
}

// steady returns w with such rounds after its CatchUp. Each node repeats its last read of each object.
func (w Workload) steady(links connections) Workload {
	catchUp, judge, clients := w.CatchUp, w.Checker, w.Clients
	w.CatchUp = func(p Params) gen.Generator {
		first := catchUp(p)
		if first == nil {
			return nil
		}
		return rounds.Plan[steadiness]{First: first, SameDraws: true, Next: func(s steadiness, past rounds.Past) (gen.Generator, steadiness) {
			round := s.next(p, past, links)
			return round, s
		}}.Generator()
	}
	w.Checker = func(p Params) checker.Checker { return amend(judge(p), withholdIfUnsteady) }
	w.Clients = func(p Params) checker.Checker { return amend(clients(p), withholdIfUnsteady) }
	return w
}

// steadinessAfter returns the state after the earlier final operations.
func steadinessAfter(finals []testCall) steadiness {
	s, last := steadiness{results: map[requestAt]gen.Op{}}, map[requestAt]bool{}
	marked := false
	for _, c := range slices.Backward(finals) {
		if mark := c.asked.Ext[catchup.Overdue]; mark != nil && !marked {
			s.overdue, marked = string(mark) == "true", true
		}
		object := requestAt{f: c.asked.F, key: fmt.Sprint(kinds.Keys(c.asked.F, c.asked.Key, c.asked.Value, false)), node: c.done.Node}
		if last[object] || !gen.ReadOnly(c.asked) || c.done.Type != histories.OK && !refused(c.done) {
			continue
		}
		last[object] = true
		if read, some := repeatOf(c); some {
			s.reads, s.results[requestOf(read, read.Node)] = append(s.reads, read), c.done
		}
	}
	slices.Reverse(s.reads)
	return s
}

// repeatOf returns the read that repeats c. A poll or a watch may return only some of the messages, so it asks for the
// last one alone. some is false if c has returned nothing.
func repeatOf(c testCall) (read gen.Op, some bool) {
	read, some = gen.Op{F: c.asked.F, Key: c.asked.Key, Value: c.asked.Value, Node: c.done.Node}, c.done.Type == histories.OK
	switch {
	case some && read.F == "poll":
		step := logSteps(c.done.Value)[0]
		offset, polled := step.lastOffset()
		read.Value, some = pollOp(step.key, offset).Value, polled
	case some && read.F == "watch":
		r, _ := histories.Decode[watchRequest](c.asked)
		reach := r.After
		jsontext.Elements(c.done.Value, func(event []byte) {
			if revision, changes := jsontext.Integer(jsontext.Field(event, "revision")); changes {
				r.After, reach = reach, revision
			}
		})
		read.Value, some = histories.Encode(r), reach > r.After
	}
	return read, some
}

// gistOf returns the part of a read's result that is the same at all replicas that have caught up.
func gistOf(done gen.Op) string {
	switch done.F {
	case "poll":
		_, some := logSteps(done.Value)[0].lastOffset()
		return fmt.Sprint(some)
	case "watch":
		return fmt.Sprint(bytes.Contains(done.Value, []byte(`"revision"`)))
	}
	distinct := map[string]bool{}
	if done.F != "txn" && jsontext.Elements(done.Value, func(element []byte) { distinct[string(element)] = true }) {
		return fmt.Sprint(len(distinct))
	}
	return jsontext.Text(done.Value)
}

// next returns the next round, or nil in the end. Near the time limit, a result that changes and does not grow ends the rounds.
func (s *steadiness) next(p Params, past rounds.Past, links connections) gen.Generator {
	latest := callsIn(past.Latest)
	if past.Rounds == 0 {
		*s, latest = steadinessAfter(latest), nil
		if p.has(variant.Compactions) { // the checker's rules for the oldest retained change need the last watches as they are
			s.reads = slices.DeleteFunc(s.reads, func(read gen.Op) bool { return read.F == "watch" })
		}
	}
	var unanswered []gen.Op
	changed, fellBack := false, false
	s.results = copyOf(s.results)
	for _, c := range latest {
		at := requestOf(c.asked, c.done.Node)
		switch before := s.results[at]; {
		case refused(c.done), c.done.Error == string(compacted):
			s.reads = slices.DeleteFunc(slices.Clone(s.reads), func(read gen.Op) bool { return requestOf(read, read.Node) == at })
		case c.done.Type != histories.OK:
			unanswered = append(unanswered, gen.Op{F: c.asked.F, Key: c.asked.Key, Value: c.asked.Value, Node: c.done.Node})
		case gistOf(before) != gistOf(c.done):
			changed, fellBack = true, fellBack || len(c.done.Value) <= len(before.Value)
			s.results[at], s.complete = c.done, 0
		}
	}
	reads, pause := s.reads, catchUpPause
	switch {
	case unanswered != nil:
		reads = unanswered
	case len(reads) == 0, fellBack && p.nearLimit(past) && past.Rounds > 1:
		return nil
	case changed && !p.nearLimit(past):
		pause = p.pause(past)
	case s.suffices(p, past.Now):
		return nil
	default:
		pause = 0
	}
	return gen.Seq(gen.Sleep(pause), s.round(p, past, reads, s.overdue, links))
}

// withholdIfUnsteady makes r unknown if the last repeat of a read differs from the one before.
func withholdIfUnsteady(r *checker.Result, h histories.History) {
	answers := map[requestAt][]testCall{}
	repeats := slices.DeleteFunc(callsIn(finalsOf(h)), func(c testCall) bool { return c.asked.Ext[catchup.Confirms] == nil || c.done.Type != histories.OK })
	for _, c := range slices.Backward(repeats) {
		at := requestOf(c.asked, c.done.Node)
		answers[at] = append(answers[at], c)
		last := answers[at][0]
		if r.Verdict != checker.Unknown && len(answers[at]) == 2 && gistOf(c.done) != gistOf(last.done) {
			withhold(r, reason.Reason{Code: reason.Standstill, Why: fmt.Sprintf("the final reads at %s keep changing between old and new data, as in op %d and op %d. "+
				"A replica behind that address may stand still. If it only lags, raise --recovery", c.done.Node, c.done.Index, last.done.Index)})
			return
		}
	}
}
