package nemesis

import (
	"encoding/json"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/faultkind"
)

// causeField names an additional field of administrative operations, in Op.Ext. It has
// the ID of the fault that requests the operation.
const causeField = "fault"

// Cause returns the ID of the fault that the administrative operation op belongs to,
// and "" for any other operation. Recorded schedules leave out operations with a
// cause, since repeating the fault repeats them.
func Cause(op histories.Op) (id string) {
	if op.Process == Administrator {
		_ = json.Unmarshal(op.Ext[causeField], &id) // any other value is not an ID
	}
	return id
}

// Petitions reports whether faults of kind k consist of administrative operations,
// which nodes can refuse. This holds for Membership and Maintenance.
func (k Kind) Petitions() bool { return faultkind.Of(k).Admin }

// A Petition identifies an administrative operation that a fault requests. The
// simulator and the containers use it as a key to remember which requests a node has
// accepted. Fault is the ID of the fault, F the name of the operation and Value its
// argument as JSON.
type Petition struct{ Fault, F, Value string }

// Petition returns the key for a request of fault f: the operation op, with value as its
// argument. A Membership fault has the same key for leaving and joining. The list of the
// group's members shows which of the two has happened.
func (f Fault) Petition(op string, value json.RawMessage) Petition {
	if f.Kind == Membership {
		op = ""
	}
	return Petition{f.ID, op, string(value)}
}

// Maintained verifies that a node has accepted the operation of the Maintenance fault f,
// or the operation of its cure if inject is false. granted maps each accepted request to
// the node that has accepted it. If the cure needs no operation, its check always
// succeeds.
func (f Fault) Maintained(inject bool, granted map[Petition]string) Check {
	op := f.Params.F
	if !inject {
		op = f.Params.Undo
	}
	by := granted[f.Petition(op, f.Params.Value)]
	switch {
	case op == "":
		return Check{Node: f.Targets[0], Want: "over", Got: "over: nothing takes it back", OK: true}
	case by == "":
		return Check{Node: f.Targets[0], Want: op + " granted", Got: "nobody has granted it"}
	}
	return Check{Node: f.Targets[0], Peer: by, Want: op + " granted", Got: op + " granted", OK: true}
}
