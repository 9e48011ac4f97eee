package conformance

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/torture-harness/torture/node"
)

// saw is the name of the records and notes of a puppet. Their value is a text for the outcome.
const saw = "saw"

// A puppet is a node that takes the actions of the step that a request names. It records each
// restart with its disk, each message and each timer.
type puppet struct {
	steps  []step
	tick   time.Duration
	env    *node.Env
	asked  node.Request // the latest request
	held   node.Request // an earlier one, which the action hold has kept
	timers map[string]alarm
}

// An alarm is a timer that the puppet has set, with the actions that it triggers.
type alarm struct {
	due  time.Duration
	then []action
}

func newPuppet(steps []step, tick time.Duration) *puppet {
	return &puppet{steps: steps, tick: tick, timers: map[string]alarm{}}
}

func (p *puppet) Start(env *node.Env) {
	if p.env = env; env.Life > 1 {
		env.Record(saw, fmt.Sprintf("life %d %s", env.Life, p.disk("")))
	}
}

func (p *puppet) Request(env *node.Env, r node.Request) {
	n, err := strconv.Atoi(string(r.Key))
	if err != nil {
		panic(err)
	}
	p.asked = r
	p.take(p.steps[n-1].actions)
}

func (p *puppet) Receive(env *node.Env, from node.ID, m any) {
	if w, ok := m.(word); ok {
		env.Record(saw, fmt.Sprintf("%s says %s", from, w.Text))
	}
}

func (p *puppet) Timer(env *node.Env, name string) {
	t := p.timers[name]
	if env.Now < t.due {
		name += " too early"
	}
	env.Record(saw, "timer "+name)
	p.take(t.then)
}

func (p *puppet) take(actions []action) {
	for _, a := range actions {
		a.run(p)
	}
}

// disk returns the keys with a prefix and their values, such as {a=1 b=2}.
func (p *puppet) disk(prefix string) string {
	var pairs []string
	for _, key := range p.env.Keys(prefix) {
		pairs = append(pairs, p.pair(key))
	}
	return "{" + strings.Join(pairs, " ") + "}"
}

func (p *puppet) pair(key string) string {
	var value []byte
	if !p.env.Read(key, &value) {
		return "no " + key
	}
	return key + "=" + string(value)
}

// Messages of puppets. The last two cannot be decoded.
type (
	word      struct{ Text []byte }
	garbled   struct{}
	explosive struct{}
)

var messages = node.Messages(word{}, Tripwire{}, garbled{}, explosive{})

func (garbled) AppendBinary(b []byte) ([]byte, error)   { return b, nil }
func (*garbled) UnmarshalBinary([]byte) error           { return errors.New("it is garbled") }
func (explosive) AppendBinary(b []byte) ([]byte, error) { return b, nil }
func (*explosive) UnmarshalBinary([]byte) error         { panic("it explodes") }

// An action is a part of a handler. Each action before a crash must request exactly one effect.
type action struct {
	run     func(*puppet)
	crashes bool // the node crashes here
	power   bool // by a power loss
}

func do(actions ...action) step { return step{actions: actions} }
func await(text string) step    { return step{await: text} }

// act returns the action that calls f.
func act(f func(env *node.Env, r node.Request)) action {
	return action{run: func(p *puppet) { f(p.env, p.asked) }}
}

var (
	kill  = action{run: trip, crashes: true}
	power = action{run: trip, crashes: true, power: true}
	sync  = action{run: func(p *puppet) { p.env.Sync() }}
	hold  = action{run: func(p *puppet) { p.held = p.asked }}
)

func trip(p *puppet) {
	p.env.Send(p.env.ID, Tripwire{})
	p.env.Send(p.env.ID, Tripwire{})
}

func put(key, value string) node.Change { return node.Put(key, []byte(value)) }
func note(text string) node.Change      { return node.Note(saw, text) }

func batch(changes ...node.Change) action {
	return action{run: func(p *puppet) { p.env.Batch(changes...) }}
}
func write(key, value string) action { return batch(put(key, value)) }
func remove(key string) action       { return action{run: func(p *puppet) { p.env.Delete(key) }} }
func record(text string) action      { return action{run: func(p *puppet) { p.env.Record(saw, text) }} }
func cancel(name string) action      { return action{run: func(p *puppet) { p.env.Cancel(name) }} }
func fail(why string) action         { return action{run: func(p *puppet) { p.env.Fail(p.asked, why) }} }

// list records the keys with a prefix and their values.
func list(prefix string) action {
	return action{run: func(p *puppet) { p.env.Record(saw, p.disk(prefix)) }}
}

// read records the value of a key.
func read(key string) action {
	return action{run: func(p *puppet) { p.env.Record(saw, p.pair(key)) }}
}

func reply(value any, ext ...node.Ext) action {
	return action{run: func(p *puppet) { p.env.Reply(p.asked, value, ext...) }}
}

// release answers the request that hold has kept.
func release(value any) action {
	return action{run: func(p *puppet) { p.env.Reply(p.held, value) }}
}

func send(to node.ID, m any) action      { return action{run: func(p *puppet) { p.env.Send(to, m) }} }
func say(to node.ID, text string) action { return send(to, word{[]byte(text)}) }

// never is the number of ticks that stands for the duration Never.
const never = math.MaxInt

// after sets a timer for some ticks. The puppet takes the further actions when it fires.
func after(ticks int, name string, then ...action) action {
	return action{run: func(p *puppet) {
		d := Never
		if ticks != never {
			d = time.Duration(ticks) * p.tick
		}
		p.timers[name] = alarm{p.env.Now + d, then}
		p.env.After(d, name)
	}}
}
