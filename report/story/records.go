package story

import (
	"encoding/json"
	"iter"
	"reflect"
	"slices"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/record"
	"github.com/torture-harness/torture/node"
)

// These records are written by the world on behalf of a node. Their types let a function select
// them together with the node's own.
type (
	crashRecord   struct{}
	restartRecord struct{}
	roleRecord    struct{}
)

func (crashRecord) Name() string   { return histories.CrashRecord }
func (restartRecord) Name() string { return histories.RestartRecord }
func (roleRecord) Name() string    { return histories.RoleRecord }

// record returns the name of the node's record that op i is, or "".
func (c *cluster) record(i int) string {
	if p := c.h.Process(i); p.Client() || p.Nemesis() {
		return ""
	}
	return c.h.F(i)
}

// is reports whether op i is a node's record with the name of one of the kinds.
func (c *cluster) is(i int, kinds ...record.Record) bool { return c.kindOf(i, kinds) >= 0 }

// kindOf returns the position of the kind that has the name of the node's record i, or -1.
func (c *cluster) kindOf(i int, kinds []record.Record) int {
	name := c.record(i)
	return slices.IndexFunc(kinds, func(kind record.Record) bool { return kind.Name() == name })
}

// recordAt returns op i with the type of the kind that has its name, or nil if none has.
func (c *cluster) recordAt(i int, kinds ...record.Record) record.Record {
	k := c.kindOf(i, kinds)
	if k < 0 {
		return nil
	}
	r := reflect.New(reflect.TypeOf(kinds[k]))
	_ = json.Unmarshal(c.h.Value(i), r.Interface()) // an explanation leaves out what is malformed
	return r.Elem().Interface().(record.Record)
}

// records yields the nodes' records of several kinds, up to op until. Each has the type of its kind.
func (c *cluster) records(until int, kinds ...record.Record) iter.Seq2[int, record.Record] {
	return func(yield func(int, record.Record) bool) {
		for i := range until + 1 {
			if r := c.recordAt(i, kinds...); r != nil && !yield(i, r) {
				return
			}
		}
	}
}

// records yields the nodes' records of one kind, up to op until.
func records[R record.Record](s *scene, until int) iter.Seq2[int, R] {
	return func(yield func(int, R) bool) {
		var kind R
		for i, r := range s.records(until, kind) {
			if !yield(i, r.(R)) {
				return
			}
		}
	}
}

// nodeNames returns the names of nodes as strings.
func nodeNames(nodes []node.ID) []string {
	names := make([]string, len(nodes))
	for i, n := range nodes {
		names[i] = string(n)
	}
	return names
}
