package kinds

// atomicCommit has the properties AC1 to AC5 of Bernstein, Hadzilacos and Goodman, "Concurrency
// Control and Recovery in Database Systems", 1987, section 7.3.
var atomicCommit = []Kind{
	idReused.note("A name stands for two transactions."),
	kind("AC2-reversed", "a node must never change its decision on a transaction"),
	kind("vote-reversed", "a participant must never change its vote on a transaction"),
	kind("AC3-commit-without-unanimity", "a transaction may commit only after every participant has voted yes"),
	kind("AC1-disagreement", "all nodes of a transaction must reach the same decision, commit or abort"),
	appliedUncommitted.reword("a participant may make the changes of a transaction only after the decision to commit it"),
	kind("partial-commit", "a committed transaction must make all of its changes"),
	kind("client-disagrees", "the answer to a client must match the decision on its transaction"),
	kind("answer-before-decision", "the coordinator must store its decision before it tells the client"),
	kind("commit-before-decision", "a participant may commit a transaction only after the coordinator has stored this decision"),
	kind("early-release", "a participant that voted yes must keep the transaction's locks until it knows the decision"),
	kind("deadlock", "transactions must not wait for each other's locks in a circle").note("Reported only with `prevents-deadlocks`."),
	kind("AC5-undecided", "a participant that voted yes must remember the transaction, even across restarts, and finally commit or abort it").note("At the end, such a participant has no decision, or a node has an old transaction."),
	kind("AC4-needless-abort", "a transaction must commit if all participants voted yes, no fault was in force and no answer was late").
		with(Traits{Overload: DuringOps}),
	unavailable.note("A node refuses transactions on lists, although it is in contact with all participants that they need."),
	misclassified.note("A transaction fails as `expired` too early, or as `overdrawn` although the payer had enough."),
	stalled.note("A coordinator does not decide, or a participant in contact with it does not finish a transaction, within `progress`."),
	narrow("blocked", "a participant should not have to keep its locks for a second or more while it waits for the decision").note(always),
}

var partitioning = []Kind{
	kind("two-maps-in-epoch", "an epoch has one shard map").with(Traits{Secondary: true}),
	kind("two-owners", "a key has one owner at a time: the old owner must release a shard before the new one takes it"),
	kind("serve-without-ownership", "a node may only serve shards that it owns"),
	kind("serve-after-handover", "a node must stop serving a shard once it has handed it over"),
	kind("stale-map-accepted", "a node must refuse a key that the newest shard map known to it assigns to another node"),
	kind("map-overlap", "the shard map must assign each key to one shard"),
	kind("map-hole", "the shard map must not leave a key without a shard"),
	kind("handover-stuck", "once the faults are over, every shard must reach its new owner"),
	kind("shard-without-owner", "once the faults are over, each shard must be served by the node to which the latest map assigns it"),
	unavailable.note("Requests for keys that stay at their owner are refused. With `progress`, also those for keys that wait for a hand-over; or an owner gives keys up to a node that is down."),
	stalled.note("A shard does not reach its new owner within `progress`."),
	kind("lost-at-handover", "a shard must reach its new owner with every acknowledged write").note("An owner returned a value that a completed write had replaced, and the shard was handed over since that write."),
	durabilityLost.note("An owner returned a value that a completed write had replaced, and it has restarted since that write."),
	kind("lost-key", "a key that was written and not deleted must be in some shard at the end"),
	kind("revived-key", "a key that was deleted and not written again must be in no shard at the end"),
	kind("duplicated-key", "a key must be in one shard only"),
	kind("scan-missing", "a scan must return every key that existed throughout it, even while shards move"),
	kind("scan-unexpected", "a scan may only return keys that can have existed while it ran"),
	kind("scan-duplicate", "a scan must return each key once"),
	kind("scan-out-of-range", "a scan may only return keys of the requested range"),
	kind("scan-unordered", "a scan must return its keys in ascending order").note("Reported only with `ordered`."),
	kind("scan-not-atomic", "a scan must return the keys of one moment").note("Permitted without `atomic`."),
}

var movement = []Kind{
	kind("foreign-movement", "a new shard map may only move keys to a node that joins, or from a node that leaves").
		note("Except on a ring, an administrator may also move one range or shard."),
	kind("moved-too-much", "a new shard map must not move a greater share of the keys than its scheme needs").note("`excess` allows a multiple of that share."),
}
