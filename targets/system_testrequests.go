package targets

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/catchup"
	"github.com/torture-harness/torture/internal/targets/rounds"
	"github.com/torture-harness/torture/system"
)

// This file sends test requests: final operations that change something, in order to show what a node does with
// them after the last fault. Unlike other final operations they need not succeed, since a standby accepts none.

const (
	// testsPerNode is the usual number of test requests for each node.
	testsPerNode = 3
	// firstTestValue is the least value that a test request writes. It exceeds the values of the load and those of
	// the probes of jobs, and fits into 32 bits.
	firstTestValue = 2_000_000_000
	// A node gets no further test request once failuresMax in a row have failed, and have taken failingMax together.
	failuresMax, failingMax = 2, time.Second
)

// A testRequest goes to one node after the other, until some node performs it.
type testRequest struct {
	// op returns an attempt. n differs between all attempts of a testSender, so that each can write a new value.
	op     func(n int) gen.Op
	node   string // the first choice
	object string // names what it changes; a node that refuses an object gets no further request for it
	// mayFail marks a request whose failure is a possible answer, so it is not repeated after one.
	mayFail bool
	// until, unless it is 0, is the time after which the request is not sent. It implies mayFail.
	until histories.Time

	// newKeys means that op writes to a new key each time. The key of a failure is then tried again, since its shard may be stuck.
	newKeys bool
	vacant  string // such a key, as JSON, or ""
}

// attempt returns the attempt with the number n.
func (r testRequest) attempt(n int) gen.Op {
	op := r.op(n)
	if r.vacant != "" {
		op.Key, op.Value = kinds.WithKey(op.Key, op.Value, r.vacant)
	}
	return catchup.AsTest(op, n)
}

// vacantKey returns the key of a completed write of one key if it was not acknowledged, and otherwise "".
func vacantKey(done gen.Op) string {
	keys := kinds.Keys(done.F, done.Key, done.Value, true)
	if done.Type == histories.OK || len(keys) != 1 {
		return ""
	}
	return keys[0]
}

// A testSender sends test requests in rounds. Its methods leave the original unchanged.
type testSender struct {
	refusals []system.NoEffect // errors that count as performed, such as held for a lock
	// patience is the time for which the attempts go on for an object that no node accepts. If no node accepts any
	// object, it is at most the recovery time, since the recovery check then takes over.
	patience time.Duration
	pending  []testRequest
	sent     []testAttempt // of the latest round
	first    int           // the number of sent[0]

	accepts map[objectAt]bool // by each node's latest answer: it has performed a request, rather than refused it
	streaks map[string]streak // by node
	spared  map[string]bool   // nodes that get no requests, such as those that take only reads
	last    string            // the node that has last performed a request; "": none has
	began   histories.Time    // of the first round since the latest call of with; 0: there was none
}

type testAttempt struct {
	request testRequest
	node    string
}

type objectAt struct{ object, node string }

// A streak has the failures of a node since its last answer.
type streak struct {
	failures     int
	began, ended histories.Time
}

func (s streak) with(failure testCall) streak {
	if s.failures == 0 {
		s.began = failure.asked.Time
	}
	return streak{s.failures + 1, s.began, failure.done.Time}
}

func (s streak) hopeless() bool {
	return s.failures >= failuresMax && s.ended >= s.began.Add(failingMax)
}

// with returns s with more requests.
func (s testSender) with(requests ...testRequest) testSender {
	s.pending, s.began = slices.Concat(s.pending, requests), 0
	return s
}

