// Package dependency has the node that the callers of the targets retry and breaker depend
// on: a service that can be slow, overloaded or out of service.
//
// It executes calls that any caller sends it. A call takes effect once it is durable. A
// service without idempotency keys executes a call again for each attempt that arrives.
//
// Callers reach the service by connections. A restart of the service ends them. On one
// connection, an attempt is executed or refused once, even if the network repeats messages.
// So a caller can rely on a refusal.
//
// # Records
//
// The node adds the records hit, reply and effect to the history, which docs/reference/generated/records.md describes.
// Each attempt of a call is a hit. The result of an effect is the number of effects so far.
package dependency

import (
	"encoding/json"
	"strconv"
	"time"

	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/internal/targets/kit"
	"github.com/torture-harness/torture/node"
)

// These are the messages between callers and the service.
type (
	// Open asks the service for a connection, when a caller starts.
	Open struct{}
	// Connected gives a caller a connection. The caller's attempts on earlier ones have
	// failed, and may have taken effect.
	Connected struct {
		Life int `json:"life"` // number of the service's start: it identifies the connection
	}
	// Ask is an attempt to execute a call.
	Ask struct {
		Life    int             `json:"life"`          // the connection, or 0 if the caller has none
		Call    string          `json:"call"`          // name of the call, the same in all attempts
		Attempt int             `json:"attempt"`       // number of the attempt, from 0
		Key     string          `json:"key,omitempty"` // idempotency key: attempts with the same key take effect once
		Value   json.RawMessage `json:"value"`
	}
	// Told answers an Ask.
	Told struct {
		Call    string `json:"call"`
		Attempt int    `json:"attempt"`
		Result  int    `json:"result,omitempty"`
		Error   string `json:"error,omitempty"` // why the attempt had no effect; "": it had
		// Permanent marks an error that every retry would get, too.
		Permanent bool `json:"permanent,omitempty"`
		// After is the time that the caller should wait at least, or 0.
		After time.Duration `json:"after,omitempty"`
	}
)

// Messages lists the messages for node.Messages.
var Messages = []any{Open{}, Connected{}, Ask{}, Told{}}

// Errors with which the service answers.
const (
	Busy    = "busy"                             // too many calls are under way
	Changed = "changed by another call"          // the call took effect on a state that is no longer current
	Invalid = "invalid: want a number from 0 on" // the call's value is not valid
	Refusal = "takes calls from callers only"    // clients must ask a caller
)

// A busy service requests a random delay up to busyFor, so that callers do not all return at
// the same time.
const busyFor = 500 * time.Millisecond

// service is the node.
type service struct {
	idempotent bool
	optimistic bool          // a call fails if another one takes effect while it is under way
	limit      int           // most calls under way; 0: no limit
	work       time.Duration // time that a call takes
	slowdown   time.Duration // additional time for each other call that is under way

	answers map[string]answer // by call: the latest attempt that arrived in this life
	jobs    []job             // calls under way, in the order of their arrival
	effects int               // number of calls that took effect, also on disk
	results map[string]int    // result of each call, by its idempotency key; also on disk
}

// answer is the answer to an attempt, if it is ready. The service repeats it if the attempt
// arrives again.
type answer struct {
	Told
	ready bool
}

// job is a call under way.
type job struct {
	Ask
	from node.ID
	due  time.Duration
	read int // number of effects when the call arrived
}

// New returns the service.
func New(o node.Options) node.Node {
	return &service{
		idempotent: o.Bool("idempotent"), optimistic: o.Flag("optimistic") == "true", limit: o.Int("parallel"),
		work: o.Duration("work"), slowdown: o.Duration("slowdown"), answers: map[string]answer{},
	}
}

func (s *service) Start(env *node.Env) {
	env.Read("effects", &s.effects)
	s.results = kit.Load[int](env, "key/")
	env.Sync() // also what a crash left unsynced, before callers learn of it
	for _, c := range env.Nodes("caller") {
		env.Send(c, Connected{env.Life})
	}
}

func (s *service) Request(env *node.Env, r node.Request) { env.Fail(r, Refusal) }

func (s *service) Receive(env *node.Env, from node.ID, message any) {
	ask, ok := message.(Ask)
	switch {
	case !ok || ask.Life != env.Life:
		env.Send(from, Connected{env.Life})
		return
	}
	if last, known := s.answers[ask.Call]; known && ask.Attempt <= last.Attempt {
		if ask.Attempt == last.Attempt && last.ready {
			env.Send(from, last.Told)
		}
		return
	}
	s.answers[ask.Call] = answer{Told: Told{Attempt: ask.Attempt}}
	record.Add(env, record.BreakerHit{ID: ask.Call})
	told := Told{Call: ask.Call, Attempt: ask.Attempt}
	n, err := strconv.Atoi(string(ask.Value))
	result, done := s.results[ask.Key]
	switch {
	case err != nil || n < 0:
		told.Error, told.Permanent = Invalid, true
	case done:
		told.Result = result
	case s.limit > 0 && len(s.jobs) >= s.limit:
		told.Error, told.After = Busy, time.Duration(env.Rand("busy").Int64N(int64(busyFor)))
	default:
		s.jobs = append(s.jobs, job{ask, from, env.Now + s.work + time.Duration(len(s.jobs))*s.slowdown, s.effects})
		s.Timer(env, "work")
		return
	}
	s.tell(env, from, told)
}

// tell answers an attempt.
func (s *service) tell(env *node.Env, to node.ID, told Told) {
	if told.Attempt == s.answers[told.Call].Attempt {
		s.answers[told.Call] = answer{told, true}
	}
	record.Add(env, record.Reply{Call: told.Call, N: told.Attempt, Error: told.Error, After: told.After})
	env.Send(to, told)
}

// Timer finishes the calls that are due.
func (s *service) Timer(env *node.Env, _ string) {
	var open []job
	next := time.Duration(-1)
	for _, j := range s.jobs {
		if j.due <= env.Now {
			s.finish(env, j)
			continue
		}
		if open = append(open, j); next < 0 || j.due < next {
			next = j.due
		}
	}
	if s.jobs = open; len(open) > 0 {
		env.After(next-env.Now, "work")
	}
}

// finish lets the call take effect, unless another attempt with the same idempotency key has
// done so. An optimistic service refuses a call that began before the latest effect.
func (s *service) finish(env *node.Env, j job) {
	result, done := s.results[j.Key]
	if !done && s.optimistic && j.read != s.effects {
		s.tell(env, j.from, Told{Call: j.Call, Attempt: j.Attempt, Error: Changed})
		return
	}
	if !done {
		s.effects++
		result = s.effects
		changes := []node.Change{node.Put("effects", s.effects), record.Note(record.RetryEffect{Call: j.Call, Value: j.Value, Result: result})}
		if s.idempotent {
			s.results[j.Key] = result
			changes = append(changes, node.Put("key/"+j.Key, result))
		}
		env.Batch(changes...)
		env.Sync()
	}
	s.tell(env, j.from, Told{Call: j.Call, Attempt: j.Attempt, Result: result})
}
