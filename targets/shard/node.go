// Package shard implements partitioning: it divides keys among owners, and moves them
// while clients use them. Keys are divided by range, by a hash modulo a number, or by
// consistent hashing on a ring.
//
// The configuration node keeps the map, which assigns each shard to one owner. Each new
// map has the next epoch. Clients send operations to routers, which forward them to
// owners according to the latest map they know. If that map is old, the owner names the
// right one. There is only one copy of the data: while an owner is down, its keys are
// unavailable.
//
// # Hand-over
//
// Owners apply every map, one after the other:
//
//   - An owner that must give away keys asks the new owners whether they are ready.
//     Meanwhile it serves the keys. Thus a node that is down never takes over keys.
//   - When all are ready, the owner switches to the new map. It stops serving these keys
//     and sends them to the new owners.
//   - A new owner serves a shard once it has received all of its keys and stored them on
//     disk.
//
// # Records
//
// Nodes add the records of the checker partitioning to the history, which docs/reference/generated/records.md
// describes. The configuration node adds map. When an owner switches to a new map, it releases all
// of its shards, and then adds own for each that it keeps. It adds final-keys in response to the
// operation final.
//
// Answers name the owner, the shard, the epoch and the position of the key. The position
// is the number that determines the key's shard: the key itself or its hash.
//
// This package is part of torture's implementation, and is not meant for users.
package shard

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/torture-harness/torture/internal/targets/kit"
	"github.com/torture-harness/torture/node"
)

// tick is the interval of retransmissions, and of requests for a new map of the shards.
const tick = 100 * time.Millisecond

// These are the messages between nodes.
type (
	// fetch asks the configuration node for a map of the shards with a higher epoch than
	// Known. Owners get the next map, routers the latest.
	fetch struct{ Known uint64 }
	// ask forwards a client's operation from a router to an owner. It concerns one key
	// or, for a scan, all keys in Range.
	ask struct {
		// Number is ascending at each router, so that owners recognize a repeated write.
		// A router sends writes to a key one after the other.
		Number uint64
		Op     kit.Op
		Range  kit.Span
		Epoch  uint64 // epoch of the map by which the router chose the owner
	}
	// answer is an owner's result for one key. If Shard is "", the sender does not serve
	// the key, but Owner probably does. Epoch is that of the sender's map from shards to
	// owners.
	answer struct {
		Number, Epoch uint64
		Shard         string
		Owner         node.ID
		Value         json.RawMessage // result of a read
		Error         string          // reason why a write had no effect, or ""
	}
	// found is an owner's result for a scan.
	found struct {
		Number uint64
		kit.Found
	}
	// parcel carries the items that move from one owner to another when the map of the
	// shards changes. Epoch is that of the new map. If Asks is set, the parcel has no
	// items and asks whether the receiver is ready for them.
	parcel struct {
		Epoch uint64
		Asks  bool
		Items map[string]kit.Once
	}
	// receipt answers a parcel, the message that moves items to a new owner. If Asked is
	// set, the parcel only asked whether the receiver is ready for the items, and it is.
	// Otherwise it has stored them on disk.
	receipt struct {
		Epoch uint64
		Asked bool
	}
)

// Messages is the codec of the messages between nodes.
var Messages = MessagesWith()

// MessagesWith returns a codec for the messages between nodes and for those of another target,
// whose nodes own shards.
func MessagesWith(others ...any) node.Codec {
	return node.Messages(append([]any{chart{}, fetch{}, ask{}, answer{}, found{}, parcel{}, receipt{}}, others...)...)
}

func configurationOf(env *node.Env) node.ID { return env.Nodes("configuration")[0] }

// ownersOf returns the nodes that can own shards. In the target 2pc, they are participants.
func ownersOf(env *node.Env) []node.ID {
	return slices.Concat(env.Nodes("owner"), env.Nodes("participant"))
}

// answerCommon answers the operations "members", with the owners in the map c, and
// "final", with the epoch of c. Every node supports them. It returns false for other
// operations.
func answerCommon(env *node.Env, r node.Request, c chart) bool {
	if r.F == Members {
		env.Reply(r, c.Nodes)
	} else if r.F == "final" {
		env.Reply(r, c.Epoch)
	}
	return r.F == Members || r.F == "final"
}
