package shard

import (
	"maps"
	"slices"

	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/internal/targets/kit"
	"github.com/torture-harness/torture/node"
)

// handover is an owner's progress from one map of the shards to the next. While keys are
// moving, the field previous is the map from which they move. It is emptied at the end of
// the hand-over. Only then can the owner prepare for another map.
type handover struct {
	current, previous chart                 // current map and, during a hand-over, the one before; both also on disk
	next              chart                 // map to which this owner switches once all receivers are ready; epoch 0: none
	receivers         map[node.ID]*transfer // new owners of this node's keys, until they have them
	receivedEpoch     map[string]uint64     // by owner: epoch of the latest items received from it; also on disk
	held              []string              // keys that must not move now, see Keeper
}

// transfer is the progress of keys on their way to a new owner.
type transfer struct {
	ready bool // the new owner has confirmed that it can take them
	retry kit.Retry
}

// resume loads the state of the hand-over from disk, and continues it.
func (o *owner) resume(env *node.Env) {
	o.receivedEpoch, o.receivers = kit.Load[uint64](env, "got/"), map[node.ID]*transfer{}
	if !env.Read("now", &o.current) {
		o.current = o.received(env.ID, o.initial(ownersOf(env)))
		env.Batch(append(o.ownNotes(o.ownShards(env)), node.Put("now", o.current))...)
	}
	env.Sync() // also writes that a crash left unsynced
	if env.Read("was", &o.previous) && o.previous.Epoch > 0 {
		o.addReceivers(env, o.previous, o.current)
		o.finishHandover(env) // a crash may have left only this step
	}
}

// addReceivers finds the owners that get keys from this node when the map of the shards
// changes from oldMap to newMap.
func (o *owner) addReceivers(env *node.Env, oldMap, newMap chart) {
	for _, s := range newMap.List {
		if s.Owner != env.ID && oldMap.Gives(env.ID, newMap.Shards, s) {
			o.receivers[s.Owner] = &transfer{}
		}
	}
}

// itemsFrom returns the stored items whose owner changes in the present hand-over. The
// arguments are the old owner, which is this node, and the new one. Items that this node
// has just received do not count.
func (o *owner) itemsFrom(from, to node.ID) map[string]kit.Once {
	was, now := o.previous, o.current
	if o.next.Epoch > 0 {
		was, now = o.current, o.next
	}
	all := map[string]kit.Once{}
	for _, key := range slices.Sorted(maps.Keys(o.items)) {
		if at := o.position(key); was.Of(at).Owner == from && now.Of(at).Owner == to {
			all[key] = o.items[key]
		}
	}
	return all
}

// serves reports whether this node serves shard s of the current map. It must be the
// owner, and all previous owners must have sent their keys.
func (o *owner) serves(env *node.Env, s kit.Shard) bool {
	if s.Owner != env.ID {
		return o.bug == "two-owners" && o.next.Epoch == 0 && o.receivers[s.Owner] != nil && o.previous.Of(s.Place.First).Owner == env.ID
	}
	return o.bug == "serve-after-handover" || !slices.ContainsFunc(o.previous.Nodes, func(from node.ID) bool {
		return from != env.ID && o.receivedEpoch[string(from)] < o.current.Epoch && o.previous.Gives(from, o.current.Shards, s)
	})
}

// ownShards returns the shards that this node serves.
func (o *owner) ownShards(env *node.Env) []kit.Shard {
	return slices.DeleteFunc(slices.Clone(o.current.List), func(s kit.Shard) bool { return !o.serves(env, s) })
}

// ownNotes returns changes that record that this node serves the shards from now on.
func (o *owner) ownNotes(shards []kit.Shard) (all []node.Change) {
	for _, s := range shards {
		all = append(all, record.Note(record.ShardOwn{Shard: s.Name, Epoch: o.current.Epoch}))
	}
	return all
}

// prepare starts the change to c, the next map of the shards. It does nothing if another
// hand-over is under way, or if c does not directly follow the current map.
func (o *owner) prepare(env *node.Env, c chart) {
	if o.previous.Epoch == 0 && o.next.Epoch == 0 && c.Epoch == o.current.Epoch+1 {
		o.next = o.received(env.ID, c)
		o.addReceivers(env, o.current, o.next)
		o.sendParcels(env)
		o.switchMap(env)
	}
}

// sendParcels asks the new owners of this node's keys whether they are ready. Once this
// node has switched to the next map of the shards, sendParcels sends them the keys with
// their values instead. It repeats each message until the new owner confirms it.
func (o *owner) sendParcels(env *node.Env) {
	for _, to := range slices.Sorted(maps.Keys(o.receivers)) {
		c, asks := o.receivers[to], o.next.Epoch > 0
		if !c.retry.Due(env.Now) || c.ready && asks {
			continue
		}
		p := parcel{Epoch: max(o.current.Epoch, o.next.Epoch), Asks: asks && o.bug != "lose-handover-window"}
		if !p.Asks {
			p.Items = o.itemsFrom(env.ID, to)
		}
		env.Send(to, p)
		c.retry.Sent(env.Now, 2*tick)
	}
}

