package fact

import (
	"fmt"
	"time"
)

// Facts that any checker can state.
const (
	// Nodes are the nodes that take part in the anomaly. A node that recorded one of the anomaly's ops, or
	// received the request of one, takes part without being listed.
	Nodes Names = "nodes"
	// IDs are the ids of the log entries, messages, transactions or versions that the anomaly is
	// about. An id in a field of one of the anomaly's ops need not be listed.
	IDs Names = "ids"
	// AtEnd means that the anomaly is about the end of the run, such as a message that was
	// never delivered. Faults after its last op then matter too.
	AtEnd Flag = "at-end"
)

// Facts about the operations of clients.
const (
	// Missing is the element that a read lacks, although an earlier op had added or read it.
	Missing Value[Text] = "missing"
	// Revived is the element that one of two ops read, although the other op, which added
	// it, was reported as failed.
	Revived Value[Text] = "revived"
	// LostAtNode means that the read without the element is its node's last final read, and that another node returns the element.
	LostAtNode Flag = "lost-at-node"
	// LastProgress is the op of the last read that listed a newly finished job. The fact is absent if no job has finished.
	LastProgress Value[int] = "last-progress"
	// Unwritten is a value that a call found, although no call can have written it.
	Unwritten Value[Text] = "unwritten"
	// NoLinearization means that the ops are calls on one object that fit no sequential order.
	NoLinearization Flag = "no-linearization"
	// Unplaced is the op of the call whose result no order of the other calls allows.
	Unplaced Value[int] = "unplaced"
	// Contested is the value that two compare-and-set calls both replaced.
	Contested Value[Text] = "contested"
	// CounterMin is the least value that a counter had when a read of a smaller one began.
	CounterMin Value[int64] = "counter-min"
	// Total is the expected sum of all balances: the declared one, or that of the first read.
	Total Value[int64] = "total"
	// Cycle has transactions of which each must precede the next, and the last the first.
	Cycle Value[[]Dependency] = "cycle"
	// Hops are the steps from cause to effect between reads and writes, in the order of the explanation.
	Hops Value[[]Hop] = "hops"
)

// Facts about watches.
const (
	// Revision is the revision of the change that the anomaly is about, such as the one that a watch skipped.
	Revision Value[int64] = "revision"
	// Deleted means that the change at that revision is a delete.
	Deleted Flag = "deleted"
)

// Hop is a step from cause to effect between two ops.
type Hop struct {
	From int  `json:"from"`           // the op of the cause
	To   int  `json:"to"`             // the op of the effect
	Read bool `json:"read,omitempty"` // true if the second op returned the value that the first wrote; otherwise both belong to one session
}

// Dependency is the reason why a transaction of a Cycle precedes the next.
type Dependency struct {
	Op    int    `json:"op"`              // the transaction's completion, or its invocation if it has none
	Type  string `json:"type"`            // ww, wr, rw, process or realtime
	Key   Text   `json:"key,omitempty"`   // the key on which the next transaction depends
	Write Text   `json:"write,omitempty"` // the value that the next transaction read (wr) or wrote (ww, rw)
}

// Facts about the health of nodes, and about runs in which too little happened.
const (
	// Healed means that all faults had ended at the anomaly's first op.
	Healed Flag = "healed"
	// WholeSystem means that the anomaly is about the service of all nodes together.
	WholeSystem Flag = "whole-system"
	// PartlyServed means that some of the requests that keep failing still succeeded.
	PartlyServed Flag = "partly-served"
	// Panic is the error of a node's panic, with the innermost functions of its stack.
	Panic Value[string] = "panic"
	// Logged is the line of a node's log that shows a defect.
	Logged Value[LogLine] = "logged"
	// Injected is the number of injected faults of one kind.
	Injected Value[int] = "injected"
	// Succeeded is the number of operations that succeeded during faults of one kind, or of writes before a power loss.
	Succeeded Value[int] = "succeeded"
	// Events is the number of events of a trigger on which no fault fell.
	Events Value[int] = "events"
	// NoTraffic means that a fault met no traffic: partitions dropped no packet, or faults of connections broke no connection.
	NoTraffic Flag = "no-traffic"
	// NoWrites means that power losses could discard no data, since no node wrote to a data directory.
	NoWrites Flag = "no-writes"
	// Points is the number of crash points that were seen in a run that struck none.
	Points Value[int] = "points"
	// NoLeader means that faults were aimed at the leader, but no node passed the probe for it.
	NoLeader Flag = "no-leader"
	// Obstacles are the kinds of torture's own faults that stood in the way of an unverified injection or heal.
	Obstacles Names = "obstacles"
)

// LogLine is a line of a node's log.
type LogLine struct {
	Number int    `json:"number"` // the number of the line, from 1
	Text   string `json:"text"`   // the content of the line
}

// Facts from the logs of nodes in containers.
const (
	// Crash is the name of a crash: its signal or exception and the innermost function of the system's own code, as in
	// "SIGSEGV in txn_limbo_ack", or else its message. It has no addresses and no line numbers, so one defect has one name in all runs.
	// It is empty if neither the log nor the exit code names a cause.
	Crash Value[string] = "crash"
	// Service is the service that crashed, fell silent or does not recover. Replicas have the name that they share, such as
	// "db" for db1 and db2. The fact is absent if all nodes are replicas of one service.
	Service Value[string] = "service"
	// Quotes are the lines of the nodes' logs that matter for the anomaly. The lines of a node are in the order of its log.
	Quotes Value[[]Quote] = "quotes"
	// Surge is the error that began to fill the logs of a service during the anomaly or before it, and was rare until then.
	Surge Value[LogSurge] = "surge"
)

