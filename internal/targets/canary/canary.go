// Package canary sends the requests that package recovery judges. Final operations cannot show that a real
// system serves again: most of them only read, and each is repeated until it gets an answer.
//
// So the workload resumes after the final operations. Its requests are then called canaries. They
// come last, so that they overwrite no evidence. The history has each as one record of the world,
// which the checkers of the workload ignore. If the workload's checker is one of package probe, the
// history also has each canary as a test request, and that checker judges its result.
//
// An application must also recover while its load goes on, before the final operations. [Phase.Prolong]
// sends these requests, which are called the aftermath.
package canary

import (
	"encoding/json"
	"maps"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/recovery"
	"github.com/torture-harness/torture/internal/histories/catchup"
)

// untilField marks the invocation of a recovery read. Its value is recovery.Request.Until.
const untilField = "until"

// Reconnects reports whether the invocation op needs a new client. A client that never reconnects
// must not make its node look unrecovered.
func Reconnects(op histories.Op) bool { return op.Ext[catchup.Reconnect] != nil }

// RecoveryRead returns op as a recovery read. until is the end of the whole recovery time. If reconnect
// is set, a new client performs the read.
func RecoveryRead(op gen.Op, until histories.Time, reconnect bool) gen.Op {
	op.Ext = map[string]json.RawMessage{untilField: histories.Encode(until)}
	if reconnect {
		return *marked(op, catchup.Reconnect)
	}
	return op
}

// marked returns a copy of op in which an additional field is true.
func marked(op gen.Op, field string) *gen.Op {
	ext := map[string]json.RawMessage{field: json.RawMessage("true")}
	maps.Copy(ext, op.Ext)
	op.Ext = ext
	return &op
}

// recordOf returns the record of a canary or a recovery read, given its invocation and its completion.
func recordOf(invoked, done histories.Op) histories.Op {
	name, r := recovery.CanaryRecord, recovery.Request{F: invoked.F, ReadOnly: gen.ReadOnly(invoked), Began: invoked.Time, Outcome: done.Type.String()}
	if json.Unmarshal(invoked.Ext[untilField], &r.Until) == nil {
		name = recovery.ReadRecord
	}
	if invoked.F == "dequeue" && done.Type == histories.OK && !jsontext.Null(done.Value) {
		r.Dequeued = done.Value
	}
	return histories.Op{
		Index: done.Index, Time: done.Time, Process: histories.World, Type: histories.Info, F: name,
		Node: invoked.Node, Key: invoked.Key, Error: done.Error,
		Value: histories.Encode(r),
	}
}
