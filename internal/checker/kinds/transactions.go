package kinds

import "slices"

// Parts of the rules that cycles of dependencies break.
const (
	serial       = "transactions must appear to run one at a time, in a single order"
	prefix       = "each transaction must see a prefix of a single order of all transactions"
	growing      = "operations must fit a single order in which the number of each key only grows"
	withProcess  = ", which keeps the order of each client"
	withRealtime = ", which keeps the order of real time"
)

var listAppend = slices.Concat([]Kind{
	appliedTwice.note("A read has an element twice, and no later read has it once."),
	garbageRead,
	kind("duplicate-elements", "an element that was appended once must be in the list once"),
	g1a,
	kind("dirty-update", "a committed append must not follow an append of a failed transaction").with(Traits{Secondary: true}),
	kind("incompatible-order", "a list only grows at its end, so of two reads one must be the beginning of the other").with(Traits{Measure: Elements}),
	futureRead,
	internal,
	nonRepeatableRead,
	kind("lost-append", "an acknowledged append must stay in its list").note("The final reads lack the appended element.").
		with(Traits{Story: Missing, Measure: Elements}),
	partialRead,
	overwrittenUpdate,
	gCursor,
	kind("timestamp-inversion", "a list must have its elements in the order of their commit timestamps"),
}, listCycles)

var rwRegister = slices.Concat([]Kind{
	garbageRead.reword("a register may only hold values that a client wrote"),
	kind("cyclic-versions", "the values of a register must have one order").note("The [sources of that order](../checkers.md#the-order-of-a-registers-values) contradict each other."),
	g1a,
	futureRead,
	internal.reword("a transaction must see its own earlier reads and writes"),
	nonRepeatableRead,
	partialRead,
	overwrittenUpdate,
	gCursor.reword("no other write may come between a transaction's read of a register and its write to it"),
}, cycles(
	g0Process.reword("the writes of one client must take effect in the order in which it made them"),
	g0Realtime.reword("a write that was acknowledged before another began must take effect first"),
	gSingleProcess.reword("a client must see what it has written or read before"),
	gSingleRealtime.reword("a read must reflect every write that was acknowledged or read before it began"),
))

// Kinds with the same note for lists and registers.
var (
	partialRead       = g1b.note("A read shows only some of a transaction's writes to a key.")
	overwrittenUpdate = lostUpdate.note("Both transactions read the same version of a key, and wrote the key.")
)

// IsCycle reports whether the named kind is a cycle of dependencies between transactions.
func IsCycle(name string) bool {
	return slices.ContainsFunc(listCycles, func(k Kind) bool { return k.Name == name })
}

var listCycles = cycles(g0Process, g0Realtime, gSingleProcess, gSingleRealtime)

// cycles returns the kinds of cycles, which lists and registers share. The parameters are those
// whose rules differ between the two.
func cycles(g0Process, g0Realtime, gSingleProcess, gSingleRealtime Kind) []Kind {
	return []Kind{
		g0.note("A cycle of write-write dependencies (ww) only."),
		g1c.note("A cycle of write-write (ww) and write-read (wr) dependencies."),
		kind("fractured-read", "a transaction must see all writes of another, or none").note("A transaction saw one write of another, and missed another.").
			with(Traits{Story: Fractured}),
		nonMonotonicRead.reword("a transaction that has seen a write of another must see all of that one's writes from then on").
			note("A fractured read that missed the write after it had seen the other."),
		kind("causality-violation", "a transaction that sees a write must see all that its writer had seen").note("A transaction missed a write that precedes it through reads."),
		kind("G-single-item", "a transaction must see all writes of the transactions on which it depends").note("A cycle with exactly one read-write dependency (rw): read skew, or a stale read.").
			with(Traits{Story: Fractured}),
		longFork.note("A `prefix-cycle` with several read-write dependencies (rw)."),
		kind("prefix-cycle", prefix).note("A cycle in which each read-write dependency (rw) directly follows a write-read dependency (wr).").
			with(Traits{Secondary: true}),
		kind("G-nonadjacent-item", serial).note("A cycle with several read-write dependencies (rw), none directly after another."),
		kind("G2-item", serial).note("A cycle with two read-write dependencies (rw) in a row: write skew."),

		g0Process,
		g1cProcess,
		gSingleProcess,
		kind("fractured-read-process", "a transaction must see all writes of its client's earlier transactions"),
		kind("causality-violation-process", "a transaction must see every write that precedes it through reads and the order of each client").
			with(Traits{Secondary: true}),
		kind("long-fork-process", longFork.Rule+withProcess).with(Traits{Secondary: true}),
		kind("prefix-cycle-process", prefix+withProcess).with(Traits{Secondary: true}),
		kind("G-nonadjacent-item-process", serial+withProcess),
		kind("G2-item-process", serial+withProcess),

		g0Realtime,
		g1cRealtime,
		gSingleRealtime,
		kind("G-nonadjacent-item-realtime", serial+withRealtime),
		kind("G2-item-realtime", serial+withRealtime),

		kind("G-SIa", "a transaction must neither see nor overwrite a write that was committed after its start timestamp"),
		kind("G-SIb", "a transaction must see every write that was committed up to its start timestamp"),
	}
}

// weakIsolation has the patterns of Plume (Liu et al., OOPSLA 2024), and then a kind for each level.
var weakIsolation = []Kind{
	thinAirRead,
	failedWriteRead,
	kind("FutureRead", futureRead.Rule),
	kind("NotMyOwnWrite", "a transaction that has written a key must read its own write, not that of another"),
	kind("NotMyLastWrite", "a transaction that has written a key several times must read the last of these writes"),
	kind("IntermediateRead", "a read must not return a value that its writer replaced in the same transaction"),
	kind("NonRepeatableRead", nonRepeatableRead.Rule).note("Not reported for `RC`."),
	cyclicCO,
	kind("RC-violation", "a transaction that has read a write of another must not read older values than that one wrote from then on"),
	kind("RA-violation", "a transaction must see all writes of those from which it reads, and of its client's earlier ones"),
	kind("CC-violation", "a transaction must see the writes of all that precede it through reads and the order of each client"),
}

var monotonicKeys = []Kind{
	narrow("cycle", growing).note("Operations disagree on the order of two keys."),
	narrow("cycle-process", growing+", and which keeps the order of each client").note("Reported only with `order=process` or `order=realtime`."),
	narrow("cycle-realtime", growing+", and which keeps the order of real time").note("Reported only with `order=realtime`."),
}
