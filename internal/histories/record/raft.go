package record

import "github.com/torture-harness/torture/node"

// RaftLeader records that the node leads in a term.
type RaftLeader struct {
	Term uint64 `json:"term,omitempty"` // the term
}

// RaftLease records that no other node can be elected for some time.
type RaftLease struct {
	Term uint64 `json:"term,omitempty"` // the term in which the node leads
	Left string `json:"left"`           // that time, such as "620ms"; "0s" gives the lease up
}

// RaftVote records that the node votes.
type RaftVote struct {
	Term uint64  `json:"term,omitempty"`         // the term of the election
	For  node.ID `json:"for" want:"optional,id"` // the candidate
}

// RaftVoted records that the node has found a term and a vote on its disk after a crash.
type RaftVoted struct {
	Term uint64  `json:"term,omitempty"`                   // the term
	For  node.ID `json:"for,omitempty" want:"optional,id"` // optional: the candidate for which it has voted in that term
}

// RaftAppend records that the node appends an entry to its log.
type RaftAppend struct {
	Term uint64 `json:"term,omitempty"`                  // the term of the entry
	Idx  uint64 `json:"idx" want:"nonzero"`              // its index, from 1
	Op   string `json:"op,omitempty" want:"optional,id"` // the name of its operation
}

// RaftTruncate records that the node drops the end of its log. The first one after a crash says
// instead where the log on its disk ends.
type RaftTruncate struct {
	Term  uint64   `json:"term,omitempty" want:"optional"`  // optional: after a crash, the term of the last entry
	Terms []uint64 `json:"terms,omitempty" want:"optional"` // optional: after a crash, the terms of all entries, in order
	Idx   uint64   `json:"idx"`                             // the last entry that remains
}

// RaftCommit records that the node knows entries to be committed.
type RaftCommit struct {
	Idx uint64 `json:"idx"` // the last of them
}

// RaftApply records that the node's state machine executes an entry.
type RaftApply struct {
	Idx  uint64  `json:"idx" want:"nonzero"`              // the index of the entry
	Op   string  `json:"op,omitempty" want:"optional,id"` // the name of its operation
	Does Effects `json:"does" want:"optional"`            // optional: its effects, a list of ["w", key, value] and ["append", key, value]
}

// RaftSnapshot records that the node has made or installed a snapshot.
type RaftSnapshot struct {
	Idx     uint64    `json:"idx"`                                  // the last entry in that state
	Hash    string    `json:"hash" want:"optional,id"`              // a hash of the state
	Members []node.ID `json:"members,omitempty" want:"optional,id"` // optional: the members of the group
}

func (RaftLeader) Name() string   { return "leader" }
func (RaftLease) Name() string    { return "lease" }
func (RaftVote) Name() string     { return "vote" }
func (RaftVoted) Name() string    { return "voted" }
func (RaftAppend) Name() string   { return "append" }
func (RaftTruncate) Name() string { return "truncate" }
func (RaftCommit) Name() string   { return "commit" }
func (RaftApply) Name() string    { return "apply" }
func (RaftSnapshot) Name() string { return "snapshot" }
