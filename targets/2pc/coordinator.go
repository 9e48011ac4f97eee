package twophase

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/internal/targets/kit"
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/targets/shard"
)

// coordinator is a node that takes clients' requests and decides the outcome of their
// transactions.
type coordinator struct {
	bug    string
	number int                       // greatest number of a transaction so far
	txns   []*global                 // unfinished transactions
	heard  map[node.ID]time.Duration // time of the latest heartbeat of each participant
	owners *shard.Directory          // of keys that can move; nil if participants have fixed parts
}

// global is a transaction as the coordinator sees it.
type global struct {
	name
	request node.Request  // of the client; after a restart of the coordinator nobody waits for an answer
	since   time.Duration // time of the request
	asked   time.Duration // time of the first request for votes
	steps   []step
	parts   []*part // participants; once the transaction is committed, those that have not acknowledged it
	phase   phase
	retry   kit.Retry
}

// part is a participant in a transaction.
type part struct {
	node    node.ID
	steps   []step
	places  []int // position of each step in the transaction
	ticket  int   // of the execution; 0: it has not executed the steps yet
	results []json.RawMessage
	vote    vote // "": it has not voted yet
}

// phase is the progress of a transaction.
type phase int

const (
	executing phase = iota
	postponed       // until the next tick, because keys are moving
	preparing
	committed
)

// NewCoordinator returns a coordinator.
func NewCoordinator(o node.Options) node.Node {
	c := &coordinator{bug: o.Bug, heard: map[node.ID]time.Duration{}}
	if sharded(o) {
		c.owners = &shard.Directory{}
	}
	return c
}

func (c *coordinator) Start(env *node.Env) {
	if c.bug != "resends-unsynced" {
		env.Sync() // also decisions that a crash left unsynced
	}
	for _, key := range env.Keys("committed/") {
		var s decided
		env.Read(key, &s)
		g := &global{name: s.Name, phase: committed}
		for _, id := range s.Participants {
			g.parts = append(g.parts, &part{node: id})
		}
		c.txns = append(c.txns, g)
	}
	for _, id := range env.Nodes("participant") {
		c.heard[id] = env.Now
	}
	if c.owners != nil {
		c.owners.Start(env)
	}
	c.Timer(env, "tick")
}

// decided is a committed transaction on disk, with the participants that must learn of it.
type decided struct {
	Name         name
	Participants []node.ID
}

func (c *coordinator) Request(env *node.Env, r node.Request) {
	if r.F == "final" {
		unfinished(env, r, c.txns)
		return
	}
	steps, err := parse(r)
	switch {
	case err != nil:
		env.Fail(r, err.Error())
	case len(steps) == 0:
		env.Reply(r, r.Value)
	default:
		c.number++
		g := &global{name: name{env.ID, env.Life, c.number, 0}, request: r, since: env.Now, steps: steps}
		c.divide(env, g)
		if id := c.failed(env, g); id != "" {
			env.Fail(r, silent(id))
			return
		}
		c.txns = append(c.txns, g)
		c.try(env, g)
	}
}

// divide assigns the steps of g to the participants that have the objects.
func (c *coordinator) divide(env *node.Env, g *global) {
	g.parts = nil
	for i, s := range g.steps {
		if c.owners != nil {
			g.add(c.owners.Owner(s.Key), s, i)
		} else {
			g.add(ownerOf(env, s.Key), s, i)
		}
	}
}

// failed returns a participant in g that counts as failed, or "" if there is none.
func (c *coordinator) failed(env *node.Env, g *global) node.ID {
	for _, id := range env.Nodes("participant") {
		if env.Now-c.heard[id] >= failAfter && (g.part(id) != nil || c.bug == "refuses-all") {
			return id
		}
	}
	return ""
}

// silent returns the error of a transaction that needs a failed participant.
func silent(id node.ID) string { return string(id) + " does not answer" }

// add adds a step to the part of a participant.
func (g *global) add(owner node.ID, s step, place int) {
	p := g.part(owner)
	if p == nil {
		p = &part{node: owner}
		g.parts = append(g.parts, p)
	}
	p.steps, p.places = append(p.steps, s), append(p.places, place)
}

// part returns the part of a participant, or nil.
func (g *global) part(of node.ID) *part {
	if i := slices.IndexFunc(g.parts, func(p *part) bool { return p.node == of }); i >= 0 {
		return g.parts[i]
	}
	return nil
}

// try starts an attempt to execute the transaction.
func (c *coordinator) try(env *node.Env, g *global) {
	g.Try++
	g.phase = executing
	c.divide(env, g)
	var nodes []node.ID
	for _, p := range g.parts {
		nodes = append(nodes, p.node)
	}
	record.Add(env, record.CommitBegin{Tx: g.String(), Participants: nodes})
	c.send(env, g)
}

// send sends the message of the present phase to each participant that has not answered it.
func (c *coordinator) send(env *node.Env, g *global) {
	g.retry.Sent(env.Now, retryAfter)
	for _, p := range g.parts {
		switch {
		case g.phase == committed:
			env.Send(p.node, outcome{about{g.name}, true})
		case g.phase == preparing && p.vote == "":
			env.Send(p.node, prepare{about{g.name}, p.ticket})
		case g.phase == executing && p.ticket == 0:
			env.Send(p.node, execute{about{g.name}, p.steps})
		}
	}
}

