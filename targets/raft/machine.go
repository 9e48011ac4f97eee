package raft

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"google.golang.org/protobuf/proto"

	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/torture-harness/torture/internal/targets/kit"
	"github.com/torture-harness/torture/node"
)

// command is a client's operation as it is stored in the log. Origin is the node that
// received it. The upper half of Number is the count of the node's starts, so numbers
// keep growing after a restart.
type command struct {
	Origin node.ID
	Number uint64
	Low    uint64 // lowest Number of a command for which a client at Origin still waits
	kit.Op
	Node       node.ID // node that is to leave, join or lead, or ""
	Membership uint64  // number of membership changes that Origin knew when it created the command
}

// commandOf returns the command in a log entry. It is empty for the first entry of a new
// leader.
func commandOf(e *pb.Entry) (c command) {
	data := e.GetData()
	if e.GetType() == pb.EntryConfChange {
		change := &pb.ConfChange{}
		must(proto.Unmarshal(data, change))
		data = change.GetContext()
	}
	must(node.Unmarshal(data, &c))
	return c
}

// String returns the command's name in the history: ORIGIN.LIFE.SEQ, which is unique in
// the whole run. LIFE counts the starts of the node ORIGIN, and SEQ its commands since
// that start.
func (c command) String() string {
	if c.Origin == "" {
		return "noop"
	}
	name := string(c.Origin) + "." + strconv.FormatUint(c.Number>>32, 10) + "." + strconv.FormatUint(c.Number&(1<<32-1), 10)
	if c.Node != "" {
		return fmt.Sprintf("%s %s %s", c.F, c.Node, name)
	}
	return name
}

// machine is the replicated state: the objects, the members, and the sessions of the
// nodes that send commands. Nodes that applied the same entries have equal machines, and
// encode returns equal bytes for them.
type machine struct {
	kit.Objects
	Members    []node.ID
	Membership uint64 // number of membership changes so far
	Sessions   map[node.ID]*session
	History    uint64 // hash of the names of all applied entries, in order
}

// session holds the results of commands from one node, by which a repeated command is
// recognized.
type session struct {
	Low     uint64
	Replies map[uint64]reply // results by the command's number, as long as a client may wait for them
}

// reply is the result of a command: a value, or the reason why it had no effect.
type reply struct {
	Value json.RawMessage
	Error string
}

// newMachine returns the replicated state with which a cluster of these members starts.
func newMachine(members []node.ID) *machine {
	m := &machine{Members: members, Sessions: map[node.ID]*session{}}
	for _, id := range members {
		m.Sessions[id] = &session{Replies: map[uint64]reply{}}
	}
	return m
}

// apply executes the command of a committed entry and stores its result. It does nothing
// in two cases:
//
//   - The command was executed before. The planted bug retry-applies-twice executes it
//     once more.
//   - No client waits for the command any more. Its result may then be deleted already,
//     so that a repetition could not be recognized.
//
// Reads are executed by the node that answers them. apply returns the changes that the
// command has made.
func (m *machine) apply(c command, bug string) (does []kit.Change) {
	m.History = kit.Hash(strconv.FormatUint(m.History, 16) + c.String())
	s := m.Sessions[c.Origin]
	if s == nil {
		return nil // the entry has no command
	}
	again := bug == "retry-applies-twice"
	if _, done := s.Replies[c.Number]; c.ReadOnly() || !again && (done || c.Number < s.Low) {
		return nil
	}
	s.Low = max(s.Low, c.Low)
	s.Replies[c.Number], does = m.do(c, bug)
	return does
}

// do executes a command and returns its result and the changes that it has made. Commands
// that only read need no log entry.
func (m *machine) do(c command, bug string) (r reply, does []kit.Change) {
	if c.Node != "" {
		return m.changeMembership(c), nil
	}
	does, result, err := m.Do(c.Op)
	if err != nil {
		return reply{Error: err.Error()}, nil
	}
	if bug == "misses-own-append" && c.F == "txn" {
		result = withoutOwnAppends(m.Objects, c.Op)
	}
	m.Apply(does...)
	return reply{Value: result}, does
}

// changeMembership makes a node leave or join. It rejects the command if the membership
// has changed since the command was created. Otherwise an old request to leave, delayed
// in the network, could undo a later request to join. For the same reason, a request to
// join counts as a change even if the node is still a member.
func (m *machine) changeMembership(c command) reply {
	if c.Membership != m.Membership {
		return reply{Error: "the membership has changed meanwhile"}
	}
	m.Membership++
	m.Members = slices.DeleteFunc(slices.Clone(m.Members), func(id node.ID) bool { return id == c.Node })
	if c.F == Join {
		m.Members = append(m.Members, c.Node)
		slices.Sort(m.Members)
	}
	return reply{Value: json.RawMessage(c.Value)}
}

// encode returns the replicated state as bytes for a snapshot. It first deletes results
// of commands that no client waits for.
func (m *machine) encode() []byte {
	for _, id := range slices.Sorted(maps.Keys(m.Sessions)) {
		s := m.Sessions[id]
		maps.DeleteFunc(s.Replies, func(number uint64, _ reply) bool { return number < s.Low })
	}
	return node.Marshal(m)
}

// withoutHalf returns an encoded replicated state without every second register and list,
// for a planted bug.
func withoutHalf(state []byte) []byte {
	half := restore(state)
	for _, all := range []map[string]json.RawMessage{half.Registers, half.Lists} {
		for i, key := range slices.Sorted(maps.Keys(all)) {
			if i%2 == 1 {
				delete(all, key)
			}
		}
	}
	return half.encode()
}

// restore decodes the replicated state that encode has encoded.
func restore(b []byte) *machine {
	m := &machine{}
	must(node.Unmarshal(b, m))
	return m
}

// must panics if err is not nil. It is for errors that only a damaged disk or a defect in
// the library can cause.
func must(err error) {
	if err != nil {
		panic(err)
	}
}
