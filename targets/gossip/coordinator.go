package gossip

import (
	"time"

	"github.com/torture-harness/torture/internal/targets/kit"
	"github.com/torture-harness/torture/node"
)

const (
	replicaTimeout = 300 * time.Millisecond // time after which the coordinator asks another replica
	attemptsMax    = 3                      // most replicas that are asked for one operation
)

// coordinator is a node without data that forwards operations to replicas. It remembers
// which versions of each key replicas have returned, and a write replaces exactly those.
// A crash erases this memory. Later writes then become siblings of versions that they
// would have replaced.
type coordinator struct {
	resolve, bug string
	latest       uint64                // latest timestamp that a replica has reported
	seen         map[string]kit.Vector // versions that replicas have returned, by key
	operations   map[string]operation  // unanswered operations by name
}

// operation is a client's operation for which replicas are asked one after the other.
type operation struct {
	client       node.Request
	ask          ask
	firstReplica int // index of the replica that is asked first
	attempts     int // replicas asked so far
}

// NewCoordinator returns a coordinator.
func NewCoordinator(o node.Options) node.Node {
	return &coordinator{resolve: o.Flag("resolve"), bug: o.Bug, seen: map[string]kit.Vector{}, operations: map[string]operation{}}
}

func (c *coordinator) Start(*node.Env) {}

func (c *coordinator) Request(env *node.Env, r node.Request) {
	c.begin(env, r, kit.Name(env, r))
}

// begin sends the operation r to a replica, under the given name. All attempts of a write
// have the same timestamp. So a late retry cannot win over a write that has replaced the
// first attempt.
func (c *coordinator) begin(env *node.Env, r node.Request, name string) {
	if q, ok := parseRequest(env, r, c.resolve, c.latest); ok {
		q.Past, q.Op = c.seen[q.Key], name
		c.operations[name] = operation{client: r, ask: q, firstReplica: env.Rand("replica").IntN(len(env.Nodes("replica")))}
		c.Timer(env, name)
	}
}

// Timer sends the operation with this name to a replica. If there is no answer in time,
// it runs again and chooses the next replica. After the last attempt it forgets the
// operation.
func (c *coordinator) Timer(env *node.Env, name string) {
	e, waits := c.operations[name]
	if !waits || e.attempts == attemptsMax {
		delete(c.operations, name)
		return
	}
	replicas := env.Nodes("replica")
	env.Send(replicas[(e.firstReplica+e.attempts)%len(replicas)], e.ask)
	e.attempts++
	c.operations[name] = e
	env.After(replicaTimeout, name)
}

func (c *coordinator) Receive(env *node.Env, from node.ID, message any) {
	a := message.(told)
	e, waits := c.operations[a.Op]
	if e.ask.F != "read" || c.bug != "clock-unmoved-by-reads" {
		c.latest = max(c.latest, a.Time)
	}
	late := e.ask.F != "read" && len(a.Versions) == 0
	if !waits || late && e.attempts > 1 {
		return
	}
	delete(c.operations, a.Op)
	if late { // no other replica was asked, so a new write with a new timestamp is safe
		c.begin(env, e.client, a.Op+"'")
		return
	}
	c.seen[e.ask.Key] = c.seen[e.ask.Key].With(a.Seen...)
	answer(env, e.client, c.resolve, a, node.Ext{Name: "by", Value: from}, node.Ext{Name: "op", Value: a.Op})
}
