// Package kafka has the checker of logs with offsets, such as Kafka's partitions. It reads
// the histories of the kafka workloads of Jepsen and Maelstrom.
package kafka

import (
	"context"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/explain"
	"github.com/torture-harness/torture/checker/internal/option"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/kinds"
)

// Declarations returns the declarations of this package's checkers.
func Declarations() []checker.Declaration {
	return []checker.Declaration{declareKafka()}
}

// Names of the additional fields of ops.
const (
	rebalanceField = "rebalance-log"
	seekField      = "seek-to-beginning?"
	plainSeekField = "seek-to-beginning"
)

func declareKafka() checker.Declaration {
	return checker.Declaration{
		Name:   "kafka",
		Doc:    `logs with offsets: send [["send",k,v]] → [["send",k,[offset,v]]], poll [["poll"]] → [["poll",{k:[[offset,v],…]}]], txn, assign, subscribe`,
		Kinds:  kinds.Names("kafka"),
		Looks:  "offsets, lost and aborted messages, and the order of each client's sends and polls",
		Fields: []string{rebalanceField, seekField, plainSeekField},
		New: checker.BindChecked(func(o Options) (checker.Checker, error) {
			return New(o), o.validate()
		}),
		Options: map[string]string{
			"sub-via":      "assign, or subscribe, which permits poll-skip and nonmonotonic-poll (default: subscribe if a client subscribes)",
			"ww-deps":      "infer write-write dependencies from offsets; this permits G1c",
			"exactly-once": "no two committed transactions may consume the same message, as in one consumer group",
			"drained":      "consumers read each log to its end, so every unseen message is an error (default: only after final polls)",
		},
		Example: "--option sub-via=assign",
	}
}

// Options are the options of the checker kafka.
type Options struct {
	// SubVia is how consumers get their keys: "assign" or "subscribe". A subscriber can be
	// rebalanced between two polls, so "subscribe" permits poll-skip and nonmonotonic-poll.
	// The default is "subscribe" if the history has a subscribe that did not fail.
	SubVia string `json:"sub-via"`
	// WWDeps adds write-write dependencies, in the order of offsets. Kafka's transactions do
	// not isolate their sends, so the cycles G0 and G1c are then permitted.
	WWDeps bool `json:"ww-deps"`
	// Drained declares that consumers read each log to its end. Every committed message
	// must then be polled, even if the history has no final polls.
	Drained bool `json:"drained"`
	// ExactlyOnce declares that all transactions belong to one consumer group, and commit their
	// offsets. Two committed transactions must then not poll the same message.
	ExactlyOnce bool `json:"exactly-once"`
}

func (o Options) validate() error {
	if o.SubVia == "" {
		return nil
	}
	return option.OneOf("sub-via", o.SubVia, []string{"assign", "subscribe"})
}

// New returns a checker of logs with offsets. Each key is a log, and the values sent to a key
// must be unique. Offsets may have gaps. docs/reference/checkers.md#kafka has the operations.
func New(o Options) checker.Checker {
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		a := &analysis{Findings: checker.Find(declareKafka()), Options: o, h: h, most: explain.Max(ctx), cases: map[string]*cases{}}
		if err := o.validate(); err != nil {
			return a.Unknown(err)
		}
		if err := a.read(ctx); err != nil {
			return a.Unknown(err)
		}
		a.permit()
		for _, step := range []func(){a.commit, a.buildLogs, a.judgePolled, a.judgeUnpolled, a.judgeConsumed, a.judgeOrder, a.judgeFinalSends, a.judgeReach, a.measure, func() { a.judgeCycles(ctx) }} {
			step()
			if err := ctx.Err(); err != nil {
				return a.Unknown(err)
			}
		}
		return a.result()
	})
}

// none is a missing call, item, message, offset or slot.
const none = -1

// analysis is the state of one check. Calls, items, messages, keys and slots refer to each
// other by their indices in these slices.
type analysis struct {
	*checker.Findings
	Options
	h    histories.History
	most int // number of anomalies of one kind to explain

	calls    []call // in the order of their invocations
	items    []item // in the order of calls, and of the micro-operations in each
	messages []message
	keys     []key
	slots    []slot  // the logs of all keys, one after the other
	listed   []int32 // the keys that calls list: see call.listed
	fetches  []fetch // in the order of calls
	clients  int
	cases    map[string]*cases // by kind
}

// verb is the kind of a call.
type verb uint8

const (
	transact  verb = iota // send, poll or txn
	assign                // replaces the consumer's keys
	subscribe             // the same, but the system may rebalance them
	crash                 // replaces the client
)

// span is a range of indices in a slice, without to.
type span struct{ from, to int32 }

// call is an operation of a client.
type call struct {
	begin, op int32 // indices of the invocation and the completion; equal if one is missing
	client    int32 // number of the process; a process has one for each independent key
	items     span
	listed    span  // the keys of an assign or a subscribe, or the rebalanced keys of a transaction
	proof     int32 // for an unknown outcome, an item by which a committed call polled one of its messages
	outcome   histories.Type
	verb      verb
	polls     bool // it has a poll, which may have returned nothing
	blank     bool // the result of one of its polls was not recorded
	fetches   bool // one of its polls names its offset
	seeks     bool // it moves the consumer to the beginning of its keys
}

func (a *analysis) itemsOf(c *call) []item { return a.items[c.items.from:c.items.to] }
func (a *analysis) keysOf(c *call) []int32 { return a.listed[c.listed.from:c.listed.to] }

// item is a message that a call sent or polled.
type item struct {
	offset        int64
	call, message int32
	key           int32
	fetch         int32 // 1 + the index of the fetch that returned it, or 0
	send          bool
}

// message is a value of a key.
type message struct {
	value       string // as JSON
	key         int32
	send        int32 // the item that sent it
	poll        int32 // the first item by which a committed call polled it: see analysis.commit
	first, last int32 // items with its lowest and highest offset in the log
	slot        int32 // slot of the lowest offset
}

// key is a partition.
type key struct {
	name   string // for sentences; it includes the independent key, if any
	member string // as the name of a member of a poll's result, without quotes
	text   []byte // as JSON in a send, or nil
	log    span   // its slots
}

// slot is an offset at which a log is known to have a message. The slots of a key are
// sorted and dense: gaps between offsets have none.
type slot struct {
	offset    int64
	item      int32
	contested bool // it has several messages
}

// permit declares the anomalies that Kafka's design allows.
func (a *analysis) permit() {
	a.Permit("int-send-skip", "G0", "G0-process", "G0-realtime")
	if a.WWDeps {
		a.Permit("G1c", "G1c-process", "G1c-realtime")
		a.Skipped("cycles of dependencies, which ww-deps permits")
	} else {
		a.Looked("cycles of sends and polls")
	}
	subscribes := slices.ContainsFunc(a.calls, func(c call) bool { return c.verb == subscribe && c.outcome != histories.Fail })
	if a.SubVia == "subscribe" || a.SubVia == "" && subscribes {
		a.Permit("poll-skip", "nonmonotonic-poll")
		a.Skipped("skips and repetitions between two polls, which a rebalance may cause")
	}
}
