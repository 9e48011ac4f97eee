package kinds

import "slices"

// keyValue has the kinds of all models of the checker key-value.
var keyValue = slices.Concat(
	causalPatterns,
	viewViolations,
	sequentialKinds,
)

// causalPatterns are the bad patterns of Bouajjani, Enea, Guerraoui and Hamza, "On Verifying Causal
// Consistency", POPL 2017, and the read of a failed write.
var causalPatterns = []Kind{
	thinAirRead.reword("a read must return the initial value, or a value that a client wrote").note("The anomaly violates every model."),
	failedWriteRead.reword(abortedRead.Rule).note("The anomaly violates every model."),
	cyclicCO.reword("a read must not return a write that causally follows it").note("The anomaly violates the model `weak-causal`."),
	kind("WriteCOInitRead", "a read must not return the initial value if a write of its key causally precedes it").note("The anomaly violates the model `weak-causal`."),
	kind("WriteCORead", "a read must not return a value that was overwritten in its causal past").note("The anomaly violates the model `weak-causal`."),
	kind("CyclicCF", "all sessions must agree on one order of concurrent writes").note("The anomaly violates the model `causal`."),
}
