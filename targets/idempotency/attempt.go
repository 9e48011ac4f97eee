package idempotency

import (
	"encoding/json"
	"strconv"
	"strings"

	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/node"
)

// take claims the key for the attempt, if its record has not changed.
func (s *server) take(env *node.Env, a *attempt) {
	if s.bug == "shared-key" {
		a.Key = s.latest
	}
	a.claim = a.read.Records[0].Version
	s.change(env, a, claiming, commit{Puts: []put{s.keyRecord(env, a, nil)}})
}

// keyRecord returns the record of the attempt's key. The argument done is nil while the request
// is in progress.
func (s *server) keyRecord(env *node.Env, a *attempt, done *outcome) put {
	value, _ := json.Marshal(state{a.Attempt, a.transfer, done}) // it always has a JSON form
	return put{s.recordOf(env, a), value}
}

// change asks the store for changes on condition that the record of the key is unchanged.
func (s *server) change(env *node.Env, a *attempt, doing task, m commit) {
	a.Number++
	m.step, m.Life = a.step, a.read.Life
	if s.store == "atomic" && !s.careless(a, doing) {
		m.If = append(m.If, condition{s.recordOf(env, a), a.claim})
	}
	s.question(env, a, doing, m)
}

// careless reports whether a planted bug leaves out that condition.
func (s *server) careless(a *attempt, doing task) bool {
	switch s.bug {
	case "check-then-act":
		return true
	case "overwrites-silently":
		return doing == claiming
	case "trusts-own-claims":
		return doing == claiming && a.own
	case "releases-any-claim":
		return doing == finishing
	}
	return false
}

// execute transfers the money, and stores the reply with the key.
func (s *server) execute(env *node.Env, a *attempt) {
	record.Add(env, record.TransferExecute{Key: a.Key})
	a.tries++
	from, to := a.read.Records[1], a.read.Records[2]
	if balance(from) < a.Amount {
		s.finish(env, a, outcome{Error: overdrawn})
		return
	}
	a.done = outcome{Reply: reply{a.Attempt}}
	m := commit{
		If: []condition{{"account/" + a.From, from.Version}, {"account/" + a.To, to.Version}},
		Puts: []put{
			{"account/" + a.From, number(balance(from) - a.Amount)},
			{"account/" + a.To, number(balance(to) + a.Amount)},
		},
		Entries: []entry{{a.Attempt, a.transfer}},
	}
	if s.store == "atomic" && s.bug != "cache-after-commit" {
		m.Puts = append(m.Puts, s.keyRecord(env, a, &a.done))
	}
	s.change(env, a, executing, m)
}

// finish ends an attempt with an error. Before it answers, the server stores the error with the
// key, or releases the key for the next attempt.
func (s *server) finish(env *node.Env, a *attempt, done outcome) {
	if a.done = done; s.store != "atomic" {
		s.answer(env, a, done)
		return
	}
	last := put{Key: s.recordOf(env, a)}
	if s.repeats {
		last = s.keyRecord(env, a, &done)
	}
	s.change(env, a, finishing, commit{Puts: []put{last}})
}

// proceed continues after a change, which the store has made or not.
func (s *server) proceed(env *node.Env, a *attempt, m committed) {
	switch {
	case m.Reset && s.store != "atomic":
		s.end(env, a) // nobody knows whether the transfer took effect, so the client gets no answer
	case m.OK && a.doing == claiming:
		a.claim = m.Version
		s.execute(env, a)
	case m.OK && a.doing == executing && s.bug == "cache-after-commit":
		s.change(env, a, finishing, commit{Puts: []put{s.keyRecord(env, a, &a.done)}})
	case m.OK:
		s.answer(env, a, a.done)
	case a.doing == claiming && s.bug == "loser-fails":
		s.answer(env, a, outcome{Error: "internal error"})
	case a.doing == executing && a.tries >= triesMax && !m.Reset:
		s.finish(env, a, outcome{Error: busy})
	default: // another server was faster, or the store has restarted
		s.look(env, a)
	}
}

// answer ends an attempt, and answers its client.
func (s *server) answer(env *node.Env, a *attempt, done outcome) {
	s.end(env, a)
	if done.Error != "" {
		a.refuse(env, done.Error)
		return
	}
	if s.store == "memory" {
		s.cache[a.Key] = done.Reply
	}
	a.reply(env, a.Value, "reply", done.Reply)
}

// number returns the JSON form of n.
func number(n int) json.RawMessage { return strconv.AppendInt(nil, int64(n), 10) }

// reply answers a request: it took effect. The answer has a further field, unless its name is
// empty.
func (o origin) reply(env *node.Env, value any, name string, field any) {
	if o.caller != "" {
		o.tell(env, told{Call: o.call, Value: text(value), Field: name, Extra: text(field)})
		return
	}
	var more []node.Ext
	if name != "" {
		more = append(more, node.Ext{Name: name, Value: field})
	}
	env.Reply(o.Request, value, more...)
}

// refuse answers a request: it had no effect.
func (o origin) refuse(env *node.Env, why string) {
	if o.caller != "" {
		o.tell(env, told{Call: o.call, Error: why})
		return
	}
	env.Fail(o.Request, why)
}

// tell answers the attempt of a caller.
func (o origin) tell(env *node.Env, t told) {
	call, number, _ := strings.Cut(o.call, "/")
	n, _ := strconv.Atoi(number) // a caller wrote it
	record.Add(env, record.Reply{Call: call, N: n, Error: t.Error})
	env.Send(o.caller, t)
}

// text returns v as JSON.
func text(v any) json.RawMessage {
	b, _ := json.Marshal(v) // all answers have a JSON form
	return b
}
