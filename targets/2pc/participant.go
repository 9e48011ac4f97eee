package twophase

import (
	"encoding/json"
	"maps"
	"slices"
	"time"

	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/internal/targets/kit"
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/targets/shard"
)

// participant is a node with a part of the data.
type participant struct {
	bug    string
	data   map[string]json.RawMessage // committed value of each object, unless keeper has them
	keeper *shard.Keeper              // keys that can move; nil if this node has a fixed part
	txns   []*local                   // unfinished transactions; those with precedence come first
	ticket int                        // ticket of the latest execution
	number int                        // greatest number of a transaction so far
}

// local is a participant's part of a transaction.
type local struct {
	name
	since   time.Duration // time of its first message
	steps   []step
	locks   []lock
	state   state
	blocker name // the transaction for which it waits, or has waited
	ticket  int
	writes  map[string]json.RawMessage // new values of the objects that it writes
	why     string                     // why it cannot commit, or ""
}

// lock is a lock on an object. It is exclusive if the transaction writes the object.
type lock struct {
	Key       string
	Exclusive bool
}

// state is the progress of a transaction at a participant.
type state int

const (
	waiting  state = iota // for locks
	ready                 // executed; the participant can still abort it
	prepared              // the participant has voted yes; only the coordinator knows the outcome
)

// stored is a prepared transaction on disk.
type stored struct {
	Name   name
	Locks  []lock
	Writes map[string]json.RawMessage
}

// NewParticipant returns a participant.
func NewParticipant(o node.Options) node.Node {
	p := &participant{bug: o.Bug}
	if sharded(o) {
		p.keeper = shard.NewKeeper()
	}
	return p
}

func (p *participant) Start(env *node.Env) {
	p.data = kit.Load[json.RawMessage](env, "data/")
	env.Sync() // also writes that a crash left unsynced
	for _, key := range env.Keys("prepared/") {
		var s stored
		env.Read(key, &s)
		switch p.bug {
		case "forget-prepared":
			continue
		case "partial-commit":
			s.Writes = nil
		}
		p.add(&local{name: s.Name, since: env.Now - retryAfter, state: prepared, locks: s.Locks, writes: s.Writes})
	}
	if p.keeper != nil {
		p.keeper.Start(env)
	}
	p.Timer(env, "tick")
}

// value returns the committed value of an object, or nil.
func (p *participant) value(key string) json.RawMessage {
	if p.keeper != nil {
		return p.keeper.Value(key)
	}
	return p.data[key]
}

// set changes the committed value of an object in memory. The caller must write the returned
// change to disk.
func (p *participant) set(key string, value json.RawMessage) node.Change {
	if p.keeper != nil {
		return p.keeper.Set(key, value)
	}
	p.data[key] = value
	return node.Put("data/"+key, value)
}

// locked returns the keys of all objects that transactions have locked.
func (p *participant) locked() (keys []string) {
	for _, t := range p.txns {
		for _, l := range t.locks {
			if t.state != waiting && p.bug != "moves-locked-keys" {
				keys = append(keys, l.Key)
			}
		}
	}
	return keys
}

func (p *participant) Request(env *node.Env, r node.Request) {
	if r.F == "final" {
		unfinished(env, r, p.txns)
	} else {
		env.Fail(r, notCoordinator)
	}
}

// notCoordinator is the error with which participants reject clients' operations.
const notCoordinator = "participants take no requests: ask the coordinator"

func (p *participant) Receive(env *node.Env, from node.ID, message any) {
	switch m := message.(type) {
	case execute:
		p.execute(env, m)
	case prepare:
		p.prepare(env, m)
	case outcome:
		p.finish(env, m)
	default:
		if p.keeper != nil {
			p.keeper.Receive(env, from, message, p.locked())
			p.grant(env)
		}
	}
}

// Timer sends heartbeats, which ask for the outcome of transactions that take long.
func (p *participant) Timer(env *node.Env, _ string) {
	for _, t := range slices.Clone(p.txns) {
		if p.bug == "abort-after-yes" && t.state == prepared && env.Now-t.since >= voteTime {
			p.finish(env, outcome{about{t.name}, false})
		}
	}
	for _, id := range env.Nodes("coordinator") {
		beat := alive{Number: p.number}
		for _, t := range p.txns {
			if t.By == id && env.Now-t.since >= retryAfter {
				beat.Unfinished = append(beat.Unfinished, t.name)
			}
		}
		env.Send(id, beat)
	}
	if p.keeper != nil {
		p.keeper.Tick(env, p.locked())
		p.grant(env)
	}
	env.After(tick, "tick")
}

// add adds t to the unfinished transactions.
func (p *participant) add(t *local) {
	i := slices.IndexFunc(p.txns, func(o *local) bool { return t.before(o.name) })
	if i < 0 {
		i = len(p.txns)
	}
	p.txns, p.number = slices.Insert(p.txns, i, t), max(p.number, t.Number)
}

// find returns the unfinished transaction with this name, or nil.
func (p *participant) find(n name) *local {
	if i := slices.IndexFunc(p.txns, func(t *local) bool { return t.name == n }); i >= 0 {
		return p.txns[i]
	}
	return nil
}

// forget releases the locks of t.
func (p *participant) forget(t *local) {
	p.txns = slices.DeleteFunc(p.txns, func(o *local) bool { return o == t })
}

// execute starts a transaction. If it has been executed before, the results were lost.
func (p *participant) execute(env *node.Env, m execute) {
	t := p.find(m.Tx)
	if t == nil {
		t = &local{name: m.Tx, steps: m.Steps, since: env.Now}
		for _, s := range m.Steps {
			t.lock(s.Key, s.writes())
		}
		p.add(t)
		p.grant(env)
	} else if t.state == ready {
		p.report(env, t)
	}
}

