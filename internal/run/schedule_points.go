package run

import (
	"cmp"
	"encoding/json"
	"slices"
	"time"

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

// pointLead exceeds the usual time from the freeze of a victim's disks to the record of its crash. So a replay
// begins to wait for a crash point slightly before the original did, and does not miss a rare point.
const pointLead = 250 * time.Millisecond

// delayPinnedCrashes moves each crash that chose its own crash point in h to the time of that choice, and sorts script
// again. The original watched the disks for up to seconds before it chose. A replay is given the point, and would
// otherwise crash the node that much earlier, with less data on its disks. No crash moves past limit.
func delayPinnedCrashes(script []histories.Op, h histories.History, limit histories.Time) {
	for i, op := range script {
		if chosen, ok := pointChosenAt(h, op.Index); ok {
			script[i].Time = max(op.Time, min(chosen, limit).Add(-pointLead))
		}
	}
	slices.SortStableFunc(script, func(a, b histories.Op) int { return cmp.Compare(a.Time, b.Time) })
}

// pointChosenAt returns about when the fault that op i of h injects began to wait for its crash point. It returns false
// if the fault did not watch the disks first: its trigger named the point, or an activity such as a restart.
// It also returns false if the fault found no point to choose, since its replay then watches the disks too.
func pointChosenAt(h histories.History, i int) (histories.Time, bool) {
	f, err := nemesis.Decode(h.At(i))
	t, end := f.Params.Trigger, h.Pair(i)
	if err != nil || h.F(i) != histories.Inject || end < 0 || t == nil || t.During != "" || t.Call != "" && t.File != "" && t.Side != "" {
		return 0, false
	}
	e, err := histories.Decode[nemesis.Evidence](h.At(end))
	if err != nil || e.Point == nil || e.Point.Call == "" || e.Point.File == "" {
		return 0, false
	}
	for k := i; k < end; k++ {
		if h.F(k) == histories.CrashRecord && slices.Contains(f.Targets, h.Process(k).String()) {
			return h.Time(k).Add(-time.Duration(e.Point.Waited)), true
		}
	}
	return 0, false
}
