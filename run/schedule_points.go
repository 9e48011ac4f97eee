package run

import (
	"encoding/json"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/nemesis"
)

// pinPoint returns the op with index i of h, an invocation. If it injects a fault that has waited for a
// crash point on the disk, the result names that point. After a wait for a message, it names the receiver.
// A replay then does not choose another one.
func pinPoint(h histories.History, i int, op histories.Op) histories.Op {
	if op.F != histories.Inject || !op.Process.Nemesis() || h.Pair(i) < 0 {
		return op
	}
	f, err := nemesis.Decode(op)
	if err != nil || f.Params.Trigger == nil {
		return op
	}
	var e nemesis.Evidence
	if json.Unmarshal(h.Value(h.Pair(i)), &e) != nil {
		return op
	}
	if e.Sent != nil && e.Sent.To != "" {
		f.Params.Trigger.To = e.Sent.To
		op.Value = histories.Encode(f)
	}
	if p := e.Point; p != nil {
		f.Params.Trigger = &nemesis.Trigger{On: nemesis.OnDisk, Call: p.Call, File: p.File, Side: p.Side, During: f.Params.Trigger.During, Within: p.Within}
		op.Value = histories.Encode(f)
	}
	return op
}
