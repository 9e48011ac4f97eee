package sequence

import (
	"maps"
	"slices"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/logevent"
	"github.com/torture-harness/torture/nemesis"
)

// observed is the runner's knowledge of the cluster.
type observed struct {
	oks       int            // successful operations
	writes    int            // those that changed something; all of them until a write has succeeded
	wrote     bool           // a write has succeeded
	writer    string         // node of the latest of writes
	wroteAt   histories.Time // its time
	calmSince histories.Time // when the latest fault ended

	recent  []string // nodes at which an operation has succeeded since a step has reset it
	serving []string // nodes at which an operation succeeded before the first fault
	writers []string // nodes at which a write succeeded before the first fault

	leaders []string // nodes that pass the probe, the newest last
	led     bool     // some node has passed it
	rivals  []string // leaders when the role leader was cast; a system with shards has several
	damaged string   // the victim of all corruptions

	restart  time.Duration // duration of recent restarts
	election time.Duration // longest wait for a successor that had one
	vainWait bool          // a wait for a successor had none

	lags      int            // lags so far
	shortLags int            // those that ended without the event catch-up
	snapshot  bool           // some node has logged the event snapshot since the latest lag began
	caughtUp  bool           // the same for the event catch-up
	catchUpAt histories.Time // of the latest event catch-up

	requestedAt histories.Time           // of the administrator's latest request
	answeredIn  map[string]time.Duration // duration of the latest successful request for each operation

	writesOfVoters int // value of writes when the role voters was taken out of service
	compactions    compactions
}

func (r *runner) noteOperation(ev gen.Op) {
	r.compactions = r.compactions.after(ev)
	if ev.Type != histories.OK {
		return
	}
	r.oks++
	r.recent = including(r.recent, ev.Node)
	write := !gen.ReadOnly(ev)
	r.wrote = r.wrote || write
	if write || !r.wrote {
		r.writes, r.writer, r.wroteAt = r.writes+1, ev.Node, ev.Time
	}
	if r.injected == r.triesMade { // tries precede all operations
		r.serving = including(r.serving, ev.Node)
		if write {
			r.writers = including(r.writers, ev.Node)
		}
	}
	r.exposure = r.exposure.Succeeded(ev.Node)
}

// noteRequest handles an op of the administrator, which has one request at a time.
func (r *runner) noteRequest(ev gen.Op) {
	switch ev.Type {
	case histories.Invoke:
		r.requestedAt = ev.Time
	case histories.OK:
		r.answeredIn = with(r.answeredIn, ev.F, (ev.Time - r.requestedAt).Duration())
	}
}

// noteLine handles the record of a trigger.
func (r *runner) noteLine(ev gen.Op) {
	record, _ := histories.Decode[histories.Trigger](ev)
	matches := func(t nemesis.Trigger) bool { return t.String() == record.On }
	r.snapshot = r.snapshot || slices.ContainsFunc(r.lines(logevent.Snapshot), matches)
	if slices.ContainsFunc(r.lines(logevent.CatchUp), matches) {
		r.caughtUp, r.catchUpAt = true, ev.Time
	}
}

func (r *runner) watchLeaders() {
	now := r.ctx.Playing(r.Primary)
	if !slices.Equal(now, r.leaders) {
		r.leaders, r.led = append(among(r.leaders, now), except(now, r.leaders)...), true
		r.rivals = among(r.rivals, now)
	}
}

// blind reports whether nothing shows the leader: no node has passed a probe, and writes succeed at
// several nodes or at a proxy.
func (r *runner) blind() bool {
	return !r.led && (len(r.writers) != 1 || !slices.Contains(r.replicas, r.writers[0]))
}

// leader returns the newest leader that no fault has struck, or "". Without a probe, it returns the
// node that has last acknowledged a write.
func (r *runner) leader() string {
	known := r.leaders
	if !r.led {
		known = []string{r.writer}
	}
	if len(known) > 1 {
		known = preferring(known, func(n string) bool { return slices.Contains(r.replicas, n) })
	}
	for _, n := range slices.Backward(known) {
		if !r.struck(n) {
			return n
		}
	}
	return ""
}

// failed returns the nodes that are not expected to serve again.
func (r *runner) failed() (nodes []string) {
	for _, p := range r.ctx.Roles() {
		if p.Failed {
			nodes = append(nodes, p.Node)
		}
	}
	return nodes
}

// warmUp is the least time before the first fault. It shows which nodes serve, and how well.
const warmUp = time.Second

// catchUpPause is the time without the event catch-up after which a laggard counts as caught up.
const catchUpPause = 500 * ms

// serves reports whether the cluster is ready for a round.
// A write must have succeeded, and no node may still be logging the event catch-up.
func (r *runner) serves() bool {
	if r.injected > 0 {
		catchingUp := r.caughtUp && !r.reached(r.catchUpAt.Add(catchUpPause))
		return r.wroteAt > r.calmSince && !catchingUp || r.work == nil
	}
	warm := r.oks >= r.MinOps && r.wrote && r.led == r.probed() && r.reached(r.Start.Add(warmUp))
	return warm || r.oks > 0 && r.reached(r.Start.Add(min(r.Pace.Patience, r.TimeLimit/4)))
}

// with returns a copy of m in which the key has the value.
func with[K comparable, V any](m map[K]V, key K, value V) map[K]V {
	changed := make(map[K]V, len(m)+1)
	maps.Copy(changed, m)
	changed[key] = value
	return changed
}
