package run_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/targets"
)

// A brokerDisk is shared by the nodes of a run, and survives their crashes.
type brokerDisk struct {
	defect   string
	queues   map[string][]json.RawMessage
	logs     map[string][]json.RawMessage // by key and offset; nil: a gap
	requests int
	starts   int
}

// broker is a node with queues and logs. It leaves every 50th request without an answer, after the
// request has taken effect.
type broker struct{ *brokerDisk }

func (b broker) Timer(*node.Env, string)         {}
func (b broker) Receive(*node.Env, node.ID, any) {}

func (b broker) Start(*node.Env) {
	if b.starts++; b.starts <= 3 || b.defect != "loses its end" {
		return
	}
	for _, all := range []map[string][]json.RawMessage{b.queues, b.logs} {
		for key, values := range all {
			all[key] = values[:len(values)/2]
		}
	}
}

func (b broker) Request(env *node.Env, r node.Request) {
	b.requests++
	if b.defect == "has one leader" && env.ID != "n2" {
		env.Fail(r, "not-leader")
		return
	}
	silent := b.requests%50 == 0 && b.defect != "drops" && b.defect != "loses its end"
	var result any
	if r.Key != nil {
		result = b.queue(r, silent)
	} else {
		result = b.transact(r, env.ID)
	}
	if result == "aborted" {
		env.Fail(r, "aborted")
	} else if !silent {
		env.Reply(r, result)
	}
}

func (b broker) queue(r node.Request, silent bool) any {
	key := string(r.Key)
	if b.defect == "ignores keys" {
		key = ""
	}
	switch q := b.queues[key]; {
	case r.F == "enqueue" && b.defect == "drops" && b.requests%100 == 0:
	case r.F == "enqueue" && b.defect == "is a stack":
		b.queues[key] = slices.Insert(q, 0, r.Value)
	case r.F == "enqueue":
		b.queues[key] = append(q, r.Value)
	case len(q) > 0:
		redelivers := silent && b.defect != "pops" || b.defect == "redelivers" && b.requests%7 == 0 || b.defect == "never removes"
		if !redelivers {
			b.queues[key] = q[1:]
		}
		return q[0]
	}
	return r.Value
}

func (b broker) transact(r node.Request, self node.ID) any {
	var steps [][]json.RawMessage
	if err := json.Unmarshal(r.Value, &steps); err != nil {
		panic(err)
	}
	aborts := len(steps[len(steps)-1]) == 1
	results := make([]any, len(steps))
	for i, s := range steps {
		if string(s[0]) != `"poll"` {
			continue
		}
		var from int
		_ = json.Unmarshal(s[2], &from)
		log, records := b.logs[string(s[1])], [][]any{}
		switch {
		case b.defect == "lags at one node" && self == "n3":
			log = log[:len(log)/2]
		case b.defect == "begins too early":
			from = max(0, from-1)
		case b.defect == "begins too late" && b.requests%20 == 0:
			from++
		}
		for ; from < len(log) && len(records) < 30; from++ {
			if log[from] != nil {
				records = append(records, []any{from, log[from]})
			}
		}
		results[i] = []any{s[0], s[1], records}
	}
	for i, s := range steps {
		if string(s[0]) == `"send"` {
			key, stored := string(s[1]), s[2]
			if aborts && b.defect != "keeps aborted" || b.defect == "drops" && b.requests%100 == 0 {
				stored = nil
			}
			results[i] = []any{s[0], s[1], []any{len(b.logs[key]), s[2]}}
			b.logs[key] = append(b.logs[key], stored)
		}
	}
	if aborts {
		return "aborted"
	}
	return results
}

