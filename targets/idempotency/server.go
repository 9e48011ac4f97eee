package idempotency

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/internal/targets/kit"
	"github.com/torture-harness/torture/node"
)

// Accounts of the service, and the balance of each at first.
const (
	accounts = 8
	opening  = 100
)

// accountNames returns the names of all accounts.
func accountNames() (names []string) {
	for i := range accounts {
		names = append(names, fmt.Sprintf("a%d", i))
	}
	return names
}

// server executes clients' requests at the store. It knows nothing about finished ones, unless
// it keeps their replies in memory (--replies memory).
type server struct {
	bug      string
	store    string        // value of --replies, as it is stored: atomic, inMemory or none
	repeats  bool          // errors are stored like results, and repeated
	work     time.Duration // time that a request takes, beside that for the store
	slowdown time.Duration // additional time for each other request under way
	attempts map[string]*attempt
	cache    map[string]reply   // replies by key, with --replies memory
	latest   string             // key of the latest request, for the bug shared-key
	asked    [2]map[string]bool // attempts of callers, in this interval of forgetAfter and the last one
	since    time.Duration      // time at which this interval began
}

// attempt is a request that the server executes.
type attempt struct {
	origin
	transfer
	step
	began   time.Duration
	message any // the latest question to the store, until its answer arrives
	doing   task
	read    got  // the latest records of the key and of both accounts
	claim   int  // version of the key's record that this attempt has written, or 0
	own     bool // the key is taken over from an attempt of this server before its restart
	tries   int  // executions of the transfer
	done    outcome
}

// origin is a request, and the client or caller that waits for the answer.
type origin struct {
	node.Request
	caller node.ID // "": a client
	call   string  // name of the caller's attempt
}

// task is what the attempt asked the store to do.
type task int

const (
	working   task = iota // nothing yet: the server is busy with the request
	reading               // the records
	claiming              // the key
	executing             // the transfer
	finishing             // to store an error, or to release the key
)

// state is the record of a key.
type state struct {
	By      string   `json:"by"` // attempt that has claimed the key
	Payload transfer `json:"payload"`
	Done    *outcome `json:"done,omitempty"` // nil: in progress
}

// outcome is the answer to a transfer.
type outcome struct {
	Reply reply  `json:"reply,omitzero"`
	Error string `json:"error,omitempty"`
}

// NewServer returns a server.
func NewServer(o node.Options) node.Node {
	return &server{
		bug: o.Bug, work: o.Duration("work"), slowdown: o.Duration("slowdown"), store: o.Flag("replies"), repeats: o.Flag("errors") == "repeat" || o.Bug == "cache-errors",
		attempts: map[string]*attempt{}, cache: map[string]reply{},
	}
}

func (s *server) Start(*node.Env) {}

func (s *server) Request(env *node.Env, r node.Request) {
	s.begin(env, kit.Name(env, r), origin{Request: r})
}

// isNew reports whether an attempt of a caller arrives for the first time.
func (s *server) isNew(env *node.Env, name string) bool {
	if s.asked[0] == nil || env.Now-s.since > forgetAfter {
		s.asked, s.since = [2]map[string]bool{{}, s.asked[0]}, env.Now
	}
	known := s.asked[0][name] || s.asked[1][name]
	s.asked[0][name] = true
	return !known
}

// begin starts to execute a request. The name is unique.
func (s *server) begin(env *node.Env, name string, r origin) {
	a := &attempt{origin: r}
	a.Attempt = name
	switch r.F {
	case "transfer":
		if r.Decode(&a.transfer) != nil || !a.valid() || a.Key == "" && s.store != "none" {
			r.refuse(env, invalid)
			return
		}
		if cached, known := s.cache[a.Key]; known {
			r.reply(env, json.RawMessage(r.Value), "reply", cached)
			return
		}
		s.latest = a.Key
	case "balances", "ledger":
	default:
		r.refuse(env, "a server knows only transfer, balances and ledger")
		return
	}
	a.began = env.Now + s.work + time.Duration(len(s.attempts))*s.slowdown
	s.attempts[name] = a
	if a.began > env.Now {
		env.After(a.began-env.Now, name)
	} else {
		s.look(env, a)
	}
}

// valid reports whether the transfer is between two accounts.
func (t transfer) valid() bool {
	all := accountNames()
	return t.From != t.To && t.Amount > 0 && slices.Contains(all, t.From) && slices.Contains(all, t.To)
}

