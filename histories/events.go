package histories

import (
	"encoding/json"
	"time"
)

// Inject and Cure are the operations of a nemesis process. The value of the invocation
// describes the fault, as a nemesis.Fault. The value of the completion describes what was
// observed at the victims, as a nemesis.Evidence.
const (
	Inject = "inject"
	Cure   = "cure"
)

// FaultHead holds the fields that identify a fault: the first two of a nemesis.Fault.
type FaultHead struct {
	ID   string `json:"id"`   // id of the fault, unique in the run
	Kind string `json:"kind"` // kind of fault: partition, kill, …
}

// Names of the records that the harness writes about a node, for any target.
const (
	SeenRoleRecord        = "seen-role"         // a probe found the node in a role, or with "" in none; it may have been so for a while (Op.Value: Role)
	RoleRecord            = "role"              // the node took a role, such as leader (Op.Value: Role)
	CrashRecord           = "crash"             // the node's process ended (Op.Value: Crash)
	RestartRecord         = "restart"           // the node's process started again (Op.Value: Restart)
	PanicRecord           = "panic"             // the node's code panicked, and its process will end (Op.Value: node.Panic)
	LoggedRecord          = "logged"            // a real system's node wrote a line to its log that is declared as fatal (Op.Value: the start of the line)
	SentRecord            = "sent"              // messages that the node sent since its last such record (Op.Value: Sent)
	AnsweredTwiceRecord   = "answered-twice"    // the node answered a request for the second time (Op.Value: the answer, a node.Unclaimed)
	AnsweredUnaskedRecord = "answered-unasked"  // the node answered a request that it never received (Op.Value: the answer, a node.Unclaimed)
	UnsyncedRecord        = "acted-before-sync" // the node sent or answered, although it had to sync first; only in the simulator (Op.Value: Unsynced)
)

// Names of the records of the process World. If a record concerns a single node, its
// field Node names the node.
const (
	HealRecord          = "heal"           // no fault is in force any more (Op.Value: {})
	StallRecord         = "stall"          // the harness itself made no progress for a while, in real time (Op.Value: Stall)
	LoadRecord          = "load"           // load of the nodes' machine since the last such record, in real time (Op.Value: Load)
	StormRecord         = "message-storm"  // the run ended early, because the nodes sent too many messages (Op.Value: Storm)
	LivelockRecord      = "livelock"       // an event handler of a node does not end (Op.Value: Livelock). A simulated run ends early then. In containers, the node writes the record itself, and the run goes on
	AnsweredAmissRecord = "answered-amiss" // an operation received the answer to another one (Op.Value: Amiss)
	TriggerRecord       = "trigger"        // an event on which faults may fall occurred at the node (Op.Value: Trigger)
)

// Checkers read the following errors, and stored histories have them, so their texts never change.

// NotReceived is the beginning of Op.Error if it is certain that no node received the
// request.
const NotReceived = "connection refused"

// NotSent is the beginning of Op.Error if torture has held back the command of an administrator, for
// example because the node is down.
const NotSent = "not sent"

// QueueFull is Op.Error if the simulator dropped the request, because too many events waited for
// a busy node.
const QueueFull = "the node's queue is full"

// Role is a role that a node took, such as leader, and the term in which the node took
// it.
type Role struct {
	Role string `json:"role"`
	Term uint64 `json:"term"`
}

// Player is a node with its roles. The field Declared holds a role for the whole run,
// such as voter. The field Plays holds the current role, such as leader, as far as the
// harness knows: it may be out of date.
type Player struct {
	Node     string
	Declared string // role for the whole run, such as voter; "" if the system under test declares none
	Plays    string // role that the node announced last, such as leader; "" while it is down
	Term     uint64 // term in which the node took its current role
	// Failed means that the node is not expected to serve again. Its process has ended by itself,
	// or has not answered long after a cure. Only containers set it.
	Failed bool
	// Unsteady means that the node has exited soon after its step of an upgrade, and has not run for long since.
	Unsteady bool
	// Damaged means that the node has a file that a fault has corrupted. The node may then fail.
	Damaged bool
}

// Crash says how a node's process ended.
type Crash struct {
	At    json.RawMessage `json:"at,omitempty"`    // where in its code a fault crashed the node (a nemesis.Place); only in the simulator
	Fault string          `json:"fault,omitempty"` // id of the fault that crashed the node, if At is set
	Kind  string          `json:"kind"`            // kill, stop or power if a fault ended the process; otherwise CrashPanic, CrashExternal, CrashOOM, or the exit code, such as "exit 3"
}

// Kinds of a Crash that no fault caused.
const (
	CrashPanic    = "panic"    // the node's code panicked
	CrashExternal = "external" // something other than torture ended the process
	CrashOOM      = "oom"      // the process ran out of memory
	// CrashSupervised is the end of a process whose declaration allows it to end. It is restarted.
	CrashSupervised = "supervised"
	// CrashRemoved is the end of a process of a real system while a fault has removed its node from the group.
	CrashRemoved = "removed"
)

// Restart says how often a node's process has started since the run began, including this
// time.
type Restart struct {
	Life int `json:"life"`
}

// Unsynced describes a message or an answer that left a node before a necessary sync.
type Unsynced struct {
	Message string `json:"message,omitempty"` // type of the message; "": the node answered a client
	To      string `json:"to,omitempty"`      // receiver of the message
	// Key is the disk key of an unsynced write, or the name of a record in its batch. It is "" if
	// the node has not synced since it was killed, and so cannot tell which writes are durable.
	Key string `json:"key,omitempty"`
}

// Sent is the number of messages that a node has sent since its last SentRecord, and the
// sum of their sizes.
type Sent struct {
	Messages int `json:"messages"`
	Bytes    int `json:"bytes"`
}

// Storm is the number of messages that all nodes sent within a second. Most names the node
// and the kind of message that caused most of them.
type Storm struct {
	Sent
	Most string `json:"most"`
}

// Livelock names an event handler of a node that does not end. If Times is 0, a single
// call of the handler does not return. Otherwise the handler is called again and again,
// and Times is the number of calls within a second.
type Livelock struct {
	Handler string `json:"handler"`
	Times   int    `json:"times,omitempty"`
}

// Amiss describes a wrong answer: an operation received the answer to another operation.
// Op is the index of the invocation that received the answer. Why says how the answer
// differs from a right one.
type Amiss struct {
	Op  int    `json:"op"`
	Why string `json:"why"`
}

// Trigger describes an event on which faults may fall.
type Trigger struct {
	On   string `json:"on"`             // the event as the flag --trigger spells it: leader, or log: and a pattern
	Line string `json:"line,omitempty"` // the start of the line of the log
}

// Stall is the time for which the harness made no progress, in ns.
type Stall struct {
	For time.Duration `json:"for"`
}

// Stalls returns the total time for which the harness made no progress during h, and the
// number of such stalls. Clients that waited during a stall waited for the harness, not
// for the nodes.
func Stalls(h History) (total time.Duration, times int) {
	for i := range h.Len() {
		if h.Process(i) != World || h.F(i) != StallRecord {
			continue
		}
		if s, err := Decode[Stall](h.At(i)); err == nil && s.For > 0 {
			total += s.For
			times++
		}
	}
	return total, times
}

// Aftermath is the field of Op.Ext that marks the requests with which the load of a run goes on
// after the main phase.
const Aftermath = "aftermath"

// ClientSilent is the error of an operation that a client program did not answer in time. Checkers read
// it, and stored histories have it, so its text never changes.
const ClientSilent = "no answer from the client program"
