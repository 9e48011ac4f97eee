// Package fact declares the facts that checkers state about an anomaly, each with its name
// and its type. Explanations and advice read these facts instead of a checker's sentence,
// so that a sentence can change without an effect elsewhere.
//
// The methods Is, Are and Holds return the arguments of checker.Findings.With:
//
//	f.With(fact.Nodes.Are(tail)).Addf("ack-before-tail", ops, …)
package fact

import (
	"encoding/json"
	"errors"
	"slices"

	"github.com/torture-harness/torture/internal/base/jsontext"
)

// Map holds the facts of an anomaly by name. It is the type of checker.Anomaly.Facts.
type Map = map[string]json.RawMessage

// Builder collects facts. Its zero value has none.
type Builder struct{ Map Map }

// Add adds a fact, unless its value is nil. A value that encoding/json cannot encode is left
// out too, since the anomaly stands without it.
func (b *Builder) Add(name string, value any) {
	raw, err := json.Marshal(value)
	if value == nil || err != nil {
		return
	}
	if b.Map == nil {
		b.Map = Map{}
	}
	b.Map[name] = raw
}

// Value is the name of a fact whose value has the type T.
type Value[T any] string

// Is returns the name and the value of the fact.
func (f Value[T]) Is(v T) (string, any) { return string(f), v }

// In returns the value of the fact. ok is false if m lacks the fact, or if another
// checker has used its name for a value of another type.
func (f Value[T]) In(m Map) (v T, ok bool) {
	if json.Unmarshal(m[string(f)], &v) != nil {
		return *new(T), false
	}
	return v, true
}

// Flag is the name of a fact that holds if it is stated.
type Flag string

// Holds returns the name of the fact, and true.
func (f Flag) Holds() (string, any) { return string(f), true }

// In reports whether m states the fact.
func (f Flag) In(m Map) bool {
	holds, _ := Value[bool](f).In(m)
	return holds
}

// Names is the name of a fact whose value is a list of names.
type Names string

// Are returns the name of the fact, and the names without empty and repeated ones. If
// no name is left, the value is nil, which states nothing.
func (f Names) Are(names ...string) (string, any) {
	all := make([]string, 0, len(names))
	for _, name := range names {
		if name != "" && !slices.Contains(all, name) {
			all = append(all, name)
		}
	}
	if len(all) == 0 {
		return string(f), nil
	}
	return string(f), all
}

// In returns the names, or nil if m lacks the fact.
func (f Names) In(m Map) []string {
	names, _ := Value[[]string](f).In(m)
	return names
}

// Text is the JSON text of a value in a history, such as an element of a set. It is
// encoded as that value, and decoded in canonical form: see jsontext.Text.
type Text string

// textMax is the length of the longest Text that can be encoded. The limit also bounds the
// nesting of a value, since result.json indents each level.
const textMax = 1024

// MarshalJSON returns t. It fails if t is longer than textMax.
func (t Text) MarshalJSON() ([]byte, error) {
	if len(t) > textMax {
		return nil, errors.New("the value is too long for a fact")
	}
	return []byte(t), nil
}

// UnmarshalJSON sets t to the canonical form of raw.
func (t *Text) UnmarshalJSON(raw []byte) error {
	*t = Text(jsontext.Text(raw))
	return nil
}