// question sends a question to the store. The attempt continues when the answer arrives.
func (s *server) question(env *node.Env, a *attempt, doing task, message any) {
	a.doing, a.message = doing, message
	s.send(env, a)
}

// send sends the latest question of an attempt.
func (s *server) send(env *node.Env, a *attempt) {
	env.Send(env.Nodes("store")[0], a.message)
	env.After(repeatAfter, a.Attempt)
}

// Timer begins an attempt after the time that it takes, or repeats its question to the store. If
// the client has stopped waiting, the server releases the key instead, and forgets the attempt.
func (s *server) Timer(env *node.Env, name string) {
	a := s.attempts[name]
	if a.doing == working {
		s.look(env, a)
		return
	}
	if env.Now-a.began >= giveUpAfter {
		if s.store == "atomic" && (a.doing == executing || a.doing == finishing) {
			s.change(env, a, finishing, commit{Puts: []put{{Key: s.recordOf(env, a)}}})
		}
		s.end(env, a)
		return
	}
	s.send(env, a)
}

// end forgets an attempt.
func (s *server) end(env *node.Env, a *attempt) {
	delete(s.attempts, a.Attempt)
	env.Cancel(a.Attempt)
}

func (s *server) Receive(env *node.Env, from node.ID, message any) {
	switch m := message.(type) {
	case ask:
		switch {
		case m.Life != env.Life:
			env.Send(from, told{Call: m.Call, Life: env.Life})
		case s.isNew(env, m.Call):
			s.begin(env, fmt.Sprintf("%s@%s.%d", m.Call, env.ID, env.Life), origin{node.Request{F: m.F, Value: m.Value}, from, m.Call})
		}
	case got:
		if a := s.attempts[m.Attempt]; a != nil && a.Number == m.Number {
			a.read = m
			s.decide(env, a)
		}
	case committed:
		if a := s.attempts[m.Attempt]; a != nil && (a.Number == m.Number || s.bug == "ignores-steps" && a.doing != reading) {
			s.proceed(env, a, m)
		}
	}
}

// look reads the records that the request needs.
func (s *server) look(env *node.Env, a *attempt) {
	a.Number++
	m := get{step: a.step}
	switch a.F {
	case "transfer":
		m.Keys = []string{s.recordOf(env, a), "account/" + a.From, "account/" + a.To}
	case "balances":
		for _, name := range accountNames() {
			m.Keys = append(m.Keys, "account/"+name)
		}
	case "ledger":
		m.Ledger = true
	}
	s.question(env, a, reading, m)
}

// recordOf returns the name of the record of the attempt's key.
func (s *server) recordOf(env *node.Env, a *attempt) string {
	switch s.bug {
	case "key-per-server":
		return keyPrefix + string(env.ID) + "/" + a.Key
	case "key-per-attempt":
		return keyPrefix + a.Key + "/" + a.Attempt
	}
	return keyPrefix + a.Key
}

// decide continues with the records that the store has returned.
func (s *server) decide(env *node.Env, a *attempt) {
	switch a.F {
	case "ledger":
		s.end(env, a)
		a.reply(env, append([]entry{}, a.read.Ledger...), "", nil)
		return
	case "balances":
		s.end(env, a)
		balances := map[string]int{}
		for i, name := range accountNames() {
			balances[name] = balance(a.read.Records[i])
		}
		a.reply(env, balances, "entries", a.read.Entries)
		return
	}
	key := a.read.Records[0]
	var known state
	if key.Version > 0 {
		_ = json.Unmarshal(key.Value, &known) // a server wrote it
	}
	unchecked := s.store != "atomic" || s.bug == "check-then-act" && (key.Version == 0 || a.tries > 0)
	switch {
	case unchecked, known.By == a.Attempt && known.Done == nil:
		a.claim = key.Version
		s.execute(env, a)
	case key.Version == 0:
		s.take(env, a)
	case known.Payload != a.transfer && s.bug != "ignore-payload":
		s.answer(env, a, outcome{Error: mismatch})
	case known.Done != nil:
		s.answer(env, a, *known.Done)
	case key.Age < claimFor:
		s.answer(env, a, outcome{Error: inProgress})
	default:
		a.own = strings.HasPrefix(known.By, string(env.ID)+".") && !strings.HasPrefix(known.By, fmt.Sprintf("%s.%d.", env.ID, env.Life))
		s.take(env, a)
	}
}

// balance returns the balance that a record holds.
func balance(r versioned) (n int) {
	if r.Version == 0 {
		return opening
	}
	_ = json.Unmarshal(r.Value, &n) // a server wrote it
	return n
}
