// Package twophase implements two-phase commit with presumed abort. Participants divide
// the data among themselves. The coordinator executes clients' transactions at several of
// them, atomically: either all make the changes of a transaction, or none does.
//
// It follows Mohan, Lindsay and Obermarck, "Transaction Management in the R* Distributed
// Database Management System", ACM TODS 11(4), 1986, section 3.2: the variant presumed
// abort.
//
//  1. The participants lock the objects that the transaction uses, and execute it.
//  2. The coordinator asks them to prepare. A participant votes yes once its changes are on
//     disk. It votes no if they violate a constraint, and then forgets the transaction.
//     One that only read votes read-only, and forgets it too.
//  3. If nobody votes no, the coordinator writes the commit to disk, answers the client and
//     informs those that voted yes. Once all have acknowledged, it forgets the transaction.
//
// Aborts are not on disk. If a participant asks for the outcome of a transaction that the
// coordinator does not know, the answer is abort.
//
// A participant that has voted yes keeps its locks until it knows the outcome. While the
// coordinator is down, it is blocked.
//
// # Locks
//
// Locks are shared for reading and exclusive for writing. They are held until the outcome
// is known (strict two-phase locking). The rule wound-wait resolves deadlocks: Rosenkrantz,
// Stearns and Lewis, "System Level Concurrency Control for Distributed Database Systems",
// ACM TODS 3(2), 1978. If the locks of two transactions conflict, the younger one waits. If
// it holds its lock already, it is aborted and starts again, unless it has voted. So a
// transaction waits only for older ones, and for voted ones, which wait for no lock.
//
// # Shards
//
// With the flag participants=own, each participant has a fixed part of the objects. With
// participants=shard-range, participants are owners as in the target shard-range: they have
// ranges of keys, which an administrator splits and moves. Locked keys do not move. A
// transaction that meets a key on its way starts again.
//
// # Lost, late and repeated messages
//
// Nodes repeat messages that are not answered. Two rules make late copies harmless:
//
//   - Each attempt to execute a transaction has a name of its own. The coordinator answers
//     a message about an attempt that it does not know with abort.
//   - Each execution by a participant has a ticket. The coordinator returns the ticket that
//     came with the results. If it is not that of the present execution, the participant has
//     released its locks in the meantime, and does not vote.
//
// # Records
//
// Nodes add the records of the checker atomic-commit to the history, which docs/reference/generated/records.md
// describes.
//
// A successful answer has the field tx, the name of the transaction. To the operation final,
// a node answers with the names of its unfinished transactions.
//
// This package is part of torture's implementation, and is not meant for users.
package twophase

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/internal/targets/kit"
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/targets/shard"
)

const (
	tick       = 100 * time.Millisecond // interval of heartbeats
	retryAfter = 2 * tick               // time until an unanswered message is repeated
	failAfter  = 5 * tick               // silence after which a participant counts as failed
	lockTime   = 4 * tick               // time in which a transaction must get all its locks
	voteTime   = 4 * tick               // time in which participants must vote
)

// name identifies an attempt to execute a transaction. It is never used again, because it
// contains the number of starts of the coordinator.
type name struct {
	By     node.ID // the coordinator
	Life   int
	Number int // Lamport time at which the transaction began
	Try    int
}

func (n name) String() string {
	text, _ := n.MarshalText()
	return string(text)
}

// MarshalText implements encoding.TextMarshaler.
func (n name) MarshalText() ([]byte, error) {
	text := append(make([]byte, 0, 24), n.By...)
	for _, number := range []int{n.Life, n.Number, n.Try} {
		text = strconv.AppendInt(append(text, '.'), int64(number), 10)
	}
	return text, nil
}

// UnmarshalText implements encoding.TextUnmarshaler.
func (n *name) UnmarshalText(text []byte) error {
	parts := strings.Split(string(text), ".")
	if len(parts) != 4 {
		return fmt.Errorf("transaction %q: want the form n1.1.1.1", text)
	}
	var errs [3]error
	n.By = node.ID(parts[0])
	n.Life, errs[0] = strconv.Atoi(parts[1])
	n.Number, errs[1] = strconv.Atoi(parts[2])
	n.Try, errs[2] = strconv.Atoi(parts[3])
	return errors.Join(errs[:]...)
}

// before reports whether n has precedence over o: it is an attempt at an older
// transaction, or a later attempt at the same one.
func (n name) before(o name) bool {
	return cmp.Or(cmp.Compare(n.Number, o.Number), cmp.Compare(n.By, o.By), cmp.Compare(n.Life, o.Life), cmp.Compare(o.Try, n.Try)) < 0
}

// These are the messages between nodes.
type (
	// about is the part that most messages share: the transaction.
	about struct{ Tx name }
	// execute asks a participant to lock objects and execute operations on them.
	execute struct {
		about
		Steps []step
	}
	// executed returns the results of the steps. Ticket names this execution.
	executed struct {
		about
		Ticket  int
		Results []json.RawMessage
	}
	// prepare asks a participant to vote.
	prepare struct {
		about
		Ticket int
	}
	// voted is a vote, with the reason if it is no.
	voted struct {
		about
		Vote vote
		Why  string
	}
	// released tells the coordinator that a participant does not vote, because it no longer
	// holds the locks of the transaction. If Moved is set, it never had them: another
	// participant has some of the keys, or gets them soon.
	released struct {
		about
		Moved bool
	}
	// alive is a heartbeat to a coordinator. It asks for the outcome of transactions about
	// which the participant has heard nothing for a while. Number is the greatest number of
	// a transaction that it knows.
	alive struct {
		Number     int
		Unfinished []name
	}
	// outcome tells a participant whether the transaction commits.
	outcome struct {
		about
		Commit bool
	}
	// done acknowledges a commit, which is now on the participant's disk.
	done struct{ about }
)

func (a about) tx() name { return a.Tx }

// Messages is the codec of the messages between nodes.
var Messages = shard.MessagesWith(execute{}, executed{}, prepare{}, voted{}, released{}, alive{}, outcome{}, done{})

// vote is a participant's answer to the question whether a transaction can commit.
type vote string

const (
	yes      vote = "yes"
	no       vote = "no"
	readOnly vote = "read-only"
)

// unfinished answers the operation final. The argument has the node's unfinished
// transactions.
func unfinished[T fmt.Stringer](env *node.Env, r node.Request, txns []T) {
	names := []string{}
	for _, t := range txns {
		names = append(names, t.String())
	}
	env.Reply(r, names)
}

// decision returns the record of the outcome of a transaction.
func decision(n name, commit bool) record.CommitDecide {
	text := "abort"
	if commit {
		text = "commit"
	}
	return record.CommitDecide{Tx: n.String(), Decision: text}
}

// lazy reports whether a change need not be synced. That holds for deletions: of an aborted
// transaction, of a commit that all participants have acknowledged, and of keys that have moved.
// After a power loss, nodes repeat the messages that led to them.
func lazy(c node.Change) bool { return c.Kind == node.DeleteChange }

// sharded reports whether participants own ranges of keys, which can move.
func sharded(o node.Options) bool { return o.Flag("participants") == "shard-range" }

// ownerOf returns the participant that has the object with the given key, if participants have
// fixed parts. Consecutive numbers go to them in turn.
func ownerOf(env *node.Env, key string) node.ID {
	all := env.Nodes("participant")
	place, err := strconv.ParseUint(key, 10, 64)
	if err != nil {
		place = kit.Hash(key)
	}
	return all[place%uint64(len(all))]
}
