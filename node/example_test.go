package node_test

import (
	"fmt"

	"github.com/torture-harness/torture/node"
)

// maximum is a replica of a number that only grows.
type maximum struct{ value int }

// raised is the message with which a replica announces its value.
type raised struct{ Value int }

func (m *maximum) Start(env *node.Env) { env.Read("value", &m.value) }

func (m *maximum) Request(env *node.Env, r node.Request) {
	var value int
	if r.F != "raise" || r.Decode(&value) != nil {
		env.Fail(r, "want raise, with a number")
		return
	}
	m.raise(env, value)
	env.BroadcastOthers(raised{m.value})
	env.Reply(r, m.value)
}

func (m *maximum) Receive(env *node.Env, _ node.ID, msg any) { m.raise(env, msg.(raised).Value) }

func (m *maximum) Timer(*node.Env, string) {}

// raise makes the value durable before any later effect can reveal it.
func (m *maximum) raise(env *node.Env, value int) {
	m.value = max(m.value, value)
	env.Write("value", m.value)
	env.Sync()
}

// A node performs no I/O: each step only requests effects, and a crash can fall between any
// two. This example plays the world for one step, and prints them. To test a node, use
// package nodetest or torture.Hunt.
func ExampleNode() {
	var replica node.Node = &maximum{}
	env := node.NewEnv(node.Host{ID: "n1", Peers: []node.ID{"n1", "n2", "n3"}, Codec: node.Messages(raised{})})

	env.Begin(0, 0)
	replica.Request(env, node.Request{ID: 1, F: "raise", Value: []byte("7")})
	for _, effect := range env.End() {
		switch effect.Kind {
		case node.Write:
			fmt.Println("write", effect.Changes[0].Key)
		case node.Sync:
			fmt.Println("sync")
		case node.Send:
			fmt.Println("send to", effect.To)
		case node.Answer:
			fmt.Println("answer", string(effect.Value))
		}
	}
	// Output:
	// write value
	// sync
	// send to n2
	// send to n3
	// answer 7
}
