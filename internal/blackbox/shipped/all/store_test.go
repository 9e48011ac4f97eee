package all

import (
	"bytes"
	"encoding/json"
	"slices"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/system"
)

type raw = json.RawMessage

func as[T any](text raw) (v T) {
	json.Unmarshal(text, &v)
	return v
}

// A replica has all versions of each key, in the order of their revisions.
type replica map[string][]version

type version struct {
	key      string
	revision int64
	value    raw
}

// A service performs an operation of one workload. It returns the result, nil if the operation has
// none, or a system.NoEffect.
type service func(tx *transaction, op histories.Op) any

// A transaction is the access of one operation to one replica.
type transaction struct {
	*world
	data   replica
	writes []version
}

// perform executes op atomically, and returns its completion.
func (w *world) perform(op histories.Op) histories.Op {
	if w.forgets && op.Final {
		w.forgets = false
		for _, r := range w.replicas {
			clear(r)
		}
	}
	from := op.Node
	if w.replica != nil {
		from = w.replica(op)
	}
	tx := &transaction{world: w, data: w.replicas[from]}
	switch result := w.serve(tx, op).(type) {
	case system.NoEffect:
		op.Type, op.Error = histories.Fail, string(result)
		return op
	case nil:
	default:
		op.Value = histories.Encode(result)
	}
	if w.misreads && op.Final && op.F == "read" {
		op.Value = raw("-7")
	}
	tx.writes = slices.DeleteFunc(tx.writes, func(v version) bool { return w.stuck != "" && v.key == w.stuck })
	lag := w.lag
	if w.arrives != nil {
		lag = (w.arrives(w.now) - w.now).Duration()
	}
	for _, to := range w.nodes {
		switch {
		case w.loses != nil && w.loses(from, to, w.now):
		case to == from || lag == 0:
			w.replicas[to].apply(tx.writes)
		default:
			w.after(lag, func() { w.replicas[to].apply(tx.writes) })
		}
	}
	op.Type = histories.OK
	return op
}

func (r replica) apply(writes []version) {
	for _, v := range writes {
		r[v.key] = slices.Insert(r[v.key], len(r[v.key])-len(r.since(v.key, v.revision)), v)
	}
}

// since returns the versions of a key from a revision on.
func (r replica) since(key string, revision int64) []version {
	i, _ := slices.BinarySearchFunc(r[key], revision, func(v version, revision int64) int { return int(v.revision - revision) })
	return r[key][i:]
}

// put adds a version to a key, and returns its revision.
func (tx *transaction) put(key, value raw) int64 {
	tx.revision++
	if tx.invents {
		value = histories.Encode(1e6 + tx.revision)
	}
	if sector := 512; tx.tears && len(value) > sector {
		value = slices.Concat(value[:sector-1], value[sector:])
	}
	if name, _, isPadded := bytes.Cut(value, []byte(":")); tx.strips && isPadded {
		if value = name[1:]; !json.Valid(value) {
			value = histories.Encode(string(value))
		}
	}
	tx.writes = append(tx.writes, version{string(key), tx.revision, value})
	return tx.revision
}

// values returns all values that a key has had, with those of the transaction itself.
func (tx *transaction) values(key raw) []raw {
	values := make([]raw, 0, len(tx.data[string(key)]))
	for _, versions := range [][]version{tx.data[string(key)], tx.writes} {
		for _, v := range versions {
			if v.key == string(key) {
				values = append(values, v.value)
			}
		}
	}
	return values
}

func (tx *transaction) last(key raw) raw {
	if values := tx.values(key); len(values) > 0 {
		return values[len(values)-1]
	}
	return raw("null")
}

func (tx *transaction) add(key raw, n int) { tx.put(key, histories.Encode(as[int](tx.last(key))+n)) }

