package kinds

var panics = []Kind{
	kind("node-panic", "a node must not panic, whatever the faults").with(Traits{Noun: "panic", Story: Ended, Crash: Panic, Outage: true}),
	kind("unplanned-crash", "a node's process may only end when a fault ends it").with(Traits{Noun: "crash", Story: Ended, Crash: Exit, Outage: true}),
}

var contract = []Kind{
	kind("livelock", "a node's handlers must return, and its timers must not fire again and again without a pause").with(Traits{Outage: true}),
	kind("answered-twice", "a node must answer a request at most once"),
	kind("answered-unasked", "a node may only answer requests that it has received"),
	kind("answered-amiss", "an answer must belong to the operation that its client invoked"),
	kind("program-exit", "a node's program must run until the end of the test").note("Only with `--bin`."),
	kind("protocol-violation", "a node's program must answer init, and write only messages to stdout, to parties that exist").note("Only with `--bin`."),
	kind("malformed-reply", "a reply must have the type and the fields that its request demands").note("Only with `--bin`."),
	kind("acted-before-sync", "a node must sync its writes, also those from before a kill, before it sends a message or answers a client").note("Only in the simulator, for targets that declare `WriteAhead`, in runs with `power` faults."),
}

var recovery = []Kind{
	kind("lost-object", "an object that clients have used, such as a table or a queue, must still exist after the faults").note("The client reports a missing object with the error `object-gone`.").
		with(Traits{Outage: true, FailedRequests: true, Unserved: true, AfterFinalWait: true}),
	kind("no-recovery", "once the faults are over, every node must serve requests again within the recovery time").
		with(Traits{Story: Unrecovered, Measure: Downtime, Outage: true, OutOfService: true, NeverResumes: true, Unserved: true, AfterFinalWait: true}),
}

var replicas = []Kind{
	kind("replica-divergence", "replicas must have the same state at the same position of their log").note("Only for real systems that declare the probe `replica`.").
		with(Traits{Story: ReplicasDiffer, Contradicts: Digests}),
	kind("replica-stuck", "once the faults and the requests are over, every replica must catch up with the others").note("Only for databases with a built-in client, and for real systems that declare the probe `replica`.").
		with(Traits{Story: ReplicasDiffer, OutOfService: true}),
}

var answers = []Kind{
	kind("late-answer", "a service that is up and reachable must answer or refuse each request within the time that it promises").note("Only for real systems that declare `answers-within`.").
		with(Traits{Overload: DuringDelay, FailedRequests: true}),
}

var outages = []Kind{
	kind("long-outage", "each key and each kind of operation must be served within the longest outage that the run allows").note("Only with `--max-outage`.").
		with(Traits{Noun: "long outage", Overload: DuringOps, FailedRequests: true}),
	kind("failed-request", "no request may fail while the system has all that it needs").note("Only with `--max-outage 0`.").
		with(Traits{Noun: "failed request", Overload: DuringOps, FailedRequests: true}),
}

var deployment = []Kind{
	kind("failing-deployment", "requests must not fail clearly more often during and after an upgrade than before it").note("Only with the fault `upgrade`.").
		with(Traits{Noun: "failing requests", Overload: DuringOps, FailedRequests: true}),
}

var availability = []Kind{
	unavailable.note("A node refuses at least half of the requests that it must serve while others are out of service. Or it never answers single ones while all is well."),
}

var storm = []Kind{
	kind("message-storm", "nodes must not send more messages than their operations and the passing time account for").note("The limit applies to every period of ten seconds. If healing a fault releases held messages in that period, the time and the operations since the fault began count, too."),
}

var logs = []Kind{
	kind("log-pattern", "no node may log a line that is declared as a sign of a defect").with(Traits{Noun: "fatal line in a log", Story: Logged, Outage: true}),
}

// stats has the rules for a run that shows enough. A run that breaks them is vacuous.
var stats = []Kind{
	kind("no-operations", "a run needs operations of clients to show anything").with(Traits{Overload: NeverOverload, Wanted: "some operations"}),
	kind("never-ok", "each kind of operation must succeed at least once in a run").with(Traits{Overload: IfTimedOut, Wanted: "a successful %s"}),
	kind("final-never-ok", "each kind of operation that clients try in the final phase must succeed there at least once").
		with(Traits{Overload: InFinalPhase, AfterLoad: true, Wanted: "a successful final %s"}),
	kind("fault-not-verified", "each kind of fault in a run must be observed in force at least once").
		with(Traits{Overload: AtInjections, Wanted: "a %s fault that is seen to work"}),
	kind("fault-not-cured", "each fault that the harness undoes must be observed to end").
		with(Traits{Overload: AtHeals, AfterLoad: true, Wanted: "a verified end of each %s fault"}),
	kind("trigger-not-fired", "some verified fault must fall on an event of each trigger").with(Traits{Overload: NeverOverload, Wanted: "a fault at the event %s"}),
	kind("few-operations", "enough operations must succeed in a run, and during each kind of fault").note("The number is set by the option `min-ops`.").
		with(Traits{Overload: UnderFault, TooFew: true, Wanted: "more successful operations under %s", WantedAtAll: "more successful operations"}),
}
