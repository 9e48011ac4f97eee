package maelstrom

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/classic"
	"github.com/torture-harness/torture/checker/object"
	"github.com/torture-harness/torture/checker/txn"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/reason"
	"github.com/torture-harness/torture/internal/histories/catchup"
	"github.com/torture-harness/torture/targets"
)

// Maelstrom's names of the workloads.
const (
	echo       = "echo"
	uniqueIDs  = "unique-ids"
	broadcast  = "broadcast"
	gSet       = "g-set"
	gCounter   = "g-counter"
	pnCounter  = "pn-counter"
	linKV      = "lin-kv"
	kafkaLogs  = "kafka"
	listAppend = "txn-list-append"
	rwRegister = "txn-rw-register"
)

// Default operations per second. Each message of a process costs real time, so only workloads whose defects are races get many.
const (
	calmRate = 10
	raceRate = 100
)

// A workload is one of Maelstrom's, without what all of them share.
type workload struct {
	targets.Workload
	guarantee string
}

func workloads() []workload {
	return []workload{
		echoes(),
		ids(),
		set(broadcast, "broadcasts numbers, and reads those that a node has received"),
		set(gSet, "adds numbers to one set, and reads all of it"),
		counter(gCounter, "adds to one counter, and reads it", 0),
		counter(pnCounter, "adds to one counter, subtracts from it, and reads it", -5),
		registers(),
		logs(),
		transactions(listAppend, "transactions that append to lists and read them", "append", txn.ListAppend),
		transactions(rwRegister, "transactions that write and read registers", "w", divergingRegisters),
	}
}

// complete returns w with the settings and figures of all workloads.
func (w workload) complete() targets.Workload {
	own := w.Checker
	w.Checker = func(p targets.Params) checker.Checker { return withFigures(w.Name, p.Options, own(p)) }
	w.Clients = w.Checker
	w.ClientsPerNode = 1
	w.MinOps = targets.MinOps{Sim: 1, Containers: 1} // Maelstrom's tutorial has runs of ten operations
	return w.Workload
}

// finally returns the Workload.Final that asks each node for op. A node may refuse it, as a follower does.
func finally(op gen.Op) func(targets.Params, string) []targets.FinalOp {
	return func(targets.Params, string) []targets.FinalOp {
		return []targets.FinalOp{{Op: op, Refusal: unavailable}}
	}
}

// rereadTimeout returns for how long final reads are repeated after the recovery, before missing data counts as lost.
// It leaves time for the last round within Params.CatchUpLimit.
func rereadTimeout(p targets.Params) time.Duration { return min(2*p.Recovery, p.CatchUpLimit*4/5) }

// rereadPause is the time between two final reads that wait for the same data.
const rereadPause = time.Second

// provisional returns the final read op with the mark that what it lacks may still arrive.
func provisional(op gen.Op) gen.Op { return catchup.With(op, catchup.Overdue, false) }

func echoes() workload {
	text := func(op gen.Op) gen.Op {
		op.Value = histories.Encode(fmt.Sprintf("Please echo %s", op.Value))
		return op
	}
	return workload{targets.Workload{
		Name: echo, Doc: "sends texts, which the node must return", Rate: calmRate,
		Ops:     func(targets.Params) gen.Generator { return gen.Map(text, gen.Count("echo", 1)) },
		Checker: func(targets.Params) checker.Checker { return echoChecker() },
	}, "each reply has the text of its request"}
}

func ids() workload {
	generate := gen.Op{F: "generate"}
	return workload{targets.Workload{
		Name: uniqueIDs, Doc: "asks nodes for new ids", Rate: raceRate,
		Ops:     func(targets.Params) gen.Generator { return gen.Repeat(gen.Of(generate)) },
		Final:   finally(generate),
		Checker: func(targets.Params) checker.Checker { return classic.UniqueIDs() },
	}, "no id is given out twice"}
}

func set(name, doc string) workload {
	reread := targets.SystemWorkload(targets.EventualSet).CatchUp
	return workload{targets.Workload{
		Name: name, Doc: doc, Rate: calmRate, Grows: true,
		Ops:   func(targets.Params) gen.Generator { return gen.Sets(0.5) },
		Final: finally(provisional(gen.Op{F: "read"})),
		CatchUp: func(p targets.Params) gen.Generator {
			p.CatchUpLimit = rereadTimeout(p) * 5 / 4 // its reads are overdue in the last fifth
			return reread(p)
		},
		Checker: func(targets.Params) checker.Checker { return object.SetFull(object.SetFullOptions{Settles: true}) },
	}, "every acknowledged number reaches every node"}
}

func registers() workload {
	const opsPerKey = 100
	cas := targets.CAS(opsPerKey)
	numbered := func(op gen.Op) gen.Op {
		op.Key = json.RawMessage(strings.Trim(string(op.Key), `"k`))
		return op
	}
	return workload{targets.Workload{
		Name: linKV, Doc: cas.Doc, Rate: raceRate / 2,
		Ops:     func(p targets.Params) gen.Generator { return gen.Map(numbered, cas.Ops(p)) },
		Final:   finally(gen.Op{F: "read", Key: histories.Encode(0)}),
		Checker: cas.Clients,
	}, "linearizable per key"}
}

// transactions returns a workload whose writing steps have the name write.
func transactions(name, doc, write string, judge func(txn.Options) checker.Checker) workload {
	return workload{targets.Workload{
		Name: name, Doc: doc, Rate: raceRate / 2,
		Ops: func(p targets.Params) gen.Generator {
			return &txnOps{keys: newKeyPool(p), write: write, stepsMax: p.Options.Int(txnLengthFlag)}
		},
		Final:   finally(gen.Op{F: "txn", Value: json.RawMessage(`[["r",0,null]]`)}),
		Model:   func(targets.Params) string { return "strict-serializable" },
		Checker: func(p targets.Params) checker.Checker { return judge(txn.Options{Model: p.Model}) },
	}, "--model over all keys (default strict-serializable)"}
}

// divergingRegisters returns the checker rw-register, for which final reads prove no standstill. Under a weak model,
// nodes may apply writes in the order of their arrival, and so disagree for ever.
func divergingRegisters(o txn.Options) checker.Checker {
	judge := txn.RWRegister(o)
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		r := judge.Check(ctx, h)
		if !slices.ContainsFunc(r.Reasons, func(why checker.Reason) bool { return why.Code == reason.Standstill }) {
			return r
		}
		load, err := without(h, func(s histories.Span) bool { return h.Final(s.Begin) })
		if err != nil {
			return r
		}
		return judge.Check(ctx, load)
	})
}

// without returns h without the calls for which hidden is true. Ops that checkers ignore take their places,
// so anomalies refer to h too.
func without(h histories.History, hidden func(histories.Span) bool) (histories.History, error) {
	gone := map[int]bool{}
	for s := range h.Spans() {
		if hidden(s) {
			gone[s.Begin], gone[s.End] = true, true
		}
	}
	var b histories.Builder
	for i, op := range h.All() {
		if gone[i] {
			op.Process, op.Type, op.Final = histories.World, histories.Info, false
		}
		if err := b.Add(op); err != nil {
			return h, err
		}
	}
	return b.History().WithCompleteness(h.Completeness()), nil
}
