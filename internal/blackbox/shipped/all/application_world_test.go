package all

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/internal/histories/loadend"
	"github.com/torture-harness/torture/internal/histories/outage"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

// The nodes of an application: a balancer, two replicas, a worker and a database.
const lb, app1, app2, worker, db = "n1", "n2", "n3", "n4", "n5"

// systemOf returns a system with these roles, of which only the first takes clients.
func systemOf(roles ...string) system.System {
	s := system.System{Name: "shop", Client: &system.Program{Command: "client"}}
	for i, role := range roles {
		name := []string{lb, app1, app2, worker, db}[i]
		s.Nodes = append(s.Nodes, system.Node{Name: name, Role: role, Internal: i > 0, Image: system.Image{Ref: role}, Port: 1})
	}
	return s
}

// A reply is an application's reaction to a request. The zero value is a quick success.
type reply struct {
	outcome histories.Type // 0: OK
	err     string
	after   time.Duration
	start   time.Duration // of the client, before the request
}

var unavailable = reply{outcome: histories.Info, err: "503", after: 5 * time.Millisecond}

// A design decides the reply to a request that has reached the balancer.
type design func(w *applicationWorld, op histories.Op) reply

// correct refuses requests at once while no replica reaches the database.
func correct(w *applicationWorld, _ histories.Op) reply {
	if w.path(app1) || w.path(app2) {
		return reply{}
	}
	return unavailable
}

// An applicationWorld is a world with overlapping faults of any kind, whose design decides the replies.
type applicationWorld struct {
	*world
	design design
	faults []nemesis.Fault
	healed histories.Time // 0: not yet
}

// runs reports whether no fault halts the node.
func (w *applicationWorld) runs(node string) bool {
	return !slices.ContainsFunc(w.faults, func(f nemesis.Fault) bool {
		return faultkind.Of(f.Kind).Halts && slices.Contains(f.Targets, node)
	})
}

// path reports whether a request can pass from the balancer through a replica to the database. It cannot
// use a degraded link.
func (w *applicationWorld) path(replica string) bool {
	blocks := func(f nemesis.Fault) bool {
		traits := faultkind.Of(f.Kind)
		return (traits.Cuts || traits.Degrades) && (f.ActsOn(lb, replica) || f.ActsOn(replica, lb) || f.ActsOn(replica, db) || f.ActsOn(db, replica))
	}
	return w.runs(replica) && w.runs(db) && !slices.ContainsFunc(w.faults, blocks)
}

func (w *applicationWorld) Invoke(op histories.Op) {
	if op.Process.Nemesis() {
		w.after(200*time.Millisecond, func() { w.enact(op) })
		return
	}
	r := reply{after: w.timeout}
	if w.runs(lb) {
		r = w.design(w, op)
	}
	if r.after >= w.timeout {
		r = reply{outcome: histories.Info, err: "timeout", after: w.timeout}
	}
	w.after(r.start+r.after+time.Millisecond, func() {
		op.Ext = map[string]raw{outage.TookField: histories.Encode(r.after)}
		if r.outcome == 0 {
			op = w.perform(op)
		} else {
			op.Type, op.Error = r.outcome, r.err
		}
		w.ready = append(w.ready, op)
	})
}

func (w *applicationWorld) enact(op histories.Op) {
	fault := as[nemesis.Fault](op.Value)
	w.faults = slices.DeleteFunc(w.faults, func(f nemesis.Fault) bool { return f.ID == fault.ID })
	if op.F == histories.Inject {
		w.faults = append(w.faults, fault)
	}
	op.Type, op.Value = histories.OK, histories.Encode(nemesis.Evidence{ID: fault.ID, Kind: fault.Kind, Verified: true})
	w.ready = append(w.ready, op)
	if len(w.faults) == 0 {
		w.healed = w.now
		w.ready = append(w.ready, histories.Op{Process: histories.World, Type: histories.Info, F: histories.HealRecord})
	}
}

// An applicationRun has the settings of a run at an applicationWorld.
type applicationRun struct {
	system system.System
	store.Manifest
	script []histories.Op
	due    loadend.Due // may be nil
}

// newApplicationRun returns a run of 10 s in which fault lasts from 3 s to the end. Without a fault, the seed draws them.
func newApplicationRun(seed uint64, fault ...nemesis.Fault) applicationRun {
	r := applicationRun{system: systemOf("lb", "app", "app", "worker", "db"), Manifest: store.Manifest{
		Workload: "counter", Seed: seed, Clients: 12, Rate: 50, TimeLimit: 10 * time.Second, Recovery: 4 * time.Second, Timeout: time.Second,
	}}
	for _, f := range fault {
		f.ID = string(f.Kind)
		inject := nemesis.InjectOp(f)
		inject.Index, inject.Time = len(r.script), histories.Time(3*time.Second)
		r.script = append(r.script, inject)
	}
	return r
}

func (r applicationRun) trial() (*run.Trial, error) {
	place := run.Place{Name: "docker", Kinds: nemesis.Kinds, Timeout: time.Second, Interval: time.Second}
	r.World = place.Name
	return run.NewTrial(targets.OfSystem(r.system), r.Manifest, r.script, place)
}

// at performs and judges the run at an application of that design.
func (r applicationRun) at(t *testing.T, d design) outcome {
	t.Helper()
	tr, err := r.trial()
	if err != nil {
		t.Fatal(err)
	}
	w := &world{serve: services[r.Workload], nodes: tr.Nodes, timeout: r.Timeout, rand: rand.New(rand.NewPCG(r.Seed, 0)), replicas: map[string]replica{}}
	for i, node := range tr.Nodes {
		w.replicas[node], w.roles = replica{}, append(w.roles, histories.Player{Node: node, Declared: tr.Cast[i].Role})
	}
	var ops histories.Builder
	plan := tr.Plan(0)
	plan.Generator = askedTwice{t, plan.Generator}
	if err := run.Loop(loadend.When(t.Context(), r.due), plan, &applicationWorld{world: w, design: d}, ops.Add); err != nil {
		t.Fatal(err)
	}
	h := ops.History()
	return outcome{tr.Checker().Check(t.Context(), h), tr, h}
}

// lasted returns the duration of the run.
func (o outcome) lasted() time.Duration { return o.history.Time(o.history.Len() - 1).Duration() }

// lists reports whether one of the phrases contains text.
func lists(phrases []string, text string) bool {
	return slices.ContainsFunc(phrases, func(p string) bool { return strings.Contains(p, text) })
}

// askedTwice fails the test if g changes an answer. The run's loop would fail too, but it repeats only some of its questions.
type askedTwice struct {
	t *testing.T
	g generators.Generator
}

func (a askedTwice) Op(ctx generators.Context) (*generators.Op, generators.Generator, histories.Time) {
	op, rest, at, err := generators.AskTwice(a.g, ctx)
	if err != nil {
		a.t.Fatal(err)
	}
	if rest == nil {
		return op, nil, at
	}
	return op, askedTwice{a.t, rest}, at
}

func (a askedTwice) Update(ctx generators.Context, ev generators.Op) generators.Generator {
	return askedTwice{a.t, generators.Tell(a.g, ctx, ev)}
}
