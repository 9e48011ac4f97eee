package targets

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/kafka"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/internal/targets/rounds"
	"github.com/torture-harness/torture/system"
)

const (
	logKeys     = 4  // number of logs, unless the run names another
	logStepsMax = 4  // sends and polls in one transaction
	abortEvery  = 20 // one in so many transactions aborts
)

var (
	sendRequest = system.Request{
		F: "send", Doc: `appends a message to a log, and returns it with its offset: ["send",key,message]`,
		Value: json.RawMessage(`[["send",3,"m7"]]`), Results: examples(`[["send",3,[12,"m7"]]]`), Validate: validateLogSteps,
	}
	pollRequest = system.Request{
		F: "poll", Doc: `returns some of the next messages of a log from an offset on, or [] if the node says that there are none: ["poll",key,offset]`,
		Value: json.RawMessage(`[["poll",3,10]]`), Results: examples(`[["poll",3,[[10,"m4"],[12,"m7"]]]]`, `[["poll",3,[]]]`), Validate: validateLogSteps,
	}
	logTxnRequest = system.Request{
		F: "txn", Doc: `performs sends and polls in one transaction, and commits it; if the last step is ["abort"], it aborts and fails`,
		Value: json.RawMessage(`[["poll",1,4],["send",3,"m7"]]`), Results: examples(`[["poll",1,[[4,"m2"]]],["send",3,[12,"m7"]]]`),
		Validate: validateLogSteps, Refusals: []system.NoEffect{"aborted"},
	}
)

// logWorkload returns the workload kafka.
func logWorkload() Workload {
	return logsOf("kafka", "sends messages to a few logs with offsets, and polls them", sendRequest)
}

// logTxnWorkload returns the workload kafka-txn.
func logTxnWorkload() Workload {
	return logsOf("kafka-txn", "like kafka, but in transactions, some of which abort", logTxnRequest)
}

// logsOf returns a workload of logs whose messages are sent by the request write. Each poll names its
// offset, so that a client needs no state and can be replaced at any time.
func logsOf(name, doc string, write system.Request) Workload {
	large := write
	large.Results = examples(`[["send",3,[12,` + largeValue + `]]]`)
	return Workload{
		Name: name, Doc: doc, Requests: []system.Request{write, pollRequest},
		Variants: map[string][]system.Request{variant.LargeValues: largeValues(large, `[["send",3,`+largeValue+`]]`)},
		Ops: func(p Params) gen.Generator {
			return &logOps{logPlan: &logPlan{write.F, p.KeyDist(gen.Uniform(logKeys)), p.FirstKey}, positions: make([]map[int]int64, p.Clients)}
		},
		Final: func(p Params, _ string) []FinalOp { return []FinalOp{{Op: pollOp(p.FirstKey, 0)}} },
		CatchUp: func(p Params) gen.Generator {
			sends := func(load logLoad, nodes []string) []testRequest {
				keys := slices.Sorted(maps.Keys(load.ends))
				return atEachNode(nodes, testsPerNode, min(len(keys), objects), func(i, n int) gen.Op {
					steps := [][]any{{"send", keys[i], fmt.Sprint("test", n)}}
					if write.F == logTxnRequest.F { // only a transaction over several logs can be torn
						steps = append(steps, []any{"send", keys[(i+1)%len(keys)], fmt.Sprint("second", n)})
					}
					return gen.Op{F: write.F, Value: histories.Encode(steps)}
				})
			}
			return afterTests(p, sends, inRounds(logLoad.after, func(load logLoad, past rounds.Past) gen.Generator { return sweepRound(p, write.F, load, past) }))
		},
	}.judged(func() checker.Checker { return unlessArriving(kafka.New(kafka.Options{})) }).steady(renewed)
}

func pollOp(key int, offset int64) gen.Op {
	return gen.Op{F: "poll", Value: histories.Encode([][]any{{"poll", key, offset}})}
}

// logOps is the endless generator of sends and polls. Each client reads each log from its start, and
// advances only by the polls of successful operations.
type logOps struct {
	*logPlan
	n         int             // operations so far
	positions []map[int]int64 // by client and key: the next offset to poll; never modified
}

type logPlan struct {
	write    string // the operation that sends: send or txn
	keys     gen.KeyDist
	firstKey int
}

func (g *logOps) Op(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	ctx = ctx.At(uint64(g.n))
	r := ctx.At(0).Rand()
	client, free := ctx.SomeFree()
	if !free {
		return nil, g, 0
	}
	most := 1
	if g.write == "txn" {
		most = logStepsMax
	}
	count := 1 + r.IntN(most)
	op, positions := gen.Op{F: "poll"}, g.positions[int(client)%len(g.positions)]
	var steps [][]any
	var polled []int
	for i := range count {
		number := g.n*most + i
		key := g.firstKey + g.keys.Pick(number, r)
		if r.IntN(2) == 0 && !slices.Contains(polled, key) {
			steps, polled = append(steps, []any{"poll", key, positions[key]}), append(polled, key)
		} else {
			steps, op.F = append(steps, []any{"send", key, fmt.Sprint("m", number)}), g.write
		}
	}
	if count > 1 {
		op.F = g.write
	}
	if op.F == "txn" && len(polled) < count && r.IntN(abortEvery) == 0 {
		steps = append(steps, []any{"abort"})
	}
	op.Value = histories.Encode(steps)
	return ctx.FillFor(op, client), &logOps{g.logPlan, g.n + 1, g.positions}, 0
}

func (g *logOps) Update(_ gen.Context, ev gen.Op) gen.Generator {
	if ev.Type != histories.OK || !ev.Process.Client() {
		return g
	}
	next, client := g, int(ev.Process)%len(g.positions)
	for _, s := range logSteps(ev.Value) {
		if last, some := s.lastOffset(); some && s.f == "poll" {
			positions := map[int]int64{}
			maps.Copy(positions, next.positions[client])
			positions[s.key] = last + 1
			next = &logOps{g.logPlan, g.n, slices.Clone(next.positions)}
			next.positions[client] = positions
		}
	}
	return next
}
