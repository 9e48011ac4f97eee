package kit

import (
	"strconv"
	"time"

	"github.com/torture-harness/torture/node"
)

// Name returns a name for request r that is unique in the whole run, also across restarts
// of the node. For example, n1.2.7 is request 7 after the second start of n1.
func Name(env *node.Env, r node.Request) string {
	b := append(make([]byte, 0, 24), env.ID...)
	b = strconv.AppendInt(append(b, '.'), int64(env.Life), 10)
	return string(strconv.AppendUint(append(b, '.'), r.ID, 10))
}

// Pending holds requests whose clients still wait for an answer. The key is a name that
// the caller chooses, such as the ID of a log entry. The zero Pending is empty.
type Pending map[string]node.Request

// Wait stores request r under the given name, until Reply answers it.
func (p *Pending) Wait(name string, r node.Request) {
	if *p == nil {
		*p = Pending{}
	}
	(*p)[name] = r
}

// Reply answers and removes the request under the given name. It does nothing if there is
// none.
func (p Pending) Reply(env *node.Env, name string, value any, ext ...node.Ext) {
	if r, ok := p[name]; ok {
		delete(p, name)
		env.Reply(r, value, ext...)
	}
}

// Fail removes the request under the given name, and answers that it had no effect. It does
// nothing if there is none.
func (p Pending) Fail(env *node.Env, name, why string) {
	if r, ok := p[name]; ok {
		delete(p, name)
		env.Fail(r, why)
	}
}

// Retry schedules the repetitions of a message that is sent until it is answered. The
// interval doubles each time, so that a slow receiver is not overloaded. The zero Retry
// is due at once.
type Retry struct{ at, patience time.Duration }

// Due reports whether the message is to be sent again. The argument is the current time
// of the node's clock.
func (r Retry) Due(now time.Duration) bool { return now >= r.at }

// Sent notes that the message was sent at the time now. It is due again after first, then
// after 2×first, and so on. The interval never exceeds 16×first. So a receiver that was
// down for long does not wait as long again.
func (r *Retry) Sent(now, first time.Duration) {
	r.patience = min(max(first, 2*r.patience), 16*first)
	r.at = now + r.patience
}
