package kinds

import (
	"bytes"
	"maps"

	"github.com/torture-harness/torture/internal/base/jsontext"
)

// A Class is a set of similar invocations: it has a range for each of their measures, such as the size of a value or the
// number of steps of a kind. A missing measure is 0. So a class that is learned from failed requests is the narrowest
// guess at the requests that fail. The nil Class is empty. No method changes a Class.
type Class map[string][2]int64

// ClassOf returns the narrowest class of an invocation. sizes is the list of the sizes of its padded values, or nil.
func ClassOf(f string, key, value, sizes []byte) Class {
	c := Class{}
	add := func(measure string, n int64) { c[measure] = [2]int64{c[measure][0] + n, c[measure][1] + n} }
	add("f "+f, 1)
	add("keys", int64(len(Keys(f, key, value, false))))
	add("written keys", int64(len(Keys(f, key, value, true))))
	add("nulls", int64(bytes.Count(value, []byte("null"))))
	add("size", LargestSize(sizes))
	if amount, ok := jsontext.Integer(jsontext.Field(value, "amount")); ok {
		add("amount", amount)
	}
	if bytes.HasPrefix(value, []byte(`[["`)) {
		jsontext.Elements(value, func(step []byte) {
			part, _ := jsontext.Parts(step)
			add("steps", 1)
			add("steps "+string(part[0]), 1)
		})
	}
	return c
}

// LargestSize returns the greatest number in the list of the sizes of an invocation's padded values, or 0.
func LargestSize(sizes []byte) (largest int64) {
	jsontext.Elements(sizes, func(size []byte) {
		n, _ := jsontext.Integer(size)
		largest = max(largest, n)
	})
	return largest
}

// With returns the narrowest class that includes c and other.
func (c Class) With(other Class) Class {
	if c == nil {
		return other
	}
	if c.Includes(other) {
		return c
	}
	both := maps.Clone(c)
	maps.Copy(both, other)
	for measure := range both { // the order makes no difference
		both[measure] = [2]int64{min(c[measure][0], other[measure][0]), max(c[measure][1], other[measure][1])}
	}
	return both
}

// Includes reports whether all invocations of other belong to c.
func (c Class) Includes(other Class) bool {
	for _, measures := range []Class{c, other} {
		for m := range measures { // the order makes no difference
			if other[m][0] < c[m][0] || other[m][1] > c[m][1] {
				return false
			}
		}
	}
	return true
}
