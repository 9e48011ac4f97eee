package story

import (
	"cmp"
	"encoding/json"
	"slices"
	"strconv"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/histories/idempotent"
	"github.com/torture-harness/torture/internal/histories/record"
)

// A trace is the timeline of an anomaly's subject: a transaction, message, call, log entry, key or shard.
type trace struct {
	chronicle
	ids      []string                   // values of the protocol's idField, or an idempotency key and its calls
	entries  []int                      // positions in a log
	terms    []string                   // terms of elections
	key      string                     // the key of a replicated object
	position uint64                     // the position of a sharded key
	located  bool                       // whether position is known
	maps     map[uint64]record.ShardMap // by epoch

	// These fields sum up the records so far.
	count    map[string]int    // by node: its log entries or broadcasts
	holders  map[string]int    // the nodes that own the shard, each with its record own
	previous record.CRDTUpdate // the latest update of the key
	stamps   map[string]string // the name of the latest update with each timestamp
	breaker  string            // the state of the circuit breaker
	calls    map[string]int    // the calls that it has admitted in that state, numbered from 1
	ended    map[string]bool   // the calls that have a result
	closed   fact.Results      // the results while it was last closed
	summary  int               // 1 + the index of the event that counts them; 0: none in this state
}

// leadUp returns the steps that led to the anomaly, followed by remarks on its cause. It returns
// nil if there are too few.
func (s *scene) leadUp() []Sentence {
	if s.protocol.checker == "idempotency" && idempotent.Occurs(s.h) {
		return attemptsLeadUp(s)
	}
	if s.Kind == "over-budget" { // it is about all calls of a node
		return sentences(s.spentBudget())
	}
	t := &trace{
		chronicle: chronicle{scene: s}, maps: map[uint64]record.ShardMap{}, count: map[string]int{},
		holders: map[string]int{}, ended: map[string]bool{}, stamps: map[string]string{}, calls: map[string]int{},
	}
	about := t.findSubject()
	for i := range s.end() + 1 {
		if s.h.Process(i).Client() {
			t.addCall(i)
		} else if told := t.step(i); told != "" {
			t.add(i, "%s", told)
		}
	}
	if s.protocol.checker == "crdt" && t.key == "" && len(t.events) > 2*eventsMax && !slices.ContainsFunc(s.ops, s.acknowledges) {
		return nil // a few of so many updates explain nothing
	}
	if t.events == nil && (s.protocol.noun == "transaction" || s.protocol.noun == "call") {
		return nil // the answers alone would repeat the anomaly
	}
	t.addAnswers()
	t.trimBackground()
	t.addLeaders()
	return t.sentence(about, t.cause(), t.missedUpdate(), t.otherHolder())
}

// findSubject sets the fields that select the records, and returns the subject's words for the heading, if any.
func (t *trace) findSubject() string {
	s := t.scene
	t.ids = slices.Concat(fact.IDs.In(s.Facts), fact.Shards.In(s.Facts), s.fields(s.protocol.idField))
	unescaped := decode[string](json.RawMessage(`"` + s.Key + `"`)) // the key of an anomaly keeps its escapes
	t.key = cmp.Or(unescaped, s.Key, bare(s.h.Key(s.last)), s.field(s.last, "key"))
	if is[record.RaftLeader](s, s.last) && s.Kind != "overlapping-leases" || is[record.RaftVote](s, s.last) || is[record.RaftVoted](s, s.last) {
		t.terms = s.fields("term")
	}
	if _, due, ok := s.overtaken(); ok {
		t.ids = append(t.ids, s.field(due, "id"))
	}
	for i, r := range records[record.Record](s, s.last) {
		switch at, id := entryOf(r); {
		case at > 0 && i == s.last && s.traits().SkipsEntry:
			t.entries = []int{at - 1, at}
		case at > 0 && (s.proves(i) || nodeID.MatchString(id) && t.follows(id)):
			t.entries = append(t.entries, at)
		}
	}
	for _, m := range records[record.ShardMap](s, histories.Never) {
		if t.maps[m.Epoch].Assign == nil {
			t.maps[m.Epoch] = m
		}
	}
	switch s.protocol.checker {
	case "breaker":
		return "for the breaker"
	case "broadcast":
		t.followMessages()
	case "atomic-commit":
		t.locate(s.Key)
		if next := s.first + 1; len(t.ids) == 0 && next < s.last && is[record.CommitBegin](s, next) && s.involves(next) { // a refusal does not name its transaction
			t.ids = []string{s.field(next, "tx")}
		}
	case "idempotency":
		t.ids = appendSome(nil, s.idempotencyKey())
		return optional(t.ids != nil, "for the idempotency key "+clip(s.idempotencyKey(), 40))
	case "partitioning":
		for _, i := range []int{s.last, s.ops[0]} { // a scan misses the key of an earlier op
			if s.h.Process(i).Client() && t.locate(s.field(i, "at")) {
				return "for the shard of key " + cmp.Or(bare(s.h.Key(i)), bare(s.h.Value(s.begin(i))))
			}
		}
	}
	return ""
}

