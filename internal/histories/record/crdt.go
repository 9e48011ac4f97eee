package record

import "encoding/json"

// CRDTUpdate records that the replica accepts an update. The checker needs it if the client does
// not learn the outcome.
type CRDTUpdate struct {
	Ctx      json.RawMessage `json:"ctx,omitempty" want:"optional"`      // of a write: {replica: n}, the updates that the replica had seen
	Dot      Pair            `json:"dot" want:"optional"`                // [replica, n]: the update is the n-th that the replica accepted
	F        string          `json:"f"`                                  // the client's operation
	Key      json.RawMessage `json:"key,omitempty" want:"optional"`      // optional: the key of the object
	Observed *[]Pair         `json:"observed,omitempty" want:"optional"` // of a removal: the dots of the adds that it cancels
	TS       *Pair           `json:"ts,omitempty" want:"optional"`       // of a write or an insert: [time, node]
	Value    json.RawMessage `json:"value" want:"optional"`              // the value of the client's operation
}

func (CRDTUpdate) Name() string { return "update" }
