package sequence

import (
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/variant"
)

// This file times faults by the compactions that clients request. A compaction takes milliseconds, so
// a fault at a random time seldom interrupts one.

// compactions is the runner's knowledge of the clients' compactions.
type compactions struct {
	occur bool          // a client has requested one
	took  time.Duration // duration of the latest successful one

	// These fields describe the latest request.
	client   histories.Process
	begun    histories.Time // 0: it has been refused
	answered bool
}

// after returns c after an event of a client.
func (c compactions) after(ev gen.Op) compactions {
	switch {
	case ev.F != variant.CompactBefore:
	case ev.Type == histories.Invoke:
		return compactions{occur: true, took: c.took, client: ev.Process, begun: ev.Time}
	case ev.Process != c.client: // it answers an earlier request
	case ev.Type == histories.Fail:
		c.begun = 0
	case ev.Type == histories.OK:
		c.answered, c.took = true, (ev.Time - c.begun).Duration()
	}
	return c
}

// compactionWaitMax is the longest wait for a compaction. After a crash, clients postpone the next one by some seconds.
const compactionWaitMax = 8 * time.Second

// awaitCompaction waits for the next compaction of a client, and then for a percentage of the time that the
// previous one took. The answer ends the wait early. If percent is 100, the step waits for the answer.
// If no compaction comes, the round is doubted.
func (b *builder) awaitCompaction(percent int) {
	b.add(func(r *runner) status {
		c := r.compactions
		if c.begun > r.since {
			farEnough := percent < 100 && r.reached(c.begun.Add(c.took*time.Duration(percent)/100))
			if c.answered || farEnough {
				return done
			}
		}
		if r.lasted(compactionWaitMax) {
			r.doubt()
			return done
		}
		return waiting
	})
}

// crashInCompaction crashes one node or all during a client's compaction, or just after its answer. The
// other nodes may not have finished it by then.
func crashInCompaction(b *builder) {
	nodes := everyone
	if !b.unlimited() || b.oneIn(4) {
		nodes = victim
		b.castAny(victim)
	}
	// A crash point stops the disks much sooner than the engine can kill a process.
	untimed := b.fault(b.kind(crashes), nodes, atCall("write", "before", time.Second))
	timed := untimed
	timed.inCompaction = oneOf(b.rand, 100, 1+b.rand.IntN(99))
	b.awaitCompaction(timed.inCompaction)
	b.add(func(r *runner) status {
		if r.doubted { // no compaction came, so a replay must not wait for one
			return injection(untimed)(r)
		}
		return injection(timed)(r)
	})
	b.awaitInjections(isNoCommand)
}
