package total

import (
	"testing"

	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/node/nodetest"
	"github.com/torture-harness/torture/targets/internal/group"
)

var algorithm = nodetest.Algorithm{New: New, Messages: Messages, Roles: []string{"sequencer", "member"}, Flags: fixed}

func TestTranscripts(t *testing.T) { nodetest.Run(t, "testdata", algorithm) }

// An answer can arrive seconds late. Suppose that n1 asked n4 for messages, and then took over in
// epoch 5. n2 has stored its message a. Then n3 took over in epoch 7 without n1 and n2, and n4
// has delivered b in the place of a. If n1 remained the sequencer after it has copied b, it would
// tell n2 that the first message was delivered, which is a for n2.
func TestCopiesEndEpochs(t *testing.T) {
	env := node.NewEnv(node.Host{ID: "n1", Life: 1, Peers: []node.ID{"n1", "n2", "n3", "n4", "n5"}, Codec: Messages})
	env.Begin(0, 0)
	message := func(id string) []entry { return []entry{{Message: group.Message{ID: id}}} }
	m := &peer{active: true, promised: 5, end: end{5, message("a")}}
	m.Receive(env, "n4", copied{7, 1, message("b")})
	if m.active || m.promised != 7 || !m.log.Has("b") {
		t.Errorf("after a message of epoch 7, the node obeys epoch %d; sequencer: %t, copied: %t", m.promised, m.active, m.log.Has("b"))
	}
}

// opaque has the state that is no plain data, by the flag order.
var opaque = map[string]nodetest.Opaque{"raft": {
	"raft.replica.raft": "etcd's RawNode keeps its state of a follower, candidate or leader as functions",
	"sync.Mutex":        "etcd's MemoryStorage has a lock, which nobody else takes",
	"impl.MessageState": "protobuf's way from a message to its type",
}}

func TestPlain(t *testing.T) {
	for seed, o := range []node.Options{
		{Flags: fixed}, {Flags: fixed, Bug: "deliver-gap"}, {Flags: fixed, Bug: "local-first"}, {Flags: fixed, Bug: "sequencer-reuses-numbers"},
		{Flags: replaced}, {Flags: replaced, Bug: "two-sequencers"}, {Flags: agreed},
	} {
		nodetest.Plain(t, algorithm, nodetest.Past{
			Nodes: 3, Steps: 1000, Seed: uint64(seed), Options: o,
			Requests: []node.Request{{F: "broadcast", Value: []byte("7")}, {F: "read"}},
			Opaque:   opaque[o.Flag("order")],
		})
	}
}
