package kinds

var set = []Kind{
	appliedTwice.note("One add put its element into the set twice."),
	revivedElement,
	unexpected,
	duplicated.note("A read returns an element twice. It was added several times, or a later read has it once."),
	lost.note("An element is missing, although its add succeeded."),
	kind("never-read", "a test of a set must end with a successful read").note("The verdict is VACUOUS."),
}

var setFull = []Kind{
	appliedTwice.note("One add put its element into the set twice, as at least two reads show."),
	revivedElement,
	unexpected,
	duplicated.note("A read returns an element twice. `broadcast` and `crdt` call this `duplicate`."),
	lost.note("An element is missing from one read and from all later reads."),
	kind("stale", "a read must return every element that was acknowledged or read before it began").note("Later reads return the missing element. Permitted unless `linearizable=true`.").
		with(Traits{Noun: "stale read", Story: Missing, Measure: Elements}),
}

var revivedElement = revived.note("An element is there, although all its adds failed.")

var counter = []Kind{
	kind("out-of-bounds", "a counter must include every acknowledged add, and no add that failed").note("A read is less or greater than the adds allow.").
		with(Traits{Measure: Increments}),
	kind("not-a-sum", "a final read of a counter must be the sum of all acknowledged adds and some of unknown outcome"),
	kind("impossible-total", "the total that an add returns must include every acknowledged add, and no add that failed"),
}

var queue = []Kind{
	kind("dequeue-from-nowhere", "an element must not come out of a queue more often than enqueues of it have begun"),
}

var totalQueue = []Kind{
	revived.note("An element came out, although all its enqueues failed."),
	unexpected.reword("a queue may only return elements that a client enqueued"),
	lost.reword("an element must come out of a queue as often as its enqueues succeeded"),
	kind("two-consumers", "an element must not go to more clients than there were enqueues of it"),
	duplicated.reword("an element must not come out of a queue more often than it was enqueued"),
}

var uniqueIDs = []Kind{
	duplicated.reword("no two successful calls may return the same id"),
}

var bank = []Kind{
	wrongTotal.reword("the balances of all accounts must add up to the same total in every read"),
	narrow("negative-value", "no account may have a negative balance").note("Not reported with `negative-balances=true`."),
	narrow("missing-key", "a read must return every account").note("Reported only with `all-accounts=true`."),
	kind("nil-balance", "every account must have a balance"),
	narrow("unexpected-key", "a read may only return accounts that exist"),
}

var g2 = []Kind{
	kind("G2", "of two transactions that insert a row only if they find none with its key, at most one may succeed").
		note("This is write skew on a predicate."),
}

var longForks = []Kind{
	abortedRead,
	longFork.note("Two reads each returned a write that the other lacked. Snapshot isolation forbids it."),
	kind("multiple-writes", "the workload must write each register once").note("A register has two writes that did not fail. The verdict is UNKNOWN."),
	kind("illegal-history", "the workload must consist of single writes and reads of whole groups, with one value for each register").
		note("A transaction has another form, a group another size, or a register two values. The verdict is UNKNOWN.").with(Traits{Unwritten: true}),
}

var causalReverse = []Kind{
	abortedRead,
	unexpected.reword("a read may only return values that a client has written"),
	missingPredecessor,
}

var causalRegister = []Kind{
	narrow("bad-read", "a read must return the value that its session wrote last, or 0 before the first write"),
	narrow("bad-link", "a call must be linked to the position of the call before it in its session").note("The link may also be `init`."),
	narrow("bad-write", "the writes of a session must count up from one"),
}

var monotonic = []Kind{
	revived.note("A row is there, although its add failed."),
	lost.note("A row is missing, although its add had succeeded."),
	duplicate.reword("each add must insert a greater value than all rows have, so no two rows may have the same value"),
	kind("off-order-ts", "a read must return the rows sorted by timestamp"),
	kind("off-order-value", "a row with a later timestamp than another must not have a smaller value"),
}

var sequentialSubkeys = []Kind{
	missingPredecessor.reword("a reader that has found a subkey must also find those that its writer wrote before").
		note("Sequential consistency implies this rule."),
}

var dirtyReads = []Kind{
	abortedRead,
	narrow("dirty", "a read may only return values that are committed").note("A read returned a value that no strong read has."),
	lost.note("No strong read has a value whose write succeeded."),
	kind("some-lost", "every node must have each acknowledged write in the end").note("Some strong reads have such a value, but not all."),
	kind("nodes-disagree", "all nodes must have the same committed values in the end").note("Some strong reads have a value, but not all."),
}

var kafka = []Kind{
	kind("inconsistent-offsets", "each offset of a log holds one message").with(Traits{Measure: Elements}),
	duplicate.reword("a message that was sent once must have one offset"),
	garbageRead.reword("a poll may only return messages that a client sent"),
	g1a.note("A successful poll returned a message whose send failed."),
	lostWrite.reword("a committed message must reach the consumers if a later one does").
		note("No successful poll returned the message, but one returned a later message."),
	kind("precommitted-read", "a transaction must not poll its own message, which is not committed yet"),
	kind("consumed-twice", "only one committed transaction may consume a message").note("Reported only with `exactly-once`."),
	kind("int-nonmonotonic-poll", "within a call, the polled offsets of a key must rise").note(rebalanced),
	kind("int-poll-skip", "within a call, polls must not skip a message").note(rebalanced).with(Traits{Measure: Elements}),
	kind("nonmonotonic-poll", "a poll must begin at the offset that it names, or else after its process's last successful poll of the key").note(subscribed),
	kind("poll-skip", "a poll must not skip a message, from the offset that it names or else from its process's last successful poll of the key").note(subscribed).
		with(Traits{Measure: Elements}),
	kind("int-nonmonotonic-send", "within a call, the offsets of the sends to a key must rise"),
	kind("nonmonotonic-send", "a send must get a greater offset than the earlier sends to its key").
		note("Judged for the sends of one process. If polls name offsets, final sends are judged against all before them."),
	g1c.note(polledCycle),
	g1cProcess.note(polledCycle),
	g1cRealtime.note(polledCycle),
	narrow("unseen", "a committed message must finally be returned by a successful poll").note("Permitted if the consumers may not have caught up.").
		with(Traits{Measure: Elements}),
	g0.note(sentCycle),
	g0Process.reword("the sends of one client must be in the logs in the order in which it made them").note(sentCycle),
	g0Realtime.reword("a send that was acknowledged before another began must come first in the log").note(sentCycle),
	kind("int-send-skip", "no other message may lie between two sends of a call").note(always),
}

// Notes that several kinds of kafka have.
const (
	rebalanced  = "Rebalanced keys are exempt."
	subscribed  = "Permitted with `sub-via=subscribe`."
	polledCycle = "A cycle in which a call polls another's message. Permitted with `ww-deps`."
	sentCycle   = "A cycle of sends in the order of their offsets. Needs `ww-deps`. " + always
)

// always is the note of a kind that never makes a history invalid.
const always = "Always permitted."
