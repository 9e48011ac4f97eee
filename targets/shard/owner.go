package shard

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"

	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/internal/targets/kit"
	"github.com/torture-harness/torture/node"
)

// owner is a node that stores the keys of its shards.
type owner struct {
	scheme
	handover
	// Values by key, also on disk; includes keys that are still moving to or from this
	// node.
	items map[string]kit.Once
}

func (o *owner) Start(env *node.Env) {
	o.items = kit.Load[kit.Once](env, "item/")
	o.resume(env)
	o.Timer(env, "tick")
}

func (o *owner) Request(env *node.Env, r node.Request) {
	if r.F == "final" {
		for _, s := range o.ownShards(env) {
			record.Add(env, record.ShardFinalKeys{Shard: s.Name, Epoch: o.current.Epoch, Keys: o.find(kit.Everything, s).Keys})
		}
	}
	if !answerCommon(env, r, o.current) {
		env.Fail(r, "ask a router")
	}
}

// find returns the keys in the given shards that have a value. If keys are whole numbers,
// it returns only those in the wanted span.
func (o *owner) find(wanted kit.Span, shards ...kit.Shard) kit.Found {
	f := o.current.Look(shards...)
	for _, key := range slices.Sorted(maps.Keys(o.items)) {
		n, err := strconv.ParseUint(key, 10, 64)
		if string(o.items[key].Value) != "null" && (err != nil || wanted.Has(n)) && f.Has(o.position(key)) {
			f.Keys = append(f.Keys, json.RawMessage(key))
		}
	}
	return f
}

func (o *owner) Receive(env *node.Env, from node.ID, message any) {
	switch m := message.(type) {
	case chart:
		o.prepare(env, m)
	case parcel:
		o.receiveParcel(env, from, m)
	case receipt:
		o.receiveReceipt(env, from, m)
	case ask:
		if m.Op.F != "scan" {
			o.serve(env, from, m)
			return
		}
		there := o.ownShards(env)
		if o.bug == "scan-skips-moving" {
			there = slices.DeleteFunc(slices.Clone(o.current.List), func(s kit.Shard) bool { return s.Owner != env.ID })
		}
		env.Send(from, found{m.Number, o.find(m.Range, there...)})
	}
}

// serve executes an operation that a router has forwarded. If this node does not serve
// the key, it answers with the probable owner.
func (o *owner) serve(env *node.Env, router node.ID, a ask) {
	at, key := o.position(a.Op.Key), a.Op.Key
	s, item := o.current.Of(at), o.items[key]
	r := answer{Number: a.Number, Epoch: o.current.Epoch, Shard: s.Name}
	trusts := o.bug == "stale-map-accepted" && a.Epoch < o.current.Epoch
	switch {
	case !o.serves(env, s) && !trusts:
		if r.Shard, r.Owner = "", s.Owner; r.Owner == env.ID { // the key is still moving here
			r.Owner = o.previous.Of(at).Owner
		}
	case a.Op.ReadOnly():
		r.Value = item.Value
	default:
		after, done, ok := item.Do(router, a.Number, a.Op)
		if !ok {
			return
		}
		if done != item.Last[router] {
			o.items[key] = after
			env.Write("item/"+key, after)
			if o.bug != "ack-before-sync" {
				env.Sync()
			}
		}
		r.Error = done.Error
	}
	env.Send(router, r)
}
