package raft

import (
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/internal/targets/kit"
	"github.com/torture-harness/torture/node"
)

// A snapshot keeps the spelling of JSON values.
func TestSnapshotKeepsValues(t *testing.T) {
	m := newMachine([]node.ID{"n1"})
	for number, c := range []command{
		{Op: kit.Op{F: "write", Key: `"k"`, Value: `"a<b"`}},
		{Op: kit.Op{F: "add", Key: "null", Value: `"<"`}},
		{Op: kit.Op{F: "add", Key: "null", Value: `{"a":"&"}`}},
	} {
		c.Origin, c.Number = "n1", 1<<32+uint64(number)
		m.apply(c, "")
	}
	b := m.encode()
	again := restore(b)
	if k, set := string(again.Read(`"k"`)), string(again.Read("null")); k != `"a<b"` || set != `["<",{"a":"&"}]` {
		t.Errorf("after a snapshot the register is %s and the set is %s", k, set)
	}
	if got := string(again.encode()); got != string(b) {
		t.Errorf("a snapshot became %s, and was %s", got, b)
	}
}

// A command that is in the log twice is executed once and returns the same result twice,
// also if a snapshot lies in between.
func TestSessions(t *testing.T) {
	m := newMachine([]node.ID{"n1", "n2"})
	const life = 1 << 32
	c := command{Origin: "n1", Number: 2*life + 5, Low: 2*life + 5, Op: kit.Op{F: "add", Key: "null", Value: "1"}}
	m.apply(c, "")
	m = restore(m.encode())
	m.apply(commandOf(&pb.Entry{Data: node.Marshal(c)}), "")
	if r := m.Sessions["n1"].Replies[c.Number]; string(r.Value) != "1" {
		t.Errorf("after the second copy the reply is %+v", r)
	}
	later := command{Origin: "n1", Number: 2*life + 7, Low: 2*life + 6, Op: kit.Op{F: "add", Key: "null", Value: "2"}}
	m.apply(later, "")
	m.apply(c, "") // its client no longer waits, as Low shows
	newLife := command{Origin: "n1", Number: 3 * life, Low: 3 * life, Op: kit.Op{F: "add", Key: "null", Value: "3"}}
	m.apply(newLife, "")
	m.apply(later, "") // from before a restart
	other := command{Origin: "n2", Number: life, Op: kit.Op{F: "add", Key: "null", Value: "4"}}
	m.apply(other, "")
	if got := string(m.Read("null")); got != "[1,2,3,4]" {
		t.Errorf("the set is %s", got)
	}
	if n := len(restore(m.encode()).Sessions["n1"].Replies); n != 1 {
		t.Errorf("%d replies are kept, want 1", n)
	}
	m.apply(other, "retry-applies-twice")
	if got := string(m.Read("null")); got != "[1,2,3,4,4]" {
		t.Errorf("with the bug the set is %s", got)
	}
}

// Snapshots contain no results of reads, which would make up most of their size.
func TestSnapshotHasNoReplyToARead(t *testing.T) {
	m := newMachine([]node.ID{"n1"})
	for number, op := range []kit.Op{{F: "add", Key: "null", Value: "1"}, {F: "read", Key: "null"}, {F: "txn", Value: `[["r",1,null]]`}} {
		m.apply(command{Origin: "n1", Number: 1<<32 + uint64(number), Op: op}, "")
	}
	if n := len(restore(m.encode()).Sessions["n1"].Replies); n != 1 {
		t.Errorf("after a write and two reads a snapshot has %d replies, want 1", n)
	}
}

// The members are part of the state. If nodes disagree on them, the hashes in their records
// differ.
func TestSnapshotTellsMembers(t *testing.T) {
	told := func(members ...node.ID) record.RaftSnapshot {
		n := replica{machine: newMachine([]node.ID{"n1", "n2", "n3"}), applied: 7}
		n.machine.Members = members
		return n.recordOf(n.machine.encode())
	}
	all, some := told("n1", "n2", "n3"), told("n1", "n3")
	if all.Hash == some.Hash || all.Hash != told("n1", "n2", "n3").Hash {
		t.Errorf("the state with members n1, n2 and n3 is recorded as %v, that with n1 and n3 as %v", all, some)
	}
}
