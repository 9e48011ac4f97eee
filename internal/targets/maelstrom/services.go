package maelstrom

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"

	"github.com/torture-harness/torture/node"
)

// Services are lin-kv, seq-kv, lww-kv and lin-tso of one run.
type Services struct {
	lin       map[string]json.RawMessage
	seq       sequentialStore
	lww       [2]lwwReplica
	timestamp int // the next one of lin-tso
}

// NewServices returns services without data.
func NewServices() *Services {
	return &Services{
		lin: map[string]json.RawMessage{},
		seq: sequentialStore{values: map[string]json.RawMessage{}, seen: map[string]int{}},
		lww: [2]lwwReplica{{values: map[string]stamped{}}, {values: map[string]stamped{}}},
	}
}

// Has reports whether a service has this name.
func (s *Services) Has(name string) bool {
	return name == "lin-kv" || name == "seq-kv" || name == "lww-kv" || name == "lin-tso"
}

// Handle returns the reply of the named service to a request of the node from. It returns nil
// if the request is itself a reply, since an error could then start an endless exchange.
func (s *Services) Handle(name, from string, request json.RawMessage, r *rand.Rand) (reply Body) {
	var f fields
	json.Unmarshal(request, &f) // a body other than an object leaves the type empty
	key, err := node.Canon(f["key"])
	op := keyOp{f, f.text("type"), string(key)}
	onKey := name != "lin-tso" && (op.kind == "read" || op.kind == "write" || op.kind == "cas")
	switch {
	case name == "lin-tso" && op.kind == "ts":
		reply = Body{"type": "ts_ok", "ts": s.timestamp}
		s.timestamp++
	case !onKey && (op.kind == "error" || f["msg_id"] == nil && f["in_reply_to"] != nil):
		return nil
	case op.kind == "":
		reply = errorBody(codeMalformed, "the body has no type")
	case !onKey:
		reply = errorBody(codeNotSupported, fmt.Sprintf("%s has no operation %.80q", name, op.kind))
	case err != nil:
		reply = errorBody(codeMalformed, "key: "+err.Error())
	case name == "seq-kv":
		reply = s.seq.handle(op, from, r)
	case name == "lww-kv":
		if source, dest := r.IntN(2), r.IntN(2); source != dest {
			s.lww[dest].merge(&s.lww[source])
		}
		reply = s.lww[r.IntN(2)].handle(op)
	default:
		var written json.RawMessage
		if reply, written = op.apply(s.lin[op.key]); written != nil {
			s.lin[op.key] = written
		}
	}
	reply["in_reply_to"] = f["msg_id"]
	return reply
}

func errorBody(code int, text string) Body { return Body{"type": "error", "code": code, "text": text} }

// A keyOp is a read, write or cas. As in Maelstrom, a missing member counts as null.
type keyOp struct {
	fields
	kind, key string
}

// apply returns the reply for a key that has the value old, and the new value if op writes one. nil stands for none.
func (op keyOp) apply(old json.RawMessage) (reply Body, written json.RawMessage) {
	member := func(name string) json.RawMessage {
		if value := op.fields[name]; value != nil { // as it was written, since 5.0 and 5 have different types in some languages
			return value
		}
		return json.RawMessage("null")
	}
	create := member("create_if_not_exists")
	switch {
	case op.kind == "write":
		return Body{"type": "write_ok"}, member("value")
	case old == nil && (op.kind == "read" || string(create) == "null" || string(create) == "false"):
		return errorBody(codeNoKey, "key does not exist"), nil
	case op.kind == "read":
		return Body{"type": "read_ok", "value": old}, nil
	case old != nil && !equal(old, member("from")):
		return errorBody(codePrecondition, fmt.Sprintf("current value %.200s is not %.200s", []byte(old), []byte(member("from")))), nil
	}
	return Body{"type": "cas_ok"}, member("to")
}

// staleMax is the number of changes by which a node's view of seq-kv may lag.
const staleMax = 31

// A sequentialStore is sequentially consistent. An operation that changes nothing may see any state
// from the last one that its node has seen. All others see the latest state.
type sequentialStore struct {
	values  map[string]json.RawMessage
	version int            // number of changes so far
	undo    []change       // the latest changes, the oldest first
	seen    map[string]int // by node: the version of its latest operation
}

type change struct {
	key string
	old json.RawMessage
}

func (s *sequentialStore) handle(op keyOp, from string, r *rand.Rand) Body {
	lag := r.IntN(1 + min(s.version-s.seen[from], len(s.undo)))
	old := s.values[op.key]
	for i := range lag {
		if c := s.undo[len(s.undo)-1-i]; c.key == op.key {
			old = c.old
		}
	}
	if reply, written := op.apply(old); written == nil || old != nil && equal(old, written) {
		s.seen[from] = s.version - lag
		return reply
	}
	s.undo = append(s.undo[max(0, len(s.undo)+1-staleMax):], change{op.key, s.values[op.key]})
	s.version++
	s.seen[from] = s.version
	reply, written := op.apply(s.values[op.key])
	if written != nil {
		s.values[op.key] = written
	}
	return reply
}

// An lwwReplica is one of two copies of lww-kv. The write with the greater Lamport time wins.
type lwwReplica struct {
	clock  int
	values map[string]stamped
	unsent []string // keys that were written since the other replica last merged this one
}

type stamped struct {
	time  int
	value json.RawMessage
}

func (l *lwwReplica) handle(op keyOp) Body {
	delete(op.fields, "create_if_not_exists") // Maelstrom's lww-kv ignores it
	reply, written := op.apply(l.values[op.key].value)
	if written != nil {
		l.clock++
		l.values[op.key], l.unsent = stamped{l.clock, written}, append(l.unsent, op.key)
	}
	return reply
}

// merge adds the writes of source. Among writes of the same time, that of source wins, so that the replicas converge.
func (l *lwwReplica) merge(source *lwwReplica) {
	for _, key := range source.unsent {
		if v := source.values[key]; v.time >= l.values[key].time {
			l.values[key] = v
		}
	}
	l.clock, source.unsent = max(l.clock, source.clock), nil
}
