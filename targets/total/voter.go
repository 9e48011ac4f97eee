package total

import (
	"time"

	"github.com/torture-harness/torture/internal/targets/kit"
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/targets/internal/group"
	"github.com/torture-harness/torture/targets/raft"
)

// retryAfter is the time after which a node proposes undelivered messages again. It doubles
// each time. The log may then have a message twice, and nodes skip the second one.
const retryAfter = 300 * time.Millisecond

// voter is a node of a group that agrees on the order by consensus: the messages are entries of
// a Raft log. Chandra and Toueg, "Unreliable failure detectors for reliable distributed
// systems", Journal of the ACM 43(2), 1996, show that both problems are equivalent.
//
// The leader plays the role sequencer, as its log determines the order.
type voter struct {
	outbox
	raft  *raft.Log
	log   group.Log[entry] // delivered messages
	retry kit.Retry        // time of the next repetition of undelivered messages
}

func newVoter() *voter {
	v := &voter{raft: raft.NewLog("sequencer", "member")}
	v.log.Under = "delivered/" // the Raft log is beside it
	return v
}

func (v *voter) Start(env *node.Env) {
	v.log.Load(env)
	v.outbox.load(env)
	v.raft.Start(env) // also syncs writes that a crash left unsynced
	v.deliver(env)
}

func (v *voter) Request(env *node.Env, r node.Request) {
	v.log.Serve(env, r, func(env *node.Env, r node.Request) {
		v.propose(env, []entry{v.accept(env, r)})
	})
}

func (v *voter) Receive(env *node.Env, from node.ID, message any) {
	v.raft.Receive(env, from, message)
	v.deliver(env)
}

func (v *voter) Timer(env *node.Env, name string) {
	v.raft.Timer(env, name)
	v.deliver(env)
	if len(v.undelivered) == 0 {
		v.retry = kit.Retry{}
	} else if v.retry.Due(env.Now) {
		v.retry.Sent(env.Now, retryAfter)
		v.propose(env, v.undelivered[:min(batchMax, len(v.undelivered))])
	}
}

// propose asks the group to append messages to the log.
func (v *voter) propose(env *node.Env, entries []entry) {
	v.raft.Append(env, node.Marshal(entries))
	v.deliver(env)
}

// deliver delivers the messages that are committed.
func (v *voter) deliver(env *node.Env) {
	first := v.log.Len()
	all, executed := v.raft.Committed()
	if len(all) == 0 {
		return
	}
	changes := []node.Change{executed}
	for _, committed := range all {
		var entries []entry
		if err := node.Unmarshal(committed, &entries); err != nil {
			panic(err) // no node has proposed this
		}
		for _, e := range entries {
			if !v.log.Has(e.ID) {
				e.Seq = v.log.Len()
				changes = append(changes, v.remove(e.ID)...)
				changes = append(changes, v.log.Add(e, e.Seq)...)
			}
		}
	}
	env.Batch(changes...)
	env.Sync()
	v.answer(env, v.log.All()[first:])
}
