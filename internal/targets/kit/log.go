package kit

import (
	"github.com/torture-harness/torture/internal/targets/reload"
	"github.com/torture-harness/torture/node"
)

// Place returns the disk key of the log entry with this number: log/ and 16 hexadecimal
// digits. Therefore the keys sort in the order of the numbers.
func Place(number uint64) string {
	const digits = "0123456789abcdef"
	b := []byte("log/0000000000000000")
	for i := len(b) - 1; number > 0; i-- {
		b[i] = digits[number%16]
		number /= 16
	}
	return string(b)
}

// Load reads all values from disk whose keys begin with prefix. The result maps the rest
// of each key to its value.
func Load[T any](env *node.Env, prefix string) map[string]T {
	all := map[string]T{}
	for _, key := range env.Keys(prefix) {
		var v T
		env.Read(key, &v)
		all[key[len(prefix):]] = v
	}
	return all
}

// Log is a list of entries in memory, with a copy on the node's disk under the prefix
// log/. The zero Log is empty.
type Log[E any] struct {
	Under   string // prefix of the disk keys, before log/. A node with two logs needs it.
	entries []E
}

// Load reads the entries from disk. Call it when the node starts.
func (l *Log[E]) Load(env *node.Env) {
	l.entries = reload.All[E](env, l.Under+"log/")
}

// Add appends e to the log in memory. The caller must write the returned change to disk.
func (l *Log[E]) Add(e E) node.Change {
	l.entries = append(l.entries, e)
	return node.Put(l.Under+Place(uint64(len(l.entries)-1)), e)
}

// Cut removes all entries except the first n from the log in memory. The caller must
// write the returned changes to disk.
func (l *Log[E]) Cut(n int) (changes []node.Change) {
	if n == len(l.entries) {
		return nil // the capacity stays, or the next Add would copy the whole log
	}
	for i := n; i < len(l.entries); i++ {
		changes = append(changes, node.Del(l.Under+Place(uint64(i))))
	}
	l.entries = l.entries[:n:n] // so that Add does not overwrite entries that From or All returned
	return changes
}

// Len returns the number of entries.
func (l *Log[E]) Len() int { return len(l.entries) }

// From returns at most n entries from index i on. Do not change them.
func (l *Log[E]) From(i, n int) []E { return l.entries[i:min(i+n, len(l.entries))] }

// All returns all entries. Do not change them.
func (l *Log[E]) All() []E { return l.entries }
