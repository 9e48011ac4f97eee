package idempotency

import (
	"fmt"
	"strings"
	"time"

	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/internal/targets/kit"
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/targets/internal/resilience"
)

// caller is a node between clients and servers. It repeats failed requests with the same key at
// another server, and protects the service by a circuit breaker. It adds the same records to the
// history as the nodes of the targets retry and breaker.
type caller struct {
	retries  resilience.Retries
	breaker  resilience.Circuit
	protects bool             // the breaker is in use
	calls    map[string]*call // requests under way, by name
	next     int              // number of the server that gets the next attempt
	lives    map[node.ID]int  // number of each server's start
}

// call is a request of a client.
type call struct {
	node.Request
	resilience.Call
	name   string
	round  int    // of the breaker, when the attempt passed
	life   int    // of the server's process to which the attempt went; 0: the caller knew none
	waits  bool   // for the time of the next attempt
	why    string // error of the latest attempt
	unsure bool   // an attempt had no answer, and may take effect
}

const (
	callFor = 900 * time.Millisecond // time after which a request has no further attempt
	blocked = "circuit open"         // error of a request that the breaker rejects
)

// policyOf returns the rules by which callers repeat requests.
func policyOf(o node.Options) resilience.Policy {
	const base = 50 * time.Millisecond
	return resilience.Policy{
		Kind: "additive", Base: base, Cap: 4 * base, Jitter: base, Attempts: o.Int("attempts"),
		Timeout: o.Duration("attempt-timeout"), Deadline: callFor, Tokens: o.Int("tokens"),
	}
}

// breakerRules are the rules of each caller's breaker.
var breakerRules = resilience.Rules{
	Threshold: 50, Volume: 10, Window: 2 * time.Second, Sustain: 200 * time.Millisecond, Cooldown: time.Second, Probes: 3,
}

// NewCaller returns a caller.
func NewCaller(o node.Options) node.Node {
	return &caller{
		retries: resilience.NewRetries(policyOf(o)), breaker: resilience.NewCircuit(breakerRules), protects: o.Bool("breaker"),
		calls: map[string]*call{}, lives: map[node.ID]int{},
	}
}

func (m *caller) Start(*node.Env) {}

func (m *caller) Request(env *node.Env, r node.Request) {
	c := &call{Request: r, name: kit.Name(env, r), Call: resilience.Call{Began: env.Now}}
	m.calls[c.name] = c
	m.try(env, c)
}

// attempt returns the name of the attempt under way.
func (c *call) attempt() string { return fmt.Sprintf("%s/%d", c.name, c.Attempt) }

// now returns the attempt under way, for the history.
func (c *call) now(env *node.Env) record.Attempt {
	return record.Attempt{Call: c.name, N: c.Attempt, At: env.Now}
}

// try sends the request to the next server, unless the breaker rejects it.
func (m *caller) try(env *node.Env, c *call) {
	c.waits = false
	record.Add(env, c.now(env))
	if m.protects {
		round, passes := m.breaker.Admit(env)
		decision := record.BreakerCall{ID: c.attempt(), Decision: "admit", At: env.Now}
		if !passes {
			decision.Decision = "reject"
		}
		record.Add(env, decision)
		if c.round = round; !passes {
			m.fail(env, c, blocked, true)
			return
		}
	}
	servers := env.Nodes("server")
	m.next++
	m.send(env, c, servers[m.next%len(servers)])
	env.After(min(m.retries.Timeout, c.Began+callFor-env.Now), c.name)
}

// send sends the attempt under way to a server.
func (m *caller) send(env *node.Env, c *call, to node.ID) {
	c.life = m.lives[to]
	env.Send(to, ask{Call: c.attempt(), Life: c.life, F: c.F, Value: c.Value})
}

// Timer handles the timer of the request with that name: its attempt had no answer in time, or
// the next one is due.
func (m *caller) Timer(env *node.Env, name string) {
	switch c := m.calls[name]; {
	case !c.waits:
		c.unsure = c.F == "transfer"
		m.result(env, c, false)
		m.fail(env, c, "timeout", false)
	case env.Now >= c.Began+callFor: // the timer was late
		m.giveUp(env, c)
	default:
		m.retries.Begin(&c.Call)
		m.try(env, c)
	}
}

func (m *caller) Receive(env *node.Env, from node.ID, message any) {
	t, ok := message.(told)
	if !ok {
		return
	}
	name, _, _ := strings.Cut(t.Call, "/")
	c := m.calls[name]
	if c == nil || c.waits || c.attempt() != t.Call { // the answer is late
		return
	}
	if t.Life > 0 {
		// The server's earlier process may have executed the attempt before it ended.
		c.unsure = c.unsure || c.F == "transfer" && c.life > 0 && c.life < t.Life
		m.lives[from] = max(m.lives[from], t.Life)
		m.send(env, c, from)
		return
	}
	m.result(env, c, true)
	if t.Error != "" {
		m.fail(env, c, t.Error, t.Error != inProgress && t.Error != busy)
		return
	}
	record.Add(env, record.AttemptEnd{Attempt: c.now(env), Result: "ok"})
	m.retries.Succeed()
	var more []node.Ext
	if t.Field != "" {
		more = append(more, node.Ext{Name: t.Field, Value: t.Extra})
	}
	env.Reply(c.Request, t.Value, more...)
	m.end(env, c)
}

// result tells the breaker whether a server answered the attempt.
func (m *caller) result(env *node.Env, c *call, ok bool) {
	if m.protects {
		record.Add(env, record.BreakerResult{ID: c.attempt(), OK: ok, At: env.Now})
		m.breaker.Result(env, c.round, ok, false)
	}
}

// fail ends an attempt with an error. It plans the next one, or gives up.
func (m *caller) fail(env *node.Env, c *call, why string, permanent bool) {
	c.why = why
	end := record.AttemptEnd{Attempt: c.now(env), Result: why, Retryable: new(!permanent)}
	wait, again := m.retries.Again(env.Rand("jitter"), &c.Call, env.Now, 0, permanent)
	if again {
		end.Wait = &wait
	}
	record.Add(env, end)
	if !again {
		m.giveUp(env, c)
		return
	}
	c.waits = true
	env.After(wait, c.name)
}

// giveUp ends a request with the error of its last attempt. The client gets it only if no attempt
// can take effect.
func (m *caller) giveUp(env *node.Env, c *call) {
	record.Add(env, record.RetryGiveUp{Call: c.name, Error: c.why, At: env.Now})
	if !c.unsure {
		env.Fail(c.Request, c.why)
	}
	m.end(env, c)
}

// end forgets a request.
func (m *caller) end(env *node.Env, c *call) {
	delete(m.calls, c.name)
	env.Cancel(c.name)
}
