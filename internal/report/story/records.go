package story

import (
	"encoding/json"
	"fmt"
	"iter"
	"path"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/histories/idempotent"
	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/internal/histories/recordreader"
	"github.com/torture-harness/torture/node"
)

// tracedMax is the length of the longest history in which the nodes' records are followed.
const tracedMax = 500_000

// A protocol lists the records that explanations read. Protocols use the same names for different records.
type protocol struct {
	checker string
	marks   string // names of the records by which it is recognised
	idField string // the field in which records and answers name their subject
	noun    string // the word for that subject
	kinds   []record.Record
}

var protocols = []protocol{
	{"atomic-commit", "begin decide", "tx", "transaction", []record.Record{
		record.CommitBegin{}, record.CommitWait{}, record.CommitLocked{}, record.CommitVote{}, record.CommitDecide{}, record.CommitApply{},
		record.ShardMap{}, record.ShardOwn{}, record.ShardRelease{},
	}},
	{"partitioning", "own", "shard", "", []record.Record{record.ShardMap{}, record.ShardOwn{}, record.ShardRelease{}}},
	{"idempotency", "execute", "", "", []record.Record{
		record.TransferExecute{}, record.TransferEffect{}, record.TransferExpire{},
		record.Attempt{}, record.AttemptEnd{},
	}},
	{"retry", "attempt", "call", "call", []record.Record{record.Attempt{}, record.AttemptEnd{}, record.RetryGiveUp{}, record.RetryEffect{}}},
	{"breaker", "call", "id", "call", []record.Record{record.BreakerState{}, record.BreakerCall{}, record.BreakerResult{}}},
	{"broadcast", "bcast", "id", "message", []record.Record{record.Broadcast{}, record.BroadcastDeliver{}}},
	{"gossip", "state", "", "update", []record.Record{record.GossipUpdate{}, record.GossipState{}, record.GossipCollected{}}},
	{"crdt", "update", "", "update", []record.Record{record.CRDTUpdate{}}},
	{"chain", "chain", "op", "request", []record.Record{record.Chain{}, record.ChainAppend{}, record.ChainSnapshot{}, record.ChainLease{}}},
	{"raft", "leader vote commit", "op", "request", []record.Record{
		record.RaftAppend{}, record.RaftApply{}, record.RaftTruncate{}, record.RaftSnapshot{},
		record.RaftLeader{}, record.RaftVote{}, record.RaftVoted{}, record.RaftLease{},
	}},
	{"primary-replica", "append apply", "op", "request", []record.Record{
		record.PrimaryAppend{}, record.PrimaryApply{}, record.PrimaryHeld{}, record.PrimaryTruncate{},
	}},
}

// protocolOf returns the protocol of a checker, or else the first whose records the history has.
func (c *cluster) protocolOf(part string) protocol {
	if part == "" && idempotent.Occurs(c.h) { // it has no records to be recognised by
		part = c.Checker
	}
	i := slices.IndexFunc(protocols, func(p protocol) bool { return p.checker == path.Base(part) })
	if i < 0 {
		i = slices.IndexFunc(protocols, func(p protocol) bool {
			return slices.ContainsFunc(strings.Fields(p.marks), func(name string) bool { return c.recorded[name] })
		})
	}
	if i < 0 || c.h.Len() > tracedMax {
		return protocol{}
	}
	return protocols[i]
}

// record returns the name of the node's record that op i is, or "".
func (c *cluster) record(i int) string {
	if p := c.h.Process(i); p.Client() || p.Nemesis() {
		return ""
	}
	return c.h.F(i)
}

// recordAt returns op i as a record of the anomaly's protocol, or nil. The first call decodes all records.
func (s *scene) recordAt(i int) record.Record {
	if s.decoded == nil {
		s.decoded = make([]record.Record, s.h.Len())
		in := recordreader.New(s.h, s.protocol.kinds...)
		for j := range s.decoded {
			if r, _ := in.Read(j); r != nil && s.record(j) != "" { // an explanation leaves out malformed fields
				s.decoded[j] = reflect.ValueOf(r).Elem().Interface().(record.Record)
			}
		}
	}
	return s.decoded[i]
}

