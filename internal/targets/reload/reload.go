// Package reload reads a node's log from its disk. A long simulated run restarts each node many
// times, and would take quadratic time if it decoded the whole log each time.
package reload

import (
	"slices"

	"github.com/torture-harness/torture/node"
)

// Immutable marks the type of entries whose slices, maps and pointers no node ever changes. The
// simulator decodes such an entry once, and later lives of the node share its memory. So a change
// would survive a crash.
type Immutable interface{ NeverChangedInMemory() }

// All returns the values of all keys that begin with prefix, in the order of the keys. The slice
// belongs to the caller.
func All[T any](env *node.Env, prefix string) []T {
	r := reader[T]{env: env}
	if _, shares := any(*new(T)).(Immutable); shares && env.Read(prefix, &r) {
		return r.all
	}
	return r.decode(nil, env.Keys(prefix))
}

// reader is the argument of Env.Read that gets the decoded values which the disk has kept.
type reader[T any] struct {
	env *node.Env
	all []T
}

// decode appends the values of keys.
func (r *reader[T]) decode(all []T, keys []string) []T {
	for _, key := range keys {
		all = append(all, *new(T))
		r.env.Read(key, &all[len(all)-1])
	}
	return all
}

// ReloadFrom decodes the keys that have changed, and copies all values to r.all.
func (r *reader[T]) ReloadFrom(keys []string, kept *any, unchanged int) {
	all, _ := (*kept).([]T)
	*kept = nil // in case that a value cannot be decoded
	unchanged = min(unchanged, len(all))
	all = r.decode(all[:unchanged], keys[unchanged:])
	if *kept = all; len(all) > 0 {
		r.all = append(slices.Grow(r.all, len(all)+len(all)/16), all...) // with room for the next entries
	}
}
