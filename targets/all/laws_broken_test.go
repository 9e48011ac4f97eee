package all

import (
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/pattern"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/targets"
)

// A defect turns a correct system into a useless one. It changes either the nodes, whose records then
// tell the truth, or only the answers in the history of correct nodes.
type defect struct {
	name    string
	nodes   func(node.Node) node.Node
	answers func(histories.History) []histories.Op
}

var defects = []defect{
	{name: "drops all writes", nodes: func(n node.Node) node.Node { return &forgetful{failing{n, 0}} }},
	{name: "freezes", nodes: func(n node.Node) node.Node { return &forgetful{failing{n, loadTime * 2 / 3}} }},
	{name: "stops replicating", nodes: func(n node.Node) node.Node { return &deaf{failing{n, loadTime * 2 / 3}} }},
	{name: "repeats its first answers", answers: repeatingAnswers},
	{name: "invents values", answers: inventingValues},
	{name: "answers no read", answers: func(h histories.History) []histories.Op { return withTimeouts(h, returnsState) }},
}

// exemptions has the defects that the checker of a pattern may pass by itself. Another checker of the run
// must then object: no run is exempt. The checkers of health judge no values, and count only as parts of the run.
var exemptions = []struct {
	checkers, workloads, defects []string // nil: all
	why                          string
}{
	{[]string{"broadcast"}, nil, nil, "the tests of checker/all hold it to the laws"},
	{[]string{"movement"}, nil, nil, "it compares maps of shards, and reads no data"},
	{[]string{"breaker"}, nil, nil, "it judges which calls pass; retry or idempotency judges their effects"},
	{[]string{"retry"}, []string{"service"}, nil, "idempotency judges the effects of this workload"},
	{[]string{"retry"}, nil, []string{"answers no read"}, "calls are no reads, and the records show attempts and effects without answers"},
	{[]string{"retry", "idempotency", "partitioning", "atomic-commit"}, nil, []string{"stops replicating"},
		"these nodes have no replicas; without messages they acknowledge nothing, which recovery reports"},
	{[]string{"raft"}, []string{"broadcast"}, nil, "it judges only the log below this workload; broadcast judges the deliveries"},
	{[]string{"raft"}, []string{"append"}, wrongReads, "it does not replay transactions; list-append judges their reads"},
	{[]string{"raft"}, nil, []string{"drops all writes"}, "the fields that tie answers to entries are optional, and no write is left to show them"},
	{[]string{"raft", "chain"}, nil, []string{"stops replicating"}, "without replication these nodes acknowledge nothing, which recovery reports"},
	{[]string{"chain", "partitioning", "atomic-commit"}, nil, []string{"freezes"}, "they skip answers without their optional fields; the workload's checker judges all answers"},
	{[]string{"chain"}, nil, []string{"repeats its first answers"}, "CRAQ may read an unchanged key at an old position; the workload's checker judges the values"},
	{[]string{"partitioning"}, []string{"register", "cas"}, wrongReads, "it judges owners and keys; linearizable judges the values"},
	{[]string{"atomic-commit"}, nil, append([]string{"answers no read"}, wrongReads...), "it judges votes and decisions; list-append or bank judges the reads"},
}

var wrongReads = []string{"repeats its first answers", "invents values"}

// exemption returns why a checker may pass a defect in a workload, or "" if it must not.
func exemption(checker, workload, defect string) string {
	among := func(names []string, name string) bool { return names == nil || slices.Contains(names, name) }
	for _, e := range exemptions {
		if among(e.checkers, checker) && among(e.workloads, workload) && among(e.defects, defect) {
			return e.why
		}
	}
	return ""
}

