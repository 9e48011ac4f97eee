package explore

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/node"
)

// A step is one thing that happens to one node. The field kind selects the other fields.
type step struct {
	node    int
	kind    kind
	at      time.Duration // reading of the node's clock
	op      *gen.Op
	message *message
	timer   string
	luck    luck
	crash   *store.StepCrash // nil: the node survives the step
}

type kind uint8

const (
	start kind = iota
	request
	receive
	timer
	wait  // only the clock advances
	crash // the node crashes between two steps
)

// kindNames are the values of store.Step.Kind.
var kindNames = []string{"start", "request", "receive", "timer", "wait", "crash"}

// A host is all of a node's state except the memory of its process. An assignment copies
// it, since no method overwrites an element of its slices.
type host struct {
	world    *world
	node     int
	life     int // number of starts
	up       bool
	panicked bool // the node is not started again
	clock    time.Duration
	disk     disk
	timers   []alarm // in the order in which they were set
	open     []call
	requests uint64 // number of requests in this life
	calls    int    // number of requests in all lives
	steps    int    // number of steps; it is no part of the state
	entropy  uint64 // number of steps that have read crypto/rand
}

// An alarm is a timer that is set.
type alarm struct {
	name string
	due  time.Duration
	step int // host.steps when it was set
}

// A call is a request that the node has not answered.
type call struct {
	request   uint64
	number    int // among the calls of all lives, from 1
	op        *gen.Op
	abandoned bool // the client has timed out
}

// output collects what steps send, and what they add to the history. A nil output discards both.
type output struct {
	sends   []message
	entries []entry
}

// next returns the timer that is due first, and whether any is set.
func (h *host) next() (first alarm, ok bool) {
	for _, t := range h.timers {
		if !ok || t.due < first.due {
			first, ok = t, true
		}
	}
	return first, ok
}

// begin does the part of a step that precedes the node's handler.
func (h *host) begin(s *step, out *output) {
	h.clock, h.steps = s.at, h.steps+1
	switch s.kind {
	case start:
		if h.life, h.up, h.requests = h.life+1, true, 0; h.life > 1 {
			h.record(out, histories.RestartRecord, histories.Encode(histories.Restart{Life: h.life}))
		}
		h.note(out, h.disk.saved)
		h.disk.saved = nil
	case request:
		h.requests, h.calls = h.requests+1, h.calls+1
		c := call{request: h.requests, number: h.calls, op: s.op}
		h.open = append(slices.Clip(h.open), c)
		h.report(out, c, histories.Op{Type: histories.Invoke, Value: s.op.Value})
	case timer:
		h.cancel(s.timer)
	}
}

// perform carries out one effect.
func (h *host) perform(e *node.Effect, out *output) {
	switch e.Kind {
	case node.Send:
		if out != nil {
			out.sends = append(out.sends, message{h.node, slices.Index(h.world.ids, e.To), e.Body})
		}
	case node.Answer:
		h.answer(e, out)
	case node.SetTimer:
		if h.cancel(e.Name); e.After >= 0 {
			h.set(alarm{e.Name, h.clock + e.After, h.steps})
		}
	case node.Write:
		h.disk.write(e.Changes)
	case node.Sync:
		h.note(out, h.disk.sync())
	case node.Record:
		h.record(out, e.Name, e.Value)
	case node.Role:
		h.record(out, histories.RoleRecord, histories.Encode(histories.Role{Role: e.Name, Term: e.Term}))
	}
}

// set adds a timer. Those of one step are set at the same moment, so the shorter ones come first.
func (h *host) set(t alarm) {
	i := len(h.timers)
	for i > 0 && h.timers[i-1].step == t.step && h.timers[i-1].due > t.due {
		i--
	}
	h.timers = slices.Concat(h.timers[:i], []alarm{t}, h.timers[i:])
}

func (h *host) cancel(name string) {
	if i := slices.IndexFunc(h.timers, func(t alarm) bool { return t.name == name }); i >= 0 {
		h.timers = slices.Concat(h.timers[:i], h.timers[i+1:])
	}
}

// answer completes the call that e answers. Wrong answers get the same records as in the
// simulator.
func (h *host) answer(e *node.Effect, out *output) {
	i := slices.IndexFunc(h.open, func(c call) bool { return c.request == e.Req })
	switch {
	case i >= 0:
		h.report(out, h.open[i], completion(h.open[i].op, e))
		h.open = slices.Concat(h.open[:i], h.open[i+1:])
	case e.Req > 0 && e.Req <= h.requests:
		h.record(out, histories.AnsweredTwiceRecord, histories.Encode(e.Unclaimed()))
	case h.life == 1:
		h.record(out, histories.AnsweredUnaskedRecord, histories.Encode(e.Unclaimed()))
	}
}

// completion returns the op with which the answer e completes a call of op.
func completion(op *gen.Op, e *node.Effect) histories.Op {
	if !e.OK {
		return histories.Op{Type: histories.Fail, Value: op.Value, Error: e.Error}
	}
	value, err := node.Canon(e.Value)
	if err != nil {
		return unanswered(op, fmt.Sprintf("answer %.80q: %v", e.Value, err))
	}
	if why := histories.AnswersAnother(*op, value); why != "" {
		return unanswered(op, amiss+why)
	}
	return histories.Op{Type: histories.OK, Value: value, Ext: e.Ext}
}

// amiss begins the error of a call that got the answer to another one.
const amiss = "answered amiss: "

func unanswered(op *gen.Op, why string) histories.Op {
	return histories.Op{Type: histories.Info, Value: op.Value, Error: why}
}

// crash ends the process. A power loss also undoes some of the unsynced batches.
func (h *host) crash(c *store.StepCrash, out *output) {
	if !c.Power {
		h.die(string(nemesis.Kill), out)
		return
	}
	h.disk.lose(min(c.Lost, len(h.disk.unsynced())))
	h.die(string(nemesis.Power), out)
}

// panic ends the process for good, since its handler has panicked.
func (h *host) panic(p *node.Panic, out *output) {
	h.panicked = true
	h.record(out, histories.PanicRecord, histories.Encode(p))
	h.die(histories.CrashPanic, out)
}

func (h *host) die(kind string, out *output) {
	h.record(out, histories.CrashRecord, histories.Encode(histories.Crash{Kind: kind}))
	h.abandon("connection reset", out)
	h.up, h.timers, h.open, h.requests = false, nil, nil, 0
}

// abandon completes all open calls with an unknown outcome. Later answers reach no client.
func (h *host) abandon(why string, out *output) {
	h.open = slices.Clone(h.open)
	for i, c := range h.open {
		h.report(out, c, unanswered(c.op, why))
		h.open[i].abandoned = true
	}
}

// report adds op, the invocation or the completion of c, to the history.
func (h *host) report(out *output, c call, op histories.Op) {
	if out != nil && !c.abandoned {
		op.Time, op.F, op.Key, op.Node, op.Final = histories.Time(h.clock), c.op.F, c.op.Key, string(h.world.ids[h.node]), c.op.Final
		out.entries = append(out.entries, entry{op, h.node, c.number})
	}
}

func (h *host) record(out *output, f string, value json.RawMessage) {
	if out == nil {
		return
	}
	op := histories.Op{Time: histories.Time(h.clock), Process: h.world.processes[h.node], Type: histories.Info, F: f, Value: value}
	out.entries = append(out.entries, entry{op: op, node: h.node})
}

func (h *host) note(out *output, notes []node.Change) {
	for _, n := range notes {
		h.record(out, n.Key, n.Value)
	}
}
