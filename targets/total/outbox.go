package total

import (
	"slices"

	"github.com/torture-harness/torture/internal/targets/kit"
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/targets/internal/group"
)

// outbox has the messages of a node's clients that the node has not delivered yet. They are
// also on disk, so that the node sends them again after a restart.
type outbox struct {
	undelivered []entry
	clients     kit.Pending // clients that wait for an answer, by message ID
}

// load reads the messages from disk when the node starts.
func (o *outbox) load(env *node.Env) {
	for _, key := range env.Keys("mine/") {
		var e entry
		env.Read(key, &e)
		o.undelivered = append(o.undelivered, e)
	}
}

// accept stores a client's message on disk. All nodes will then deliver it.
func (o *outbox) accept(env *node.Env, r node.Request) entry {
	e := entry{Message: group.Message{ID: kit.Name(env, r), Value: r.Value}}
	o.undelivered = append(o.undelivered, e)
	o.clients.Wait(e.ID, r)
	env.Batch(node.Put("mine/"+e.ID, e), e.Accepted())
	env.Sync()
	return e
}

// remove forgets a message that the node delivers now. It returns the change to write to
// disk, if the message came from a client of this node.
func (o *outbox) remove(id string) []node.Change {
	i := slices.IndexFunc(o.undelivered, func(e entry) bool { return e.ID == id })
	if i < 0 {
		return nil
	}
	o.undelivered = slices.Delete(o.undelivered, i, i+1)
	return []node.Change{node.Del("mine/" + id)}
}

// answer answers the clients whose messages are among the delivered entries.
func (o *outbox) answer(env *node.Env, delivered []entry) {
	for _, e := range delivered {
		o.clients.Reply(env, e.ID, e.Value, node.Ext{Name: "id", Value: e.ID})
	}
}

// resend asks the sequencer again to number the messages.
func (o *outbox) resend(env *node.Env, sequencer node.ID) {
	if len(o.undelivered) > 0 {
		env.Send(sequencer, submit{o.undelivered[:min(batchMax, len(o.undelivered))]})
	}
}
