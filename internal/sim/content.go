package sim

import (
	"slices"
	"sort"
	"strings"

	"github.com/torture-harness/torture/node"
)

// content has the keys and values of a disk. A restart costs little more than the changes since
// the previous one, so that a long run does not take quadratic time.
type content struct {
	data    map[string][]byte
	sorted  []string // keys of data in order, except for those in pending
	pending []string // keys that were added or deleted since sorted was made
	memos   []*memo
}

// A memo keeps what a node has decoded from the keys with one prefix.
type memo struct {
	prefix  string
	values  any
	changed bool   // one of these keys was changed since
	least   string // the first of those in order
}

// apply writes or deletes a key. It returns the change that reverts this.
func (c *content) apply(change node.Change) (undo node.Change) {
	key := change.Key
	old, had := c.data[key]
	if undo = (node.Change{Kind: node.PutChange, Key: key, Value: old}); !had {
		undo.Kind = node.DeleteChange
	}
	if c.data == nil {
		c.data = map[string][]byte{}
	}
	has := change.Kind != node.DeleteChange
	if has {
		c.data[key] = change.Value
	} else {
		delete(c.data, key)
	}
	if has != had {
		c.pending = append(c.pending, key)
	}
	for _, m := range c.memos {
		if strings.HasPrefix(key, m.prefix) && (!m.changed || key < m.least) {
			m.changed, m.least = true, key
		}
	}
	return undo
}

// keys returns the keys that begin with prefix, sorted. They are valid until the next call.
func (c *content) keys(prefix string) []string {
	if len(c.pending) > 0 {
		slices.Sort(c.pending)
		merged, rest := make([]string, 0, len(c.data)), c.sorted
		for _, key := range slices.Compact(c.pending) {
			at, had := slices.BinarySearch(rest, key)
			if merged, rest = append(merged, rest[:at]...), rest[at:]; had {
				rest = rest[1:]
			}
			if _, has := c.data[key]; has {
				merged = append(merged, key)
			}
		}
		c.sorted, c.pending = append(merged, rest...), c.pending[:0]
	}
	first, _ := slices.BinarySearch(c.sorted, prefix)
	rest := c.sorted[first:]
	return rest[:sort.Search(len(rest), func(i int) bool { return !strings.HasPrefix(rest[i], prefix) })]
}

// decoded implements disk.Decoded.
func (c *content) decoded(prefix string) (keys []string, values *any, unchanged int) {
	keys = c.keys(prefix)
	i := slices.IndexFunc(c.memos, func(m *memo) bool { return m.prefix == prefix })
	if i < 0 {
		c.memos = append(c.memos, &memo{prefix: prefix})
		return keys, &c.memos[len(c.memos)-1].values, 0
	}
	m := c.memos[i]
	if unchanged = len(keys); m.changed {
		unchanged, _ = slices.BinarySearch(keys, m.least)
	}
	m.changed = false
	return keys, &m.values, unchanged
}
