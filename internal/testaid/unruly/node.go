// Package unruly is a target with which torture tests its own checks. Its nodes only echo
// requests. Each planted bug breaks a rule that holds for every target, for example that
// a node answers each request once. Only tests use this package.
package unruly

import (
	"fmt"
	"time"

	"github.com/torture-harness/torture/node"
)

const tick = 100 * time.Millisecond

// hello is the message that nodes send to each other in each tick. Heard is empty, except
// with the planted bug "swells", which makes it grow.
type hello struct{ Heard []int }

// Messages is the codec of the messages between nodes.
var Messages = node.Messages(hello{})

type member struct {
	bug    string
	life   int
	ticks  int
	echoed []node.Request // requests answered since the last tick
	seen   []int
	heard  []int // everything received so far, with the planted bug swells
}

// New returns an echo node.
func New(o node.Options) node.Node { return &member{bug: o.Bug} }

func (m *member) Start(env *node.Env) {
	env.Read("life", &m.life)
	m.life++
	env.Write("life", m.life)
	env.Sync()
	env.After(tick, "tick")
}

func (m *member) Request(env *node.Env, r node.Request) {
	switch {
	case m.bug == "deaf-after-restart" && m.life > 1:
		return
	case r.F != "echo":
		env.Fail(r, fmt.Sprintf("there is no operation %q", r.F))
		return
	case m.bug == "takes-back":
		env.Fail(r, "busy")
		env.Reply(r, r.Value)
		return
	case m.bug == "answers-anybody":
		env.Reply(node.Request{ID: r.ID + 1000}, r.Value)
	}
	env.Reply(r, r.Value)
	m.echoed = append(m.echoed, r)
}

func (m *member) Receive(env *node.Env, from node.ID, message any) {
	switch m.bug {
	case "bounces", "chatters":
		env.Send(from, hello{})
	case "breeds":
		env.Broadcast(hello{})
	case "swells":
		m.heard = append(m.heard, message.(hello).Heard...)
	case "loops":
		for m.ticks > 20 { // for ever
			m.life++
		}
	}
}

func (m *member) Timer(env *node.Env, _ string) {
	m.ticks++
	env.BroadcastOthers(hello{m.heard})
	late := m.ticks > 20
	switch {
	case m.bug == "swells":
		m.heard = append(m.heard, m.ticks)
	case m.bug == "answers-twice", m.bug == "chatters":
		for _, r := range m.echoed {
			env.Reply(r, r.Value)
		}
	case m.bug == "panics" && late:
		m.seen[m.ticks]++
	case m.bug == "never-rests" && late:
		env.After(0, "tick")
		return
	}
	m.echoed = m.echoed[:0]
	env.After(tick, "tick")
}
