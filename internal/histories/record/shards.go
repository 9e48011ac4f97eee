package record

import (
	"encoding/json"

	"github.com/torture-harness/torture/node"
)

// ShardMap records that a new map assigns the shards to their owners.
type ShardMap struct {
	Assign map[string]node.ID         `json:"assign" want:"anycase"`         // the owner of each shard
	Epoch  uint64                     `json:"epoch" want:"default,anycase"`  // the number of the map
	Nodes  []node.ID                  `json:"nodes" want:"default,anycase"`  // the members
	Ranges map[string]json.RawMessage `json:"ranges" want:"default,anycase"` // optional: [from, to] of each shard, where to is excluded, and null for no end; without them, a position's shard is its remainder by the number of shards
}

// ShardOwn records that the node starts to serve a shard.
type ShardOwn struct {
	Epoch uint64          `json:"epoch" want:"anycase"`            // the epoch of a map
	Range json.RawMessage `json:"range,omitempty" want:"optional"` // optional: the shard's range, in place of that in the map
	Shard string          `json:"shard" want:"nonzero,anycase"`    // the name of the shard
}

// ShardRelease records that the node stops serving a shard.
type ShardRelease struct {
	Epoch uint64 `json:"epoch"`                // the epoch in which it owned the shard
	Shard string `json:"shard" want:"nonzero"` // the name of the shard
}

// ShardServe records that the node serves an operation.
type ShardServe struct {
	At    json.RawMessage `json:"at" want:"optional"`   // the position of its key
	Epoch uint64          `json:"epoch"`                // the epoch in which the node owns the shard
	Map   uint64          `json:"map" want:"optional"`  // the epoch of the newest map that the node knows
	Shard string          `json:"shard" want:"nonzero"` // the name of the shard
}

// ShardFinalKeys records that a shard has these keys at the end.
type ShardFinalKeys struct {
	Epoch uint64            `json:"epoch"`                // the epoch in which the node owns the shard
	Keys  []json.RawMessage `json:"keys"`                 // all keys of the shard
	Shard string            `json:"shard" want:"nonzero"` // the name of the shard
}

func (ShardMap) Name() string       { return "map" }
func (ShardOwn) Name() string       { return "own" }
func (ShardRelease) Name() string   { return "release" }
func (ShardServe) Name() string     { return "serve" }
func (ShardFinalKeys) Name() string { return "final-keys" }
