// Package record declares the records that nodes add to a history: ops by which a node reports on
// itself, such as a vote. The targets write these structs, and explanations read them. The
// checkers have their own readers, so that they share no code with what they judge.
//
// Each file has the records of one checker. The tables of docs/reference/generated/records.md are generated from its
// comments. The comment of a type has the form "X records that …". That of a field begins with
// "optional:" if the checker can do without the field.
//
// The order and the tags of the fields determine the bytes of a history. They must not change,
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
