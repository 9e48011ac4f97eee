package workload

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/corruption"
	"github.com/torture-harness/torture/internal/histories/idempotent"
	"github.com/torture-harness/torture/nemesis"
)

var first, three = []string{"n1"}, []string{"n1", "n2", "n3"}

var testFaults = map[string]nemesis.Fault{
	"cut":       {Kind: nemesis.Partition, Params: nemesis.Params{Drop: map[string][]string{"n1": {"n2", "n3"}, "n2": first, "n3": first}}},
	"bridge":    {Kind: nemesis.Partition, Params: nemesis.Params{Drop: map[string][]string{"n1": {"n2"}, "n2": first}}},
	"pause":     {Kind: nemesis.Pause, Targets: first},
	"kill":      {Kind: nemesis.Kill, Targets: first},
	"stop-all":  {Kind: nemesis.Stop, Targets: three},
	"power-all": {Kind: nemesis.Power, Targets: three},
	"clock":     {Kind: nemesis.Clock, Targets: first},
	"corrupt":   {Kind: nemesis.Corrupt, Targets: first},
	"leave":     {Kind: nemesis.Membership, Targets: first},
	"compact":   {Kind: nemesis.Maintenance, Targets: first},
	"bad-disk":  {Kind: nemesis.Disk, Targets: first, Params: nemesis.Params{Shape: "fail-sync"}},
	"slow-disk": {Kind: nemesis.Disk, Targets: first, Params: nemesis.Params{Shape: "slow"}},
}

var testEvidence = map[string]nemesis.Evidence{
	"":         {Verified: true},
	"during":   {Verified: true},
	"unseen":   {},
	"at-sync":  {Verified: true, Point: &nemesis.Point{Call: "sync", Side: "before", Node: "n1"}},
	"at-write": {Verified: true, Point: &nemesis.Point{Call: "write", Side: "before", Node: "n1"}},
	"missed":   {Verified: true, Point: &nemesis.Point{Call: "sync", Side: "before"}},
	"synced":   {Verified: true, WholeSyncs: new(1)},
	"affected": {Verified: true, Affected: new(int64(3))},
}

// told returns the history of these words:
//
//	+cut -cut +kill:unseen   the injection or cure of one of testFaults, with one of testEvidence
//	n1=leader n1=crash       a record of a node
//	n1=flip n1=truncate      the record of a corruption with that shape
//	wait                     two seconds pass
//	write:n2:x add:n1:x:5    a successful operation with its node, key and value
//	txn:n1:r1,a2             a transaction, see txnValue
//	read:n1:x? read:n1:x!e   an operation of unknown outcome, and one that fails with the error e
//	&txn:n1:r1               an operation that completes in the end
//	submit:n1:x:a            an attempt with the idempotency key a, whose effect is the result of effects:n1:x:a
//	+kill:during             an injection that completes after the next word
func told(t *testing.T, words string) histories.History {
	var ops, pending, injecting []histories.Op
	var now histories.Time
	for n, word := range strings.Fields(words) {
		switch node, record, isRecord := strings.Cut(word, "="); {
		case word == "wait":
			now = now.Add(2 * time.Second)
		case isRecord:
			op := histories.Op{Time: now, Process: histories.Named(node), Type: histories.Info, F: record, Value: []byte("{}")}
			switch record {
			case "leader", "follower":
				op.F, op.Value = histories.SeenRoleRecord, histories.Encode(histories.Role{Role: record})
			case corruption.RefusalRecord:
				op.Value = histories.Encode(corruption.Refusal{Restored: true})
			case corruption.Flip, corruption.Truncate:
				op.F, op.Value = corruption.DamageRecord, histories.Encode(corruption.Damage{Shape: record})
			}
			ops = append(ops, op)
		default:
			op, done := callOf(strings.TrimPrefix(word, "&"), histories.Process(n*testClients))
			op.Time, done.Time = now, now
			switch {
			case word[0] == '&':
				ops, pending = append(ops, op), append(pending, done)
			case strings.HasSuffix(word, ":during"):
				ops, injecting = append(ops, op), append(injecting, done)
			default:
				ops, injecting = append(append(ops, op, done), injecting...), nil
			}
		}
	}
	var b histories.Builder
	for i, op := range append(ops, pending...) {
		op.Index = i
		if err := b.Add(op); err != nil {
			t.Fatal(words, err)
		}
	}
	return b.History()
}

// callOf returns the invocation and the completion for a word of told.
func callOf(word string, p histories.Process) (op, done histories.Op) {
	if makeOp := map[byte]func(nemesis.Fault) histories.Op{'+': nemesis.InjectOp, '-': nemesis.CureOp}[word[0]]; makeOp != nil {
		id, seen, _ := strings.Cut(word[1:], ":")
		f := testFaults[id]
		f.ID = id
		done = makeOp(f)
		done.Type, done.Value = histories.OK, histories.Encode(testEvidence[seen])
		return makeOp(f), done
	}
	word, unknown := strings.CutSuffix(word, "?")
	word, reason, failed := strings.Cut(word, "!")
	part := append(strings.SplitN(word, ":", 4), "null")
	op = histories.Op{Process: p, Type: histories.Invoke, F: part[0], Node: part[1], Key: histories.Encode(part[2]), Value: []byte(part[3])}
	if op.F == "txn" {
		op.Key, op.Value = nil, txnValue(part[2])
	}
	done = op
	switch op.F {
	case idempotent.Submit:
		op.Value, done.Value = idempotent.Argument(part[3]), []byte("7")
	case idempotent.Effects:
		op.Value, done.Value = nil, fmt.Appendf(nil, `[{"id":7,"idempotency-key":%q}]`, part[3])
	}
	switch {
	case unknown:
		done.Type = histories.Info
	case failed:
		done.Type, done.Error = histories.Fail, cmp.Or(reason, histories.NotReceived)
	default:
		done.Type = histories.OK
	}
	return op, done
}

// txnValue returns the transaction of steps such as r1,w2,a3, or s1,p1,abort for logs.
func txnValue(steps string) []byte {
	formats := map[byte]string{'r': `["r",%s,null]`, 'w': `["w",%s,7]`, 'a': `["append",%s,7]`, 's': `["send",%s,7]`, 'p': `["poll",%s,0]`}
	var all []string
	for s := range strings.SplitSeq(steps, ",") {
		if s == "abort" {
			all = append(all, `["abort"]`)
		} else {
			all = append(all, fmt.Sprintf(formats[s[0]], s[1:]))
		}
	}
	return []byte("[" + strings.Join(all, ",") + "]")
}

const testClients = 10

// runOf returns a valid run of three nodes. setting is a workload, maybe followed by a model. The
// system has a known leader if the words name one.
func runOf(t *testing.T, setting, words string) Run {
	r := Run{Nodes: three, Clients: testClients, History: told(t, words), Result: checker.Result{Verdict: checker.Valid}}
	r.Workload, r.Model, _ = strings.Cut(setting, " ")
	if strings.Contains(words, "=leader") {
		r.Leader = "leader"
	}
	return r
}

func (r Run) exposes(d Defect) bool { return slices.Contains(r.Claims().Exposed, string(d)) }

func claimsOf(workload, model string, h histories.History, nodes ...string) (finds, misses []string) {
	c := Run{Workload: workload, Model: model, Nodes: nodes, Clients: testClients, History: h, Result: checker.Result{Verdict: checker.Valid}}.Claims()
	return c.Finds, c.Misses
}
