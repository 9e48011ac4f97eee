package jsontext

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
)

// Canon returns the canonical text of the JSON value raw: without white space, with members
// sorted by name, and with one spelling for each string and number. node.Canon states the
// rules. If raw is empty or canonical, Canon returns raw itself.
func Canon(raw []byte) ([]byte, error) {
	if len(raw) == 0 || SkipCanonical(raw, 0, 0) == len(raw) {
		return raw, nil
	}
	switch err := validate(raw).(type) {
	case nil:
	case *SyntaxError:
		return nil, fmt.Errorf("byte %d: got %q, want %s", err.At+1, err.Got, err.Want)
	default:
		return nil, errors.New("it ends before the value is complete")
	}
	c := canon{in: raw}
	out, err := c.value(make([]byte, 0, len(raw)))
	if err != nil {
		return nil, err
	}
	if len(c.unsorted) > 0 {
		slices.SortFunc(c.unsorted, func(a, b unsorted) int { return cmp.Compare(a.from, b.from) })
		out = inOrder(make([]byte, 0, len(out)), out, 0, len(out), c.unsorted)
	}
	return out, nil
}

// Text returns raw in canonical form, so that equal values have equal texts. Empty text
// becomes null. Text that is not valid JSON is returned unchanged.
func Text(raw []byte) string {
	if len(raw) == 0 {
		return "null"
	}
	if canonical, err := Canon(raw); err == nil {
		raw = canonical
	}
	return string(raw)
}

// canon converts valid JSON to the canonical form. The text is in the field named in, and
// i is the index of the next byte to read.
type canon struct {
	in       []byte
	i        int
	unsorted []unsorted
}

// value appends the canonical text of the next value to dst.
func (c *canon) value(dst []byte) ([]byte, error) {
	from := SkipSpace(c.in, c.i)
	switch c.i = from; c.in[from] {
	case '[':
		return c.array(dst)
	case '{':
		return c.object(dst)
	}
	if c.i = SkipCanonical(c.in, from, 0); c.i >= 0 {
		return append(dst, c.in[from:c.i]...), nil
	}
	c.i, _ = SkipValue(c.in, from, 0)
	if c.in[from] == '"' {
		return appendCanonicalString(dst, c.in[from:c.i]), nil
	}
	return appendCanonicalNumber(dst, c.in[from:c.i])
}

// punctuation skips the next bracket, comma or colon, and appends it to dst.
func (c *canon) punctuation(dst []byte) []byte {
	i := SkipSpace(c.in, c.i)
	c.i = SkipSpace(c.in, i+1)
	return append(dst, c.in[i])
}

func (c *canon) array(dst []byte) (_ []byte, err error) {
	if dst = c.punctuation(dst); c.in[c.i] == ']' {
		return c.punctuation(dst), nil
	}
	for {
		if dst, err = c.value(dst); err != nil {
			return dst, err
		}
		if dst = c.punctuation(dst); dst[len(dst)-1] == ']' {
			return dst, nil
		}
	}
}

func (c *canon) object(dst []byte) (_ []byte, err error) {
	o, sorted := unsorted{from: len(dst)}, true
	if dst = c.punctuation(dst); c.in[c.i] == '}' {
		return c.punctuation(dst), nil
	}
	for dst[len(dst)-1] != '}' {
		m := member{from: len(dst)}
		dst, _ = c.value(dst) // a string
		m.name = len(dst)
		if dst, err = c.value(c.punctuation(dst)); err != nil {
			return dst, err
		}
		m.to = len(dst)
		if n := len(o.members); n > 0 {
			before := o.members[n-1]
			sorted = sorted && compareNames(dst[before.from:before.name], dst[m.from:m.name]) < 0
		}
		o.members = append(o.members, m)
		dst = c.punctuation(dst)
	}
	if sorted {
		return dst, nil
	}
	o.to = len(dst)
	slices.SortFunc(o.members, func(a, b member) int { return compareNames(dst[a.from:a.name], dst[b.from:b.name]) })
	for i, m := range o.members[1:] {
		if before := o.members[i]; compareNames(dst[before.from:before.name], dst[m.from:m.name]) == 0 {
			return dst, fmt.Errorf("member %.80s appears twice", dst[m.from:m.name])
		}
	}
	c.unsorted = append(c.unsorted, o)
	return dst, nil
}

// unsorted is a JSON object in the output whose members are not sorted yet. The fields
// from and to are the indexes at which the object begins and ends.
//
// Sorting waits until everything is written. Otherwise a deeply nested object would be
// moved once for each object around it.
type unsorted struct {
	from, to int
	members  []member // sorted by name
}

// member holds three indexes in the output: where an object's member begins, where its
// name ends, and where its value ends.
type member struct{ from, name, to int }

// inOrder appends text[from:to] to dst, with the members of each object sorted by name.
// The parameter objects lists the JSON objects whose members are not sorted in text, in
// the order of their positions.
func inOrder(dst, text []byte, from, to int, objects []unsorted) []byte {
	for from < to {
		k, _ := slices.BinarySearchFunc(objects, from, func(o unsorted, at int) int { return cmp.Compare(o.from, at) })
		if objects = objects[k:]; len(objects) == 0 || objects[0].from >= to {
			break
		}
		o := objects[0]
		dst = append(append(dst, text[from:o.from]...), '{')
		for i, m := range o.members {
			if i > 0 {
				dst = append(dst, ',')
			}
			dst = inOrder(dst, text, m.from, m.to, objects[1:])
		}
		dst, from = append(dst, '}'), o.to
	}
	return append(dst, text[min(from, to):to]...)
}
