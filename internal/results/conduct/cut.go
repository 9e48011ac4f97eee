package conduct

import (
	"errors"
	"fmt"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/histories/timeline"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/system"
)

// ErrInterrupted is the error of a run that the user interrupted.
var ErrInterrupted = errors.New("the run was interrupted")

// errNoEnd is the error of a run whose end is unknown.
var errNoEnd = errors.New("the run was killed before it had a result, or its files are incomplete")

// recorded writes to dir how the run ended, before it is judged. If torture dies while it
// judges, a later check still knows whether the history is complete.
func recorded(dir string, cut error) error {
	head := struct {
		Version int         `json:"version"`
		State   store.State `json:"state"`
		Error   string      `json:"error,omitempty"`
		Culprit string      `json:"culprit,omitempty"`
	}{store.ResultVersion, stateOf(cut), reason(cut), culprit(cut)}
	return store.Dir(dir).Save(store.ResultName, head)
}

// CutShort returns why the run in dir ended early, or nil if it is complete. ops is the
// length of its history. If there is no readable result, or the result mentions more ops
// than there are, the run was killed or its files are damaged. A repeated check keeps the
// reason that an earlier one found.
func (c *Conductor) CutShort(dir string, ops int) error {
	before, err := store.Dir(dir).ReadResult(c.Limits)
	if err != nil || ops < before.Ops {
		return errNoEnd
	}
	switch before.State {
	case store.Complete:
		return nil
	case store.Interrupted:
		return ErrInterrupted
	case store.Disturbed:
		return disturbed(before.Error)
	case store.Failed:
		return failed{before.Error, before.Culprit == clientCulprit}
	}
	return errNoEnd
}

// stateOf returns the state of a run that ended with the error cut.
func stateOf(cut error) store.State {
	switch {
	case cut == nil:
		return store.Complete
	case cut == ErrInterrupted:
		return store.Interrupted
	case cut == errNoEnd:
		return store.Killed
	case disturbance(cut) != nil:
		return store.Disturbed
	}
	return store.Failed
}

// reason returns the part of cut that result.json keeps: torture's failure, or the
// disturbance.
func reason(cut error) string {
	switch stateOf(cut) {
	case store.Failed:
		return cut.Error()
	case store.Disturbed:
		return disturbance(cut).Disturbance()
	}
	return ""
}

// clientCulprit is the value of Outcome.Culprit for a broken client.
const clientCulprit = "client"

// culprit returns the value of Outcome.Culprit for a run that ended with the error cut.
func culprit(cut error) string {
	switch {
	case stateOf(cut) != store.Failed:
		return ""
	case errors.Is(cut, system.ErrBroken):
		return clientCulprit
	}
	return "torture"
}

// failed is a failure that was read from result.json.
type failed struct {
	text     string
	byClient bool
}

func (f failed) Error() string        { return f.text }
func (f failed) Is(target error) bool { return f.byClient && target == system.ErrBroken }

// disturbance returns the run.Disturbance in err, or nil.
func disturbance(err error) run.Disturbance {
	var d run.Disturbance
	errors.As(err, &d)
	return d
}

// disturbed is a disturbance that was read from result.json.
type disturbed string

func (d disturbed) Error() string       { return string(d) }
func (d disturbed) Disturbance() string { return string(d) }

// known returns the longest prefix of h for which the records of all nodes have arrived.
//
// When a run in containers is cut short, the records of some nodes reach further than
// those of others. The history may then have an effect without its cause, which would
// look like an anomaly. So h is cut at the smallest of the nodes' last Lamport times:
// everything that happened before an event of the prefix is in the prefix. F. Mattern,
// Virtual Time and Global States of Distributed Systems, 1989, calls this a consistent
// cut. Nodes that have ended do not count, since their records are complete.
func known(h histories.History, nodes []string) histories.History {
	return prefix(h, knownLength(h, nodes))
}

// knownLength returns the length of known(h, nodes).
func knownLength(h histories.History, nodes []string) int {
	last := map[histories.Process]uint64{}
	for i := range h.Len() {
		p := h.Process(i)
		last[p] = max(last[p], h.Lamport(i))
	}
	n, line := h.Len(), timeline.Of(h)
	for _, node := range nodes {
		p := histories.Named(node)
		if _, ended := line.CrashAt(node, h.Len()); ended {
			continue
		}
		for i := range n {
			if h.Lamport(i) > last[p] {
				n = i
				break
			}
		}
	}
	return n
}

// prefix returns the first n ops of h.
func prefix(h histories.History, n int) histories.History {
	if n == h.Len() {
		return h
	}
	var b histories.Builder
	for i := range n {
		if err := b.Add(h.At(i)); err != nil {
			panic(fmt.Sprintf("op %d of a history that was read: %v", i, err))
		}
	}
	return b.History()
}
