package kinds

var linearizable = []Kind{
	appliedTwice.note("Reported in addition to another anomaly, if the history is linearizable once one write of a register may take effect twice."),
	unexpected.reword("a register may only hold its initial value, or a value that a client wrote").note("No operation wrote the value, or tried to. A permit or a line of `--known` for `nonlinearizable` covers it too."),
	kind("nonlinearizable", "operations must appear to take effect one at a time, each between its request and its answer, and no such order gives these answers").note("The violation is not a `stale-read`, or the search budget was too small to decide that.").
		with(Traits{Noun: "linearizability violation", Story: NoOrder, Measure: Registers, Undoes: true}),
	staleRead.note("The history is linearizable once reads before the final phase may return older values."),
}

var versionedRegister = []Kind{
	twoVersions,
	reissuedVersion,
	contestedVersion,
	abortedRead,
	unexpected.reword("a read may only return values that a client has written"),
	olderVersion,
	staleRead.note("A read returned an older version than one that was known before it began."),
}

var session = []Kind{
	twoVersions,
	reissuedVersion,
	contestedVersion,
	readYourWrites,
	monotonicReads,
	monotonicWrites,
	writesFollowReads,
}

var staleness = []Kind{
	olderVersion,
	kind("k-stale", "a read must return one of the k newest values that were known when it began"),
	kind("delta-stale", "a read must not miss a write that has been known for longer than the permitted time").note("The time is set by the option `max-delta`."),
}

var watch = []Kind{
	unexpected.reword("a watch or a final read may only return values that a client wrote"),
	revived.note("A watch returned a value, although its write failed."),
	versionConflict.reword("each revision of a key belongs to one write, and all watches must agree on it"),
	appliedTwice.note("One write has two revisions."),
	versionOrder.reword("a write must get a greater revision than every change that was known before it began"),
	lostWrite.note("A final read returned an older value."),
	kind("skipped-change", "a watch must not return a change before it has returned all earlier ones").with(Traits{Measure: SkippedChanges}),
	kind("early-progress", "a watch may report progress up to a revision only after it has returned all changes up to there").with(Traits{Measure: EarlierRift}),
	kind("reordered-change", "a watch must return changes in the order of their revisions").with(Traits{Measure: EarlierRift}),
	kind("repeated-change", "a watch must return each change once, and only those after the revision from which it resumes").with(Traits{Measure: RepeatedChanges}),
}

// Kinds with the same note for all registers with versions.
var (
	twoVersions      = appliedTwice.note("One write created two versions.")
	reissuedVersion  = idReused.note("Answers disagree on the value of a version, because it was issued twice.")
	contestedVersion = versionConflict.note("Two writes have the same version, or answers disagree on its value.")
	olderVersion     = versionOrder.note("A write created an older version than one that was known before it began.")
)

var lock = []Kind{
	kind("mutual-exclusion", "a lock must not have more holders at a time than it has permits").note("A client counts as a holder only while it certainly holds the lock."),
	kind("stale-token-accepted", "a resource must refuse a write with a smaller fencing token than one that it accepted before the write began"),
	kind("token-reused", "each grant of a lock must have a fencing token of its own"),
	kind("token-not-monotonic", "an acquire must return a greater fencing token than every acquire that ended before it began"),
	kind("double-acquire", "the holder of a mutex that is not reentrant must not acquire it again"),
	kind("release-not-held", "a release may succeed only if its process can have held the lock"),
}

var lockHolders = []Kind{
	kind("two-holders", "a lock has one holder, so a former holder must not write once another client has acquired it").with(Traits{Story: TwoHolders}),
	kind("token-order", "each grant of a lock must have a greater token than all earlier ones"),
}

var leaderElection = []Kind{
	twoLeadersInTerm.note("Two ops name different leaders for a term."),
	kind("deposed-leader-acked", "a leader must not acknowledge an operation that began after another had succeeded in a later term"),
	kind("term-went-back", "a node must not announce a leader for an earlier term than it has announced before, even across restarts").
		note("This concerns the leader that a node names; `term-regressed` of `raft` concerns the term in which the node itself acts."),
}

// The checker linearizable reports a value of a register that nobody wrote as Unwritten, and most other violations as Nonlinearizable.
const (
	Nonlinearizable = "nonlinearizable"
	Unwritten       = "unexpected"
)