// next returns the next round, or nil if no request is left. It must be called after each of its rounds.
func (s testSender) next(p Params, past rounds.Past) (gen.Generator, testSender) {
	s, failed := s.after(past.Latest)
	if s.began == 0 {
		s.began = past.Now
	}
	nodes := answeringNodes(p, past.Finals)
	patience := s.patience
	if s.last == "" {
		patience = min(patience, p.Recovery)
	}
	for _, r := range s.pending {
		if past.Now < s.began.Add(patience) && s.route(r, nodes) == "" { // a system may serve reads earlier than writes
			maps.DeleteFunc(s.accepts, func(at objectAt, _ bool) bool { return at.object == r.object })
			clear(s.streaks)
			failed = true
		}
	}
	var ops []gen.Op
	pending, trying, until := s.pending, map[objectAt]bool{}, histories.Time(0)
	s.pending = nil
	for _, r := range pending {
		node := s.route(r, nodes)
		switch at := (objectAt{r.object, node}); {
		case node == "", r.until != 0 && past.Now >= r.until:
		case trying[at]: // each refusal or failure takes time, so a node first has to perform one request
			s.pending = append(s.pending, r)
		default:
			n := s.first + len(s.sent)
			op := r.attempt(n)
			op.Node, trying[at] = node, !s.accepts[at] || s.streaks[node].failures > 0
			ops, s.sent, until = append(ops, op), append(s.sent, testAttempt{r, node}), max(until, r.until)
		}
	}
	if ops == nil {
		return nil, s
	}
	round := p.spread(past, ops)
	if until != 0 {
		round = gen.TimeLimit((until - past.Now).Duration(), round)
	}
	if failed {
		round = gen.Seq(gen.Sleep(catchUpPause), round)
	}
	return round, s
}

// after returns s after the events of its latest round. It reports whether a request must be repeated after a failure.
func (s testSender) after(events []gen.Op) (_ testSender, failed bool) {
	s.accepts, s.streaks, s.spared = copyOf(s.accepts), copyOf(s.streaks), copyOf(s.spared)
	var again []testRequest
	for _, c := range testCalls(events) {
		n, _ := catchup.TestNumber(c.asked)
		if n < s.first || n >= s.first+len(s.sent) { // of another sender
			continue
		}
		r, node := s.sent[n-s.first].request, c.done.Node
		if chosen := s.sent[n-s.first].node; chosen != node { // the run has sent it elsewhere
			s.spared[chosen] = true
		}
		if r.newKeys {
			r.vacant = vacantKey(c.done)
		}
		switch at := (objectAt{r.object, node}); {
		case c.done.Type == histories.OK, c.done.Type == histories.Fail && slices.Contains(s.refusals, system.NoEffect(c.done.Error)):
			s.accepts[at], s.streaks[node], s.last = true, streak{}, node
		case refused(c.done):
			s.accepts[at], s.streaks[node], again = false, streak{}, append(again, r)
		case r.until == 0 && !r.mayFail:
			s.streaks[node], again, failed = s.streaks[node].with(c), append(again, r), true
		}
	}
	s.pending, s.first, s.sent = slices.Concat(again, s.pending), s.first+len(s.sent), nil
	return s, failed
}

// route returns the node for the next attempt of r, or "" if none is left. After the first choice come the nodes
// that have performed a request for its object, and then the node that has last performed any.
func (s testSender) route(r testRequest, nodes []string) string {
	owners := slices.DeleteFunc(slices.Clone(nodes), func(node string) bool { return !s.accepts[objectAt{r.object, node}] })
	for _, node := range slices.Concat([]string{r.node}, owners, []string{s.last}, nodes) {
		accepts, answered := s.accepts[objectAt{r.object, node}]
		if slices.Contains(nodes, node) && (accepts || !answered) && !s.streaks[node].hopeless() && !s.spared[node] {
			return node
		}
	}
	return ""
}

// answeringNodes returns the nodes that have performed a final operation, or have left one to the leader.
func answeringNodes(p Params, finals []gen.Op) []string {
	answered := map[string]bool{}
	for _, ev := range finals {
		answered[ev.Node] = answered[ev.Node] || ev.Type == histories.OK || ev.Error == string(system.NotLeader)
	}
	return slices.DeleteFunc(slices.Clone(p.Nodes), func(node string) bool { return !answered[node] })
}

