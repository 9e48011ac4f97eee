package shard

import (
	"encoding/json"

	"github.com/torture-harness/torture/internal/targets/kit"
	"github.com/torture-harness/torture/node"
)

// Keeper is the part of an owner that stores keys of ranges, and moves them to other owners.
// Nodes of another target use it to lock keys and to change several of them at once.
//
// Such a node passes the keys that are locked. They stay where they are. While other owners
// wait for them, the Keeper does not serve them to anybody else.
type Keeper struct{ of owner }

// NewKeeper returns a Keeper without keys.
func NewKeeper() *Keeper { return &Keeper{owner{scheme: scheme{kind: "range"}}} }

// Start loads the keys from disk. Call it when the node starts.
func (k *Keeper) Start(env *node.Env) {
	k.of.items = kit.Load[kit.Once](env, "item/")
	k.of.resume(env)
}

// Receive handles a message of this package. It does nothing with others.
func (k *Keeper) Receive(env *node.Env, from node.ID, message any, locked []string) {
	switch message.(type) {
	case chart, parcel, receipt:
		k.of.held = locked
		k.of.Receive(env, from, message)
	}
}

// Tick continues to move keys. Call it every 100 ms.
func (k *Keeper) Tick(env *node.Env, locked []string) {
	k.of.held = locked
	if k.of.next.Epoch > 0 {
		k.of.switchMap(env)
	}
	k.of.continueHandover(env)
}

// Serves reports whether the key is here, and may be locked.
func (k *Keeper) Serves(env *node.Env, key string) bool {
	return k.of.serves(env, k.of.current.Of(k.of.position(key))) && !(k.of.leaves(env, key) && k.of.allReady())
}

// Value returns the value of a key, or nil.
func (k *Keeper) Value(key string) json.RawMessage { return k.of.items[key].Value }

// Set changes the value of a key in memory. The caller must write the returned change to disk.
func (k *Keeper) Set(key string, value json.RawMessage) node.Change {
	item := kit.Once{Value: value}
	k.of.items[key] = item
	return node.Put("item/"+key, item)
}

// Directory is a copy of the map that assigns ranges of keys to owners. It may be old.
type Directory struct{ latest chart }

// Start sets the first map. Call it when the node starts.
func (d *Directory) Start(env *node.Env) { d.latest = scheme{kind: "range"}.initial(ownersOf(env)) }

// Refresh asks for a newer map.
func (d *Directory) Refresh(env *node.Env) {
	env.Send(configurationOf(env), fetch{Known: d.latest.Epoch})
}

// Receive handles a message with a map. It does nothing with others.
func (d *Directory) Receive(message any) {
	if c, ok := message.(chart); ok && c.Epoch > d.latest.Epoch {
		d.latest = c
	}
}

// Owner returns the owner of a key.
func (d *Directory) Owner(key string) node.ID {
	return d.latest.Of(scheme{kind: "range"}.position(key)).Owner
}
