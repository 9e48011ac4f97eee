package kit

import (
	"encoding/json"
	"maps"

	"github.com/torture-harness/torture/node"
)

// Once is a register with exactly-once writes. Each writer numbers its writes in
// ascending order, and a retry keeps its number. The register ignores a number that it
// has already applied. The zero Once holds null.
type Once struct {
	Value json.RawMessage
	Last  map[node.ID]Write // latest write of each writer
}

// Write is the number of a write, and the reason why it had no effect, or "".
type Write struct {
	Number uint64
	Error  string
}

// Do applies op, the write that the given writer sent with the given number. It returns
// the new register and the outcome. For a retry it returns the unchanged register and the
// earlier outcome. If the writer has already sent a higher number, ok is false: the
// writer no longer waits for op.
func (o Once) Do(by node.ID, number uint64, op Op) (after Once, w Write, ok bool) {
	if w = o.Last[by]; w.Number >= number {
		return o, w, w.Number == number
	}
	objects := Objects{Registers: map[string]json.RawMessage{op.Key: o.Value}}
	changes, _, err := objects.Do(op)
	if w = (Write{Number: number}); err != nil {
		w.Error = err.Error()
	}
	objects.Apply(changes...)
	last := map[node.ID]Write{}
	maps.Copy(last, o.Last) // o.Last is shared with copies of o
	last[by] = w
	return Once{objects.Read(op.Key), last}, w, true
}
