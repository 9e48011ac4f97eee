// Package inplace has objects whose lists grow in place. A node that replays its log at each
// restart needs them, or the replay would take quadratic time.
package inplace

import (
	"encoding/json"
	"slices"

	"github.com/torture-harness/torture/internal/targets/kit"
)

// Objects are kit.Objects, except that Apply changes the values of Lists instead of replacing
// them. Results of Do and Read never change.
type Objects struct{ kit.Objects }

// Apply makes the changes in their order.
func (o *Objects) Apply(changes ...kit.Change) {
	for _, c := range changes {
		list := o.Lists[c.Key]
		if !c.Append || list == nil {
			o.Objects.Apply(c)
			continue
		}
		list = slices.Grow(list, len(c.Value)+1)
		list[len(list)-1] = ','
		o.Lists[c.Key] = append(append(list, c.Value...), ']')
	}
}

// Do returns what kit.Objects.Do does, with a copy of the result.
func (o *Objects) Do(op kit.Op) (changes []kit.Change, result json.RawMessage, err error) {
	changes, result, err = o.Objects.Do(op)
	return changes, slices.Clone(result), err
}

// Read returns a copy of the value under a key.
func (o *Objects) Read(key string) json.RawMessage { return slices.Clone(o.Objects.Read(key)) }