// grant executes the waiting transactions that can get their locks. They abort conflicting
// ones without precedence, unless these are prepared.
func (p *participant) grant(env *node.Env) {
	for _, t := range slices.Clone(p.txns) {
		if t.state == waiting && p.moved(env, t) {
			p.forget(t)
			env.Send(t.By, released{about{t.name}, true})
			continue
		}
		if t.state != waiting || p.mustWait(env, t) {
			continue
		}
		for _, o := range slices.Clone(p.txns) {
			if o.state == ready && o.conflicts(t) {
				p.forget(o)
				env.Send(o.By, released{about{o.name}, false})
			}
		}
		p.ticket++
		t.state, t.ticket = ready, env.Life*1e9+p.ticket
		record.Add(env, t.lockRecord())
		p.report(env, t)
	}
}

// moved reports whether t needs a key that another participant has, or gets soon.
func (p *participant) moved(env *node.Env, t *local) bool {
	return p.keeper != nil && slices.ContainsFunc(t.locks, func(l lock) bool { return !p.keeper.Serves(env, l.Key) })
}

// mustWait reports whether t must wait for a lock: a transaction with precedence needs it, too,
// or a prepared one has it. Of several such transactions, it records the last one.
func (p *participant) mustWait(env *node.Env, t *local) bool {
	for _, o := range slices.Backward(p.txns) {
		if o.conflicts(t) && (o.before(t.name) || o.state == prepared || o.state == ready && p.bug == "older-waits") {
			if t.blocker != o.name {
				t.blocker = o.name
				record.Add(env, record.CommitWait{Tx: t.String(), For: o.String()})
			}
			return true
		}
	}
	return false
}

// conflicts reports whether t and o use an object that one of them writes.
func (t *local) conflicts(o *local) bool {
	return t != o && slices.ContainsFunc(t.locks, func(a lock) bool {
		return slices.ContainsFunc(o.locks, func(b lock) bool { return a.Key == b.Key && (a.Exclusive || b.Exclusive) })
	})
}

// lock adds a lock to those that t needs.
func (t *local) lock(key string, exclusive bool) {
	if i := slices.IndexFunc(t.locks, func(l lock) bool { return l.Key == key }); i >= 0 {
		t.locks[i].Exclusive = t.locks[i].Exclusive || exclusive
	} else {
		t.locks = append(t.locks, lock{key, exclusive})
	}
}

// lockRecord returns the record of the locks that t has got.
func (t *local) lockRecord() record.CommitLocked {
	r := record.CommitLocked{Tx: t.String()}
	for _, l := range t.locks {
		if l.Exclusive {
			r.Keys = append(r.Keys, l.Key)
		} else {
			r.Shared = append(r.Shared, l.Key)
		}
	}
	return r
}

// report executes t, which has its locks, and sends the results to the coordinator.
func (p *participant) report(env *node.Env, t *local) {
	var results []json.RawMessage
	t.writes, results, t.why = run(p.value, t.steps)
	env.Send(t.By, executed{about{t.name}, t.ticket, results})
}

// prepare votes on a transaction.
func (p *participant) prepare(env *node.Env, m prepare) {
	t, answer := p.find(m.Tx), voted{m.about, yes, ""}
	switch {
	case t == nil || t.state == waiting || t.state == ready && t.ticket != m.Ticket && p.bug != "ignores-tickets":
		env.Send(m.Tx.By, released{m.about, false})
		return
	case t.state == prepared: // the vote was lost
	case t.why != "":
		answer.Vote, answer.Why = no, t.why
	case len(t.writes) == 0:
		answer.Vote = readOnly
	}
	cast := record.CommitVote{Tx: t.String(), Vote: string(answer.Vote)}
	switch {
	case answer.Vote != yes:
		record.Add(env, cast)
		p.forget(t)
	case t.state == ready:
		t.state = prepared
		env.Batch(node.Put("prepared/"+t.String(), stored{t.name, t.locks, t.writes}), record.Note(cast))
		env.Sync()
		if p.bug == "release-locks-at-prepare" {
			t.locks = nil
		}
	}
	env.Send(m.Tx.By, answer)
	p.grant(env)
}

// finish ends a transaction. If it is not prepared, the participant has either finished it
// before, and this is a late copy, or it was not asked to vote.
func (p *participant) finish(env *node.Env, m outcome) {
	if t := p.find(m.Tx); t != nil {
		if t.state == prepared {
			p.decide(env, t, m.Commit)
		}
		p.forget(t)
		p.grant(env)
	}
	if m.Commit {
		env.Send(m.Tx.By, done{m.about})
	}
}

// decide makes the changes of a prepared transaction, or drops them. An abort need not be
// durable: after a power loss the participant asks again, and gets the same answer. It is
// recorded first, because a crash can follow either effect.
func (p *participant) decide(env *node.Env, t *local, commit bool) {
	forget := node.Del("prepared/" + t.String())
	if !commit {
		record.Add(env, decision(t.name, false))
		env.Batch(forget)
		return
	}
	keys := append([]string{}, slices.Sorted(maps.Keys(t.writes))...) // the record needs a list, not null
	changes := []node.Change{record.Note(decision(t.name, true)), record.Note(record.CommitApply{Tx: t.String(), Keys: keys})}
	for _, key := range keys {
		changes = append(changes, p.set(key, t.writes[key]))
	}
	if p.bug != "finished-stays-prepared" {
		changes = append(changes, forget)
	}
	env.Batch(changes...)
	if p.bug != "done-before-sync" { // then the next vote syncs
		env.Sync()
	}
	if p.bug == "finished-stays-prepared" {
		env.Batch(forget)
	}
}
