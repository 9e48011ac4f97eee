package chain

import (
	"fmt"
	"slices"
	"time"

	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/node"
)

// notData is the error with which the configuration node rejects clients' operations.
const notData = "keeps the chain, and no data"

// replace is the administrative operation that moves a healthy node to the end of the chain.
// Its value is the node.
const replace = "replace"

// configuration is the node that defines the chain.
type configuration struct {
	bug    string
	leases bool // nodes answer reads under a lease
	view
	started  time.Duration             // start of this process; leases from before it may still be valid
	leasedAt map[node.ID]time.Duration // time of the latest lease of each node
	evicting node.ID                   // node that a neighbour cannot reach; it gets no new lease and is removed later
	leaving  node.ID                   // node that an administrator replaces; it gets no new lease, either
	request  node.Request              // of the administrator
}

// NewConfiguration returns the configuration node.
func NewConfiguration(o node.Options) node.Node {
	return &configuration{bug: o.Bug, leases: o.Bool("leases"), leasedAt: map[node.ID]time.Duration{}}
}

func (c *configuration) Start(env *node.Env) {
	c.started = env.Now
	if c.bug == "short-grace" {
		c.started -= leaseSpan
	}
	c.install(env, latest(env))
	env.After(tick, "tick")
}

// install makes v the current chain and announces it.
func (c *configuration) install(env *node.Env, v view) {
	c.view, c.evicting = v, ""
	env.Batch(node.Put("view", v), record.Note(record.Chain{Epoch: v.Epoch, Chain: v.Chain}))
	env.Sync()
	env.BroadcastOthers(word{view: v})
}

// Request replaces a node, if an administrator asks for it. Clients' operations fail.
func (c *configuration) Request(env *node.Env, r node.Request) {
	var id node.ID
	switch {
	case r.F != replace:
		env.Fail(r, notData)
	case r.Decode(&id) != nil || !slices.Contains(env.Nodes("replica"), id):
		env.Fail(r, fmt.Sprintf("replace %s: there is no such replica", r.Value))
	case c.leaving != "":
		env.Fail(r, fmt.Sprintf("replace %s: wait until %s is replaced", id, c.leaving))
	default:
		c.leaving, c.request = id, r
		c.replace(env)
	}
}

// replace removes the node c.leaving from the chain, so that its successor takes its place.
// Like any other node outside of the chain, it then copies the log and joins again behind the
// tail. Reads may rely on its lease, so the chain changes only when that has ended.
//
// At least half of the replicas stay. So one of them survives if a minority fails before the
// node is back.
func (c *configuration) replace(env *node.Env) {
	stay := slices.DeleteFunc(slices.Clone(c.Chain), func(id node.ID) bool { return id == c.leaving || id == c.New || c.silent(env, id) })
	switch {
	case c.leaving == "":
		return
	case !slices.Contains(c.Chain, c.leaving) || c.leaving == c.tail(): // it is behind all others
		env.Reply(c.request, c.leaving)
	case 2*len(stay) < len(env.Nodes("replica")):
		env.Fail(c.request, fmt.Sprintf("replace %s: too few nodes would be left in the chain", c.leaving))
	case c.leases && !c.silent(env, c.leaving) && c.bug != "replaces-at-once":
		return
	default:
		c.install(env, view{c.Epoch + 1, slices.DeleteFunc(slices.Clone(c.Chain), func(id node.ID) bool { return id == c.leaving }), c.New})
		env.Reply(c.request, c.leaving)
	}
	c.leaving = ""
}

// silent reports whether a node has had no lease for so long that it counts as failed.
func (c *configuration) silent(env *node.Env, id node.ID) bool {
	return env.Now-max(c.started, c.leasedAt[id]) >= failAfter
}

// Receive answers a heartbeat. If the sender knows the current chain, it gets a new
// lease. If it is outside of the chain and has copied the log, it becomes the new tail,
// unless the present tail is still copying.
func (c *configuration) Receive(env *node.Env, from node.ID, message any) {
	b := message.(beat)
	switch {
	case b.Epoch != c.Epoch:
		env.Send(from, word{view: c.view})
	case b.Deaf: // it gets no lease until it hears an answer, and so counts as silent
		env.Send(from, word{view: c.view})
	case from == c.evicting || from == c.leaving:
	case b.Complete && !slices.Contains(c.Chain, from) && c.New != c.tail():
		c.leasedAt[from] = env.Now
		c.install(env, view{c.Epoch + 1, append(slices.Clone(c.Chain), from), from})
	default:
		c.leasedAt[from] = env.Now
		if place := slices.Index(c.Chain, from); b.Lost && place > 0 {
			c.evicting = c.Chain[place-1]
			if from == c.tail() { // no node behind it can show which of the two is isolated
				c.evicting = from
			}
		}
		if b.Complete && from == c.New {
			c.New = ""
		}
		env.Send(from, word{c.view, b})
	}
}

// Timer removes failed nodes from the chain, but keeps at least one that has all
// committed updates. If all nodes are silent, it removes none, because then the
// configuration node itself is probably isolated.
func (c *configuration) Timer(env *node.Env, _ string) {
	env.After(tick, "tick")
	c.replace(env)
	left := slices.DeleteFunc(slices.Clone(c.Chain), func(id node.ID) bool {
		return c.silent(env, id) || c.bug == "evicts-at-once" && id == c.evicting
	})
	if 0 < len(left) && len(left) < len(c.Chain) && left[0] != c.New {
		c.install(env, view{c.Epoch + 1, left, c.New})
	}
}
