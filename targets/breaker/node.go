// Package breaker implements callers that protect a dependency by circuit breakers. A breaker
// opens if too many calls fail, and then rejects calls at once. After a while it lets some
// calls pass, to find out whether the dependency works again.
//
// It follows Nygard, "Release It!", Pragmatic Bookshelf 2007, section 5.2, with a sliding
// window of results as in Resilience4j. Each caller has a breaker of its own, which a restart
// resets.
//
// # Records
//
// Callers add the records call, result and state to the history, which docs/reference/generated/records.md describes.
// An ignored error is the fault of the client.
//
// This package is part of torture's implementation, and is not meant for users.
package breaker

import (
	"maps"
	"slices"
	"time"

	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/internal/targets/kit"
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/targets/internal/dependency"
	"github.com/torture-harness/torture/targets/internal/resilience"
)

// Messages is the codec of the messages between callers and the dependency.
var Messages = node.Messages(dependency.Messages...)

// Rejected is the error with which an open breaker rejects a call.
const Rejected = "circuit open"

// caller is a node that executes the calls of its clients.
type caller struct {
	resilience.Circuit
	disabled   bool // calls pass always
	timeout    time.Duration
	connection int // to the dependency; 0: none yet
	calls      map[string]*call
	clients    kit.Pending // clients that wait for an answer, by the name of the call
}

// call is a call without an answer. The caller repeats its message, as TCP does, which the
// dependency recognizes.
type call struct {
	dependency.Ask
	round  int // of the breaker, when the call passed
	began  time.Duration
	resend time.Duration // time until the next repetition, which doubles each time
	// The call has failed, for example because the answer took too long. A late answer is
	// still good for the client.
	failed bool
}

const (
	resendAfter = 40 * time.Millisecond // time until the first repetition of a message
	forgetAfter = 10 * time.Second      // time after which no client waits for an answer
)

// New returns a caller.
func New(o node.Options) node.Node {
	r := resilience.Rules{
		Bug: o.Bug, Threshold: o.Int("threshold"), Volume: o.Int("volume"), Window: o.Duration("window"),
		Sustain: o.Duration("sustain"), Cooldown: o.Duration("cooldown"), Probes: o.Int("probes"),
	}
	return &caller{Circuit: resilience.NewCircuit(r), disabled: !o.Bool("breaker"), timeout: o.Duration("attempt-timeout"), calls: map[string]*call{}}
}

func (m *caller) Start(env *node.Env) { env.Send(env.Nodes("dependency")[0], dependency.Open{}) }

func (m *caller) Request(env *node.Env, r node.Request) {
	if r.F != "call" {
		env.Fail(r, "a caller knows only call")
		return
	}
	name, round := kit.Name(env, r), 0
	if !m.disabled {
		var passes bool
		if round, passes = m.Admit(env); !passes {
			record.Add(env, record.BreakerCall{ID: name, Decision: "reject", At: env.Now})
			env.Fail(r, Rejected)
			return
		}
	}
	record.Add(env, record.BreakerCall{ID: name, Decision: "admit", At: env.Now})
	c := &call{Ask: dependency.Ask{Life: m.connection, Call: name, Key: name, Value: r.Value}, round: round, began: env.Now}
	m.calls[name] = c
	m.clients.Wait(name, r)
	m.send(env, c)
}

// send sends a call to the dependency, and sets the timer for its repetition or its failure.
func (m *caller) send(env *node.Env, c *call) {
	env.Send(env.Nodes("dependency")[0], c.Ask)
	c.resend = max(resendAfter, 2*c.resend)
	if wait := c.began + m.timeout - env.Now; !c.failed && wait < c.resend {
		env.After(wait, c.Call)
	} else {
		env.After(c.resend, c.Call)
	}
}

func (m *caller) Receive(env *node.Env, _ node.ID, message any) {
	switch message := message.(type) {
	case dependency.Told:
		m.answer(env, message)
	case dependency.Connected:
		if message.Life <= m.connection {
			return
		}
		m.connection = message.Life
		for _, name := range slices.Sorted(maps.Keys(m.calls)) {
			if !m.calls[name].failed {
				m.finish(env, name, false, false)
			}
			m.forget(env, name)
		}
	}
}

// answer ends a call with the dependency's answer.
func (m *caller) answer(env *node.Env, told dependency.Told) {
	c, ok := m.calls[told.Call], told.Error == ""
	switch {
	case c == nil:
		return
	case !c.failed:
		m.finish(env, told.Call, ok, told.Permanent)
	case m.Bug == "late-reply-closes" && ok:
		m.finish(env, told.Call, true, false)
	}
	if ok {
		m.clients.Reply(env, told.Call, told.Result)
	} else {
		m.clients.Fail(env, told.Call, told.Error)
	}
	m.forget(env, told.Call)
}

// Timer handles the timer of the call with that name: it fails if it has no answer in time.
func (m *caller) Timer(env *node.Env, name string) {
	c := m.calls[name]
	age := env.Now - c.began
	if age >= m.timeout && !c.failed {
		c.failed = true
		m.finish(env, name, false, m.Bug == "ignores-timeouts")
	}
	if age >= forgetAfter && c.failed { // without its result, a probe would keep the breaker half-open
		m.forget(env, name)
		return
	}
	m.send(env, c)
}

// forget removes a call. Without an answer until now, its client gets none, because the call may
// have taken effect.
func (m *caller) forget(env *node.Env, name string) {
	delete(m.calls, name)
	delete(m.clients, name)
	env.Cancel(name)
}

// finish records the result of a call, and tells the breaker.
func (m *caller) finish(env *node.Env, name string, ok, ignored bool) {
	record.Add(env, record.BreakerResult{ID: name, OK: ok, Ignored: ignored, At: env.Now})
	if !m.disabled {
		m.Result(env, m.calls[name].round, ok, ignored)
	}
}
