package all

import (
	"bytes"
	"context"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/blackbox/shipped/postgres"
	"github.com/torture-harness/torture/internal/histories/catchup"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

// afterLoad is a time between the end of the load and the final operations.
const afterLoad = histories.Time(7 * time.Second)

// lateDefects are stores that are correct throughout the load.
var lateDefects = []struct {
	name string
	behaviour
	ofReplication bool
	exempt        map[string]string
}{
	{"drops all writes", losing(afterLoad, everywhere), false, nil},
	{"one node drops its writes", losing(afterLoad, func(from, _ string) bool { return from == "n3" }), true, nil},
	{"one node stops sending", losing(afterLoad, fromN3), true, nil},
	{"stops replicating", losing(afterLoad, toOthers), true, nil},
	{"one follower freezes", losing(afterLoad, toN3).withPrimary(), true, withoutLocalReads},
}

func TestDefectThatBeginsAfterTheLoadIsNeitherValidNorVacuous(t *testing.T) {
	eachSubject(t, func(t *testing.T, s subject) {
		for _, defect := range lateDefects {
			if defect.exempt[s.Workload] != "" || defect.ofReplication && s.usesOnlyPrimary() {
				continue
			}
			o := s.run(t, defect.behaviour)
			if o.Verdict == checker.Valid && !o.deliversAllElements() || o.Verdict == checker.Vacuous {
				t.Errorf("%s: %v", defect.name, o)
			}
		}
	})
}

// deliversAllElements reports whether o is a run of a queue in which each node has acknowledged test requests, and each
// element from before the recovery check has come out as often as the model allows. A node that has stopped
// replicating may still deliver its own elements, and the queue then keeps its guarantee. Counts say nothing about the
// order, so the result is false under fifo.
func (o outcome) deliversAllElements() bool {
	if nodes, _ := o.testRequests(); o.trial.Workload.Name != "queue" || o.trial.Manifest.Model == "fifo" || len(nodes) < len(o.trial.Nodes) {
		return false
	}
	h, probeBegins := o.history, catchup.FirstCanary(o.history)
	var acknowledged []string
	deliveries := map[string]int{}
	for c := range h.Spans() {
		switch {
		case c.Outcome != histories.OK || c.Begin >= probeBegins:
		case h.F(c.Begin) == "enqueue":
			acknowledged = append(acknowledged, string(h.Value(c.Begin)))
		default:
			deliveries[string(h.Value(c.End))]++
		}
	}
	return !slices.ContainsFunc(acknowledged, func(element string) bool {
		return deliveries[element] == 0 || deliveries[element] > 1 && o.trial.Manifest.Model != "at-least-once"
	})
}

func TestOneKindOfWriteThatHasNoEffectAfterTheLoadIsFound(t *testing.T) {
	for _, c := range []struct{ workload, f string }{{"cas", "write"}, {"cas", "cas"}, {"cas", "delete"}, {"register", "delete"}} {
		for _, node := range []string{"n1", "n2", "n3"} {
			s := subjectOf(anySystem(), c.workload, "", 1)
			s.Variants = []string{variant.Deletes}
			ignoring := func(tx *transaction, op histories.Op) any {
				if tx.now > afterLoad && op.F == c.f && op.Node == node {
					return nil
				}
				return services[c.workload](tx, op)
			}
			if o := s.run(t, behaviour{service: ignoring}); o.Verdict != checker.Invalid {
				t.Errorf("%s: %s ignores each %s: %v", c.workload, node, c.f, o)
			}
		}
	}
}

func TestCompareThatIsSkippedAfterTheLoadIsFound(t *testing.T) {
	unconditional := func(tx *transaction, op histories.Op) any {
		if tx.now > afterLoad && op.F == "cas" && op.Node == "n3" {
			op.F, op.Value = "write", as[[2]raw](op.Value)[1]
		}
		return serveRegisters(tx, op)
	}
	if o := subjectOf(anySystem(), "cas", "", 1).run(t, behaviour{service: unconditional}); o.Verdict != checker.Invalid {
		t.Error(o)
	}
}

func TestWatchThatOmitsDeletesAfterTheLoadIsFound(t *testing.T) {
	s := subjectOf(anySystem(), "watch", "", 1)
	s.Variants = []string{variant.Deletes}
	var late []int64 // revisions of deletes
	withoutLateDeletes := func(tx *transaction, op histories.Op) any {
		answer := serveWatches(tx, op)
		if revision, ok := answer.(int64); ok && op.F == "delete" && tx.now > afterLoad {
			late = append(late, revision)
		}
		if events, ok := answer.([]watchEvent); ok && op.Node == "n3" {
			return slices.DeleteFunc(events, func(e watchEvent) bool { return slices.Contains(late, e.Revision) })
		}
		return answer
	}
	if o := s.run(t, behaviour{service: withoutLateDeletes}); o.Verdict == checker.Valid || o.Verdict == checker.Vacuous {
		t.Error(o)
	}
}

func TestCompareAndSetThatMustFailIsNotRepeatedAfterAnyError(t *testing.T) {
	mustFail := func(op histories.Op) bool {
		_, test := catchup.TestNumber(op)
		return test && op.F == "cas" && bytes.Equal(as[[2]raw](op.Value)[0], as[[2]raw](op.Value)[1])
	}
	attempts := func(b behaviour) (n int) {
		o := subjectOf(anySystem(), "cas", "", 1).run(t, b)
		for i, op := range o.history.All() {
			if op.Type == histories.Invoke && catchup.AtRest(o.history, i) && mustFail(op) {
				n++
			}
		}
		return n
	}
	if got, want := attempts(behaviour{answer: answering(histories.Fail, "no match", mustFail)}), attempts(behaviour{}); got != want || want == 0 {
		t.Errorf("%d attempts, and %d if the client answers mismatch", got, want)
	}
}

func TestCounterThatRepeatsEarlierAddsAfterTheLoadIsFound(t *testing.T) {
	added := map[string]bool{}
	repeating := func(tx *transaction, op histories.Op) any {
		if at := string(op.Key) + op.Node; tx.now > afterLoad && op.F == "add" {
			if added[at] { // each node's test requests go to different counters
				serveCounters(tx, op)
			}
			added[at] = true
		}
		return serveCounters(tx, op)
	}
	if o := subjectOf(anySystem(), "counter", "", 1).run(t, behaviour{service: repeating}); o.Verdict != checker.Invalid {
		t.Error(o)
	}
}

func TestTransactionThatIsTornAfterTheLoadIsFound(t *testing.T) {
	tearing := func(tx *transaction, op histories.Op) any {
		if steps := as[[]raw](op.Value); tx.now > afterLoad && op.F == "txn" && len(steps) > 1 && op.Final {
			op.Value = histories.Encode(steps[:1])
			second := as[[3]raw](steps[1])
			done := as[[]raw](histories.Encode(services["kafka-txn"](tx, op)))
			return append(done, histories.Encode([]any{"send", second[1], []any{1e6 + tx.revision, second[2]}}))
		}
		return services["kafka-txn"](tx, op)
	}
	if o := subjectOf(anySystem(), "kafka-txn", "", 1).run(t, behaviour{service: tearing}); o.Verdict == checker.Valid || o.Verdict == checker.Vacuous {
		t.Error(o)
	}
}

func TestSomeTestRequestsHaveLargeValues(t *testing.T) {
	for _, workload := range []string{"register", "queue", "kafka", "watch"} {
		s := subjectOf(anySystem(), workload, "", 1)
		s.Variants = []string{variant.LargeValues}
		o, padded := s.run(t, behaviour{}), false
		for i := range o.history.Len() {
			padded = padded || catchup.IsTest(o.history, i) && catchup.AtRest(o.history, i) && o.history.Ext(i, "sizes") != nil
		}
		if o.Verdict != checker.Valid || !padded {
			t.Errorf("%s: %v; a test request is padded: %t", workload, o, padded)
		}
	}
}

// testRequests returns the nodes that have performed a test request of o, and the time from the first such request
// to the last final operation.
func (o outcome) testRequests() (nodes []string, took time.Duration) {
	h, began := o.history, histories.Time(0)
	for c := range h.Spans() {
		if catchup.IsCanary(h, c.Begin) {
			break
		}
		if catchup.IsTest(h, c.Begin) {
			if began == 0 {
				began = h.Time(c.Begin)
			}
			if c.Outcome == histories.OK || h.Error(c.End) == "held" {
				nodes = append(nodes, h.Node(c.Begin))
			}
		}
		if began > 0 && h.Final(c.Begin) {
			took = (h.Time(c.End) - began).Duration()
		}
	}
	slices.Sort(nodes)
	return slices.Compact(nodes), took
}

func TestEachNodeThatAcceptsWritesGetsSomeWithinTwoSeconds(t *testing.T) {
	writeAtStandby := func(op histories.Op) bool { return op.Node == "n3" && !gen.ReadOnly(op) }
	atFollower := func(op histories.Op) bool { return op.Node != "n1" }
	eachSubject(t, func(t *testing.T, s subject) {
		if s.target.Name != anySystem().Name {
			t.Skip("the system decides which nodes serve")
		}
		for _, c := range []struct {
			name string
			behaviour
			accepting []string
		}{
			{"all nodes", behaviour{}, []string{"n1", "n2", "n3"}},
			{"a standby", behaviour{answer: answering(histories.Fail, string(system.NotLeader), writeAtStandby)}, []string{"n1", "n2"}},
			{"a leader", behaviour{answer: answering(histories.Fail, string(system.NotLeader), atFollower)}, []string{"n1"}},
		} {
			o := s.run(t, c.behaviour)
			if nodes, took := o.testRequests(); o.Verdict != checker.Valid || !slices.Equal(nodes, c.accepting) || took > 2*time.Second {
				t.Errorf("%s: %v, with test requests at %v for %v; want %v", c.name, o, nodes, took, c.accepting)
			}
			want := "the effects of writes after the recovery at " + strings.Join(c.accepting, ", ")
			if s.Workload == "lock" { // its test requests must be refused
				if !hasPrefix(o.Unchecked, "the effects of writes after the recovery: the nodes refused all") {
					t.Errorf("%s: the refused requests are not among the unchecked %q", c.name, o.Unchecked)
				}
			} else if !slices.Contains(o.Checked, want) {
				t.Errorf("%s: checked %q, want %q", c.name, o.Checked, want)
			}
		}
	})
}

// The reads of an early recovery go to every node, and are transactions like the writes.
func TestNodeThatOnlyReadsGetsNoTransactionThatWrites(t *testing.T) {
	target := postgres.Target
	target.SendsLastWrites = true
	o := subjectOf(target, "list-append", "", 1).withDefaultRecovery().run(t, behaviour{})
	if nodes, _ := o.testRequests(); o.Verdict != checker.Valid || !slices.Equal(nodes, []string{"n1"}) {
		t.Errorf("%v, with test requests at %v; want only the primary n1", o, nodes)
	}
}

func TestWritesThatANodeFailsAreNotListedAsChecked(t *testing.T) {
	writeAtStandby := func(op histories.Op) bool { return op.Node == "n3" && !gen.ReadOnly(op) }
	o := subjectOf(anySystem(), "register", "", 1).run(t, behaviour{answer: answering(histories.Fail, "read-only", writeAtStandby)})
	if _, took := o.testRequests(); o.Verdict != checker.Valid || took > 2*time.Second {
		t.Errorf("%v, with test requests for %v", o, took)
	}
	const writes = "the effects of writes after the recovery at "
	if !slices.Contains(o.Checked, writes+"n1, n2") || !hasPrefix(o.Unchecked, writes+"n3: it acknowledged none") {
		t.Errorf("checked %q, and not %q", o.Checked, o.Unchecked)
	}
}

func hasPrefix(all []string, prefix string) bool {
	return slices.ContainsFunc(all, func(s string) bool { return strings.HasPrefix(s, prefix) })
}

func TestWritesAreCheckedOnlyIfTheyWereReadAndJudged(t *testing.T) {
	const writes = "the effects of writes after the recovery"
	s := subjectOf(anySystem(), "register", "", 1)
	o := s.run(t, behaviour{})
	tested := 0
	for c := range o.history.Spans() {
		if catchup.IsTest(o.history, c.Begin) {
			tested = c.Begin
			break
		}
	}
	var ofOtherKey histories.Builder
	for i, op := range o.history.All() {
		if i > tested && op.Final && op.F == "read" {
			op.Key = histories.Encode("unrelated")
			if op.Type == histories.OK {
				op.Value = histories.Encode(nil)
			}
		}
		if err := ofOtherKey.Add(op); err != nil {
			t.Fatal(err)
		}
	}
	if r := o.trial.Checker().Check(t.Context(), ofOtherKey.History()); hasPrefix(r.Checked, writes) || !slices.Contains(r.Unchecked, writes+" at n2: no successful read followed them") {
		t.Errorf("with reads of another key: checked %q, and not %q", r.Checked, r.Unchecked)
	}

	o.trial.Workload.Checker = func(targets.Params) checker.Checker {
		return checker.Func(func(context.Context, histories.History) checker.Result {
			return checker.Result{Checker: "undecided", Why: "it ran out of time"}
		})
	}
	if r := o.trial.Checker().Check(t.Context(), o.history); hasPrefix(r.Checked, writes) || !hasPrefix(r.Unchecked, writes+" at n1, n2, n3") {
		t.Errorf("without a verdict: checked %q, and not %q", r.Checked, r.Unchecked)
	}
}

// The checker of a target in Go may rely on a state that no longer changes during the final reads.
func TestTargetInGoGetsLastWritesOnlyIfItAsks(t *testing.T) {
	for _, asks := range []bool{false, true} {
		target := targets.OfSystem(anySystem().System(targets.Params{}))
		target.SendsLastWrites = asks
		o := subjectOf(target, "set", "", 1).run(t, behaviour{})
		if nodes, _ := o.testRequests(); o.Verdict != checker.Valid || asks != (nodes != nil) || asks == hasPrefix(o.Unchecked, "the effects of writes") {
			t.Errorf("SendsLastWrites %v: %v, with test requests at %v; not checked: %q", asks, o, nodes, o.Unchecked)
		}
	}
}

// The load has moved on to other keys, so the recovery check never writes that one.
func TestKeyThatTakesNoWritesStandsStill(t *testing.T) {
	for workload, key := range map[string]string{"cas": `"k1"`, "list-append": `["append",1,`} {
		stuck := func(op histories.Op) bool {
			return op.Time > afterLoad && !gen.ReadOnly(op) && (string(op.Key) == key || strings.Contains(string(op.Value), key))
		}
		single := anySystem().System(targets.Params{})
		single.Nodes = single.Nodes[:1]
		slow := subjectOf(realsystem.OfSystem(single), workload, "", 1)
		slow.Timeout, slow.Clients = 1500*time.Millisecond, 30 // only a few attempts fit into their time
		for _, s := range []subject{subjectOf(anySystem(), workload, "", 1), slow} {
			o := s.run(t, behaviour{faultless: s.Timeout == slow.Timeout, answer: answering(histories.Info, "timeout", stuck)})
			if !o.standsStill() || !strings.Contains(o.Why, "although other keys were written") {
				t.Errorf("%s, timeout %v: %v", workload, s.Timeout, o)
			}
		}
	}
}

func TestReadOnlyNodeBesideAStandbyCostsNoTime(t *testing.T) {
	sys := anySystem().System(targets.Params{})
	sys.Nodes[2].ReadOnly = true
	writeAtStandby := func(op histories.Op) bool { return op.Node == "n1" && !gen.ReadOnly(op) }
	for _, workload := range []string{"register", "kafka"} {
		o := subjectOf(realsystem.OfSystem(sys), workload, "", 1).run(t, behaviour{answer: answering(histories.Fail, string(system.NotLeader), writeAtStandby)})
		if nodes, took := o.testRequests(); o.Verdict != checker.Valid || !slices.Equal(nodes, []string{"n2"}) || took > 2*time.Second {
			t.Errorf("%s: %v, with test requests at %v for %v", workload, o, nodes, took)
		}
	}
}

// Each batch of writes waits for the replicas, and all batches share one time limit.
func TestLagOfEachBatchDoesNotAddUpToTheLimit(t *testing.T) {
	s := subjectOf(anySystem(), "watch", "", 1)
	s.Recovery = 0
	if o := s.run(t, behaviour{replica: atFollowers, lag: 8 * time.Second}); o.Verdict != checker.Valid {
		t.Error(o)
	}
}

// The first element becomes visible again within the recovery time, but two dequeues in a row take it and fail.
func TestElementThatFailedDequeuesHideIsNotLost(t *testing.T) {
	for _, recovery := range []time.Duration{2 * time.Second, 8 * time.Second} {
		s := subjectOf(anySystem(), "queue", "exactly-once", 1)
		s.Recovery = recovery
		if o := s.run(t, behaviour{service: hidingTwice(recovery * 9 / 10)}); o.Verdict != checker.Valid {
			t.Errorf("recovery time %v: %v", recovery, o)
		}
	}
}

// hidingTwice returns a queue whose first element is invisible for a time after each of two failed final dequeues.
func hidingTwice(invisible time.Duration) service {
	var hidden raw
	visible, failures := afterLoad, 0
	return func(tx *transaction, op histories.Op) any {
		switch {
		case op.F == "enqueue" && hidden == nil:
			hidden = op.Value
			return nil
		case op.F != "dequeue" || string(op.Key) != `"k0"` || tx.now < visible || failures > 2:
			return serveQueue(tx, op)
		}
		if failures++; failures > 2 {
			return hidden
		}
		visible = tx.now.Add(invisible)
		return system.NoEffect("connection reset")
	}
}

func TestStoreThatFailsSomeTestRequestsIsValid(t *testing.T) {
	eachSubject(t, func(t *testing.T, s subject) {
		r := rand.New(rand.NewPCG(s.Seed, 3))
		busy := func(op histories.Op) bool { return op.Final && r.IntN(5) == 0 }
		if o := s.run(t, behaviour{answer: answering(histories.Fail, "busy", busy)}); o.Verdict != checker.Valid {
			t.Error(o)
		}
	})
}

// The recovery check need not read each set again at each node.
func TestALateTestWriteIsStaleAndNotLost(t *testing.T) {
	for seed := range uint64(8) {
		s := subjectOf(anySystem(), "set", "", seed+1)
		s.Variants = []string{"several-sets"}
		if o := s.run(t, behaviour{lag: 300 * time.Millisecond}); !o.has("stale") || o.has("lost") {
			t.Error(o)
		}
	}
}
