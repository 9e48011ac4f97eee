package kinds

import "strings"

// Traits are what code other than its checker needs to know about a kind of anomaly. They belong to the kind's name, so
// all checkers that report the name share them. The zero Traits suit a plain violation, whose checker's sentence says all.
type Traits struct {
	// Noun is the kind in the title of a bug report, and in the heading of a find. It is empty if the name says enough.
	Noun string
	// Story selects the sentences that explain the anomaly.
	Story Story
	// Measure selects how package extent measures the whole damage. Explanations tell that damage in the measure's terms.
	Measure Measure
	// Overload says when late nodes can explain the anomaly. Only a kind in Declaration.Timely is ever excused.
	// The condition also decides whether the anomaly is over with its last op: see EndsWithLastOp.
	Overload Overload

	// Secondary means that checkers tend to report a plainer kind beside it for the same defect. Explanations prefer that one.
	Secondary bool
	// Undoes means that the kind is one of the ways in which checkers report that acknowledged writes were undone.
	Undoes bool
	// FailedWrite means that a read has returned a write that was reported as failed.
	FailedWrite bool
	// Unwritten means that the anomaly may rest on a value whose write the history lacks.
	Unwritten bool
	// Repeats means that one write has taken effect twice, which no loss of data explains.
	Repeats bool
	// Contradicts says on what two ops of the anomaly may disagree.
	Contradicts Contradiction
	// OnDisk means that the anomaly is about what nodes have stored, so that their syncs belong to its explanation.
	OnDisk bool
	// SkipsEntry means that the last op appends an entry to a log that lacks the entry before it.
	SkipsEntry bool
	// Awaited means that the last op is a read that lacks data, which might have arrived after a longer wait.
	Awaited bool

	// Crash says how a process has ended by itself.
	Crash Crash
	// Outage means that nodes stop serving, which explains why a run has too few operations.
	Outage bool
	// OutOfService means that nodes run, but do not do their work. Their logs may show why.
	OutOfService bool
	// FailedRequests means that the first and the last op bound a period in which requests failed. The explanation quotes the
	// error that filled the logs then. A kind with OutOfService gets that quotation too.
	FailedRequests bool
	// NeverResumes means that the system does not resume its work after the faults. The cause may lie outside the system.
	NeverResumes bool
	// InBackground means that the culprits are nodes without a port, which no op names.
	InBackground bool
	// Unserved means that the anomaly rests on requests without success, so that too short a timeout can cause it.
	Unserved bool
	// AfterFinalWait means that the anomaly is certain only once nodes have had all their time for the final operations.
	AfterFinalWait bool

	// Wanted is what a vacuous run lacks, such as "a successful %s". The part of the kind after its colon replaces %s.
	// WantedAtAll, unless it is empty, takes its place if the kind has no such part.
	Wanted, WantedAtAll string
	// TooFew means that too few operations have succeeded in a vacuous run, so that more of the same load may help.
	TooFew bool
	// AfterLoad means that a vacuous run lacks something after its load, so that a longer load would not help.
	AfterLoad bool

	// Fate ends the sentence "The request with the idempotency key K …", and Remark says what follows from its attempts.
	// internal/report/story has other sentences for some histories.
	Fate, Remark string
}

// A Story is a way to tell an anomaly. internal/report/story has a template for each.
type Story uint8

// The stories. Each says what its template tells, and which facts it needs.
const (
	Retold         Story = iota // the checker's own sentence
	NoOrder                     // calls that fit no order; fact.NoLinearization
	Reappeared                  // a value that a register has twice; fact.NoLinearization
	Missing                     // an acknowledgement, and a later read that lacks its element; fact.Missing
	Revived                     // a failed write, and a read that has its value; fact.Revived
	Aborted                     // the same for a failed transaction
	NoneFinished                // since when workers have finished no job; fact.LastProgress
	OwnAppend                   // a transaction that misses its own append
	Fractured                   // a read that has a part of a transaction
	WrongSum                    // balances that do not add up
	TwoHolders                  // a former holder of a lock that still writes
	Unrecovered                 // the requests that fail after the faults
	ReplicasDiffer              // the samples of two replicas
	Ended                       // the end of a process
	Logged                      // a line in a log
)

// A Measure is a way to find the whole damage of which an anomaly is one example.
type Measure uint8

// The measures. Each says what it counts.
const (
	Unmeasured          Measure = iota
	Elements                    // the inserted elements that the last reads lack
	ProvenElements              // the same, unless stale reads explain all missing elements
	Backlog                     // the same, even if nodes have contradicted each other before
	Deliveries                  // the effects that did not arrive downstream
	Registers                   // the writes of registers that were undone
	RegistersOrElements         // Registers if the last op is a read, and else Backlog
	SkippedChanges              // the changes that watches skipped
	RepeatedChanges             // the changes that a watch repeated
	EarlierRift                 // nothing, unless nodes have contradicted each other before
	Increments                  // the sum that counters lack
	Downtime                    // the time since the last request that succeeded
)

// Overload is the condition under which an overloaded machine explains an anomaly.
type Overload uint8

// The conditions. Each says when the nodes must have been late.
const (
	SinceFirstOp  Overload = iota // at any time from the first op on, since the ops may cite only the start of the anomaly
	DuringOps                     // between its ops, since it is over with the last one
	DuringDelay                   // the same, for a measured delay; exits and prompt errors say nothing about its cause
	AtLastOp                      // near its last op, which ends a long wait in which nothing arrived
	InFinalPhase                  // during the final operations
	UnderFault                    // under a fault of the kind after the colon, while some operation succeeded
	AtInjections                  // at each injection of the kind of fault after the colon
	AtHeals                       // at each unverified heal of that kind of fault
	IfTimedOut                    // at any time, if an operation with the name after the colon has timed out
	NeverOverload                 // overload does not explain it
)

// A Contradiction is something on which two nodes, or two answers of one node, can disagree.
type Contradiction uint8

// The contradictions.
const (
	NoContradiction Contradiction = iota
	Revisions                     // the revisions of writes
	Digests                       // the digests of the replicas' states; fact.Samples
)

// A Crash is a way in which a process ends by itself.
type Crash uint8

// The crashes.
const (
	NoCrash Crash = iota
	Exit          // a process in a container has ended, and its log may show why
	Panic         // a node written in Go has panicked, and its record has the stack
)

// EndsWithLastOp reports whether an anomaly with this condition is over with its last op. Otherwise it may last until the end of the run.
func (o Overload) EndsWithLastOp() bool { return o == DuringOps || o == DuringDelay }

// with returns k with these traits.
func (k Kind) with(t Traits) Kind {
	k.Traits = t
	return k
}

// TraitsOf returns the traits of the kind with exactly this name. An unknown kind has none.
func TraitsOf(name string) Traits { return index.traits[name] }

// TooFew returns Traits.TooFew for a kind that may have a subject, such as few-operations:kill.
func TooFew(kind string) bool {
	family, _, _ := strings.Cut(kind, ":")
	return TraitsOf(family).TooFew
}

// Wanted returns what a run lacks that is vacuous for an anomaly of this kind, such as never-ok:cas. It returns "" for other kinds.
func Wanted(kind string) string {
	family, subject, _ := strings.Cut(kind, ":")
	t := TraitsOf(family)
	if subject == "" && t.WantedAtAll != "" {
		return t.WantedAtAll
	}
	return strings.Replace(t.Wanted, "%s", subject, 1)
}