// receiveParcel handles a parcel, the message that moves keys and their values to this
// node. It stores them on disk, unless it has done so before, and confirms them.
func (o *owner) receiveParcel(env *node.Env, from node.ID, p parcel) {
	switch known := p.Epoch <= o.receivedEpoch[string(from)]; {
	case !known && p.Epoch != max(o.current.Epoch, o.next.Epoch):
		return // this node does not have the map of the parcel yet
	case !known && !p.Asks:
		before := o.ownShards(env)
		o.receivedEpoch[string(from)] = p.Epoch
		changes := []node.Change{node.Put("got/"+string(from), p.Epoch)}
		for _, key := range slices.Sorted(maps.Keys(p.Items)) {
			o.items[key] = p.Items[key]
			changes = append(changes, node.Put("item/"+key, p.Items[key]))
		}
		since := slices.DeleteFunc(o.ownShards(env), func(s kit.Shard) bool { return slices.Contains(before, s) })
		env.Batch(append(changes, o.ownNotes(since)...)...)
		env.Sync()
	}
	env.Send(from, receipt{p.Epoch, p.Asks})
	o.finishHandover(env)
}

// receiveReceipt handles the answer of a new owner of some of this node's keys. It notes
// that the new owner is ready for them. If the new owner has them on disk already,
// receiveReceipt deletes them here.
func (o *owner) receiveReceipt(env *node.Env, from node.ID, r receipt) {
	c := o.receivers[from]
	switch {
	case c == nil:
	case r.Epoch == o.next.Epoch:
		c.ready, c.retry = true, kit.Retry{}
		o.switchMap(env)
	case !r.Asked && o.next.Epoch == 0 && (r.Epoch == o.current.Epoch || o.bug == "old-receipt"):
		var changes []node.Change
		for _, key := range slices.Sorted(maps.Keys(o.itemsFrom(env.ID, from))) {
			delete(o.items, key)
			changes = append(changes, node.Del("item/"+key))
		}
		delete(o.receivers, from)
		env.Batch(changes...)
		o.finishHandover(env)
	}
}

// lazy reports whether a change need not be synced. That holds for the deletion of items that their
// new owner has: after a power loss, the old owner sends them again and deletes them again.
func lazy(c node.Change) bool { return c.Kind == node.DeleteChange }

// allReady reports whether all nodes that get keys from this one are ready for them.
func (o *owner) allReady() bool {
	return !slices.ContainsFunc(o.next.Nodes, func(n node.ID) bool { return o.receivers[n] != nil && !o.receivers[n].ready })
}

// switchMap makes the next map of the shards the current one, if all nodes that get keys
// from this one are ready, and none of these keys is held.
func (o *owner) switchMap(env *node.Env) {
	if !o.allReady() || slices.ContainsFunc(o.held, func(key string) bool { return o.leaves(env, key) }) {
		return
	}
	var changes []node.Change
	for _, s := range o.ownShards(env) {
		changes = append(changes, record.Note(record.ShardRelease{Shard: s.Name, Epoch: o.current.Epoch}))
	}
	o.previous, o.current, o.next = o.current, o.next, chart{}
	changes = append(changes, o.ownNotes(o.ownShards(env))...)
	env.Batch(append(changes, node.Put("was", o.previous), node.Put("now", o.current))...)
	env.Sync()
	o.sendParcels(env)
	o.finishHandover(env)
}

// finishHandover checks whether this node has sent and received everything. If so, it
// ends the hand-over and asks for the next map.
func (o *owner) finishHandover(env *node.Env) {
	waits := func(s kit.Shard) bool { return s.Owner == env.ID && !o.serves(env, s) }
	if o.previous.Epoch > 0 && len(o.receivers) == 0 && !slices.ContainsFunc(o.current.List, waits) {
		o.previous = chart{}
		env.Write("was", o.previous)
		env.Sync()
		env.Send(configurationOf(env), fetch{o.current.Epoch})
	}
}

// leaves reports whether the key gets another owner when this node switches to the next map.
func (o *owner) leaves(env *node.Env, key string) bool {
	return o.next.Epoch > 0 && o.next.Of(o.position(key)).Owner != env.ID
}

func (o *owner) Timer(env *node.Env, name string) {
	o.continueHandover(env)
	env.After(tick, name)
}

// continueHandover repeats messages that were not answered. Without a hand-over, it asks for
// the next map.
func (o *owner) continueHandover(env *node.Env) {
	if o.sendParcels(env); o.previous.Epoch == 0 && o.next.Epoch == 0 {
		env.Send(configurationOf(env), fetch{o.current.Epoch})
	}
}