// locate sets the position of the subject, and reports whether text is one.
func (t *trace) locate(text string) bool {
	at, err := strconv.ParseUint(text, 10, 64)
	t.position, t.located = at, err == nil
	return t.located
}

func (t *trace) follows(id string) bool { return id != "" && slices.Contains(t.ids, id) }

// followsKey reports whether a replicated object is the subject. A reused dot belongs to no single one.
func (t *trace) followsKey(key json.RawMessage) bool {
	return bare(key) == t.key && t.Kind != "dot-reused"
}

// followsShard reports whether a shard of an epoch is the subject, or has its key.
func (t *trace) followsShard(shard string, epoch uint64) bool {
	return t.located && includes(t.maps[epoch], shard, t.position) || !t.located && t.follows(shard)
}

// followMessages adds the messages that carry the anomaly's writes. It also adds the last message that
// a sender had sent before a crash, since its restart may have reset the numbers of messages.
func (t *trace) followMessages() {
	latest, beforeCrash, carried := map[string]int{}, map[string]string{}, map[int]bool{}
	t.labels = t.requestsByID()
	for i, m := range records[record.Broadcast](t.scene, t.last) {
		n := t.node(i)
		if j, sent := latest[n]; sent && t.crashed(n, j, i) {
			beforeCrash[n] = t.field(j, "id")
		}
		if latest[n] = i; t.follows(m.ID) && !t.bySessions() && !slices.ContainsFunc(t.roles, role.leads) {
			t.ids = appendSome(t.ids, beforeCrash[n])
		}
		for _, w := range t.ops { // a write of unknown outcome has no answer with an id
			if !carried[w] && i > t.begin(w) && t.h.F(w) == "write" && t.node(w) == n && value(t.h.Value(t.begin(w))) == value(m.Value) {
				t.ids, t.labels[m.ID], carried[w] = append(t.ids, m.ID), t.request(w), true
			}
		}
	}
}

func (s *scene) idempotencyKey() string {
	key, _ := fact.IdempotencyKey.In(s.Facts)
	return cmp.Or(key, s.keyOfRequest(s.last))
}

// keyOfRequest returns the idempotency key in the request of op i, or "".
func (s *scene) keyOfRequest(i int) string { return bare(jsontext.Field(s.h.Value(s.begin(i)), "key")) }

// addCall notes the client's op i if it concerns the subject. It leaves the anomaly's own ops to addAnswers.
func (t *trace) addCall(i int) {
	key, invoked := t.keyOfRequest(i), t.h.Type(i) == histories.Invoke
	if t.follows(key) && invoked && i < t.last && is[record.Attempt](t.scene, i+1) && t.node(i+1) == t.node(i) {
		t.ids = append(t.ids, t.field(i+1, "call"))
	}
	switch {
	case t.proves(i):
	case t.follows(key):
		t.nodes = appendSome(t.nodes, t.node(i))
		t.add(i, "%s", t.answer(i))
	case key != "" && invoked && i > t.first && t.involves(i) && slices.Contains([]string{"false-conflict", "wrong-effect", "lost-acknowledged-effect"}, t.Kind):
		t.add(i, "%s with another key, %s", t.answer(i), key) // the node may have confused them
	case t.h.Type(i) == histories.OK && t.follows(t.field(i, "tx")):
		t.add(i, "told the client that %s had committed", t.name(t.field(i, "tx")))
	case i == t.begin(t.last) && t.h.F(i) == "scan":
		t.add(i, "began the scan")
	case t.Kind == "lost-to-seen" && i > t.first && t.reads(i) && bare(t.h.Key(i)) == t.key:
		t.add(i, "%s", t.answer(i))
	}
}

// trimBackground removes changes of the cluster that precede the subject's first event. Of chains and
// leases it keeps the last, which was in force then.
func (t *trace) trimBackground() {
	background := func(e event) bool {
		switch t.recordAt(e.op).(type) {
		case record.Chain, record.ChainSnapshot, record.RaftLease:
			return true
		case record.ShardMap, record.ShardOwn, record.ShardRelease:
			return t.protocol.checker != "partitioning"
		}
		return false
	}
	start, current := t.first, t.first
	for _, e := range t.events {
		if !background(e) {
			start, current = min(start, e.op), min(current, e.op)
		} else if e.op <= start && (is[record.Chain](t.scene, e.op) || is[record.RaftLease](t.scene, e.op)) {
			current = e.op
		}
	}
	t.events = slices.DeleteFunc(t.events, func(e event) bool { return e.op < current })
}
