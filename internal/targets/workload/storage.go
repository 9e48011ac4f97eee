package workload

import (
	"slices"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/corruption"
	"github.com/torture-harness/torture/internal/histories/diskfault"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/internal/histories/tally"
	"github.com/torture-harness/torture/internal/histories/timeline"
	"github.com/torture-harness/torture/nemesis"
)

// verifiedIf returns the verified faults of the kinds for which fits is true.
func (e *evidence) verifiedIf(fits func(nemesis.Kind) bool) []fault {
	return e.verified(faultkind.Those(fits)...)
}

func (e *evidence) noRestart() (bool, string) {
	return e.restartAfter(e.verifiedIf(faultkind.Crashes), "--nemesis kill")
}

func (e *evidence) badShutdown() (bool, string) {
	return e.restartAfter(e.verifiedIf(shutsDown), longer)
}

func (e *evidence) tornFiles() (bool, string) {
	atPoints := slices.DeleteFunc(e.verifiedIf(faultkind.Crashes), func(f fault) bool { return !f.struck() })
	return e.restartAfter(atPoints, "--nemesis kill,power --trigger disk")
}

// struck reports whether f fell at a crash point.
func (f fault) struck() bool { return f.seen.Point != nil && f.seen.Point.Node != "" }

// restartAfter completes the rule of a defect that shows when nodes start again after one of these
// faults. The system must have served before the fault.
func (e *evidence) restartAfter(faults []fault, advice string) (bool, string) {
	if len(tally.Exits(e.h)) > 0 {
		return false, "nodes exited by themselves, and their restart policy hides a failed start: remove the policy, unless they rely on it"
	}
	return slices.ContainsFunc(faults, func(f fault) bool { return f.Cure < e.h.Len() && e.anySuccess(0, f.InForce) }), advice
}

func (e *evidence) memoryOnly() (bool, string) {
	return e.lossOfAll(e.verifiedIf(faultkind.Restarts), "--nemesis kill --aim all --budget all")
}

func (e *evidence) noSync() (bool, string) {
	return e.lossOfUnsynced(e.verifiedIf(faultkind.DropsUnsynced), "--nemesis power --aim all --budget all")
}

// lossOfUnsynced is lossOfAll for power losses. One that follows a sync of a whole disk does not count: any process on
// the machine may have called sync, and so have saved writes that the node had not synced.
func (e *evidence) lossOfUnsynced(losses []fault, advice string) (bool, string) {
	unaided := slices.DeleteFunc(slices.Clone(losses), func(f fault) bool { return f.seen.WholeSyncs != nil && *f.seen.WholeSyncs > 0 })
	had, advice := e.lossOfAll(unaided, advice)
	if aided, _ := e.lossOfAll(losses, advice); aided && !had {
		return false, "a machine on which no process calls sync or syncfs, unless the nodes do so themselves"
	}
	return had, advice
}

// lateSync needs a power loss that holds up a sync. At random times, it rarely falls between an answer and its sync.
func (e *evidence) lateSync() (bool, string) {
	beforeSync := slices.DeleteFunc(e.verifiedIf(faultkind.DropsUnsynced), func(f fault) bool {
		return !f.struck() || f.seen.Point.Call != "sync" || f.seen.Point.Side != "before"
	})
	return e.lossOfUnsynced(beforeSync, "--nemesis power --aim all --budget all --trigger disk")
}

// lossOfAll completes the rule of a defect that loses writes if one of these faults takes all nodes down.
func (e *evidence) lossOfAll(faults []fault, advice string) (bool, string) {
	return e.bySymptom(lostWrites, advice, func() bool {
		return slices.ContainsFunc(faults, func(f fault) bool { return len(f.spec.Targets) == len(e.Nodes) && e.recentReadBack(f) })
	})
}

