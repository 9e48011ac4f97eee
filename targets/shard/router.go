package shard

import (
	"errors"
	"slices"
	"strconv"
	"time"

	"github.com/torture-harness/torture/internal/targets/kit"
	"github.com/torture-harness/torture/node"
)

// forgetAfter is the time after which a router gives up an operation, since its client no
// longer waits.
const forgetAfter = 2 * time.Second

// router is a node that forwards clients' operations to owners. It has nothing on disk.
type router struct {
	scheme
	current    chart
	lastNumber uint64
	waiting    []*operation // unanswered operations, in the order of their numbers
}

// operation is a client's operation that the router has not answered yet.
type operation struct {
	ask
	request  node.Request
	since    time.Duration
	retry    kit.Retry
	attempts int // number of times that it was sent according to the map
	// After the last attempt, the operation was also sent to an owner that another owner
	// named.
	redirected bool
	result     kit.Found // of a scan: keys found so far
}

func (r *router) Start(env *node.Env) {
	r.current = r.received(env.ID, r.initial(ownersOf(env)))
	r.Timer(env, "tick")
}

func (r *router) Request(env *node.Env, q node.Request) {
	if answerCommon(env, q, r.current) {
		return
	}
	r.lastNumber++
	e := &operation{request: q, since: env.Now, ask: ask{Number: uint64(env.Life)*1e9 + r.lastNumber}}
	err := e.parse(r.kind)
	if slices.ContainsFunc(r.waiting, func(o *operation) bool { return o.attempts > 1 && o.blocks(e) }) {
		err = errors.New("who has the key does not answer")
	}
	if err != nil {
		env.Fail(q, err.Error())
		return
	}
	r.waiting = append(r.waiting, e)
	r.send(env)
}

// parse reads the client's request. An insertion writes true to the key, a deletion
// writes null. The argument kind is the method of partitioning: "range", "hash" or
// "ring".
func (e *operation) parse(kind string) (err error) {
	q, numbers := e.request, kind == "range"
	switch q.F {
	case "scan":
		var wanted scanValue
		err = q.Decode(&wanted)
		e.Op.F, e.Range = q.F, wanted.Range
		return err
	case "insert":
		q, numbers = node.Request{F: "write", Key: q.Value, Value: []byte("true")}, true
	case "delete":
		q, numbers = node.Request{F: "write", Key: q.Value}, true
	case "read", "write", "cas":
	default:
		return errors.New("want read, write or cas of a key, insert, delete or scan")
	}
	if _, err := strconv.ParseUint(string(q.Key), 10, 64); err != nil && numbers {
		return errors.New("want a whole number as key")
	}
	e.Op, err = kit.ParseOp(q)
	return err
}

// scanValue is the argument of a scan, which asks for all keys in Range. In the scan's
// result, Keys lists them.
type scanValue struct {
	Range kit.Span `json:"range"`
	Keys  []uint64 `json:"keys"`
}

// blocks reports whether o must wait until e is done, because both write the same key.
func (e *operation) blocks(o *operation) bool {
	return e.Op.Key != "" && e.Op.Key == o.Op.Key && !e.Op.ReadOnly() && !o.Op.ReadOnly()
}

// send sends operations to the owners of their keys, if they are due. A scan first goes
// to the owners with a part of its range. If it is not complete by its next attempt, it
// goes to all owners.
func (r *router) send(env *node.Env) {
	for i, e := range r.waiting {
		if !e.retry.Due(env.Now) || slices.ContainsFunc(r.waiting[:i], func(o *operation) bool { return o.blocks(e) }) {
			continue
		}
		e.retry.Sent(env.Now, tick)
		e.attempts, e.redirected, e.Epoch = e.attempts+1, false, r.current.Epoch
		if e.Op.F != "scan" {
			env.Send(r.current.Of(r.position(e.Op.Key)).Owner, e.ask)
			continue
		}
		for _, to := range ownersOf(env) {
			if e.attempts > 1 || slices.ContainsFunc(r.current.List, func(s kit.Shard) bool { return s.Owner == to && s.Place.Meets(r.searchSpan(e)) }) {
				env.Send(to, e.ask)
			}
		}
	}
}

// searchSpan returns the range of numbers that owners must search for scan e. If shards
// are ranges of keys, this is the scan's own range. With hashing it is everything,
// because shards divide the hashes of keys.
func (r *router) searchSpan(e *operation) kit.Span {
	if r.kind == "range" {
		return e.Range
	}
	return kit.Everything
}

func (r *router) Receive(env *node.Env, from node.ID, message any) {
	switch m := message.(type) {
	case chart:
		if m.Epoch > r.current.Epoch {
			r.current = r.received(env.ID, m)
		}
	case answer:
		if e := r.find(m.Number); e != nil {
			r.answer(env, e, from, m)
		}
	case found:
		if e := r.find(m.Number); e != nil {
			r.addResult(env, e, m.Found)
		}
	}
}

// find returns the waiting operation with this number, or nil.
func (r *router) find(number uint64) *operation {
	if i := slices.IndexFunc(r.waiting, func(e *operation) bool { return e.Number == number }); i >= 0 {
		return r.waiting[i]
	}
	return nil
}

// finish removes e, and sends the operations that it blocked.
func (r *router) finish(env *node.Env, e *operation) {
	r.waiting = slices.DeleteFunc(r.waiting, func(o *operation) bool { return o == e })
	r.send(env)
}

// answer handles an owner's answer. It either answers the client or redirects the
// operation.
func (r *router) answer(env *node.Env, e *operation, from node.ID, a answer) {
	if a.Shard == "" {
		if a.Epoch > r.current.Epoch {
			env.Send(configurationOf(env), fetch{Known: r.current.Epoch})
		}
		if !e.redirected {
			e.redirected = true
			env.Send(a.Owner, e.ask)
		}
		return
	}
	value := e.request.Value
	if e.Op.ReadOnly() {
		value = a.Value
	}
	r.finish(env, e)
	if a.Error != "" {
		env.Fail(e.request, a.Error)
		return
	}
	env.Reply(e.request, value, node.Ext{Name: "shard", Value: a.Shard}, node.Ext{Name: "epoch", Value: a.Epoch}, node.Ext{Name: "map", Value: a.Epoch},
		node.Ext{Name: "at", Value: kit.Text(r.position(e.Op.Key))}, node.Ext{Name: "by", Value: from})
}

// addResult adds the result of one owner to the scan e. It answers the client once owners
// have searched all shards in which keys of the scan can be.
func (r *router) addResult(env *node.Env, e *operation, f kit.Found) {
	if e.result.Add(f, r.position); !e.result.Covers(r.searchSpan(e)) {
		return
	}
	answer := scanValue{e.Range, make([]uint64, len(e.result.Keys))}
	for i, key := range e.result.Keys {
		answer.Keys[i], _ = strconv.ParseUint(string(key), 10, 64)
	}
	slices.Sort(answer.Keys)
	env.Reply(e.request, answer)
	r.finish(env, e)
}

func (r *router) Timer(env *node.Env, name string) {
	r.waiting = slices.DeleteFunc(r.waiting, func(e *operation) bool { return env.Now > e.since+forgetAfter })
	r.send(env)
	env.Send(configurationOf(env), fetch{Known: r.current.Epoch})
	env.After(tick, name)
}
