// Package workload has the table of common defects, and the traits of each workload. From these
// and a history it derives the defects that a run has exposed: those that would have shown if the
// system had them. Each such claim rests on events in the history, and never on the run's settings.
//
// These principles hold for all rules:
//
//   - A fault counts only if it was verified. A vacuous or unknown run has exposed nothing.
//   - A request tests a cut-off or paused node only if that node had to serve it. A follower might forward it.
//   - An operation counts only if the workload's checker would notice a wrong result.
//   - Advice names a stricter guarantee only if the history already satisfies it. Otherwise the next
//     run could fail a system for a guarantee that it never gave.
package workload

import (
	"slices"
	"strings"

	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/internal/histories/idempotent"
	"github.com/torture-harness/torture/nemesis"
)

// A Defect is the ID of a common defect. Results store it, so it never changes.
type Defect string

// The defects that need a fault.
const (
	NoReconnect      Defect = "no-reconnect"
	CutOffReads      Defect = "cut-off-reads"
	CutOffWrites     Defect = "cut-off-writes"
	CutOffAnswers    Defect = "cut-off-answers"
	NoRestart        Defect = "no-restart"
	MemoryOnly       Defect = "memory-only"
	NoSync           Defect = "no-sync"
	LateSync         Defect = "late-sync"
	LossyFailover    Defect = "lossy-failover"
	PausedAnswers    Defect = "paused-answers"
	BadShutdown      Defect = "bad-shutdown"
	TornFiles        Defect = "torn-files"
	IgnoredDiskError Defect = "ignored-disk-error"
	WallClockLeases  Defect = "wall-clock-leases"
	UnnoticedDamage  Defect = "unnoticed-damage"
	BadMembership    Defect = "bad-membership"
	BadMaintenance   Defect = "bad-maintenance"
)

// The defects that are particular to some workloads.
const (
	missedOwnWrites Defect = "missed-own-writes"
	earlyEffects    Defect = "early-effects"
	dirtyReads      Defect = "dirty-reads"
	lostUpdates     Defect = "lost-updates"
	readSkew        Defect = "read-skew"
	writeSkew       Defect = "write-skew"
	longForks       Defect = "long-forks"
	lostElements    Defect = "lost-elements"
	redelivery      Defect = "redelivery"
	overtaking      Defect = "overtaking"
	abortedPolls    Defect = "aborted-polls"
	partialCommits  Defect = "partial-commits"
	skippedMessages Defect = "skipped-messages"
	doubleGrants    Defect = "double-grants"
	foreignReleases Defect = "foreign-releases"
	lossyResumption Defect = "lossy-resumption"
	earlyProgress   Defect = "early-progress"
)

// The defects of the workload idempotency. The history does not show the step at which a fault met a request,
// so one run gives the last three only a small chance to appear.
const (
	IgnoredKeys     Defect = "ignored-keys"
	RacingKeys      Defect = "racing-keys"
	LocalKeys       Defect = "local-keys"
	VolatileKeys    Defect = "volatile-keys"
	KeyApart        Defect = "key-apart"
	DualWrite       Defect = "dual-write"
	BlindRedelivery Defect = "blind-redelivery"
)

// A rule reports whether a run has exposed a defect. Otherwise advice says how another run can. It
// is empty if the defect makes no sense for the run, such as a partition of one node.
type rule func(*evidence) (exposed bool, advice string)

// A row describes a defect.
type row struct {
	id Defect
	// name is the phrase of results. Records of shards store it, so it never changes.
	name string
	rule rule

	shown      string                  // the name in text for readers, if it differs; see Shown
	atLeader   string                  // the name in the result of a run with a leader, if it differs
	under      func(nemesis.Kind) bool // only a run with such a fault lists it as untried; nil: every run
	needsFault bool                    // a row of particular that no run without faults can expose
	summary    bool                    // it sums up other rows, so only hunts name it
}

// particular has the defects that apply only to the workloads whose traits name them.
var particular = []row{
	{id: missedOwnWrites, name: "reads that miss a write of their own session", rule: (*evidence).missedOwnWrites},
	{id: earlyEffects, name: "writes that reach a replica before their causes", rule: (*evidence).earlyEffects},

	{id: dirtyReads, name: "dirty reads", rule: isolation("G1b", "read-committed", inPair(couldReadDirty))},
	{id: lostUpdates, name: "lost updates", rule: isolation("lost-update", "snapshot-isolation", inPair(couldLoseUpdate))},
	{id: readSkew, name: "read skew", rule: isolation("fractured-read", "snapshot-isolation", inPair(couldSkewReads))},
	{id: writeSkew, name: "write skew", rule: isolation("G2-item", "serializable", inPair(couldSkewWrites))},
	{id: longForks, name: "long forks", rule: isolation("long-fork", "snapshot-isolation", couldFork)},

	{id: lostElements, name: "elements that never come out", rule: (*evidence).lostElements,
		shown: "enqueued elements that are never delivered"},
	{id: redelivery, name: "elements that are delivered twice", rule: deliveries("exactly-once", "fifo")},
	{id: overtaking, name: "elements that overtake others", rule: (*evidence).overtaking},
	{id: abortedPolls, name: "polls of aborted messages", rule: (*evidence).abortedPolls},
	{id: partialCommits, name: "transactions that commit in part", rule: polledSends(2)},
	{id: skippedMessages, name: "messages that polls skip or repeat", rule: polledSends(1)},

	{id: doubleGrants, name: "grants of a lock that is held", rule: (*evidence).doubleGrants},
	{id: foreignReleases, name: "releases that do not check the holder", rule: (*evidence).foreignReleases},
	{id: lossyResumption, name: "changes lost when a broken watch resumes", rule: (*evidence).lossyResumption, needsFault: true},
	{id: earlyProgress, name: "progress reported before its changes", rule: (*evidence).earlyProgress,
		shown: "watch progress events that overtake earlier changes"},

	{id: IgnoredKeys, name: "repeats that take effect again", rule: repeated(idempotent.AfterSuccess, longer),
		shown: "repeated requests that are applied twice"},
	{id: RacingKeys, name: "concurrent repeats that both find their key unused", rule: repeated(idempotent.Concurrent, "more --clients"),
		shown: "races between concurrent requests with the same idempotency key"},
	{id: LocalKeys, name: "idempotency keys that only one node knows", rule: (*evidence).localKeys,
		shown: "idempotency keys that are not shared between nodes"},
	{id: VolatileKeys, name: "idempotency keys that a restart forgets", rule: (*evidence).volatileKeys, needsFault: true},
	{id: KeyApart, name: "idempotency keys that are stored apart from their effects", rule: (*evidence).keyApart, needsFault: true,
		shown: "idempotency keys that are not committed atomically with their effects"},
	{id: DualWrite, name: "effects that are sent downstream apart from their commit", rule: (*evidence).dualWrite, needsFault: true,
		shown: "dual writes: a commit and its downstream message are not atomic"},
	{id: BlindRedelivery, name: "deliveries that take effect again after a lost reply", rule: (*evidence).blindRedelivery, needsFault: true,
		shown: "downstream calls that are applied twice after a lost reply"},
}

