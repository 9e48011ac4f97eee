package story

import (
	"encoding/json"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/torture-harness/torture/internal/fact"
	"github.com/torture-harness/torture/internal/idempotent"
	"github.com/torture-harness/torture/internal/record"
)

// tracedMax is the length of the longest history in which the nodes' records are followed.
const tracedMax = 500_000

// family reads the records of one kind of protocol. Its functions return "" or nil if they have nothing to say.
type family struct {
	checkers  []string
	marks     []record.Record                  // records by which the protocol is recognised
	violation func(*scene) string              // the anomaly, in place of the checker's reason
	leadUp    func(*scene) []Sentence          // the events on the same key, shard, transaction or call
	name      func(s *scene, id string) string // the reader's name for an id such as n1.2.7
}

var families = []family{
	{[]string{"atomic-commit"}, []record.Record{record.CommitBegin{}, record.CommitDecide{}}, commitViolation, commitLeadUp, transactionName},
	{[]string{"partitioning"}, []record.Record{record.ShardOwn{}}, shardViolation, shardLeadUp, nil},
	{[]string{"idempotency"}, []record.Record{record.TransferExecute{}}, idempotencyViolation, idempotencyLeadUp, nil},
	{[]string{"retry"}, []record.Record{record.Attempt{}}, retryViolation, retryLeadUp, callName},
	{[]string{"breaker"}, []record.Record{record.BreakerCall{}}, breakerViolation, breakerLeadUp, callName},
	{[]string{"broadcast"}, []record.Record{record.Broadcast{}}, broadcastViolation, broadcastLeadUp, messageName},
	{[]string{"gossip", "crdt"}, []record.Record{record.GossipUpdate{}}, mergeViolation, mergeLeadUp, versionName},
	{[]string{"chain"}, []record.Record{record.Chain{}}, chainViolation, chainLeadUp, entryName},
	{[]string{"raft", "primary-replica"}, []record.Record{logAppend, logApply, record.RaftLeader{}}, logViolation, logLeadUp, entryName},
}

// familyOf returns the family of a checker, or else the first whose records the history has.
func (c *cluster) familyOf(part string) family {
	if part == "" && idempotent.Occurs(c.h) { // it has no records to be recognised by
		part = c.Checker
	}
	i := slices.IndexFunc(families, func(f family) bool { return slices.Contains(f.checkers, path.Base(part)) })
	if i < 0 {
		i = slices.IndexFunc(families, func(f family) bool {
			return slices.ContainsFunc(f.marks, func(m record.Record) bool { return c.recorded[m.Name()] })
		})
	}
	if i < 0 || c.h.Len() > tracedMax {
		return family{}
	}
	return families[i]
}

// field returns a field of a node's record or of the answer to a client, or "".
func (c *cluster) field(i int, name string) string {
	if c.h.Process(i).Client() {
		return bare(c.h.Ext(i, name))
	}
	return bare(decode[map[string]json.RawMessage](c.h.Value(i))[name])
}

// bare returns a JSON value without quotes, or "" for null.
func bare(raw json.RawMessage) string {
	if null(raw) {
		return ""
	}
	return strings.Trim(value(raw), `"`)
}

// fields returns the values that the anomaly's ops have in a field.
func (s *scene) fields(name string) (all []string) {
	for _, i := range s.ops {
		all = appendSome(all, s.field(i, name))
	}
	return sorted(all)
}

// ids returns the ids that the checker states, and those in a field of the anomaly's ops.
func (s *scene) ids(field string) []string {
	return sorted(append(fact.IDs.In(s.Facts), s.fields(field)...))
}

// name returns the reader's name for an id.
func (s *scene) name(id string) string {
	if s.family.name == nil {
		return id
	}
	if s.labels[id] == "" || slices.Contains(s.aliases, id) {
		s.labels[id] = s.family.name(s, id)
	}
	return s.labels[id]
}

// alias returns a short name such as T1 for an id that would read like a node. The first mention
// has the id too.
func (c *cluster) alias(noun, prefix, id string) string {
	if i := slices.Index(c.aliases, id); i >= 0 {
		return fmt.Sprint(prefix, i+1)
	}
	c.aliases = append(c.aliases, id)
	return fmt.Sprintf("%s %s%d (id %s)", noun, prefix, len(c.aliases), clip(id, 40))
}

func (s *scene) proves(i int) bool   { return slices.Contains(s.ops, i) }
func (s *scene) involves(i int) bool { return slices.Contains(s.nodes, s.node(i)) }

// end returns the last op that bears on the anomaly.
func (s *scene) end() int {
	if s.unending {
		return s.h.Len() - 1
	}
	return s.last
}
