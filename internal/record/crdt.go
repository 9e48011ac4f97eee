package record

import "encoding/json"

// CRDTUpdate records that the replica accepts an update. The checker needs it if the client does
// not learn the outcome.
type CRDTUpdate struct {
	Ctx      json.RawMessage `json:"ctx,omitempty"`      // of a write: {replica: n}, the updates that the replica had seen
	Dot      Pair            `json:"dot"`                // [replica, n]: the update is the n-th that the replica accepted
	F        string          `json:"f"`                  // the client's operation
	Key      json.RawMessage `json:"key,omitempty"`      // optional: the key of the object
	Observed *[]Pair         `json:"observed,omitempty"` // of a removal: the dots of the adds that it cancels
	TS       *Pair           `json:"ts,omitempty"`       // of a write or an insert: [time, node]
	Value    json.RawMessage `json:"value"`              // the value of the client's operation
}

func (CRDTUpdate) Name() string { return "update" }
