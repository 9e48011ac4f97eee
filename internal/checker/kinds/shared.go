package kinds

// Kinds that several checkers report of reads.
var (
	staleRead = kind("stale-read", "a read must reflect every write that was acknowledged, or read by anyone, before the read began").with(Traits{
		Story: NoOrder, Measure: Registers, Undoes: true,
	})
	nonMonotonicRead   = kind("non-monotonic-read", "a node must not show an older state than it has shown before")
	dirtyRead          = kind("dirty-read", "a node must not show writes that it could still lose")
	abortedRead        = kind("aborted-read", "a read must not return a value whose write failed")
	garbageRead        = kind("garbage-read", "a list may only hold elements that a client appended").with(Traits{Unwritten: true})
	wrongValue         = kind("wrong-value", "an answer must be what the updates that the node has received amount to")
	wrongTotal         = kind("wrong-total", "a total must be the sum of the updates, with none lost and none counted twice").with(Traits{Story: WrongSum})
	missingPredecessor = kind("missing-predecessor", "a read that sees a write must see every write that had succeeded before that one began")
	readYourWrites     = kind("read-your-writes", "a session must see its own earlier writes")
	monotonicReads     = kind("monotonic-reads", "a session must not read an older state than it has read before")
	monotonicWrites    = kind("monotonic-writes", "a write must take effect after the earlier writes of its session")
	writesFollowReads  = kind("writes-follow-reads", "a write must take effect after the writes that its session has read")
)

// Kinds that several checkers report of the elements of a collection.
var (
	lost = kind("lost", "an element that was acknowledged or read must be in every later read").with(Traits{
		Noun: "lost writes", Story: Missing, Measure: Elements, Undoes: true, Awaited: true,
	})
	revived = kind("revived", "a write that is reported as failed must not take effect").with(Traits{
		Noun: "a failed write takes effect", Story: Revived, Measure: Elements, FailedWrite: true,
	})
	unexpected = kind("unexpected", "a set may only hold elements that a client added").with(Traits{
		Noun: "a value that no client wrote", Story: NoOrder, Measure: Registers,
	})
	duplicate  = kind("duplicate", "what was added once must be returned once")
	duplicated = kind("duplicated", "a set holds each element once")
)

// Kinds that several checkers report of writes and their acknowledgements.
var (
	appliedTwice = kind("applied-twice", "one request must take effect at most once, even if it is sent again").with(Traits{
		Story: Reappeared, Contradicts: Revisions, Repeats: true,
	})
	idReused        = kind("id-reused", "a number or id, once given to one update, must never be given to another")
	versionConflict = kind("version-conflict", "each version belongs to one write").with(Traits{Contradicts: Revisions, Undoes: true})
	versionOrder    = kind("version-order", "a later write must get a later version").with(Traits{Contradicts: Revisions, Undoes: true})
	lostWrite       = narrow("lost-write", "once the faults are over, every replica must have the last acknowledged write").with(Traits{
		Measure: RegistersOrElements, Undoes: true, Awaited: true,
	})
	lostAcknowledgedWrite  = kind("lost-acknowledged-write", "a write that was acknowledged to a client must survive, unless a later write replaces it")
	phantomWrite           = kind("phantom-write", "a log may only hold writes that a client requested and that were not refused")
	earlyAck               = kind("early-ack", "a write may be acknowledged only after it is safely in the log (committed)")
	underReplicated        = kind("under-replicated", "a write counts as done only when enough nodes have it on disk").with(Traits{OnDisk: true})
	wrongOutcome           = kind("wrong-outcome", "the outcome that a client is told must be what happened to its request")
	duplicateEffect        = kind("duplicate-effect", "a request that is sent again must take effect only once").with(Traits{Repeats: true})
	lostAcknowledgedEffect = kind("lost-acknowledged-effect", "a request that is reported as successful must have taken effect").with(Traits{
		Fate: "was acknowledged with an id that its only effect does not have",
	})
	duplicateDelivery = kind("duplicate-delivery", "a node delivers each message once").with(Traits{
		Fate:   "has an effect that was applied more than once downstream",
		Remark: "so the effect was sent or delivered again, and the receiver did not recognize it",
	})
	failedEffect = kind("failed-effect", "a request that is reported as failed must not take effect").with(Traits{
		Fate: "took effect, although the client had reported each of its attempts as failed",
		Remark: "an error is not definite if a proxy or the client's library may have sent the request before; " +
			"Go's net/http silently repeats a request with the header Idempotency-Key if a reused connection breaks",
	})
)

