package conformance

import (
	"encoding/json"

	"github.com/torture-harness/torture/node"
)

func steps(s ...step) []step            { return s }
func oneOf(outcomes ...string) []string { return outcomes }
func only(outcome string) []string      { return []string{outcome} }

// effects are the rules of answers, records, messages and timers.
var effects = []rule{{
	name:    "records, roles and notes appear in the order of their effects",
	steps:   steps(do(record("a"), batch(note("b")), record("c"), sync, act(func(env *node.Env, _ node.Request) { env.Role("leader", 3) }), record("d"))),
	allowed: only("n1: a, c, b, leader in term 3, d"),
}, {
	name:    "an answer has its canonical value and its further fields, or its reason",
	steps:   steps(do(reply(json.RawMessage(`{"b": 1.0, "a": "<"}`), node.Ext{Name: "term", Value: 4})), do(fail("busy")), do()),
	allowed: only(`1: ok {"a":"<","b":1} term=4 | 2: fail busy`),
}, {
	name:    "a later step can answer",
	steps:   steps(do(hold), do(reply(2)), do(after(1, "t", release(1))), await("timer t")),
	allowed: only("n1: timer t | 1: ok 1 | 2: ok 2"),
}, {
	name:    "a message arrives with the name of its sender",
	steps:   steps(do(say("n2", "hi")), await("says hi")),
	allowed: only("n2: n1 says hi"),
}, {
	name:    "a message to the node itself arrives in a later step",
	steps:   steps(do(say("n1", "hi"), record("sent")), await("says hi")),
	allowed: only("n1: sent, n1 says hi"),
}, {
	name: "sender and receiver share no memory",
	steps: steps(do(act(func(env *node.Env, _ node.Request) {
		text := []byte("old")
		env.Broadcast(word{text})
		copy(text, "new")
	})), await("n1: n1 says"), await("n2: n1 says")),
	allowed: only("n1: n1 says old | n2: n1 says old"),
}, {
	name:    "timers fire once, in the order of their deadlines, and never early",
	steps:   steps(do(after(2, "a"), after(3, "b", after(2, "last")), after(1, "c"), after(-1, "past")), await("timer last")),
	allowed: only("n1: timer past, timer c, timer a, timer b, timer last"),
}, {
	name:    "a timer replaces one of the same name",
	steps:   steps(do(after(never, "sooner")), do(after(1, "later"), after(never, "later"), after(2, "sooner", after(1, "last"))), await("timer last")),
	allowed: only("n1: timer sooner, timer last"),
}, {
	name:    "a cancelled timer does not fire",
	steps:   steps(do(after(1, "a"), cancel("a"), cancel("unset"), after(2, "b", cancel("c")), after(3, "c"), after(4, "last")), await("timer last")),
	allowed: only("n1: timer b, timer last"),
}, {
	name:    "no timer survives a crash",
	steps:   steps(do(after(1, "old"), kill), do(after(2, "last")), await("timer last")),
	allowed: only("n1: life 2 {}, timer last"),
}, {
	name:    "effects before a crash happen",
	steps:   steps(do(write("a", "1"), record("before"), reply(1), kill)),
	allowed: only("n1: before, life 2 {a=1} | 1: ok 1"),
}, {
	name:    "effects after a crash do not happen",
	steps:   steps(do(kill, write("a", "1"), sync, record("after"), say("n2", "after"), reply(1)), do(say("n2", "again")), await("says again")),
	allowed: only("n1: life 2 {} | n2: n1 says again"),
}, {
	name:    "each restart begins a new life, whose requests are answered",
	steps:   steps(do(hold), do(kill), do(power), do(reply(4))),
	allowed: only("n1: life 2 {}, life 3 {} | 4: ok 4"),
}}