func TestWorkloadsOfMessages(t *testing.T) {
	short.Skip(t, "runs of every workload")
	for _, c := range []struct {
		workload, model, defect string
		verdict                 checker.Verdict
		says                    string // the kind of an anomaly, or a part of the reason
	}{
		{"queue", "", "", checker.Valid, ""},
		{"queue", "", "has one leader", checker.Valid, ""},
		{"queue", "", "redelivers", checker.Valid, ""},
		{"queue", "", "drops", checker.Invalid, "lost"},
		{"queue", "", "loses its end", checker.Invalid, "lost"},
		{"queue", "", "pops", checker.Unknown, "dequeues of unknown outcome"},
		{"queue", "", "never removes", checker.Unknown, "never found the queue empty"},
		{"queue", "", "ignores keys", checker.Unknown, "a separate queue for each"},
		{"queue", "exactly-once", "pops", checker.Valid, ""},
		{"queue", "exactly-once", "is a stack", checker.Valid, ""},
		{"queue", "exactly-once", "redelivers", checker.Invalid, "duplicated"},
		{"queue", "exactly-once", "drops", checker.Invalid, "lost"},
		{"queue", "fifo", "pops", checker.Valid, ""},
		{"queue", "fifo", "is a stack", checker.Invalid, ""},
		{"kafka", "", "", checker.Valid, ""},
		{"kafka", "", "has one leader", checker.Valid, ""},
		{"kafka", "", "drops", checker.Invalid, "lost-write"},
		{"kafka", "", "loses its end", checker.Invalid, "inconsistent-offsets"},
		{"kafka", "", "begins too early", checker.Invalid, "nonmonotonic-poll"},
		{"kafka", "", "begins too late", checker.Invalid, "poll-skip"},
		{"kafka", "", "lags at one node", checker.Unknown, "at n3 stopped before offset"},
		{"kafka-txn", "", "", checker.Valid, ""},
		{"kafka-txn", "", "has one leader", checker.Valid, ""},
		{"kafka-txn", "", "drops", checker.Invalid, "lost-write"},
		{"kafka-txn", "", "keeps aborted", checker.Invalid, "G1a"},
	} {
		for seed := range uint64(3) {
			disk := &brokerDisk{defect: c.defect, queues: map[string][]json.RawMessage{}, logs: map[string][]json.RawMessage{}}
			target := targets.Target{
				Name: "broker", Faults: []nemesis.Kind{nemesis.Kill}, Workloads: []targets.Workload{targets.SystemWorkload(c.workload)},
				Nodes: []targets.Role{{Name: "broker", Count: 3, New: func(node.Options) node.Node { return broker{disk} }}},
			}
			m := store.Manifest{Seed: seed, Model: c.model, TimeLimit: 20 * time.Second, Recovery: time.Second}
			// A crash can drop the answer to a dequeue that has removed its element, as with the defect "pops".
			if c.defect == "" && c.workload != "queue" || c.defect == "pops" || c.defect == "loses its end" {
				m.Nemesis, m.Interval = []string{"kill"}, 2*time.Second
			}
			tr, err := run.NewTrial(target, m, nil)
			if err != nil {
				t.Fatal(err)
			}
			h, _, err := tr.Simulate(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			r := tr.ClientsChecker().Check(t.Context(), h) // the broker breaks the contract of nodes
			said := r.Why
			for _, a := range r.Anomalies {
				said += fmt.Sprintf("\n%s: %s", a.Kind, a.Why)
			}
			finalSends := 0
			for _, op := range h.All() {
				if op.Final && op.Type == histories.OK && strings.Contains(string(op.Value), `"send"`) {
					finalSends++
				}
			}
			if c.workload != "queue" && finalSends < len(disk.logs) {
				t.Errorf("%v, seed %d: %d final sends succeeded: want one for each of %d logs", c, seed, finalSends, len(disk.logs))
			}
			if skipsOrder := strings.Contains(fmt.Sprint(r.Unchecked), "order"); c.model != "" && skipsOrder == (c.model == "fifo") {
				t.Errorf("%v, seed %d: the result skips %q", c, seed, r.Unchecked)
			}
			if r.Verdict != c.verdict || !strings.Contains(said, c.says) {
				t.Errorf("%v, seed %d: %v: %.600s", c, seed, r.Verdict, said)
			}
		}
	}
}
