// Package linked has an immutable list. Generators keep events in it, since they must not change their state.
package linked

import "slices"

// A List is a sequence to which items are added in constant time. The zero value is empty.
type List[T any] struct{ last *link[T] }

type link[T any] struct {
	item   T
	before *link[T]
}

// With returns l with one more item at its end. It does not change l.
func (l List[T]) With(item T) List[T] { return List[T]{&link[T]{item, l.last}} }

// Empty reports whether l has no item.
func (l List[T]) Empty() bool { return l.last == nil }

// Items returns a new slice of the items of l, the earliest first.
func (l List[T]) Items() (items []T) {
	for at := l.last; at != nil; at = at.before {
		items = append(items, at.item)
	}
	slices.Reverse(items)
	return items
}
