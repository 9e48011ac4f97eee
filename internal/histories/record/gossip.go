package record

import "encoding/json"

// GossipUpdate records that the replica accepts an update.
type GossipUpdate struct {
	Ctx   json.RawMessage `json:"ctx" want:"optional"`          // {replica: n}, the versions that the writer had seen
	Dot   Pair            `json:"dot"`                          // the name of the new version
	F     string          `json:"f" want:"optional"`            // "write" or "delete"
	Key   json.RawMessage `json:"key" want:"optional"`          // the key
	Op    string          `json:"op,omitempty" want:"optional"` // optional: the name of a forwarded request, the same in each attempt
	TS    *Pair           `json:"ts,omitempty" want:"optional"` // with last-write-wins: [time, node]
	Value json.RawMessage `json:"value" want:"optional"`        // the value of a write
}

// GossipState records that the versions of a key have changed.
type GossipState struct {
	Key     json.RawMessage `json:"key" want:"optional"`     // the key
	Live    []Pair          `json:"live"`                    // the dots of its current versions
	Covered json.RawMessage `json:"covered" want:"optional"` // all versions that the replica ever knew, as {replica: n} or a list of dots
}

// GossipFinalState records that a key has these versions at the end, without deletes.
type GossipFinalState GossipState

// GossipTombstone records that the replica holds deletes, or versions that were deleted.
type GossipTombstone struct {
	Key  json.RawMessage `json:"key" want:"optional"` // the key
	Dots []Pair          `json:"dots"`                // the names of these versions
}

// GossipCollected records that the replica garbage-collects deletes.
type GossipCollected GossipTombstone

func (GossipUpdate) Name() string     { return "update" }
func (GossipState) Name() string      { return "state" }
func (GossipFinalState) Name() string { return "final-state" }
func (GossipTombstone) Name() string  { return "tombstone" }
func (GossipCollected) Name() string  { return "collected" }
