// Package retry implements callers that repeat failed calls of a dependency. Delays grow
// exponentially up to a cap, and have jitter, so that callers do not all return at once.
//
// It follows Brooker, "Exponential Backoff And Jitter", AWS Architecture Blog, 2015, and
// "Timeouts, retries, and backoff with jitter", Amazon Builders' Library, 2019. The retry
// budget is the token bucket of the latter.
//
// A caller repeats an attempt that timed out, or that the dependency refused for a while. It
// does not know whether an attempt without an answer took effect. If such a call fails in the
// end, its client gets no answer, because no answer would be certain to be right.
//
// # Records
//
// Callers add the records attempt, attempt-end and give-up to the history, which docs/reference/generated/records.md
// describes.
//
// This package is part of torture's implementation, and is not meant for users.
package retry

import (
	"fmt"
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

// caller is a node that executes the calls of its clients.
type caller struct {
	resilience.Retries
	connection int              // to the dependency; 0: none yet
	calls      map[string]*call // calls under way, by name
	clients    kit.Pending      // clients that wait for an answer, by the name of the call
}

// call is a call under way. The caller either waits for the answer to an attempt, or for the
// time of the next one.
type call struct {
	node.Request
	resilience.Call
	name     string
	waits    bool   // for the time of the next attempt
	lastFail string // error of the latest attempt
	// An attempt had no answer, and may have taken effect.
	unsure bool
}

// now returns the attempt under way, for the history.
func (c *call) now(env *node.Env) record.Attempt {
	return record.Attempt{Call: c.name, N: c.Attempt, At: env.Now}
}

// New returns a caller.
func New(o node.Options) node.Node {
	return &caller{Retries: resilience.NewRetries(policyOf(o)), calls: map[string]*call{}}
}

func (m *caller) Start(env *node.Env) { env.Send(env.Nodes("dependency")[0], dependency.Open{}) }

func (m *caller) Request(env *node.Env, r node.Request) {
	if r.F != "call" {
		env.Fail(r, "a caller knows only call")
		return
	}
	c := &call{Request: r, name: kit.Name(env, r), Call: resilience.Call{Began: env.Now}}
	m.calls[c.name] = c
	m.clients.Wait(c.name, r)
	m.begin(env, c)
}

// begin sends the call to the dependency. An attempt ends at the call's deadline at the latest.
func (m *caller) begin(env *node.Env, c *call) {
	c.waits = false
	record.Add(env, c.now(env))
	key := c.name
	if m.Bug == "key-per-attempt" {
		key = fmt.Sprintf("%s/%d", c.name, c.Attempt)
	}
	env.Send(env.Nodes("dependency")[0], dependency.Ask{Life: m.connection, Call: c.name, Attempt: c.Attempt, Key: key, Value: c.Value})
	env.After(min(m.Timeout, c.Began+m.Deadline-env.Now), c.name)
}

func (m *caller) Receive(env *node.Env, _ node.ID, message any) {
	switch message := message.(type) {
	case dependency.Told:
		c := m.calls[message.Call]
		switch {
		case c == nil || c.waits || c.Attempt != message.Attempt: // the answer is late
		case message.Error == "":
			m.succeed(env, c, message.Result)
		default:
			m.fail(env, c, message)
		}
	case dependency.Connected:
		if message.Life <= m.connection {
			return
		}
		m.connection = message.Life
		for _, name := range slices.Sorted(maps.Keys(m.calls)) {
			if c := m.calls[name]; !c.waits {
				c.unsure = c.unsure || m.Bug != "reset-means-no-effect"
				m.fail(env, c, dependency.Told{Error: "connection reset"})
			}
		}
	}
}

// Timer handles the timer of the call with that name: its attempt had no answer in time, or
// the next one is due.
func (m *caller) Timer(env *node.Env, name string) {
	switch c := m.calls[name]; {
	case !c.waits:
		c.unsure = true
		m.fail(env, c, dependency.Told{Error: "timeout"})
	case env.Now >= c.Began+m.Deadline: // the timer was late
		m.giveUp(env, c)
	default:
		m.Begin(&c.Call)
		m.begin(env, c)
	}
}

// succeed ends a call with the result of its last attempt.
func (m *caller) succeed(env *node.Env, c *call, result int) {
	record.Add(env, record.AttemptEnd{Attempt: c.now(env), Result: "ok"})
	m.Succeed()
	m.end(env, c)
	m.clients.Reply(env, c.name, result)
	if m.Bug == "reset-on-any-success" {
		for _, name := range slices.Sorted(maps.Keys(m.calls)) {
			m.calls[name].Retries = 0
		}
	}
}

// fail ends an attempt with an error. It plans the next one, or gives up.
func (m *caller) fail(env *node.Env, c *call, told dependency.Told) {
	c.lastFail = told.Error
	told.Permanent = told.Permanent || m.Bug == "timeout-is-permanent" && told.Error == "timeout"
	end := record.AttemptEnd{Attempt: c.now(env), Result: told.Error, After: told.After, Retryable: new(!told.Permanent)}
	wait, again := m.Again(env.Rand("jitter"), &c.Call, env.Now, told.After, told.Permanent)
	if !again {
		record.Add(env, end)
		m.giveUp(env, c)
		return
	}
	end.Wait = &wait
	record.Add(env, end)
	m.plan(env, c, wait)
}

// plan sets the time of the next attempt.
func (m *caller) plan(env *node.Env, c *call, wait time.Duration) {
	c.waits = true
	env.After(wait, c.name)
}

// giveUp ends a call with the error of its last attempt. The client gets it only if no attempt
// can have taken effect.
func (m *caller) giveUp(env *node.Env, c *call) {
	record.Add(env, record.RetryGiveUp{Call: c.name, Error: c.lastFail, At: env.Now})
	if m.Bug == "retry-after-give-up" && c.Attempt == m.Attempts-1 {
		m.plan(env, c, m.Base)
	} else {
		m.end(env, c)
	}
	if !c.unsure {
		m.clients.Fail(env, c.name, c.lastFail)
	}
	delete(m.clients, c.name)
}

// end forgets a call.
func (m *caller) end(env *node.Env, c *call) {
	delete(m.calls, c.name)
	env.Cancel(c.name)
}
