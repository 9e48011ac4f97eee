package raft

import (
	"encoding/json"
	"errors"
	"slices"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/torture-harness/torture/internal/targets/kit"
	"github.com/torture-harness/torture/node"
)

// These are the administrative operations. Leave and Join change the membership by one
// node, and Transfer makes a node the leader. Their value is the node. Members asks a
// node for the current members.
const (
	Leave    = "leave"
	Join     = "join"
	Transfer = "transfer"
	Members  = "members"
)

// waiter is a client's request that this node has not answered yet.
type waiter struct {
	command
	request node.Request
	index   uint64 // for a read: entry that must be applied before the answer; 0: not known yet
	since   time.Duration
	retry   kit.Retry   // time of the next repetition
	copied  kit.Objects // with the planted bug fractured-read: the lists read so far
}

// Request handles a client's operation. An operation that may change something passes
// through the log. This node answers when it applies the entry, even if another node
// leads.
func (n *replica) Request(env *node.Env, r node.Request) {
	members := slices.Clone(n.machine.Members)
	if n.applied < n.nonMemberAt {
		members = slices.DeleteFunc(members, func(id node.ID) bool { return id == env.ID })
	}
	if r.F == Members {
		env.Reply(r, members)
		return
	}
	c, err := n.commandFor(r)
	if err == nil && !slices.Contains(members, env.ID) {
		err = errors.New("not a member")
	}
	if err != nil {
		env.Fail(r, err.Error())
		return
	}
	w := &waiter{command: c, request: r, since: env.Now}
	n.waiting = append(n.waiting, w)
	w.Origin, w.Number, w.Low = env.ID, n.nextNumber, n.waiting[0].Number
	n.nextNumber++
	n.retry(env)
	n.handleReady(env)
}

// commandFor returns the command for a client's or administrator's request. It fails if
// the request is invalid.
func (n *replica) commandFor(r node.Request) (c command, err error) {
	switch r.F {
	case Leave, Join, Transfer:
	default:
		c.Op, err = kit.ParseOp(r)
		return c, err
	}
	c = command{Op: kit.Op{F: r.F, Value: string(r.Value)}, Membership: n.machine.Membership}
	_ = r.Decode(&c.Node) // an invalid name matches no node
	member := slices.Contains(n.machine.Members, c.Node)
	switch {
	case !slices.Contains(n.peers, c.Node):
		return c, errors.New("there is no such node")
	case r.F == Transfer && !member:
		return c, errors.New("there is no such member")
	case r.F == Leave && member && len(n.machine.Members) <= len(n.peers)/2+1:
		return c, errors.New("too few members would be left")
	}
	return c, nil
}

// retry sends the requests that are due, and forgets those whose clients no longer wait.
// The library forwards them to the leader. Without a leader it drops them, and retry
// sends them again later. A command may thus be in the log several times, but is executed
// only once.
func (n *replica) retry(env *node.Env) {
	n.waiting = slices.DeleteFunc(n.waiting, func(w *waiter) bool { return env.Now-w.since >= forgetAfter })
	for _, w := range n.waiting {
		if w.index > 0 || !w.retry.Due(env.Now) {
			continue
		}
		w.retry.Sent(env.Now, retryAfter)
		switch {
		case w.ReadOnly() && (n.hasLease(env.Now) || n.bug == "local-reads"):
			w.index = n.hard.GetCommit()
		case w.ReadOnly() && n.reads != "log":
			n.raft.ReadIndex(node.Marshal(question{Number: w.Number}))
		case w.F == Transfer:
			n.raft.TransferLeader(n.number(w.Node))
		case w.Node != "":
			_ = n.raft.ProposeConfChange(n.confChange(w.command))
		default:
			_ = n.raft.Propose(node.Marshal(w.command))
		}
	}
}

// number returns the number by which the Raft library identifies a node.
func (n *replica) number(id node.ID) uint64 { return uint64(slices.Index(n.peers, id) + 1) }

// confChange returns the membership change c in the library's form.
func (n *replica) confChange(c command) *pb.ConfChange {
	kind := pb.ConfChangeAddNode
	if c.F == Leave {
		kind = pb.ConfChangeRemoveNode
	}
	return &pb.ConfChange{Type: kind.Enum(), NodeId: new(n.number(c.Node)), Context: node.Marshal(c)}
}

// answer answers all requests whose outcome is known.
func (n *replica) answer(env *node.Env) {
	n.waiting = slices.DeleteFunc(n.waiting, func(w *waiter) bool {
		r, known := n.outcome(w)
		switch {
		case !known:
			return false
		case r.Error != "":
			env.Fail(w.request, r.Error)
		default:
			env.Reply(w.request, r.Value, n.proof(w)...)
		}
		return true
	})
}

// proof returns the field that an answer adds for the checker: idx is the last entry in the
// state that a read returned, and op the name of the log entry of another command. A
// transfer of the leadership is not in the log.
func (n *replica) proof(w *waiter) []node.Ext {
	switch {
	case w.ReadOnly():
		return []node.Ext{{Name: "idx", Value: n.applied}}
	case w.F == Transfer:
		return nil
	}
	return []node.Ext{{Name: "op", Value: w.command.String()}}
}

// outcome returns the result of a request, and whether it is known yet. The state machine
// holds the results of commands, also if it came from a snapshot.
func (n *replica) outcome(w *waiter) (r reply, known bool) {
	switch {
	case w.ReadOnly() && (w.index == 0 || w.index > n.applied):
		return r, false
	case w.ReadOnly() && w.F == "txn" && n.bug == "fractured-read":
		return n.machine.readNextList(w)
	case w.ReadOnly():
		r, _ = n.machine.do(w.command, n.bug)
		return r, true
	case w.F == Transfer && n.leader == n.number(w.Node), n.bug == "ack-before-commit" && n.leader == n.self && w.F == "write":
		return reply{Value: json.RawMessage(w.Value)}, true
	}
	r, known = n.machine.Sessions[w.Origin].Replies[w.Number]
	return r, known
}
