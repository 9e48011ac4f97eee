package record

import "github.com/torture-harness/torture/node"

// CommitBegin records that a coordinator starts a transaction.
type CommitBegin struct {
	Participants []node.ID `json:"participants"` // the nodes that take part
	Tx           string    `json:"tx" want:"id"` // the name of the transaction
}

// CommitWait records that a transaction waits for a lock at a participant.
type CommitWait struct {
	For string `json:"for" want:"id"` // the transaction that has the lock, or gets it first
	Tx  string `json:"tx" want:"id"`  // the transaction that waits
}

// CommitLocked records that a participant has locked objects.
type CommitLocked struct {
	Keys   Keys   `json:"keys,omitempty" want:"optional,id"`   // those that it has locked exclusively, if any
	Shared Keys   `json:"shared,omitempty" want:"optional,id"` // those with a shared lock, if any
	Tx     string `json:"tx" want:"id"`                        // the transaction
}

// CommitVote records that a participant votes.
type CommitVote struct {
	Tx   string `json:"tx" want:"id"`                 // the transaction
	Vote string `json:"vote" want:"yes|no|read-only"` // "yes", "no", or "read-only" if the outcome makes no difference to the participant
}

// CommitDecide records that the node has a decision on disk.
type CommitDecide struct {
	Decision string `json:"decision" want:"commit|abort"` // "commit" or "abort"
	Tx       string `json:"tx" want:"id"`                 // the transaction
}

// CommitApply records that a participant has the changes of a transaction on disk.
type CommitApply struct {
	Keys Keys   `json:"keys" want:"optional,id"` // optional: the changed objects
	Tx   string `json:"tx" want:"id"`            // the transaction
}

func (CommitBegin) Name() string  { return "begin" }
func (CommitWait) Name() string   { return "wait" }
func (CommitLocked) Name() string { return "locked" }
func (CommitVote) Name() string   { return "vote" }
func (CommitDecide) Name() string { return "decide" }
func (CommitApply) Name() string  { return "apply" }
