package gossip

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/internal/targets/kit"
	"github.com/torture-harness/torture/node"
)

// version is the value that one update gave to a key.
type version struct {
	kit.Dot
	Key   string
	Value json.RawMessage // nil if the update deleted the key
	Past  kit.Vector      // updates that the writer had seen, also of other keys
	Time  uint64          // timestamp in ms if the last write wins, otherwise 0
	Clock node.ID         // node whose clock gave the timestamp
	Op    string          // coordinator's name for the operation, the same in each retry
}

func (v version) isDelete() bool { return v.Value == nil }

// equal reports whether v and w come from the same update. Their dots do not tell, since a planted bug may reuse one.
func (v version) equal(w version) bool {
	return v.Dot == w.Dot && v.Key == w.Key && string(v.Value) == string(w.Value) && slices.Equal(v.Past, w.Past)
}

// accepted returns the record that a replica accepted v, which a client requested by the operation f.
func (v version) accepted(f string) record.GossipUpdate {
	r := record.GossipUpdate{F: f, Key: json.RawMessage(v.Key), Value: v.Value, Dot: record.Dot(v.By, v.N), Ctx: v.Past.Counts(), Op: v.Op}
	if v.Time > 0 {
		r.TS = record.Timestamp(v.Time, v.Clock)
	}
	return r
}

// fields returns the fields that describe v in answers.
func (v version) fields() []node.Ext {
	all := []node.Ext{{Name: "dot", Value: v.Pair()}, {Name: "ctx", Value: v.Past.Counts()}}
	if v.Time > 0 {
		all = append(all, node.Ext{Name: "ts", Value: [2]any{v.Time, v.Clock}})
	}
	if v.Op != "" {
		all = append(all, node.Ext{Name: "op", Value: v.Op})
	}
	return all
}

// later compares versions by timestamp. Ties are resolved by node and number, in the same
// way at every replica.
func later(a, b version) int {
	return cmp.Or(cmp.Compare(a.Time, b.Time), cmp.Compare(a.Clock, b.Clock), cmp.Compare(a.By, b.By), cmp.Compare(a.N, b.N))
}

type versions []version

// without returns the versions for which drop returns false.
func (all versions) without(drop func(version) bool) (rest versions) {
	for _, v := range all {
		if !drop(v) {
			rest = append(rest, v)
		}
	}
	return rest
}

func (all versions) of(key string) versions {
	return all.without(func(v version) bool { return v.Key != key })
}

// keys returns the keys of the versions, sorted and each once.
func (all versions) keys() (keys []string) {
	for _, v := range all {
		keys = append(keys, v.Key)
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}

func (all versions) dots() []record.Pair {
	dots := make([]record.Pair, len(all))
	for i, v := range all {
		dots[i] = record.Dot(v.By, v.N)
	}
	return dots
}

// parseRequest turns a client's request into a message for a replica. It rejects the
// request and returns false if it is invalid.
//
// With the flag resolve=lww-wall, a write's timestamp is the time of day. With lww it
// comes from a hybrid logical clock: it is also later than latest, the latest timestamp
// seen (Kulkarni, Demirbas, Madappa, Avva and Leone, "Logical physical clocks", OPODIS
// 2014).
func parseRequest(env *node.Env, r node.Request, resolve string, latest uint64) (q ask, ok bool) {
	q = ask{r.F, version{Key: string(r.Key)}}
	if r.F == "write" && string(r.Value) != "null" {
		q.Value = r.Value
	}
	if r.Key == nil || q.isDelete() && r.F != "read" && r.F != "delete" {
		env.Fail(r, fmt.Sprintf("%s of key %s: want a read or delete of a key, or a write of what is not null", r.F, r.Key))
		return q, false
	}
	if resolve != "siblings" {
		q.Time, q.Clock = uint64(max(env.Wall.Milliseconds(), 0)), env.ID
	}
	if resolve == "lww" {
		q.Time = max(q.Time, latest+1)
	}
	return q, true
}

// answer replies to r's client with the result a. The history also stores the versions
// that were read or written, and the fields in more.
func answer(env *node.Env, r node.Request, resolve string, a told, more ...node.Ext) {
	if r.F != "read" {
		env.Reply(r, r.Value, append(more, a.Versions[0].fields()...)...)
		return
	}
	more = append(more, node.Ext{Name: "dots", Value: a.Versions.dots()}, node.Ext{Name: "ctx", Value: a.Seen.Counts()})
	var last json.RawMessage
	values := []json.RawMessage{}
	for _, v := range a.Versions {
		last = v.Value
		values = append(values, last)
	}
	if resolve == "siblings" {
		env.Reply(r, values, more...)
	} else {
		env.Reply(r, last, more...)
	}
}
