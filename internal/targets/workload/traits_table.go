package workload

var isolationDefects = []Defect{dirtyReads, lostUpdates, readSkew, writeSkew, longForks}

const (
	anyLoss        = "lost writes and stale reads"
	consumerGroups = "defects of consumer groups (no workload commits offsets)"
)

// workloads has the traits of each workload, by its name. If a target gives a name a meaning of its
// own, the key is TARGET/WORKLOAD.
var workloads = map[string]Traits{
	"register": {
		Immediate: true, Registers: true, shows: allSymptoms, access: objectAccess, adapt: adaptToSessions,
		checkerOf: registerChecker, ManyClients: true,
		Files: Files{Guesses: "register", Weaker: itsModel},
	},
	"cas": {
		Immediate: true, Registers: true, shows: allSymptoms, access: objectAccess,
		Files: Files{Checker: "linearizable model=cas-register", Guesses: "register cas-register", Second: true},
	},
	"set": {
		Immediate: true, shows: allSymptoms, access: objectAccess, oneKey: true,
		Cost: Cost{1600, 900}, ManyClients: true,
		Files: Files{Checker: "set-full linearizable=true", Guesses: "set set-full", Second: true},
	},
	"eventual-set": {
		shows: allSymptoms, access: objectAccess, oneKey: true,
		allows: staleReads | loneWrites, stricter: guarantee{workload: "set"}, converges: true,
		checkerOf: linearizableSet, Cost: Cost{1600, 900}, CatchUpLimit: awaitRedelivery,
		Files: Files{Checker: "set-full settles=true", Guesses: "set set-full", Stricter: "--option linearizable=true for the workload set"},
	},
	"append": {
		Immediate: true, shows: allSymptoms, access: txnAccess, adapt: adaptToEachList,
		checkerOf: listChecker, FreshKeys: true, Cost: Cost{1300, 550},
		Files: Files{Checker: "list-append each-list=true", Guesses: "list-append", Second: true},
	},

	// Transactions over several keys.
	"list-append": {
		Immediate: true, shows: allSymptoms, access: txnAccess, adapt: adaptToLists,
		defects: isolationDefects, footprint: txnFootprint,
		checkerOf: listChecker, FreshKeys: true, Cost: Cost{800, 500},
		Files: Files{Checker: "list-append", Model: "strict-serializable", Guesses: "list-append",
			Weaker: itsModel + ", or --option each-list=true for the workload append"},
	},
	"rw-register": {
		Immediate: true, shows: allSymptoms, access: txnAccess, adapt: adaptToIsolation,
		defects: isolationDefects, footprint: registerFootprint,
		checkerOf: rwRegisterChecker, FreshKeys: true, Cost: Cost{900, 350},
		Files: Files{Checker: "rw-register", Model: "strict-serializable", Guesses: "rw-register long-fork", Second: true, Weaker: itsModel},
	},
	"long-fork": {
		Immediate: true, Stale: true, shows: allSymptoms, access: txnAccess, adapt: adaptToIsolation,
		defects: []Defect{longForks}, footprint: txnFootprint,
		checkerOf: rwRegisterChecker, Cost: Cost{700, 400},
		WritesOnce: true,
		Files:      Files{Checker: "rw-register", Model: "prefix", Guesses: "long-fork", Weaker: itsModel, Stricter: itsModel},
	},
	"bank": {
		Immediate: true, Stale: true, beyond: anyLoss + " (they keep the total: --workload set)",
		defects: []Defect{lostUpdates, readSkew}, footprint: bankFootprint,
		Files: Files{Guesses: "bank"},
	},

	// Messages. They show no stale reads: a poll or a dequeue may always come up empty.
	"queue": {
		shows: loneWrites | lostWrites, access: queueAccess, adapt: adaptToMissingElements, oneKey: true,
		defects:   []Defect{lostElements, redelivery, overtaking},
		checkerOf: queueChecker, Consumes: true, CatchUpLimit: awaitDrain,
		Files: Files{Guesses: "queue", Stricter: itsModel},
	},
	"kafka": {
		shows: loneWrites | lostWrites, access: logAccess, beyond: consumerGroups,
		defects: []Defect{skippedMessages},
		Cost:    Cost{1000, 400},
		Files:   Files{Checker: "kafka", Guesses: "kafka"},
	},
	"kafka-txn": {
		shows: loneWrites | lostWrites, access: logAccess, beyond: consumerGroups,
		defects: []Defect{abortedPolls, partialCommits, skippedMessages},
		Cost:    Cost{2300, 700},
		Files:   Files{Checker: "kafka", Guesses: "kafka", Second: true},
	},

	// Coordination.
	"lock": {
		Immediate: true, shows: loneWrites | lostWrites, access: numberingAccess("acquire"),
		defects: []Defect{doubleGrants, foreignReleases},
		Files:   Files{Guesses: "lock"},
	},
	"counter": {
		shows: allSymptoms, access: objectAccess, adapt: discountBlurredReads,
		Files: Files{Checker: "counter strict=true", Guesses: "counter"},
	},
	"unique-ids": {
		Immediate: true, shows: loneWrites | lostWrites, access: numberingAccess("generate"), oneKey: true,
		adapt: adaptToRandomIDs,
		Files: Files{Checker: "unique-ids", Guesses: "unique-ids"},
	},
	"watch": {
		shows: loneWrites | lostWrites, access: numberingAccess("write"),
		defects: []Defect{lossyResumption, earlyProgress},
		Cost:    Cost{1200, 500}, ManyClients: true,
		Files: Files{Checker: "watch", Guesses: "watch"},
	},

	// Applications. Their reads may lag until the end.
	"idempotency": {
		shows: loneWrites | lostWrites, access: accountAccess,
		defects:     []Defect{IgnoredKeys, RacingKeys, LocalKeys, VolatileKeys, KeyApart, DualWrite, BlindRedelivery},
		beyond:      "idempotency keys that expire too soon, stay locked forever, or are reused for another request (no workload tests these)",
		Application: true, Cost: Cost{850, 450}, ManyClients: true,
		Files: Files{Checker: "idempotency", Guesses: "idempotency"},
	},
	"jobs": {
		BuiltinOnly: true, shows: loneWrites | lostWrites, access: objectAccess, oneKey: true,
		Application: true, Workers: true, Cost: Cost{1600, 900}, CatchUpLimit: awaitBacklog, WatchesRecovery: true,
		Files: Files{Checker: "jobs", Guesses: "jobs", Stricter: itsModel},
	},

	// A generator program.
	"own": {beyond: anyLoss + " (only the judge knows whether it would see them)"},

	// Shipped systems.
	"etcd/compact": {shows: allSymptoms, access: objectAccess},
	"etcd/lock":    {},

	// Targets whose guarantees are not about reads and writes of keys.
	"broadcast": {}, "calls": {}, "once": {}, "scan": {}, "service": {}, "transfers": {}, "updates": {},
}

// Of returns the traits of a workload. target is empty for a user's system. A workload of another
// module has the zero Traits, unless it has the name of a known one.
func Of(target, name string) Traits {
	if t, ok := workloads[target+"/"+name]; ok {
		return t
	}
	return workloads[name]
}

// AddForTest adds a row to the table of workloads, and returns a function that removes it. No other goroutine may
// use this package during either call.
func AddForTest(name string, t Traits) (remove func()) {
	workloads[name] = t
	return func() { delete(workloads, name) }
}
