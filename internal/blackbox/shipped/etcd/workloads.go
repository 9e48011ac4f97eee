package etcd

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/torture-harness/torture/checker"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	shared "github.com/torture-harness/torture/internal/blackbox/database/etcd"
	"github.com/torture-harness/torture/internal/histories/catchup"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

const (
	locks = 5
	ttl   = 2 * time.Second // of a lock's lease; the least that etcd grants by default
	stall = ttl + time.Second
)

func keyName(i int) json.RawMessage { return histories.Encode(fmt.Sprint("k", i)) }

// compactWorkload returns the workload compact. It has one register, since --delete-first
// would delete the others. Writes are rare, since each one hides the loss of the one before.
func compactWorkload() targets.Workload {
	w := targets.Registers(0)
	w.Name, w.Doc = "compact", "reads and writes one register, and compacts the store at the revision of each write"
	w.Model, w.Models, w.Variants = nil, nil, nil
	w.Ops = func(targets.Params) gen.Generator { return gen.Reads(0.9, gen.Register(gen.Uniform(1), 0)) }
	w.Final = targets.Asked(gen.Op{F: "read", Key: keyName(0)})
	return w
}

// listAppendWorkload returns the workload list-append. Serializable reads may be stale, but each
// sees one revision, so only the order of real time is lost.
func listAppendWorkload() targets.Workload {
	w := targets.SystemWorkload("list-append")
	w.Model = func(p targets.Params) string {
		if p.Options.Flag("reads") == "serializable" {
			return "serializable"
		}
		return "strict-serializable"
	}
	return w
}

func lockWorkload() targets.Workload {
	key, token := keyName(0), histories.Encode(7)
	check := func(targets.Params) checker.Checker { return holders() }
	return targets.Workload{
		Name: "lock", Doc: "writes under a few locks; holders of k0 wait until their lease has expired",
		Requests: []system.Request{{
			F: "acquire", Doc: "takes the lock for " + ttl.String() + " without waiting, and returns a token greater than all before",
			Key: key, Results: []json.RawMessage{token}, Refusals: []system.NoEffect{shared.Held},
		}, {
			F: "write", Doc: "writes the token of this process to the register that the lock protects, and returns the token",
			Key: key, Results: []json.RawMessage{token}, Refusals: []system.NoEffect{shared.NotHolder},
		}, {
			F: "release", Doc: "gives up the lock of this process",
			Key: key, Refusals: []system.NoEffect{shared.NotHolder},
		}, {
			F: "read", Doc: "returns the value of the register, or null if it was never written",
			Key: key, Results: []json.RawMessage{token, json.RawMessage(`null`)},
		}},
		Ops: func(targets.Params) gen.Generator {
			sections := []gen.Generator{section(key, stall)}
			for i := 1; i < locks; i++ {
				sections = append(sections, section(keyName(i), 0))
			}
			return gen.EachThread(gen.Cycle(gen.Seq(sections...)))
		},
		Final:   targets.Asked(gen.Op{F: "read", Key: key}),
		Checker: check, Clients: check, LastWrites: lastSections,
	}
}

// lastSections returns critical sections whose operations are test requests. A new lock passes from each node to the
// next, and back to the first.
func lastSections(p targets.Params) gen.Generator {
	var sections []gen.Generator
	for i, node := range slices.Concat(p.Nodes, p.Nodes[:1]) {
		sections = append(sections, gen.Map(func(op gen.Op) gen.Op {
			op.Node = node
			return catchup.AsTest(op, i)
		}, section(keyName(locks), 0)))
	}
	return gen.Reserve(nil, gen.Share{Threads: 1, Generator: gen.Seq(sections...)})
}

// section returns one attempt at a critical section: two writes, with a pause between them.
func section(key json.RawMessage, pause time.Duration) gen.Generator {
	write, release := gen.Op{F: "write", Key: key}, gen.Op{F: "release", Key: key}
	return ifOK(gen.Op{F: "acquire", Key: key}, ifOK(write, gen.Seq(gen.Sleep(pause), ifOK(write, gen.Of(release)))))
}

// ifOK returns op, followed by rest if op succeeds.
func ifOK(op gen.Op, rest gen.Generator) gen.Generator {
	return gen.Then(op, func(done gen.Op) gen.Generator {
		if done.Type != histories.OK {
			return nil
		}
		return rest
	})
}
