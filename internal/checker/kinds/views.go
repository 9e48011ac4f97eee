package kinds

// viewViolations are the kinds of the models that demand a view for each session. The first two are
// bad patterns from the same paper as causalPatterns.
var viewViolations = []Kind{
	kind("WriteHBInitRead", "a read must not return the initial value if its session's other reads put a write of its key before it").note("The anomaly violates the model `causal-memory`."),
	kind("CyclicHB", "a session must see concurrent writes in one order in all its reads").note("The anomaly violates the model `causal-memory`."),
	readYourWrites.note(sessionGuarantee),
	monotonicReads.note(sessionGuarantee),
	monotonicWrites.reword("all sessions must see the writes of a session in the order in which it made them").note(sessionGuarantee),
	writesFollowReads.reword("a session that sees a write must see the writes that its writer had read").note(sessionGuarantee),
	kind("PRAM-violation", "a session's write must take effect after that session's earlier reads").note("The anomaly violates the model `pram`, but no session guarantee that it includes."),
}

const sessionGuarantee = "The anomaly violates the session guarantee of the same name, alone or combined with other guarantees."
