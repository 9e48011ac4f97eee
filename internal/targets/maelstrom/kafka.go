package maelstrom

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strconv"

	"github.com/torture-harness/torture/checker"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/histories/catchup"
	"github.com/torture-harness/torture/internal/targets/rounds"
	"github.com/torture-harness/torture/targets"
)

// The operations of the workload kafka besides send and poll, which have the forms of the checker kafka.
const (
	commitOffsets = "commit_offsets"         // {key:offset,…}
	listOffsets   = "list_committed_offsets" // [key,…] → {key:offset,…}
)

// The greatest numbers of keys in a poll of the load, and in a final one.
const (
	pollKeysMax  = 3
	sweepKeysMax = 8
)

func logs() workload {
	return workload{targets.Workload{
		Name: kafkaLogs, Doc: "sends messages to logs with offsets, polls them, and commits offsets", Rate: raceRate,
		Ops: func(p targets.Params) gen.Generator {
			return &logOps{keys: newKeyPool(p), consumers: make([]consumer, p.Clients)}
		},
		Final:   finally(provisional(pollOp([]position{{}}))),
		CatchUp: sweepLogs,
		Checker: func(p targets.Params) checker.Checker {
			return checker.All(kafkaLogs, checker.Func(checkLogs), checker.Func(func(_ context.Context, h histories.History) checker.Result {
				return checkOffsets(h, p.Recovery)
			}))
		},
	}, "each message keeps one offset, and polls skip and lose none"}
}

// A position is an offset in the log of a key.
type position struct {
	key    int
	offset int64
}

func pollOp(from []position) gen.Op {
	steps := make([][]any, len(from))
	for i, p := range from {
		steps[i] = []any{"poll", p.key, p.offset}
	}
	return gen.Op{F: "poll", Value: histories.Encode(steps)}
}

// lastOffsets returns the greatest offset of each key in the result of a successful send or poll.
func lastOffsets(done gen.Op) (last []position) {
	var steps [][3]json.RawMessage
	if done.Type != histories.OK || done.F != "send" && done.F != "poll" || json.Unmarshal(done.Value, &steps) != nil {
		return nil
	}
	for _, step := range steps {
		key, _ := jsontext.Integer(step[1])
		greatest := int64(-1)
		note := func(message []byte) {
			parts, _ := jsontext.Parts(message)
			if offset, ok := jsontext.Integer(parts[0]); ok {
				greatest = max(greatest, offset)
			}
		}
		if done.F == "send" {
			note(step[2])
		} else {
			jsontext.Elements(step[2], note)
		}
		if greatest >= 0 {
			last = append(last, position{int(key), greatest})
		}
	}
	return last
}

// logOps is the endless generator of the workload kafka. As in Maelstrom, a client commits what it has polled.
type logOps struct {
	keys      keyPool
	n         int        // operations so far
	consumers []consumer // by client; never modified
}

type consumer struct {
	next   map[int]position // by slot: the next message to poll; never modified
	polled []position       // the offsets to commit
}

func (g *logOps) Op(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	ctx = ctx.At(uint64(g.n))
	client, free := ctx.SomeFree()
	if !free {
		return nil, g, 0
	}
	next, r, c := *g, ctx.At(0).Rand(), g.consumers[int(client)%len(g.consumers)]
	next.n++
	var slots []int
	for i := range 1 + r.IntN(pollKeysMax) {
		if slot := g.keys.pick(g.n+i, r); !slices.Contains(slots, slot) {
			slots = append(slots, slot)
		}
	}
	var op gen.Op
	switch tenth := r.IntN(10); {
	case c.polled != nil:
		offsets := map[int]int64{}
		for _, p := range c.polled {
			offsets[p.key] = p.offset
		}
		op = gen.Op{F: commitOffsets, Value: histories.Encode(offsets)}
		next.setConsumer(client, consumer{next: c.next})
	case tenth < 6:
		var step []any
		step, next.keys = g.keys.write("send", slots[0])
		op = gen.Op{F: "send", Value: histories.Encode([][]any{step})}
	case tenth < 9:
		from := make([]position, len(slots))
		for i, slot := range slots {
			if from[i].key = g.keys.key(slot); c.next[slot].key == from[i].key {
				from[i] = c.next[slot]
			}
		}
		op = pollOp(from)
	default:
		keys := make([]string, len(slots))
		for i, slot := range slots {
			keys[i] = strconv.Itoa(g.keys.key(slot))
		}
		op = gen.Op{F: listOffsets, Value: histories.Encode(keys)}
	}
	return ctx.FillFor(op, client), &next, 0
}