// Kinds that several checkers report of nodes.
var (
	durabilityLost     = kind("durability-lost", "what a node has stored or promised must still be there after its restart").with(Traits{OnDisk: true})
	appliedUncommitted = kind("applied-uncommitted", "a node may apply an entry only after it is committed")
	twoLeadersInTerm   = kind("two-leaders-in-term", "an election term has at most one leader")
	overlappingLeases  = kind("overlapping-leases", "a node's lease (its right to answer reads alone) must end before its successor takes over")
	leaseForgotten     = kind("lease-forgotten", "a restarted node must wait until any lease that it may have granted has ended")
	noConvergence      = kind("no-convergence", "once the faults are over, all nodes must arrive at the same log")
	divergence         = kind("divergence", "replicas may lag behind each other, but must arrive at the same state")
	unavailable        = kind("unavailable", "a node must serve requests while it can reach the nodes that it needs").with(Traits{
		Overload: DuringOps, Outage: true, OutOfService: true, Unserved: true,
	})
	stalled       = narrow("stalled", "a node must make progress while it can reach the nodes that it needs, even during a fault").with(Traits{Outage: true})
	misclassified = narrow("misclassified", "an outcome or a reason that a node reports must agree with what other nodes and clients saw")
)

// Kinds that both checkers of replicas without a leader report.
var (
	dotReused              = kind("dot-reused", "a replica must give each update a new number, even after a restart, or its peers take two updates for one")
	lostToSeen             = kind("lost-to-seen", "a write must win over every version that its writer had seen, whatever the clocks say")
	lostToConcurrent       = kind("lost-to-concurrent", "an update must not be replaced by a concurrent one, whose writer had not seen it")
	nonMonotonicVisibility = kind("non-monotonic-visibility", "a replica must not forget an update that it has known, even across restarts")
	strongConvergence      = kind("strong-convergence", "replicas that have received the same updates must have the same state")
	undelivered            = kind("undelivered", "once the faults are over, every update must reach every replica in time")
)

// Kinds that several checkers of transactions report. Those that begin with G are the phenomena of
// Adya, "Weak Consistency", MIT 1999.
var (
	g0              = kind("G0", "the writes of two transactions must not interleave")
	g0Process       = kind("G0-process", "the appends of one client must take effect in the order in which it made them")
	g0Realtime      = kind("G0-realtime", "an append that was acknowledged before another began must come first in the list")
	g1a             = kind("G1a", "nobody may read what a failed transaction wrote").with(Traits{Story: Aborted, FailedWrite: true})
	gCursor         = kind("G-cursor", "no other append may come between a transaction's read of a list and its append to it").with(Traits{Secondary: true})
	g1b             = kind("G1b", "a read must see all writes of a transaction, or none")
	g1c             = kind("G1c", "transactions must not depend on each other's writes in a circle")
	g1cProcess      = kind("G1c-process", "a client cannot read what it only writes later")
	g1cRealtime     = kind("G1c-realtime", "a read cannot return what is only written after it")
	gSingleProcess  = kind("G-single-item-process", "a client must see what it has appended or read before").with(Traits{Story: Missing, Measure: ProvenElements})
	gSingleRealtime = kind("G-single-item-realtime", "a read must see every append that was acknowledged or read before it began").with(Traits{
		Story: Missing, Measure: ProvenElements,
	})
	longFork          = kind("long-fork", "all transactions must see independent writes in the same order")
	lostUpdate        = kind("lost-update", "of two transactions that read and change the same state, one must see the change of the other")
	internal          = kind("internal", "a transaction must see its own earlier reads and appends").with(Traits{Story: OwnAppend})
	futureRead        = kind("future-read", "a transaction cannot read what it only writes later")
	nonRepeatableRead = kind("non-repeatable-read", "a transaction must get the same result from each read of a key that it does not write").with(Traits{
		Secondary: true,
	})
)

// Kinds that the checkers weak-isolation and key-value report.
var (
	thinAirRead     = kind("ThinAirRead", "a read may only return a value that a transaction wrote").with(Traits{Unwritten: true})
	failedWriteRead = kind("AbortedRead", g1a.Rule)
	cyclicCO        = kind("CyclicCO", "transactions must not precede each other in a circle, through reads and the order of each client")
)