// is reports whether op i is a record of type R.
func is[R record.Record](s *scene, i int) bool {
	_, ok := s.recordAt(i).(R)
	return ok
}

// records yields the records of type R up to op until. With record.Record as R, it yields all.
func records[R record.Record](s *scene, until int) iter.Seq2[int, R] {
	return func(yield func(int, R) bool) {
		for i := range min(until, s.h.Len()-1) + 1 {
			if r, ok := s.recordAt(i).(R); ok && !yield(i, r) {
				return
			}
		}
	}
}

// find returns the ops up to until whose records have type R and match.
func find[R record.Record](s *scene, until int, match func(i int, r R) bool) (ops []int) {
	for i, r := range records[R](s, until) {
		if match(i, r) {
			ops = append(ops, i)
		}
	}
	return ops
}

// nodesOf returns the nodes of some ops, sorted and each once.
func (s *scene) nodesOf(ops []int) (nodes []string) {
	for _, i := range ops {
		nodes = append(nodes, s.node(i))
	}
	return sorted(nodes)
}

// field returns a field of a node's record or of the answer to a client, or "".
func (c *cluster) field(i int, name string) string {
	if c.h.Process(i).Client() {
		return bare(c.h.Ext(i, name))
	}
	return bare(jsontext.Field(c.h.Value(i), name))
}

// bare returns a JSON value without quotes and escapes, or "" for null.
func bare(raw json.RawMessage) string {
	if null(raw) {
		return ""
	}
	return clip(string(recordreader.Name(raw)), 70)
}

// fields returns the values that the anomaly's ops have in a field.
func (s *scene) fields(name string) (all []string) {
	for _, i := range s.ops {
		all = appendSome(all, s.field(i, name))
	}
	return sorted(all)
}

func (s *scene) proves(i int) bool { return slices.Contains(s.ops, i) }

func (s *scene) involves(i int) bool { return slices.Contains(s.nodes, s.node(i)) }

// end returns the last op that bears on the anomaly.
func (s *scene) end() int {
	if s.unending {
		return s.h.Len() - 1
	}
	return s.last
}

// nodeNames returns the names of nodes as strings.
func nodeNames(nodes []node.ID) []string {
	names := make([]string, len(nodes))
	for i, n := range nodes {
		names[i] = string(n)
	}
	return names
}

// entryOf returns the position and the id of the log entry that a record is about, or 0.
func entryOf(r record.Record) (position int, id string) {
	switch r := r.(type) {
	case record.PrimaryAppend:
		return r.Idx, r.Op
	case record.PrimaryApply:
		return r.Idx, r.Op
	case record.ChainAppend:
		return r.Seq, r.Op
	case record.RaftAppend:
		return int(r.Idx), r.Op
	case record.RaftApply:
		return int(r.Idx), r.Op
	case record.RaftSnapshot:
		return int(r.Idx), ""
	}
	return 0, ""
}

// update returns the update of a replica that op i records or acknowledges.
func (s *scene) update(i int) record.CRDTUpdate {
	switch r := s.recordAt(i).(type) {
	case record.CRDTUpdate:
		return r
	case record.GossipUpdate:
		return record.CRDTUpdate{F: r.F, Key: r.Key, Value: r.Value, Dot: r.Dot, Ctx: r.Ctx, TS: r.TS}
	}
	return record.CRDTUpdate{Dot: decode[record.Pair](s.h.Ext(i, "dot")), TS: decode[*record.Pair](s.h.Ext(i, "ts"))}
}

// covers reports whether a version vector includes a dot.
func covers(vector json.RawMessage, dot record.Pair) bool {
	return decode[int](dot[1]) <= decode[map[string]int](vector)[bare(dot[0])]
}

// includes reports whether a map puts a position, which is a key or its hash, into a shard.
func includes(m record.ShardMap, shard string, at uint64) bool {
	if m.Ranges == nil {
		return len(m.Assign) > 0 && shard == fmt.Sprint(at%uint64(len(m.Assign)))
	}
	bounds := decode[record.Pair](m.Ranges[shard]) // large positions are strings
	from, err := strconv.ParseUint(bare(bounds[0]), 10, 64)
	to, _ := strconv.ParseUint(bare(bounds[1]), 10, 64)
	return err == nil && from <= at && (null(bounds[1]) || at < to)
}
