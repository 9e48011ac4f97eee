package targets

import (
	"fmt"
	"maps"
	"slices"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/targets/rounds"
)

// sweepRound returns the next round of final operations, or nil in the end. First each log gets one
// more message. Then each node polls each log from its start to that message. A log that has lost
// its end thus reuses an offset or skips a message, which proves the loss. Empty polls would not.
func sweepRound(p Params, write string, load logLoad, past rounds.Past) gen.Generator {
	finals := past.Completions()
	s := sweepIn(load, finals)
	stalled := len(finals) > 0 && (finals[len(finals)-1].Time-s.advanced).Duration() >= stallLimit(p)
	if stalled && !awaitsService(finals) {
		return nil
	}
	keys := slices.Sorted(maps.Keys(s.ends))
	var sends []gen.Generator
	message := fmt.Sprint("final", load.completions+len(finals))
	send := func(node string, key int, message string) {
		step := []any{"send", key, message}
		sends = append(sends, gen.Of(gen.Op{F: write, Node: node, Value: histories.Encode([][]any{step})}))
	}
	for _, key := range keys {
		if !s.closed[key] {
			send(s.nextSender(key), key, message)
		}
	}
	// A node that has missed its only final send would count as unrecovered, so it is asked again.
	for _, node := range s.nodes {
		if answered, asked := s.answeredSend[node]; asked && !answered {
			send(node, keys[0], message+node)
		}
	}
	all := []gen.Generator{gen.Seq(sends...)}
	for _, node := range s.nodes {
		var polls []gen.Generator
		for _, key := range keys {
			if s.pending(node, key) {
				polls = append(polls, pollsUpTo(node, key, s.next[nodeKey{node, key}], s.ends[key]))
			}
		}
		all = append(all, gen.Seq(polls...))
	}
	return p.marked(past, past.Now >= s.advanced.Add(p.Recovery), gen.Any(all...))
}

// pollsUpTo returns polls of a key at a node from one offset to another. They end early with one that
// does not advance.
func pollsUpTo(node string, key int, from, end int64) gen.Generator {
	op := pollOp(key, from)
	op.Node = node
	return gen.Then(op, func(done gen.Op) gen.Generator {
		for _, s := range logSteps(done.Value) {
			if last, some := s.lastOffset(); some && done.Type == histories.OK && from <= last && last < end {
				return pollsUpTo(node, key, last+1, end)
			}
		}
		return nil
	})
}

type nodeKey struct {
	node string
	key  int
}

// A sweep is the progress of the final sends and polls.
type sweep struct {
	ends         map[int]int64     // by key: the offset of its last final message, or else the greatest acknowledged one
	closed       map[int]bool      // keys with a final message
	nodes        []string          // those that have answered a final poll
	next         map[nodeKey]int64 // the next offset to poll
	refuses      map[nodeKey]bool  // the latest poll was refused
	missedSend   map[nodeKey]bool  // a final send was not acknowledged
	answeredSend map[string]bool   // by node that got a final send: it has answered one
	advanced     histories.Time    // time of the latest progress
}

// A logLoad is the summary of the operations before the final ones.
type logLoad struct {
	completions int
	ends        map[int]int64 // by key: the greatest acknowledged offset
	// inDoubt has the sends of each test request with an unknown outcome, by each of its messages.
	inDoubt map[string][]logStep
}

// after returns l after more events of the load.
func (l logLoad) after(events []gen.Op) logLoad {
	next := logLoad{l.completions, map[int]int64{}, map[string][]logStep{}}
	maps.Copy(next.ends, l.ends)
	maps.Copy(next.inDoubt, l.inDoubt)
	for _, ev := range events {
		if ev.Type != histories.Invoke {
			next.completions++
		}
		if ev.Type == histories.Info && ev.Final {
			sends := logSteps(ev.Value)
			for _, send := range sends {
				next.inDoubt[string(send.rest)] = sends
			}
		}
		if ev.Type != histories.OK || ev.F == "poll" {
			continue
		}
		for _, step := range logSteps(ev.Value) {
			if last, some := step.lastOffset(); some && step.f == "send" {
				next.ends[step.key] = max(next.ends[step.key], last)
			}
		}
	}
	return next
}

// sweepIn returns the progress of the final operations, given their completions.
func sweepIn(load logLoad, finals []gen.Op) sweep {
	s := sweep{
		ends: map[int]int64{}, closed: map[int]bool{}, next: map[nodeKey]int64{},
		refuses: map[nodeKey]bool{}, missedSend: map[nodeKey]bool{}, answeredSend: map[string]bool{},
	}
	maps.Copy(s.ends, load.ends)
	sending := false // the final sends have begun
	inDoubt := maps.Clone(load.inDoubt)
	for _, op := range finals {
		if !sending {
			s.advanced, sending = op.Time, op.F != "poll"
		}
		answered := op.Type == histories.OK || refused(op)
		if op.F != "poll" {
			s.answeredSend[op.Node] = s.answeredSend[op.Node] || answered
		}
		for _, step := range logSteps(op.Value) {
			last, some := step.lastOffset()
			some = some && op.Type == histories.OK
			switch at := (nodeKey{op.Node, step.key}); {
			case step.f == "send" && some && !s.closed[step.key]:
				s.ends[step.key], s.closed[step.key], s.advanced = last, true, op.Time
			case step.f == "send" && some:
				s.ends[step.key], s.advanced = max(s.ends[step.key], last), op.Time
			case step.f == "send":
				s.missedSend[at] = true
			case step.f == "poll":
				if s.refuses[at] = refused(op); answered && !slices.Contains(s.nodes, op.Node) {
					s.nodes = append(s.nodes, op.Node)
				}
				if some && last >= s.next[at] {
					s.next[at], s.advanced = last+1, op.Time
					s.reopen(step, inDoubt)
				}
			}
		}
	}
	return s
}

// reopen makes the other logs of a transaction in doubt need a further final message, if the poll shows one of its
// messages. The transaction may have committed after their final messages, and would then look torn.
func (s sweep) reopen(poll logStep, inDoubt map[string][]logStep) {
	poll.eachRecord(func(_, message []byte) {
		for _, send := range inDoubt[string(message)] {
			if delete(inDoubt, string(send.rest)); send.key != poll.key {
				s.closed[send.key] = false
			}
		}
	})
}

// nextSender returns the node for the final send of a key, or "" for any. After a failure, it is a node that has not
// been tried, if there is one. Only the key's leader may accept the send, and random attempts could miss it for long.
func (s sweep) nextSender(key int) string {
	missed := func(node string) bool { return s.missedSend[nodeKey{node, key}] }
	if untried := slices.DeleteFunc(slices.Clone(s.nodes), missed); len(untried) > 0 && len(untried) < len(s.nodes) {
		return untried[0]
	}
	return ""
}

// pending reports whether a node has yet to poll a key to its end. A node that refuses the key is
// excused once another one has done so.
func (s sweep) pending(node string, key int) bool {
	reached := func(node string) bool { return s.next[nodeKey{node, key}] > s.ends[key] }
	return !reached(node) && !(s.refuses[nodeKey{node, key}] && slices.ContainsFunc(s.nodes, reached))
}