// lossyFailover needs a crash or an isolation of the only leader, after which the next recorded leader is a survivor.
func (e *evidence) lossyFailover() (bool, string) {
	if len(e.Nodes) < 2 || e.Leader == "" {
		return false, ""
	}
	failedOver := func(f fault, away ...string) bool {
		hitLeader := slices.ContainsFunc(away, func(node string) bool { return e.inCharge(node, f.Inject) })
		next := slices.IndexFunc(e.reigns, func(r timeline.Reign) bool { return r.From > f.Inject })
		return hitLeader && next >= 0 && !slices.Contains(away, e.reigns[next].Node) && e.recentReadBack(f)
	}
	return e.bySymptom(lostWrites, "--nemesis kill --aim leader --interval 10s", func() bool {
		return slices.ContainsFunc(e.verifiedIf(faultkind.Restarts), func(f fault) bool { return failedOver(f, f.spec.Targets...) }) ||
			slices.ContainsFunc(e.cuts(), func(c cut) bool { return failedOver(c.partition, c.node) })
	})
}

// recentReadBack reports whether a write of the last second before an outage was read after it.
func (e *evidence) recentReadBack(outage fault) bool {
	recent := e.written(e.shifted(outage.Inject, -time.Second), outage.InForce, histories.OK)
	return e.readBack(recent, outage.InForce, outage.InForce, histories.Never, e.Nodes)
}

// written returns the keys that the ops of a type write, in a range of indices. An invocation must have arrived.
func (e *evidence) written(from, to int, typ histories.Type) keySet {
	keys := keySet{}
	for i := range e.ops(from, to, typ) {
		if typ != histories.Invoke || e.tested(i) {
			keys.add(e.accessAt(i).writes)
		}
	}
	return keys
}

// readBack reports whether one of keys was read at one of nodes, by an operation that began after
// the index loss and ended before the index until. A key that is overwritten from the index since on no longer counts, and is deleted.
func (e *evidence) readBack(keys keySet, since, loss, until int, nodes []string) bool {
	for i := range e.ops(since, min(until, e.h.Len()), histories.OK) {
		switch a := e.accessAt(i); {
		case len(keys) == 0:
			return false
		case e.h.Pair(i) > loss && keys.hasAny(a.reads) && slices.Contains(nodes, e.h.Node(i)):
			return true
		case a.overwrites:
			for _, key := range a.writes {
				delete(keys, key)
			}
		}
	}
	return false
}

// ignoredDiskError needs writes while calls of a disk failed, and their keys read at the victim
// after its next crash. Until then its memory hides the loss.
func (e *evidence) ignoredDiskError() (bool, string) {
	lives := timeline.Of(e.h).Lives
	exposes := func(f fault) bool {
		failedCalls := diskfault.Fails(f.spec.Params.Shape) && f.seen.Affected != nil && *f.seen.Affected > 0
		return failedCalls && slices.ContainsFunc(f.spec.Targets, func(node string) bool {
			crash := lives.Next(node, f.InForce)
			end := min(f.Cure, crash)
			return crash < e.h.Len() && e.readBack(e.written(f.InForce, end, histories.Invoke), end, crash, histories.Never, []string{node})
		})
	}
	return e.bySymptom(lostWrites, "--nemesis disk,power", func() bool { return slices.ContainsFunc(e.verified(nemesis.Disk), exposes) })
}

// unnoticedDamage needs a node that refused to run with a flipped bit, or that was asked for earlier writes while it was damaged.
// The refusal of other shapes says little, since even a parser without checksums rejects most of them.
func (e *evidence) unnoticedDamage() (bool, string) {
	accounts := corruption.Read(e.h)
	exposes := func(f fault) bool {
		return slices.ContainsFunc(f.spec.Targets, func(node string) bool {
			return slices.ContainsFunc(accounts[node].Cases, func(c corruption.Case) bool {
				switch {
				case c.Index < f.Inject || c.Index >= f.Over:
					return false
				case c.Refused && c.Shape == corruption.Flip:
					return true
				}
				return e.readBack(e.written(0, c.Index, histories.OK), c.Index, c.Index, c.Undone, []string{node})
			})
		})
	}
	advice := longer + " with --nemesis corrupt " + e.aim() // the shapes take turns, so a short run may have no flip
	return e.bySymptom(lostWrites, advice, func() bool { return slices.ContainsFunc(e.verifiedIf(faultkind.Damages), exposes) })
}
