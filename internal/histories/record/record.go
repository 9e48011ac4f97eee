// Package record declares the records that nodes add to a history: ops by which a node reports on
// itself, such as a vote. The targets write these structs. Checkers and explanations decode them with
// package recordreader. Checkers use only the declarations, so they share no logic with the nodes.
//
// Each file has the records of one checker. The tables of docs/reference/generated/records.md are generated from its
// comments. The comment of a type has the form "X records that …". That of a field begins with
// "optional:" if a node need not write the field. The reader also tolerates the absence of some others.
//
// The reader requires each field, and a required unsigned number must not be negative. The tag want
// lists further rules, with commas between them:
//
//   - optional: the field may be missing. If it is malformed, a checker can go on without it.
//   - default: the field may be missing. A malformed one is an error, since its default could feign an anomaly.
//   - unjudged: the field may be missing or malformed, since no verdict depends on it.
//   - natural: the number must not be negative. The rule nonzero also forbids 0 and "".
//   - id: checkers get the JSON text of the field or of its elements, so 1 and "1" differ.
//   - anycase: the case of the field's name does not matter.
//   - yes|no: the field must have one of these values.
//
// The tag alias gives a field a second name. If a record has both names, the later one counts, unless it is null.
// Any other field that a checker judges must not have two values.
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