// atEachNode returns test requests of which each node gets at least perNode, and each object at least one.
// Consecutive requests differ in both. op returns an attempt for the object with the index i.
func atEachNode(nodes []string, perNode, objects int, op func(i, n int) gen.Op) (requests []testRequest) {
	if len(nodes) == 0 || objects == 0 {
		return nil
	}
	for k := range max(perNode*len(nodes), objects) {
		i := k % objects
		requests = append(requests, testRequest{op: func(n int) gen.Op { return op(i, n) }, node: nodes[k%len(nodes)], object: string(keyFromZero(i))})
	}
	return requests
}

// testValue returns the value that the attempt with the number n writes.
func testValue(n int) json.RawMessage { return histories.Encode(firstTestValue + n) }

// isTestValue reports whether a value, as JSON, is one of testValue.
func isTestValue(value string) bool {
	n, _ := strconv.Atoi(value)
	return n >= firstTestValue
}

// A testCall is a completed attempt of a test request.
type testCall struct{ asked, done gen.Op }

// testCalls returns the completed test requests among the events of final operations.
func testCalls(finals []gen.Op) []testCall {
	tests, _ := splitTests(finals)
	return callsIn(tests)
}

// callsIn returns the completed calls among the events, in the order of their ends.
func callsIn(events []gen.Op) (calls []testCall) {
	asked := map[histories.Process]gen.Op{}
	for _, ev := range events {
		if ev.Type == histories.Invoke {
			asked[ev.Process] = ev
		} else {
			calls = append(calls, testCall{asked[ev.Process], ev})
		}
	}
	return calls
}

// splitTests returns the events of test requests, and the other events. Only an invocation certainly has the mark.
func splitTests(finals []gen.Op) (tests, others []gen.Op) {
	testing := map[histories.Process]bool{}
	for _, ev := range finals {
		if ev.Type == histories.Invoke {
			_, testing[ev.Process] = catchup.TestNumber(ev)
		}
		if testing[ev.Process] {
			tests = append(tests, ev)
		} else {
			others = append(others, ev)
		}
	}
	return tests, others
}

// afterTests returns the generator of a plan whose rounds follow test requests. The plan gets the events of these
// requests as a part of the load, and not among the final operations. The function requests gets the summary
// of the load, and the nodes that answer. The requests get no patience, since the plan needs the time: a full
// queue refuses all elements until it is drained.
func afterTests[S any](p Params, requests func(load S, nodes []string) []testRequest, plan rounds.Plan[S]) gen.Generator {
	type state struct {
		load   S
		sender testSender
		tested bool
	}
	return rounds.Plan[state]{
		Summarize: func(s state, events []gen.Op) state {
			s.load = plan.Summarize(s.load, events)
			return s
		},
		Next: func(s state, past rounds.Past) (round gen.Generator, _ state) {
			if past.Rounds == 0 {
				s.sender = s.sender.with(requests(s.load, answeringNodes(p, past.Finals))...)
			}
			if !s.tested {
				if round, s.sender = s.sender.next(p, past); round != nil {
					return round, s
				}
				tests, _ := splitTests(past.Finals)
				s.load, s.tested = plan.Summarize(s.load, tests), true
			}
			_, past.Finals = splitTests(past.Finals)
			_, past.Latest = splitTests(past.Latest)
			round, s.load = plan.Next(s.load, past)
			return round, s
		},
	}.Generator()
}

// onlyTests returns the generator of test requests whose results need no further reads. The function requests gets the nodes that answer.
func onlyTests(p Params, s testSender, requests func(nodes []string) []testRequest) gen.Generator {
	return rounds.Plan[testSender]{Next: func(sender testSender, past rounds.Past) (gen.Generator, testSender) {
		if past.Rounds == 0 {
			sender = s.with(requests(answeringNodes(p, past.Finals))...)
			sender.patience = p.Recovery
		}
		return sender.next(p, past)
	}}.Generator()
}
