package all

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/txn"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/testaid/interimtest"
	_ "github.com/torture-harness/torture/internal/testaid/testgc"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

var rounds = flag.Int("rounds", 0, "number of seeds for each workload and model; 0: one seed, and a sample of the models")

// services has the store's code for each workload. A workload without an entry fails the tests of all laws.
var services = map[string]service{
	"register": serveRegisters, "cas": serveRegisters, "compact": serveRegisters,
	"set": serveSet, "eventual-set": serveSet,
	"append": serveTransactions((*transaction).values), "list-append": serveTransactions((*transaction).values),
	"rw-register": serveTransactions((*transaction).last), "long-fork": serveTransactions((*transaction).last),
	"bank": serveBank, "queue": serveQueue, "kafka": serveLogs, "kafka-txn": serveLogs,
	"lock": serveLocks, "counter": serveCounters, "unique-ids": serveIDs, "watch": serveWatches,
}

// The times of each run. The node n2 is down from killed until cured.
const (
	killed = histories.Time(time.Second / 2)
	cured  = killed + histories.Time(2*time.Second)
)

// A subject is a workload of a real system, with the settings of a run.
type subject struct {
	target targets.Target
	store.Manifest
}

// anySystem returns the target of a user's system with the nodes n1, n2 and n3.
func anySystem() targets.Target {
	s := system.System{Name: "any", Client: &system.Program{Command: "client"}}
	for _, name := range []string{"n1", "n2", "n3"} {
		s.Nodes = append(s.Nodes, system.Node{Name: name, Role: "store", Image: system.Image{Ref: "store"}, Port: 1})
	}
	return realsystem.OfSystem(s)
}

func subjectOf(target targets.Target, workload, model string, seed uint64) subject {
	rate := 50.0
	// Most acquires find their lock held. Few writes of sessions go to a fresh key, and last until the final reads.
	if workload == "lock" || workload == "register" && model != "" {
		rate = 150
	}
	return subject{target, store.Manifest{
		Workload: workload, Model: model, Seed: seed, Clients: 9, Rate: rate,
		TimeLimit: 6 * time.Second, Recovery: 2 * time.Second, Timeout: 200 * time.Millisecond,
	}}
}

// models returns the values of --model that are tested with w; "" is its default. The sample leaves out
// most models of transactions and of sessions.
func models(w targets.Workload) []string {
	all := w.Models
	if all == nil && w.Model != nil {
		all = txn.Models()
	}
	if *rounds == 0 {
		sample := []string{"causal", "monotonic-reads", "read-committed", "exactly-once", "fifo"}
		all = slices.DeleteFunc(slices.Clone(all), func(model string) bool { return !slices.Contains(sample, model) })
	}
	return append([]string{""}, all...)
}

// eachSubject runs test for the workloads of a user's system under their models and variants, and for those of
// Systems. The sample leaves out the workloads that these share with a user's system. With -short, only set and cas remain.
// It makes t a parallel test. The subjects still run in turn, and before it returns.
func eachSubject(t *testing.T, test func(*testing.T, subject)) {
	t.Parallel()
	sampled := map[string]bool{} // by description
	for i, target := range append(targets.Catalogue{anySystem()}, Systems()...) {
		for _, w := range target.Workloads {
			if services[w.Name] == nil {
				t.Errorf("the workload %s of %s is not held to the laws: add it to services", w.Name, target.Name)
				continue
			}
			if sampled[w.Doc] && *rounds == 0 || testing.Short() && w.Name != "set" && w.Name != "cas" {
				continue
			}
			sampled[w.Doc] = true
			for _, variants := range combinations(w) {
				for seed := range uint64(max(1, *rounds)) {
					s := subjectOf(target, w.Name, "", seed+1)
					s.Variants = variants
					t.Run(fmt.Sprintf("%s,%s,%s", target.Name, w.Name, strings.Join(variants, "+")), func(t *testing.T) { test(t, s) })
				}
			}
			tested := models(w)
			if i > 0 {
				tested = tested[:1]
			}
			for _, model := range tested {
				for seed := range uint64(max(1, *rounds)) {
					name := strings.TrimSuffix(fmt.Sprintf("%s,%s,%s", target.Name, w.Name, model), ",")
					t.Run(name, func(t *testing.T) { test(t, subjectOf(target, w.Name, model, seed+1)) })
				}
			}
		}
	}
}

// An outcome is a run that has been judged.
type outcome struct {
	checker.Result
	trial   *run.Trial
	history histories.History
}

func (o outcome) String() string {
	why := o.Why
	if o.Verdict == checker.Invalid {
		why = o.Anomalies[0].Kind + ": " + o.Anomalies[0].Why
	}
	return fmt.Sprintf("seed %d is %s (%s)", o.trial.Manifest.Seed, o.Verdict, why)
}

// run performs and judges the subject's trial at a store with the behaviour b.
func (s subject) run(t *testing.T, b behaviour) outcome {
	t.Helper()
	tr, w := s.prepare(t, b)
	return perform(t, tr, w)
}

// perform performs and judges a trial in the world w.
func perform(t *testing.T, tr *run.Trial, w run.World) outcome {
	t.Helper()
	var ops histories.Builder
	if err := run.Loop(t.Context(), tr.Plan(0), w, ops.Add); err != nil {
		t.Fatal(err)
	}
	h := ops.History()
	r := tr.Checker().Check(t.Context(), h)
	interimtest.NoFalseAlarm(t, tr, h, r.Verdict)
	return outcome{r, tr, h}
}

// prepare returns the subject's trial, and a store with the behaviour b.
func (s subject) prepare(t *testing.T, b behaviour) (*run.Trial, *world) {
	t.Helper()
	kill := histories.Encode(nemesis.Fault{ID: "kill-1", Kind: nemesis.Kill, Targets: []string{"n2"}})
	script := []histories.Op{
		{Time: killed, Process: nemesis.Kill.Process(), Type: histories.Invoke, F: histories.Inject, Value: kill},
		{Index: 1, Time: cured, Process: nemesis.Kill.Process(), Type: histories.Invoke, F: histories.Cure, Value: kill},
	}
	if b.faultless {
		script = nil
	}
	place := run.Place{Name: "docker", Kinds: []nemesis.Kind{nemesis.Kill}, Timeout: time.Second, Interval: time.Second}
	s.World = place.Name
	tr, err := run.NewTrial(s.target, s.Manifest, script, place)
	if err != nil {
		t.Fatal(err)
	}
	w := &world{behaviour: b, serve: services[s.Workload], nodes: tr.Nodes, timeout: s.Timeout, rand: rand.New(rand.NewPCG(s.Seed, 0)), replicas: map[string]replica{}}
	if b.service != nil {
		w.serve = b.service
	}
	for i, node := range tr.Nodes {
		w.replicas[node], w.roles = replica{}, append(w.roles, histories.Player{Node: node, Declared: tr.Cast[i].Role})
	}
	if b.probe != nil {
		w.sample()
	}
	return tr, w
}
