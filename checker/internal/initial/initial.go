// Package initial reads the option init, which says what the objects of a history held before
// its first op.
package initial

import (
	"bytes"
	"strings"

	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// Op stands in the place of the op that wrote an initial value. It precedes all ops.
const Op = -1

// Option is the option init, for a struct of options to embed.
type Option struct {
	Init Values `json:"init"`
}

// Values are initial values. In JSON they are one value for all keys, or an object with a value
// for each key. The zero Values has none.
type Values struct {
	all   []byte
	byKey map[string][]byte
}

// UnmarshalJSON accepts any JSON value.
func (v *Values) UnmarshalJSON(text []byte) error {
	text, err := jsontext.Canon(bytes.Clone(text))
	if err != nil {
		return err
	}
	*v = Values{byKey: map[string][]byte{}}
	if !jsontext.Members(text, func(key, value []byte) bool {
		v.byKey[string(key)] = jsontext.NotNull(value)
		return true
	}) {
		*v = Values{all: jsontext.NotNull(text)}
	}
	return nil
}

// Of returns the initial value of a key as canonical JSON, or nil if it has none.
func (v Values) Of(key []byte) []byte {
	if v.byKey == nil {
		return v.all
	}
	return v.byKey[strings.TrimPrefix(display.Name(string(key)), ":")]
}

// Is reports whether value is the initial value of a key. It is false for null.
func (v Values) Is(key, value []byte) bool {
	first := v.Of(key)
	return first != nil && bytes.Equal(first, value)
}

// Elements returns the initial elements of the collection with a key. A value that is no list is
// the only element.
func (v Values) Elements(key []byte) (all [][]byte) {
	if value := v.Of(key); value != nil && !jsontext.Elements(value, func(e []byte) { all = append(all, e) }) {
		return [][]byte{value}
	}
	return all
}