func (g *logOps) Update(_ gen.Context, ev gen.Op) gen.Generator {
	if ev.F != "poll" || ev.Type != histories.OK {
		return g
	}
	next, c := *g, consumer{map[int]position{}, lastOffsets(ev)}
	maps.Copy(c.next, g.consumers[int(ev.Process)%len(g.consumers)].next)
	for _, p := range c.polled {
		c.next[p.key%g.keys.dist.N] = position{p.key, p.offset + 1}
	}
	next.setConsumer(ev.Process, c)
	return &next
}

func (g *logOps) setConsumer(client histories.Process, c consumer) {
	g.consumers = slices.Clone(g.consumers)
	g.consumers[int(client)%len(g.consumers)] = c
}

// A sweep is the progress of the final polls, by which each node reads each log from its start to its end.
type sweep struct {
	ends     map[int]int64            // by key: the greatest acknowledged offset
	next     map[string]map[int]int64 // by key, for each node that has served a final poll: the next offset to poll
	advanced histories.Time           // time of the latest progress
	overdue  bool                     // the latest round was overdue
}

// sweepLogs returns the rounds of a sweep. They end early after an overdue round that has brought nothing.
func sweepLogs(p targets.Params) gen.Generator {
	next := func(s sweep, past rounds.Past) (gen.Generator, sweep) {
		s, advanced := s.afterPolls(past.Latest)
		if advanced || past.Rounds == 0 {
			advanced, s.advanced = true, past.Now
		}
		var nodes []gen.Generator
		overdue := past.Now >= s.advanced.Add(rereadTimeout(p))
		for _, node := range p.Nodes {
			var polls []gen.Generator
			for from := range slices.Chunk(s.pending(node), sweepKeysMax) {
				op := catchup.With(pollOp(from), catchup.Overdue, overdue)
				op.Node = node
				polls = append(polls, gen.Of(op))
			}
			if polls != nil {
				nodes = append(nodes, gen.Seq(polls...))
			}
		}
		if nodes == nil || overdue && s.overdue {
			return nil, s
		}
		if s.overdue = overdue; advanced {
			return gen.Any(nodes...), s
		}
		return gen.Seq(gen.Sleep(rereadPause), gen.Any(nodes...)), s
	}
	return rounds.Plan[sweep]{Summarize: sweep.afterLoad, Next: next}.Generator()
}

func (s sweep) afterLoad(events []gen.Op) sweep {
	ends := map[int]int64{}
	maps.Copy(ends, s.ends)
	for _, ev := range events {
		if ev.F == "send" {
			for _, p := range lastOffsets(ev) {
				ends[p.key] = max(ends[p.key], p.offset)
			}
		}
	}
	return sweep{ends: ends}
}

func (s sweep) afterPolls(events []gen.Op) (_ sweep, advanced bool) {
	next := map[string]map[int]int64{}
	for node, offsets := range s.next { // the order makes no difference
		next[node] = maps.Clone(offsets)
	}
	for _, ev := range events {
		if ev.Type == histories.OK && next[ev.Node] == nil {
			next[ev.Node] = map[int]int64{}
		}
		for _, p := range lastOffsets(ev) {
			if p.offset >= next[ev.Node][p.key] {
				next[ev.Node][p.key], advanced = p.offset+1, true
			}
		}
	}
	s.next = next
	return s, advanced
}

// pending returns the positions from which a node has yet to poll.
func (s sweep) pending(node string) (from []position) {
	for _, key := range slices.Sorted(maps.Keys(s.ends)) {
		if next, serves := s.next[node]; serves && next[key] <= s.ends[key] {
			from = append(from, position{key, next[key]})
		}
	}
	return from
}