func TestLawValidCouldHaveFailed(t *testing.T) {
	eachWorkload(t, func(t *testing.T, target targets.Target, m store.Manifest) {
		tr, h, r := play(t, target, m, nil)
		if r.Verdict != checker.Valid {
			t.Fatalf("correct nodes are %s: %s%s", r.Verdict, r.Why, anomalies(r))
		}
		for _, d := range defects {
			if d.nodes != nil {
				_, _, r = play(t, withNodes(target, d.nodes), m, nil)
			} else {
				r = tr.Checker().Check(t.Context(), historyOf(t, d.answers(h)))
			}
			if r.Verdict == checker.Valid {
				t.Errorf("the run of a system that %s is valid", d.name)
			}
			for _, part := range partsOf(r) {
				ofPattern := slices.ContainsFunc(pattern.Declarations(), func(d checker.Declaration) bool { return d.Name == part.Checker })
				if ofPattern && part.Verdict == checker.Valid && exemption(part.Checker, m.Workload, d.name) == "" {
					t.Errorf("checker %s passes a system that %s", part.Checker, d.name)
				}
			}
		}
	})
}

func withNodes(target targets.Target, wrap func(node.Node) node.Node) targets.Target {
	target.Nodes = slices.Clone(target.Nodes)
	for i, role := range target.Nodes {
		target.Nodes[i].New = func(o node.Options) node.Node { return wrap(role.New(o)) }
	}
	return target
}

// failing is a node whose defect begins some time after its start.
type failing struct {
	node.Node
	from time.Duration
}

func (n *failing) Start(env *node.Env) {
	n.from += env.Now // each clock has an origin of its own
	n.Node.Start(env)
}

// forgetful is a node that, from a time on, acknowledges writes without executing them.
type forgetful struct{ failing }

func (n *forgetful) Request(env *node.Env, r node.Request) {
	if reads := gen.ReadOnly(gen.Op{F: r.F, Value: r.Value}) || r.F == "final"; reads || env.Now < n.from {
		n.Node.Request(env, r)
	} else {
		env.Reply(r, r.Value)
	}
}

// deaf is a node that, from a time on, ignores the messages of other nodes.
type deaf struct{ failing }

func (n *deaf) Receive(env *node.Env, from node.ID, m any) {
	if env.Now < n.from || from == env.ID {
		n.Node.Receive(env, from, m)
	}
}

// returnsState reports whether the answer to op depends on the state of the system.
func returnsState(op histories.Op) bool {
	return gen.ReadOnly(op) || slices.Contains([]string{"txn", "call", "final"}, op.F)
}

// repeatingAnswers returns the ops of h, in which each read returns what the first one of its keys did.
func repeatingAnswers(h histories.History) []histories.Op {
	ops, first := opsOf(h), map[[3]string]histories.Op{}
	for c := range h.Spans() {
		asked := ops[c.Begin]
		if c.Outcome != histories.OK || !returnsState(asked) {
			continue
		}
		read := [3]string{asked.F, string(asked.Key)}
		if asked.F == "txn" {
			read[2] = string(asked.Value)
		}
		if answer, known := first[read]; known {
			ops[c.End].Value, ops[c.End].Ext = answer.Value, answer.Ext
		} else {
			first[read] = ops[c.End]
		}
	}
	return ops
}

var (
	lastNumber   = regexp.MustCompile(`\d+(\D*)$`)
	firstElement = regexp.MustCompile(`(,\[|"keys":\[)\d+`) // of a list in a transaction or a scan
)

// inventingValues returns the ops of h, in which each read has a number that no client wrote.
func inventingValues(h histories.History) []histories.Op {
	ops := opsOf(h)
	for c := range h.Spans() {
		switch asked := ops[c.Begin]; {
		case c.Outcome != histories.OK || !returnsState(asked):
		case asked.F == "txn" || asked.F == "scan":
			ops[c.End].Value = firstElement.ReplaceAll(ops[c.End].Value, []byte("${1}987654321"))
		default:
			ops[c.End].Value = lastNumber.ReplaceAll(ops[c.End].Value, []byte("987654321$1"))
		}
	}
	return ops
}
