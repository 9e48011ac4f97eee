package kinds

var panics = []Kind{
	kind("node-panic", "a node must not panic, whatever the faults"),
	kind("unplanned-crash", "a node's process may only end when a fault ends it"),
}

var contract = []Kind{
	kind("livelock", "a node's handlers must return, and its timers must not fire again and again without a pause"),
	kind("answered-twice", "a node must answer a request at most once"),
	kind("answered-unasked", "a node may only answer requests that it has received"),
	kind("answered-amiss", "an answer must belong to the operation that its client invoked"),
	kind("acted-before-sync", "a node must sync its writes, also those from before a kill, before it sends a message or answers a client").note("Only in the simulator, for targets that declare `WriteAhead`, in runs with `power` faults."),
}

var recovery = []Kind{
	kind("lost-object", "an object that clients have used, such as a table or a queue, must still exist after the faults").note("The client reports a missing object with the error `object-gone`."),
	kind("no-recovery", "once the faults are over, every node must serve requests again within the recovery time"),
}

var replicas = []Kind{
	kind("replica-divergence", "replicas must have the same state at the same position of their log").note("Only for real systems that declare the probe `replica`."),
	kind("replica-stuck", "once the faults and the requests are over, every replica must catch up with the others").note("Only for real systems that declare the probe `replica`."),
}

var answers = []Kind{
	kind("late-answer", "a service that is up and reachable must answer or refuse each request within the time that it promises").note("Only for real systems that declare `answers-within`."),
}

var availability = []Kind{
	unavailable.note("A node refuses at least half of the requests that it must serve while others are out of service. Or it never answers single ones while all is well."),
}

var storm = []Kind{
	kind("message-storm", "nodes must not send more messages than their operations and the passing time account for").note("The limit applies to every period of ten seconds. If healing a fault releases held messages in that period, the time and the operations since the fault began count, too."),
}

var logs = []Kind{
	kind("log-pattern", "no node may log a line that is declared as a sign of a defect"),
}

// stats has the rules for a run that shows enough. A run that breaks them is vacuous.
var stats = []Kind{
	kind("no-operations", "a run needs operations of clients to show anything"),
	kind("never-ok", "each kind of operation must succeed at least once in a run"),
	kind("final-never-ok", "each kind of operation that clients try in the final phase must succeed there at least once"),
	kind("fault-not-verified", "each kind of fault in a run must be observed in force at least once"),
	kind("fault-not-cured", "each fault that the harness undoes must be observed to end"),
	kind("trigger-not-fired", "some verified fault must fall on an event of each trigger"),
	kind("few-operations", "enough operations must succeed in a run, and during each kind of fault").note("The number is set by the option `min-ops`."),
}