func (c *coordinator) Receive(env *node.Env, from node.ID, message any) {
	if m, ok := message.(alive); ok {
		c.heard[from], c.number = env.Now, max(c.number, m.Number)
		for _, n := range m.Unfinished {
			c.tell(env, from, n)
		}
		return
	}
	one, ok := message.(interface{ tx() name })
	if !ok {
		c.owners.Receive(message)
		return
	}
	n := one.tx()
	g := c.find(n)
	if g == nil {
		if _, ok := message.(done); !ok {
			c.tell(env, from, n)
		}
		return
	}
	p := g.part(from)
	if p == nil { // it has acknowledged the commit
		return
	}
	switch m := message.(type) {
	case executed:
		if g.phase == executing && p.ticket == 0 {
			p.ticket, p.results = m.Ticket, m.Results
			c.proceed(env, g)
		}
	case voted:
		if g.phase == preparing && m.Vote == no {
			c.giveUp(env, g, m.Why)
		} else if g.phase == preparing {
			p.vote = m.Vote
			c.proceed(env, g)
		}
	case released:
		if g.phase == committed || g.phase == postponed || p.vote != "" {
			return
		}
		if c.abort(env, g); m.Moved {
			g.phase = postponed
			c.owners.Refresh(env)
		} else {
			c.try(env, g)
		}
	case done:
		c.acknowledged(env, g, p)
	}
}

// find returns the unfinished transaction with this name, or nil.
func (c *coordinator) find(n name) *global {
	if i := slices.IndexFunc(c.txns, func(g *global) bool { return g.name == n }); i >= 0 {
		return c.txns[i]
	}
	return nil
}

// tell informs a participant of the outcome of a transaction, if it is decided. One that the
// coordinator does not know has not committed, or all participants know that it has.
func (c *coordinator) tell(env *node.Env, to node.ID, n name) {
	if g := c.find(n); g == nil {
		env.Send(to, outcome{about{n}, false})
	} else if g.phase == committed {
		env.Send(to, outcome{about{n}, true})
	}
}

// proceed enters the next phase if all participants have answered in the present one.
func (c *coordinator) proceed(env *node.Env, g *global) {
	if slices.ContainsFunc(g.parts, func(p *part) bool {
		return g.phase == executing && p.ticket == 0 || g.phase == preparing && p.vote == ""
	}) {
		return
	}
	if g.phase == executing {
		g.phase, g.asked, g.retry = preparing, env.Now, kit.Retry{}
		c.send(env, g)
		return
	}
	c.commit(env, g)
}

// commit makes the commit durable, and then tells the client and the participants. A
// transaction that changes nothing needs no decision.
func (c *coordinator) commit(env *node.Env, g *global) {
	results := make([]json.RawMessage, len(g.steps))
	for _, p := range g.parts {
		for i, place := range p.places {
			results[place] = p.results[i]
		}
	}
	g.parts = slices.DeleteFunc(g.parts, func(p *part) bool { return p.vote == readOnly })
	if len(g.parts) > 0 {
		d := decided{Name: g.name}
		for _, p := range g.parts {
			d.Participants = append(d.Participants, p.node)
		}
		env.Batch(node.Put("committed/"+g.String(), d), record.Note(decision(g.name, true)))
		if c.bug != "decide-before-log" { // then the next timer syncs
			env.Sync()
		}
	}
	env.Reply(g.request, resultOf(g.request, results), node.Ext{Name: "tx", Value: g.name})
	if g.phase, g.retry = committed, (kit.Retry{}); len(g.parts) == 0 {
		c.forget(g)
		return
	}
	c.send(env, g)
}

// acknowledged notes that a participant has made the changes. When all have, nobody will
// ask for the outcome any more. If a power loss undoes the deletion, they acknowledge again.
func (c *coordinator) acknowledged(env *node.Env, g *global, p *part) {
	if g.phase != committed {
		return
	}
	g.parts = slices.DeleteFunc(g.parts, func(o *part) bool { return o == p })
	if len(g.parts) == 0 {
		env.Delete("committed/" + g.String())
		c.forget(g)
	}
}

// abort ends an attempt to execute the transaction. The participants are told once: those
// that do not hear it will ask.
func (c *coordinator) abort(env *node.Env, g *global) {
	record.Add(env, decision(g.name, false))
	for _, p := range g.parts {
		env.Send(p.node, outcome{about{g.name}, false})
	}
}

func (c *coordinator) forget(g *global) {
	c.txns = slices.DeleteFunc(c.txns, func(o *global) bool { return o == g })
}

// Timer repeats messages that were not answered. It aborts transactions that take too long
// or need a failed participant.
func (c *coordinator) Timer(env *node.Env, _ string) {
	if c.bug == "decide-before-log" {
		env.Sync()
	}
	if c.owners != nil {
		c.owners.Refresh(env)
	}
	for _, g := range slices.Clone(c.txns) {
		id := c.failed(env, g)
		switch {
		case c.bug == "commit-on-timeout" && g.phase == preparing && env.Now-g.asked >= voteTime/2:
			c.commit(env, g)
		case g.phase != committed && id != "":
			c.giveUp(env, g, silent(id))
		case g.phase <= postponed && env.Now-g.since >= lockTime, g.phase == preparing && env.Now-g.asked >= voteTime:
			c.giveUp(env, g, tooLate)
		case g.phase == postponed:
			c.try(env, g)
		case g.retry.Due(env.Now):
			c.send(env, g)
		}
	}
	env.After(tick, "tick")
}

// tooLate is the error of a transaction that took too long.
const tooLate = "aborted after waiting for an answer or a lock"

// giveUp aborts a transaction for good, and tells its client why.
func (c *coordinator) giveUp(env *node.Env, g *global, why string) {
	c.abort(env, g)
	c.forget(g)
	env.Fail(g.request, why)
}