// disks are the rules of writes, syncs and notes.
var disks = []rule{{
	name:    "reads see the latest write, synced or not",
	steps:   steps(do(write("a", "1"), sync, write("b", "1")), do(read("a"), read("b"), write("a", "2"), read("a")), do(read("a"), read("c"))),
	allowed: only("n1: a=1, b=1, a=2, a=2, no c"),
}, {
	name:    "keys are sorted, and selected by prefix",
	steps:   steps(do(write("k/2", "x"), write("l", "x"), write("k/10", "x")), do(list("k/"), write("k", "x"), write("k/1", "x")), do(list("k/"), list("z"))),
	allowed: only("n1: {k/10=x k/2=x}, {k/1=x k/10=x k/2=x}, {}"),
}, {
	name:    "a deleted key is gone, and an empty value is not",
	steps:   steps(do(write("a", "1"), write("b", ""), sync), do(list(""), remove("a"), remove("unknown")), do(read("a"), list(""), sync, power)),
	allowed: only("n1: {a=1 b=}, no a, {b=}, life 2 {b=}"),
}, {
	name:    "the last change of a key in a batch counts",
	steps:   steps(do(batch(put("a", "1"), node.Del("a"), node.Del("b"), put("b", "1"), put("b", "2"))), do(read("a"), list(""), kill)),
	allowed: only("n1: no a, {b=2}, life 2 {b=2}"),
}, {
	name:    "the death of a process loses no write",
	steps:   steps(do(write("a", "1"), write("b", "1"), sync, remove("a")), do(write("c", "1"), kill)),
	allowed: only("n1: life 2 {b=1 c=1}"),
}, {
	name:      "a power loss keeps synced writes, and a prefix of the later batches",
	steps:     steps(do(write("a", "1"), sync, batch(put("a", "2"), put("b", "2"))), do(remove("a"), write("c", "3"), power)),
	allowed:   oneOf("n1: life 2 {a=1}", "n1: life 2 {a=2 b=2}", "n1: life 2 {b=2}", "n1: life 2 {b=2 c=3}"),
	sometimes: "n1: life 2 {a=1}",
}, {
	name:      "a power loss before the sync can undo an acknowledged write",
	steps:     steps(do(write("a", "1"), reply(1), power, sync)),
	allowed:   oneOf("n1: life 2 {} | 1: ok 1", "n1: life 2 {a=1} | 1: ok 1"),
	sometimes: "n1: life 2 {} | 1: ok 1",
}, {
	name:      "a restart does not sync",
	steps:     steps(do(write("a", "1"), kill), do(power)),
	allowed:   oneOf("n1: life 2 {a=1}, life 3 {}", "n1: life 2 {a=1}, life 3 {a=1}"),
	sometimes: "n1: life 2 {a=1}, life 3 {}",
}, {
	name:    "a sync covers the writes of an earlier process",
	steps:   steps(do(write("a", "1"), write("b", "1"), write("c", "1"), kill), do(sync, power)),
	allowed: only("n1: life 2 {a=1 b=1 c=1}, life 3 {a=1 b=1 c=1}"),
}, {
	name:    "a write that survived a power loss is durable",
	steps:   steps(do(write("a", "1"), write("a", "2"), power), do(power)),
	allowed: oneOf("n1: life 2 {}, life 3 {}", "n1: life 2 {a=1}, life 3 {a=1}", "n1: life 2 {a=2}, life 3 {a=2}"),
}, {
	name:    "a note appears once, at the next sync, and is not on the disk",
	steps:   steps(do(batch(put("a", "1"), note("noted"))), do(list(""), read(saw), sync, sync, kill), do(sync)),
	allowed: only("n1: {a=1}, no saw, noted, life 2 {a=1}"),
}, {
	name:    "after the death of a process, a note appears at the first sync of the next",
	steps:   steps(do(batch(put("a", "1"), note("noted")), kill), do(record("syncs"), sync)),
	allowed: only("n1: life 2 {a=1}, syncs, noted"),
}, {
	name:      "after a power loss, exactly the notes of the remaining batches appear",
	steps:     steps(do(batch(put("a", "1"), note("first")), batch(put("b", "1"), note("second")), power), do(sync, kill)),
	allowed:   oneOf("n1: life 2 {}, life 3 {}", "n1: first, life 2 {a=1}, life 3 {a=1}", "n1: first, second, life 2 {a=1 b=1}, life 3 {a=1 b=1}"),
	sometimes: "n1: life 2 {}, life 3 {}",
}}

// mistakes are the rules for nodes that break the contract of package node. None of them is a
// failure of the world.
var mistakes = []rule{
	panics("a handler panics", "ouch", act(func(*node.Env, node.Request) { panic("ouch") })),
	panics("a message goes to an unknown node", `it sends to "n9", which is no node`, say("n9", "hi")),
	panics("a message has an unknown type", "message type int is not listed in Messages", send("n2", 7)),
	panics("a key is read as another type", "disk key k: it was not written as a string", act(func(env *node.Env, _ node.Request) {
		env.Write("k", 1)
		env.Read("k", new(string))
	})),
	panics("an answer cannot be encoded", "encode chan int: …", reply(make(chan int))),
	panics("a further field has a reserved name", `the further field "type" of an answer has a name that histories reserve`, reply(1, node.Ext{Name: "type", Value: "fail"})),
	panics("a further field is not JSON", `the further field term is "{", which is not JSON`, reply(1, node.Ext{Name: "term", Value: json.RawMessage("{")})),
	panics("a record is not JSON", `the record saw is "{", which is not JSON`, act(func(env *node.Env, _ node.Request) { env.Record(saw, json.RawMessage("{")) })),
	panics("a note is not JSON", `the note saw is "{", which is not JSON`, act(func(env *node.Env, _ node.Request) { env.Batch(node.Note(saw, json.RawMessage("{"))) })),
	{
		name:    "a message cannot be decoded",
		steps:   steps(do(send("n2", garbled{})), await("panic")),
		allowed: only("n2: panic: …message garbled: it is garbled"),
	}, {
		name:    "the decoder of a message panics",
		steps:   steps(do(send("n2", explosive{})), await("panic")),
		allowed: only("n2: panic: …it explodes"),
	}, {
		name:    "a request is answered twice",
		steps:   steps(do(hold, fail("busy"), reply(1)), do(release(2))),
		allowed: only(`n1: answered-twice {"request":1,"type":"ok","value":1}, answered-twice {"request":1,"type":"ok","value":2} | 1: fail busy`),
	}, {
		name:    "a request that never came is answered",
		steps:   steps(do(stray)),
		allowed: only(`n1: answered-unasked {"request":1000,"type":"fail","error":"stray"}`),
	}, {
		name:    "after a restart, such an answer may belong to an earlier life",
		steps:   steps(do(kill), do(stray, reply(2))),
		allowed: only("n1: life 2 {} | 2: ok 2"),
	}, {
		name:    "an answer that is not JSON leaves the outcome unknown",
		steps:   steps(do(reply(json.RawMessage("{"))), do(reply(json.RawMessage(`{"a":1,"a":2}`))), do(reply(3))),
		allowed: only("3: ok 3"),
	},
}

// stray answers a request that the node has not received.
var stray = act(func(env *node.Env, _ node.Request) { env.Fail(node.Request{ID: 1000}, "stray") })

// panics returns the rule that a mistake makes its node panic with a message, and that no effect of
// the step happens.
func panics(name, message string, mistake action) rule {
	return rule{
		name:    name,
		steps:   steps(do(record("before"), batch(note("noted")), sync, reply(0), mistake, record("after"))),
		allowed: only("n1: panic: " + message),
	}
}
