package lawtest

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/torture-harness/torture/histories"
)

const (
	nodes  = 3   // each has one client
	calls  = 300 // before the final phase, unless a workload stretches it
	lagMax = 4   // writes by which a correct replica is behind
)

// state is the data of a replica: a list of numbers for each key. Lists never change, so a copy of
// the map is a snapshot.
type state map[int][]int

func (s state) add(key, n int) { s[key] = append(slices.Clip(s[key]), n) }

// list returns a copy of a key's list, which is not nil.
func (s state) list(key int) []int { return append([]int{}, s[key]...) }

// last returns the last number of a key, or nil.
func (s state) last(key int) any {
	if len(s[key]) == 0 {
		return nil
	}
	return s[key][len(s[key])-1]
}

// A call is an operation with its effect.
type call struct {
	f          string
	key, value any
	// do applies the call, and returns the value of its completion. That may be a refusal or annotated.
	do func(state) any
}

type refusal struct{}

// annotated is a result with additional fields of the op.
type annotated struct {
	value  any
	fields map[string]any
}

// A client calls one node.
type client struct {
	*rand.Rand
	node   int
	n      int         // number of the current call among those of all clients, from 1
	memory map[int]int // for the workload

	op     histories.Op // of the open call; its Type is 0 if there is none
	call   call
	writes bool
}

// A workload makes calls.
type workload struct {
	write, read func(*client) call // read is nil if each call is a write
	final       func(*client) call // the last call of each client; optional
	invent      func(*client) call // what InventsValues applies; by default a write
	lags        bool               // the guarantee allows stale reads
	consumes    bool               // reads change the state
	stretch     int                // factor for the number of calls, if a read shows only one or two writes
	owned       bool               // a process owns what it has acquired
}

// store simulates the nodes and their clients.
type store struct {
	workload
	*rand.Rand
	defect  Defect
	variant bool // chooses between two forms of the defect
	calls   int  // before the final phase
	onset   int  // number of the first call that the defect affects
	begun   int  // calls so far

	log      []state    // of the primary, after each update
	applied  [nodes]int // by node: index in log
	detached state      // at the onset, for the nodes that the defect cuts off
	ops      []histories.Op
}

func newStore(w workload, defect Defect, seed uint64) *store {
	s := &store{workload: w, Rand: rand.New(rand.NewPCG(seed, 1)), defect: defect, variant: seed%2 == 1, log: []state{{}}}
	s.calls = calls * max(1, w.stretch)
	if defect == Freezes || defect == StopsReplicating || defect == InventsValues {
		s.onset = calls/10 + s.IntN(calls/10)
	}
	if defect == StopsReplicating && (w.owned || w.consumes) {
		// A node that only refuses locks, or only leaves all elements to the others, does no harm.
		s.onset, s.variant = 0, false
	}
	return s
}

func (s *store) run() histories.History {
	var clients []*client
	for node := range nodes {
		clients = append(clients, &client{Rand: s.Rand, node: node, memory: map[int]int{}})
	}
	if s.defect == AnswersNoRead && s.variant && s.read != nil { // one answer, which can show no write
		s.onset = 2
		s.invoke(clients[0], s.read, false)
		s.finish(clients)
	}
	for s.begun < s.calls {
		switch c := clients[s.IntN(nodes)]; {
		case c.op.Type != 0:
			s.advance(c)
		case s.owned && c.memory[holders] > 0 && s.IntN(3) > 0: // it keeps its lock for a while
		case s.read == nil || s.IntN(2) == 0:
			s.invoke(c, s.write, true)
		default:
			s.invoke(c, s.read, false)
		}
	}
	s.finish(clients)
	if s.final != nil {
		for _, c := range clients {
			s.invoke(c, s.final, false)
		}
		s.finish(clients)
	}
	return mustBuild(s.ops)
}

func (s *store) finish(clients []*client) {
	for _, c := range clients {
		for c.op.Type != 0 {
			s.advance(c)
		}
	}
}

func (s *store) invoke(c *client, next func(*client) call, writes bool) {
	s.begun++
	c.n = s.begun
	c.call, c.writes = next(c), writes
	c.op = histories.Op{
		Process: histories.Process(c.node), Node: fmt.Sprint("n", c.node+1), Type: histories.Invoke, Final: s.begun > s.calls,
		F: c.call.f, Key: histories.Encode(c.call.key), Value: histories.Encode(c.call.value),
	}
	s.record(c.op)
}

func (s *store) record(op histories.Op) {
	op.Time = histories.Time(time.Duration(len(s.ops)) * 100 * time.Millisecond)
	if op.Final { // after a pause for recovery, as in a run
		op.Time = op.Time.Add(time.Second)
	}
	s.ops = append(s.ops, op)
}

// advance lets the open call of c take effect, or completes it if it has.
func (s *store) advance(c *client) {
	if c.op.Type != histories.Invoke {
		s.record(c.op)
		c.op.Type = 0
		return
	}
	if s.defect == AnswersNoRead && !c.writes && s.begun >= s.onset || s.defect == RefusesWrites && c.writes {
		c.op.Type, c.op.Error = histories.Fail, "unavailable"
		if s.variant {
			c.op.Type, c.op.Error = histories.Info, "timeout"
		}
		return
	}
	c.op.Type = histories.OK
	switch result := c.call.do(s.stateFor(c)).(type) {
	case refusal:
		c.op.Type = histories.Fail
	case annotated:
		c.op.Value, c.op.Ext = histories.Encode(result.value), map[string]json.RawMessage{}
		for name, value := range result.fields {
			c.op.Ext[name] = histories.Encode(value)
		}
	default:
		c.op.Value = histories.Encode(result)
	}
}

// stateFor returns the state on which the call of c acts.
//
// A node that is cut off reads from its detached state. In the variant it forwards writes to the
// primary, so that their results are right. Otherwise an isolated node applies them itself, and a
// frozen one forgets them.
func (s *store) stateFor(c *client) state {
	active := s.begun >= s.onset
	isolated := active && s.defect == StopsReplicating && c.node == 0
	frozen := active && (s.defect == DropsWrites || s.defect == Freezes)
	if s.detached == nil && active {
		s.detached = maps.Clone(s.log[len(s.log)-1])
	}
	if active && s.defect == InventsValues && s.IntN(4) == 0 {
		s.applyInvented()
	}
	forwards := c.writes && s.variant && s.read != nil
	switch {
	case frozen && c.writes && !forwards:
		return maps.Clone(s.detached)
	case (frozen || isolated) && !forwards:
		return s.detached
	case c.writes || s.consumes:
		s.applied[c.node] = len(s.log)
		return s.update()
	}
	lag := 0
	if s.lags && !c.op.Final {
		lag = s.IntN(lagMax + 1)
	}
	s.applied[c.node] = max(s.applied[c.node], len(s.log)-1-lag)
	return s.log[s.applied[c.node]]
}

// update returns the primary's next state, for the caller to change.
func (s *store) update() state {
	next := maps.Clone(s.log[len(s.log)-1])
	s.log = append(s.log, next)
	return next
}

// applyInvented applies a write whose number no call has.
func (s *store) applyInvented() {
	invent := s.invent
	if invent == nil {
		invent = s.write
	}
	invent(&client{Rand: s.Rand, node: s.IntN(nodes), n: 10*calls*len(s.log) + s.begun, memory: map[int]int{}}).do(s.update())
}