// general has the defects that need a fault. They apply to every workload.
var general = []row{
	{id: CutOffReads, name: "stale reads at a cut-off node", rule: atTwoNodes(cutOff(staleReads)),
		atLeader: "stale reads at a cut-off leader", shown: "stale reads at a client-facing node while it is partitioned"},
	{id: CutOffWrites, name: "writes acknowledged by a cut-off node", rule: atTwoNodes(cutOff(loneWrites)),
		atLeader: "writes acknowledged by a cut-off leader", shown: "loss of writes that a client-facing node acknowledged while it was partitioned"},
	{id: CutOffAnswers, name: "answers of a cut-off node", rule: (*evidence).cutOffAnswers, summary: true,
		shown: "wrong answers from a client-facing node while it is partitioned"},
	{id: NoReconnect, name: "nodes that never reconnect", rule: (*evidence).noReconnect,
		shown: "client-facing nodes that never reconnect after a partition"},
	{id: NoRestart, name: "nodes that cannot restart after a crash", rule: (*evidence).noRestart},
	{id: MemoryOnly, name: "state kept only in memory", rule: (*evidence).memoryOnly},
	{id: NoSync, name: "writes acknowledged before fsync", rule: (*evidence).noSync},
	{id: LateSync, name: "answers that race with their fsync", rule: (*evidence).lateSync, under: faultkind.DropsUnsynced[nemesis.Kind],
		shown: "writes acknowledged while their fsync is still in progress"},
	{id: LossyFailover, name: "writes lost in a failover", rule: (*evidence).lossyFailover, under: faultkind.Restarts[nemesis.Kind]},
	{id: PausedAnswers, name: "answers of a node that was paused", rule: atTwoNodes((*evidence).pausedAnswers), under: faultkind.Suspends[nemesis.Kind],
		shown: "wrong answers from a client-facing node after a pause"},
	{id: BadShutdown, name: "failures of an orderly shutdown", rule: (*evidence).badShutdown, under: shutsDown,
		shown: "failures during a graceful shutdown"},
	{id: TornFiles, name: "files that a crash leaves half updated", rule: (*evidence).tornFiles, under: faultkind.DropsUnsynced[nemesis.Kind]},
	{id: IgnoredDiskError, name: "ignored errors of a disk", rule: (*evidence).ignoredDiskError, under: failsCalls},
	{id: WallClockLeases, name: "leases by the time of day", rule: (*evidence).wallClockLeases, under: faultkind.Skews[nemesis.Kind],
		shown: "leases that rely on the wall clock"},
	{id: UnnoticedDamage, name: "unnoticed damage to a file", rule: (*evidence).unnoticedDamage, under: faultkind.Damages[nemesis.Kind],
		shown: "undetected file corruption"},
	{id: BadMembership, name: "failures while the members change", rule: underLoad(faultkind.Removes), under: faultkind.Removes[nemesis.Kind]},
	{id: BadMaintenance, name: "failures during maintenance", rule: underLoad(faultkind.Maintains), under: faultkind.Maintains[nemesis.Kind]},
}

// shutsDown reports whether faults of the kind ask processes to end, and change nothing for good.
func shutsDown(k nemesis.Kind) bool { return faultkind.Restarts(k) && faultkind.Of(k).Graceful }

// failsCalls reports whether faults of the kind disturb calls on files, and damage no data.
func failsCalls(k nemesis.Kind) bool { return faultkind.NeedsFiles(k) && !faultkind.Damages(k) }

// Name returns the phrase for d, such as "state kept only in memory". d must be a constant of this package.
func (d Defect) Name() string { return d.row().name }

func (d Defect) row() row {
	all := slices.Concat(particular, general)
	return all[slices.IndexFunc(all, func(r row) bool { return r.id == d })]
}

// Shown returns a copy of phrases for the terminal and for reports. Each phrase may begin with the stored
// name of a defect. If that defect has a clearer name, the copy has that one.
func Shown(phrases []string) []string {
	phrases = slices.Clone(phrases)
	for _, r := range slices.Concat(particular, general) {
		for i, phrase := range phrases {
			if rest, ok := strings.CutPrefix(phrase, r.name); ok && r.shown != "" {
				phrases[i] = r.shown + rest
			}
		}
	}
	return phrases
}
