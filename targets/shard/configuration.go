package shard

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/internal/targets/kit"
	"github.com/torture-harness/torture/node"
)

// Members is the operation that asks a node for all current owners of shards, as far as
// it knows.
const Members = "members"

// configuration is the node that stores the map from shards to owners, in all its
// versions. It creates new ones when administrators request it, even if owners have not
// applied the last one yet.
type configuration struct {
	scheme
	maps kit.Log[chart] // the map of epoch n has index n-1
}

func (c *configuration) Start(env *node.Env) {
	if c.maps.Load(env); c.maps.Len() == 0 {
		c.addMap(env, c.initial(ownersOf(env)))
	}
	env.Sync() // also writes that a crash left unsynced
}

func (c *configuration) newest() chart { return c.maps.All()[c.maps.Len()-1] }

// addMap writes m, a new map from shards to owners, to disk. It also adds the record
// "map" to the history.
func (c *configuration) addMap(env *node.Env, m chart) {
	assign, spans := m.Told()
	r := record.ShardMap{Epoch: m.Epoch, Nodes: m.Nodes, Assign: assign}
	if spans != nil {
		r.Ranges = map[string]json.RawMessage{}
		for _, s := range m.List {
			r.Ranges[s.Name], _ = spans[s.Name].MarshalJSON() // two numbers cannot fail
		}
	}
	env.Batch(c.maps.Add(m), record.Note(r))
}

func (c *configuration) Request(env *node.Env, r node.Request) {
	now := c.newest()
	if answerCommon(env, r, now) {
		return
	}
	next, err := c.nextMap(now, ownersOf(env), r)
	if err != nil {
		env.Fail(r, err.Error())
		return
	}
	if !slices.Equal(next.List, now.List) || !slices.Equal(next.Nodes, now.Nodes) {
		c.addMap(env, next)
		env.Sync()
		env.BroadcastOthers(next)
	}
	env.Reply(r, r.Value)
}

// change is the argument of an administrative operation. For split and merge, Key is the
// boundary between two shards. For move, the shard that contains Key goes to owner To.
// For join and leave, To is the node.
type change struct {
	Key uint64  `json:"key"`
	To  node.ID `json:"to"`
}

// nextMap returns the map from shards to owners that follows m after the administrative
// operation r, such as a split. It has the same nodes and shards as m if nothing needs to
// change. The argument owners lists the nodes that may join.
func (c *configuration) nextMap(m chart, owners []node.ID, r node.Request) (chart, error) {
	var what change
	err := r.Decode(&what)
	if r.F == "join" || r.F == "leave" {
		err = r.Decode(&what.To)
	}
	m.Epoch++
	others := slices.DeleteFunc(slices.Clone(m.Nodes), func(n node.ID) bool { return n == what.To })
	member := len(others) < len(m.Nodes)
	switch {
	case err != nil, r.F == "join" && !slices.Contains(owners, what.To), r.F == "leave" && len(others) == 0, r.F == "move" && !member:
		return m, fmt.Errorf("%s of %s: there is no such owner, or no other", r.F, r.Value)
	case r.F == "join" && member, r.F == "leave" && !member: // nothing to change
	case r.F == "join", r.F == "leave":
		if m.Nodes = others; !member {
			m.Nodes = append(others, what.To)
		}
		m.Shards = c.rebalance(m, what.To)
	case c.kind != "range":
		return m, fmt.Errorf("%s: want join or leave, of an owner", r.F)
	case r.F == "move":
		m.Shards = m.Move(what.Key, what.To)
	case r.F == "merge":
		m.Shards = m.Merge(what.Key)
	case r.F == "split":
		m.Shards = m.Split(what.Key, fmt.Sprint("s", m.Epoch+2)) // s1 to s3 exist from the beginning
		if i := slices.IndexFunc(m.List, func(s kit.Shard) bool { return s.Place.Has(what.Key) }); i > 0 && c.bug == "split-off-by-one" {
			m.List[i-1].Place.Last++
		}
	}
	return m, nil
}

func (c *configuration) Receive(env *node.Env, from node.ID, message any) {
	next := c.newest()
	if f, ok := message.(fetch); ok && f.Known < next.Epoch {
		if slices.Contains(ownersOf(env), from) {
			next = c.maps.All()[f.Known]
		}
		env.Send(from, next)
	}
}

func (c *configuration) Timer(*node.Env, string) {}