// LogSurge is a series of occurrences of one error in the logs of a service.
type LogSurge struct {
	Nodes   []string      `json:"nodes"`           // the nodes that logged it, beginning with that of its first line
	Number  int           `json:"number"`          // the number of its first line, from 1
	Text    string        `json:"text"`            // the content of that line
	Frame   string        `json:"frame,omitempty"` // the innermost frame of the system's own code in its stack
	From    time.Duration `json:"from-ns"`         // the time of the run at which that line arrived
	To      time.Duration `json:"to-ns"`           // the time of its last occurrence during the anomaly
	Count   int           `json:"count"`           // the number of its occurrences between these times
	Earlier int           `json:"earlier"`         // the number of those before
}

// Quote is a line of a node's log that matters for an anomaly.
type Quote struct {
	Node    string        `json:"node"`              // the node that wrote the line
	Service string        `json:"service,omitempty"` // its service, if the nodes have different ones
	Shows   Sign          `json:"shows"`             // the reason why the line matters: crash, frame, error or silence
	Number  int           `json:"number"`            // the number of the line, from 1
	Time    time.Duration `json:"time-ns,omitempty"` // the time of the run at which the line arrived, if that is known
	Text    string        `json:"text"`              // the content of the line
}

// Facts about replicated logs.
const (
	// Lacking is the node of a chain that had not stored an update when it was acknowledged.
	Lacking Value[string] = "lacking"
	// LeaseLeft is the time for which a node's lease was still valid when the node was replaced.
	LeaseLeft Value[time.Duration] = "lease-left-ns"
	// Uncommitted means that a read returned an entry that had not reached the chain's tail.
	Uncommitted Flag = "uncommitted"
	// BehindAck means that a read was served from a log that ended before an acknowledged update.
	BehindAck Flag = "behind-ack"
	// InNoLog means that no node has an acknowledged write in its final log.
	InNoLog Flag = "in-no-log"
	// Copies describes a write that was acknowledged when too few replicas had it on disk.
	Copies Value[Replicas] = "copies"
	// Fork describes the entry before one that a replica applied, if the primary has another.
	Fork Value[Entries] = "fork"
	// Samples has the answer of a replica to its probe, followed by the answer that it contradicts or lags behind.
	Samples Value[[]Sample] = "samples"
)

// Sample is a state that a replica has reported.
type Sample struct {
	Op       int    `json:"op"`               // the record of the answer
	Stream   string `json:"stream,omitempty"` // the stream or shard, if the probe names one
	Position uint64 `json:"position"`         // the position up to which the replica had applied its log
	Digest   string `json:"digest,omitempty"` // the digest of its state there
}

// Place returns a phrase such as: position 7 of "orders".
func (s Sample) Place() string {
	if s.Stream == "" {
		return fmt.Sprintf("position %d", s.Position)
	}
	return fmt.Sprintf("position %d of %.80q", s.Position, s.Stream)
}

// Replicas lists the replicas that had an entry on disk, without the primary.
type Replicas struct {
	Nodes    []string `json:"nodes,omitempty"` // the replicas that had the write on disk, without the primary
	Required int      `json:"required"`        // the number of replicas that had to have it
}

// Entries has the ids of two entries at the same position of the log.
type Entries struct {
	Replica string `json:"replica"` // the id of the entry at the replica
	Primary string `json:"primary"` // the id of the entry at the primary
}

// Facts about the order of messages and elements.
const (
	// Overtaken is the message that had to be delivered before the one in the anomaly's last op.
	Overtaken Value[Message] = "overtaken"
	// Misordered has two elements of a sequence, in the wrong order in which a read returned them.
	Misordered Value[[2]Text] = "misordered"
)

// Message identifies a broadcast by its place among those of its sender.
type Message struct {
	Sender string `json:"sender"` // the node that broadcast the message
	Number int    `json:"number"` // its place among the sender's messages, from 1
}

// Facts about shards.
const (
	// Shards are the shards that the anomaly is about. A shard in a field of one of the
	// anomaly's ops need not be listed.
	Shards Names = "shards"
	// Overlap is the first position that a map assigns to two shards.
	Overlap Value[uint64] = "overlap"
	// Hole has the first and the last position of a range that a map assigns to no shard.
	Hole Value[[2]uint64] = "hole"
)

// Facts about retries, circuit breakers and idempotency keys.
const (
	// RetryBudget is the size of the token bucket that was empty when a caller retried.
	RetryBudget Value[int] = "retry-budget"
	// Window describes the recent results on which a circuit breaker's decision rests.
	Window Value[Results] = "window"
	// OpensAt is the condition for opening, if a breaker opened before its recent results met it.
	OpensAt Value[Threshold] = "opens-at"
	// IdempotencyKey is the key of the request that the anomaly is about.
	IdempotencyKey Value[string] = "idempotency-key"
	// Overdue describes an idempotency key that was kept for too long.
	Overdue Value[Age] = "overdue"
	// Funds is the least balance of the paying account during a request that was refused.
	Funds Value[Balance] = "funds"
)

// Results counts the results of calls.
type Results struct {
	Results  int `json:"results"`  // the number of results
	Failures int `json:"failures"` // the number of failures among them
}

// Threshold is the condition under which a circuit breaker opens.
type Threshold struct {
	Volume  int           `json:"volume"`     // least number of results
	Share   float64       `json:"share"`      // share of failures that must be exceeded
	Sustain time.Duration `json:"sustain-ns"` // time for which it must be exceeded
}

// Age compares the time for which a service kept a key with the time for which it should.
type Age struct {
	Kept      time.Duration `json:"kept-ns"`      // the time for which the key was kept
	Retention time.Duration `json:"retention-ns"` // the time for which it should be kept
}

// Balance is an amount in an account.
type Balance struct {
	Account string `json:"account"` // the name of the account
	Amount  int64  `json:"amount"`  // its balance
}
