package story

import (
	"encoding/json"
	"fmt"
	"iter"
	"path"
	"slices"
	"strings"

	"github.com/torture-harness/torture/internal/fact"
)

// tracedMax is the length of the longest history in which the nodes' records are followed.
const tracedMax = 500_000

// family reads the records of one kind of protocol. Its functions return "" or nil if they have nothing to say.
type family struct {
	checkers  []string
	marks     []string                         // records by which the protocol is recognised
	violation func(*scene) string              // the anomaly, in place of the checker's reason
	leadUp    func(*scene) []Sentence          // the events on the same key, shard, transaction or call
	name      func(s *scene, id string) string // the reader's name for an id such as n1.2.7
}

var families = []family{
	{[]string{"atomic-commit"}, []string{"begin", "decide"}, commitViolation, commitLeadUp, transactionName},
	{[]string{"partitioning"}, []string{"own"}, shardViolation, shardLeadUp, nil},
	{[]string{"idempotency"}, []string{"execute"}, idempotencyViolation, idempotencyLeadUp, nil},
	{[]string{"retry"}, []string{"attempt"}, retryViolation, retryLeadUp, callName},
	{[]string{"breaker"}, []string{"call"}, breakerViolation, breakerLeadUp, callName},
	{[]string{"broadcast"}, []string{"bcast"}, broadcastViolation, broadcastLeadUp, messageName},
	{[]string{"gossip", "crdt"}, []string{"update"}, mergeViolation, mergeLeadUp, versionName},
	{[]string{"chain"}, []string{"chain"}, chainViolation, chainLeadUp, entryName},
	{[]string{"raft", "primary-replica"}, []string{"append", "apply", "leader"}, logViolation, logLeadUp, entryName},
}

// familyOf returns the family of a checker, or else the first whose records the history has.
func (c *cluster) familyOf(part string) family {
	i := slices.IndexFunc(families, func(f family) bool { return slices.Contains(f.checkers, path.Base(part)) })
	if i < 0 {
		i = slices.IndexFunc(families, func(f family) bool {
			return slices.ContainsFunc(f.marks, func(m string) bool { return c.recorded[m] })
		})
	}
	if i < 0 || c.h.Len() > tracedMax {
		return family{}
	}
	return families[i]
}

// record returns the name of the node's record that op i is, or "".
func (c *cluster) record(i int) string {
	if p := c.h.Process(i); p.Client() || p.Nemesis() {
		return ""
	}
	return c.h.F(i)
}

// records yields the nodes' records with one of the names, up to op until.
func records[T any](s *scene, until int, names ...string) iter.Seq2[int, T] {
	return func(yield func(int, T) bool) {
		for i := range until + 1 {
			if slices.Contains(names, s.record(i)) && !yield(i, decode[T](s.h.Value(i))) {
				return
			}
		}
	}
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