func serveRegisters(tx *transaction, op histories.Op) any {
	switch op.F {
	case "read":
		if tx.resurrects != nil && tx.resurrects(op) {
			for _, value := range slices.Backward(tx.values(op.Key)) {
				if string(value) != "null" {
					return value
				}
			}
		}
		return tx.last(op.Key)
	case "delete":
		op.Value = raw("null")
	case "cas":
		pair := as[[2]raw](op.Value)
		if !slices.Equal(tx.last(op.Key), pair[0]) {
			return system.Mismatch
		}
		op.Value = pair[1]
	}
	tx.put(op.Key, op.Value)
	return nil
}

func serveSet(tx *transaction, op histories.Op) any {
	if op.F == "read" {
		return tx.values(op.Key)
	}
	tx.put(op.Key, op.Value)
	return nil
}

func serveCounters(tx *transaction, op histories.Op) any {
	if op.F == "read" {
		return tx.last(op.Key)
	}
	tx.add(op.Key, as[int](op.Value))
	return nil
}

func serveIDs(tx *transaction, op histories.Op) any {
	tx.add(op.Key, 1)
	return tx.last(op.Key)
}

// serveTransactions returns the service of transactions whose reads return the result of read.
func serveTransactions[T any](read func(*transaction, raw) T) service {
	return func(tx *transaction, op histories.Op) any {
		steps := as[[][3]raw](op.Value)
		for i, s := range steps {
			if string(s[0]) == `"r"` {
				steps[i][2], _ = json.Marshal(read(tx, s[1]))
			} else {
				tx.put(s[1], s[2])
			}
		}
		return steps
	}
}

func serveBank(tx *transaction, op histories.Op) any {
	if op.F == "read" {
		balances := map[string]int{}
		for _, account := range as[[]raw](op.Value) {
			balances[string(account)] = as[int](tx.last(account))
		}
		return balances
	}
	transfer := as[map[string]raw](op.Value)
	tx.add(transfer["from"], -as[int](transfer["amount"]))
	tx.add(transfer["to"], as[int](transfer["amount"]))
	return nil
}

func serveQueue(tx *transaction, op histories.Op) any {
	if op.F == "enqueue" {
		tx.put(op.Key, op.Value)
		return nil
	}
	dequeues := "dequeues of " + string(op.Key)
	elements, taken := tx.data[string(op.Key)], len(tx.data[dequeues])
	if taken >= len(elements) {
		return raw("null")
	}
	tx.put(raw(dequeues), nil)
	return elements[taken].value
}

func serveLogs(tx *transaction, op histories.Op) any {
	var results [][]any
	for _, s := range as[[][3]raw](op.Value) {
		result := []any{}
		switch as[string](s[0]) {
		case "abort":
			return system.NoEffect("aborted")
		case "send":
			result = []any{tx.put(s[1], s[2]), s[2]}
		case "poll":
			for _, v := range tx.data.since(string(s[1]), as[int64](s[2])) {
				result = append(result, []any{v.revision, v.value})
			}
		}
		results = append(results, []any{s[0], s[1], result})
	}
	return results
}

// serveLocks serves both workloads lock. In that of etcd, the process identifies the holder instead of a token,
// and the token is a revision of the replica.
func serveLocks(tx *transaction, op histories.Op) any {
	type hold struct {
		Token, Until int64
		Process      int
	}
	h := as[hold](tx.last(op.Key))
	held := int64(tx.now) < h.Until
	byHolder, token := held && as[int64](op.Value) == h.Token, tx.revision+1
	if op.Value == nil {
		byHolder, token = held && int(op.Process) == h.Process, int64(len(tx.data[string(op.Key)]))
	}
	switch {
	case op.F == "locked":
		return held
	case op.F == "read", op.F == "write" && byHolder:
		return h.Token
	case op.F == "acquire" && held:
		return system.NoEffect("held")
	case op.F == "acquire":
		tx.put(op.Key, histories.Encode(hold{token, int64(tx.now.Add(2 * time.Second)), int(op.Process)}))
		return token
	case byHolder || tx.releasesAny:
		tx.put(op.Key, raw("null"))
	case !tx.hidesStale:
		return system.NoEffect("not-holder")
	}
	return nil
}
