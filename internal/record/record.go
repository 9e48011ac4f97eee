// Package record declares the records that nodes add to a history: ops by which a node reports on
// itself, such as a vote. The targets write these structs. Checkers and explanations decode them with
// package reader. Checkers use only the declarations, so they share no logic with the nodes.
//
// Each file has the records of one checker. The tables of docs/reference/generated/records.md are generated from its
// comments. The comment of a type has the form "X records that …". That of a field begins with
// "optional:" if the checker can do without the field.
//
// The reader requires each field, unless its tag want is "optional". The tag "natural" forbids
// negative numbers, and "nonzero" also 0 and "". A tag such as "yes|no" lists the possible values.
// A field with the tag "unjudged" may be missing or malformed, since no verdict depends on it.
//
// The order and the json tags of the fields determine the bytes of a history. They must not change,
// because each seed must keep its history.
package record

import "github.com/torture-harness/torture/node"

// Record is the value of a record.
type Record interface {
	// Name returns the record's operation name, the field f of its op.
	Name() string
}

// Add adds r to the history at once, as Env.Record does.
func Add(env *node.Env, r Record) { env.Record(r.Name(), r) }

// Note returns a change that adds r to the history once its batch is durable, as node.Note does.
func Note(r Record) node.Change { return node.Note(r.Name(), r) }
