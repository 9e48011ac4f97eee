package record

import (
	"encoding/json"

	"github.com/torture-harness/torture/node"
)

// Chain records that a new chain begins.
type Chain struct {
	Chain []node.ID `json:"chain"` // its nodes, head first
	Epoch uint64    `json:"epoch"` // its number
}

// ChainAppend records that the node appends an update to its log.
type ChainAppend struct {
	Epoch uint64          `json:"epoch"`                           // the epoch of the node's chain
	Seq   int             `json:"seq" want:"nonzero"`              // the position of the update, from 1
	Op    string          `json:"op" want:"id"`                    // its name
	F     string          `json:"f,omitempty" want:"optional"`     // optional: the operation by which a client requested it
	Key   json.RawMessage `json:"key,omitempty" want:"optional"`   // optional: the key of that request
	Value json.RawMessage `json:"value,omitempty" want:"optional"` // optional: the value of that request
}

// ChainSnapshot records that the node's log restarts with a copy of the first updates of another.
type ChainSnapshot struct {
	Epoch uint64 `json:"epoch"`               // the epoch of the node's chain
	Seqs  int    `json:"seqs" want:"natural"` // the number of these updates
}

// ChainLease records that for some time the node answers reads without asking whether it is still
// in the chain.
type ChainLease struct {
	Epoch uint64 `json:"epoch"` // the epoch of the node's chain
	Left  string `json:"left"`  // that time by the node's clock, such as "500ms"
}

// ChainAnswer records that the node answers a client.
type ChainAnswer struct {
	Epoch uint64 `json:"epoch"`                           // the epoch of the node's chain
	Op    string `json:"op,omitempty" want:"optional,id"` // for an update: its name
	Seq   *int   `json:"seq,omitempty" want:"optional"`   // for a read: the position up to which the node read its log
	Inv   *int   `json:"inv,omitempty" want:"default"`    // optional: an op that precedes the request
}

func (Chain) Name() string         { return "chain" }
func (ChainAppend) Name() string   { return "append" }
func (ChainSnapshot) Name() string { return "snapshot" }
func (ChainLease) Name() string    { return "lease" }
func (ChainAnswer) Name() string   { return "answer" }
