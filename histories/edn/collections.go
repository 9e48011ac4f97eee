package edn

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"

	"github.com/torture-harness/torture/internal/base/jsontext"
)

// seq appends the vector or list at the current position, which ends with closing.
func (e *text) seq(dst []byte, closing byte, depth int) ([]byte, error) {
	dst = append(dst, '[')
	e.i++
	for n, last := 0, 0; ; n++ {
		c, err := e.next(depth)
		if err != nil {
			return dst, err
		}
		if c == closing {
			e.i++
			return append(dst, ']'), nil
		}
		key := dst[last:]
		if n > 0 {
			dst = append(dst, ',')
		}
		last = len(dst)
		if n == 2 && c == '[' && depth == microOpDepth && e.values && e.nested == 0 {
			dst, err = e.list(dst, key)
		} else {
			dst, err = e.element(dst, c, n == 0, depth)
		}
		if err != nil {
			return dst, err
		}
	}
}

// list is like seq, for the vector in a micro-operation with the given key. It copies the
// elements that an earlier read of the key had, too.
func (e *text) list(dst, key []byte) ([]byte, error) {
	const depth = microOpDepth + 1
	from, start := e.i+1, len(dst)+1
	lists := e.lists.Get()
	defer e.lists.Put(lists)
	n, known := lists.Begin(key, e.b[from:])
	e.i, dst = from+n, append(append(dst, '['), known...)
	for {
		c, err := e.next(depth)
		if err != nil {
			return dst, err
		}
		if c == ']' {
			lists.End(e.b[from:], dst[start:])
			e.i++
			return append(dst, ']'), nil
		}
		first := len(dst) == start
		if !first {
			dst = append(dst, ',')
		}
		if dst, err = e.element(dst, c, first, depth); err != nil {
			return dst, err
		}
		lists.Element(e.i-from, len(dst)-start)
	}
}

// element appends the element of a vector or list at the current position, which begins
// with c. depth is that of the vector.
func (e *text) element(dst []byte, c byte, first bool, depth int) ([]byte, error) {
	if !first || c != ':' || depth < microOpDepth {
		return e.formAt(dst, c, depth+1)
	}
	return e.word(dst, true)
}

// microOpDepth is the nesting depth of a micro-operation such as [:r :x nil]. The op has
// depth 0, and its value, the list of micro-operations, has depth 1.
const microOpDepth = 2

// isMicroOp reports whether name is that of a micro-operation in transactions.
func isMicroOp(name string) bool {
	return name == "r" || name == "append" || name == "w" || name == "read" || name == "write"
}

// set appends the set at the current position as a sorted JSON array. It fails if an
// element appears twice. depth is the nesting depth of the set: 1 for the value of an
// op's field.
func (e *text) set(dst []byte, depth int) ([]byte, error) {
	var elements [][]byte
	if err := e.nest(); err != nil {
		return dst, err
	}
	defer e.unnest()
	e.i++
	for {
		c, err := e.next(depth)
		if err != nil {
			return dst, err
		}
		if c == '}' {
			break
		}
		raw, err := e.form(nil, depth+1)
		if err != nil {
			return dst, err
		}
		if raw, err = jsontext.Canon(raw); err != nil {
			return dst, err
		}
		elements = append(elements, raw)
	}
	slices.SortFunc(elements, func(a, b []byte) int { return cmp.Or(cmp.Compare(len(a), len(b)), bytes.Compare(a, b)) })
	dst = append(dst, '[')
	for i, raw := range elements {
		if i > 0 {
			if bytes.Equal(raw, elements[i-1]) {
				return dst, fmt.Errorf("the set contains %.80s twice", raw)
			}
			dst = append(dst, ',')
		}
		dst = append(dst, raw...)
	}
	e.i++
	return append(dst, ']'), nil
}

// nestMax is the maximum nesting of sets, and of map keys that are not keywords, such as
// the key [1 2] of {[1 2] 3}. Their content is copied once for each level of nesting.
const nestMax = 32

func (e *text) nest() error {
	if e.nested++; e.nested > nestMax {
		return e.wrong(fmt.Sprintf("at most %d levels of sets, and of keys that are not keywords", nestMax))
	}
	return nil
}

func (e *text) unnest() { e.nested-- }
