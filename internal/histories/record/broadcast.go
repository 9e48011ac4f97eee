package record

import (
	"encoding/json"

	"github.com/torture-harness/torture/node"
)

// Broadcast records that the node broadcasts a message. No other node knows the message yet.
type Broadcast struct {
	ID    string          `json:"id" want:"id"`          // the name of the message
	Value json.RawMessage `json:"value" want:"optional"` // optional: the value that a client gave it
}

// BroadcastDeliver records that the node delivers a message.
type BroadcastDeliver struct {
	ID    string          `json:"id" want:"id"`          // the name of the message
	Seq   int             `json:"seq" want:"optional"`   // optional: its position in the node's log, from 0
	Value json.RawMessage `json:"value" want:"optional"` // optional: its value
}

// BroadcastHeld records that the node has found its log on disk, as after a restart.
type BroadcastHeld struct {
	Len int `json:"len" want:"natural"` // the number of messages there
}

// BroadcastDisconnect records that a connection has ended. Messages that have not arrived are lost.
type BroadcastDisconnect struct {
	To node.ID `json:"to"` // the node at the other end
}

func (Broadcast) Name() string           { return "bcast" }
func (BroadcastDeliver) Name() string    { return "deliver" }
func (BroadcastHeld) Name() string       { return "held" }
func (BroadcastDisconnect) Name() string { return "disconnect" }
