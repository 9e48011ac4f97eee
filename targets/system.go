package targets

import (
	"fmt"
	"slices"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/object"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/internal/targets/registers"
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/system"
)

// SystemFaults are the kinds of faults that any system is expected to survive. Faults of clocks
// and files are not among them, since many correct systems promise nothing under those. The slice
// must not be changed.
var SystemFaults = slices.DeleteFunc(slices.Clone(Misfortunes), faultkind.Skews)

// EventualSet names the only workload of OfSystem that allows stale reads.
const EventualSet = "eventual-set"

// OfSystem returns the target for a system of which only the declaration is known, such as that
// of a compose file. The user states its guarantee by the choice of a workload.
func OfSystem(s system.System) Target {
	t := Target{
		Name: s.Name, Doc: "Any system in containers, with a client program.",
		System:  func(Params) system.System { return s },
		Timeout: func(node.Options) time.Duration { return 2 * time.Second },
		Admin:   SystemAdmin(s),
	}
	for i, n := range s.Nodes {
		if i == 0 || s.Nodes[i-1].Role != n.Role {
			t.Nodes = append(t.Nodes, Role{Name: n.Role, alias: n.Service, quorum: n.Quorum})
		}
		r := &t.Nodes[len(t.Nodes)-1]
		if r.Count++; n.Leader != nil {
			t.Primary, r.Plays = "leader", []string{"leader"}
		}
	}
	t.Faults, t.Writebacks = promisedBy(s, t.Admin), writebacksOf(s)
	serving := len(s.Serving())
	for _, o := range offers(serving) {
		if w := &o.workload; w.ClientsPerNode > 2 && serving < len(s.Nodes) { // the clients of internal nodes would crowd the others
			w.ClientsPerNode = max(2, (w.ClientsPerNode*serving+len(s.Nodes)-1)/len(s.Nodes))
		}
		t.Workloads = append(t.Workloads, o.offered())
		t.Promises = append(t.Promises, Promise{Workload: o.workload.Name, Guarantee: o.guarantee, Under: t.Faults, NoLag: o.workload.noLag, offeredFor: o.workload.Name})
	}
	return t
}

// SystemWorkload returns the workload of OfSystem that has this name, for a target with a System
// of its own. A node may refuse its final operations with system.NotLeader. SystemWorkload panics
// if there is no such workload.
func SystemWorkload(name string) Workload {
	for _, o := range offers(0) {
		if o.workload.Name == name {
			return o.offered()
		}
	}
	panic(fmt.Sprintf("targets: SystemWorkload: there is no workload %q", name))
}

// An offer is a workload of OfSystem, with the guarantee that its checker expects.
type offer struct {
	workload  Workload
	guarantee string
}

// offered returns the workload of o as targets get it.
func (o offer) offered() Workload {
	o.workload.offeredAs = o.workload.Name
	return o.workload.judgingProbe().refusable(system.NotLeader)
}

// offers returns the workloads of OfSystem. The first is the default. readers is the number of
// clients that only read registers.
func offers(readers int) []offer {
	return slices.Concat(
		objectOffers(readers),

		// Transactions over several keys.
		transactionOffers(),

		// Messages.
		messageOffers(),

		// Coordination.
		coordinationOffers(readers),

		// Applications.
		applicationOffers(),
	)
}

// objectOffers returns the workloads that judge each register, set or list by itself.
func objectOffers(readers int) []offer {
	const perKey, reads = 100, 0.1
	eventual := Set(reads).judged(func() checker.Checker { return object.SetFull(object.SetFullOptions{Settles: true}) })
	eventual.Name, eventual.Doc = EventualSet, "like set, but reads may be stale until the cluster has recovered"
	eventual.CatchUp = rereads{converges: true}.catchUp
	appends := Appends(gen.Uniform(objects), perKey)
	eachList := appends.Checker(Params{})
	appends = appends.judged(func() checker.Checker { return filledIn(pointingToLists(eachList)) })
	appends.Doc += "; each list is judged by itself, unlike in list-append"
	all := []offer{
		// Each value of a register is written once, so a long history of it is cheap to judge.
		{Registers(0).withReaders(readers).lagging(rereads{}, registers.OfSessions).withoutLag(), "linearizable per key"},
		{CAS(perKey).withReaders(readers).withoutLag(), "linearizable per key"},
		{Set(reads).withoutLag(), "every read has all acknowledged elements"},
		{eventual, "no acknowledged element is lost"},
		{appends.withoutLag(), "linearizable per list"},
	}
	for i, o := range all {
		all[i].workload = o.workload.fromFirstKey()
	}
	return all
}

// withoutLag returns w with a promise that has NoLag. That suits a workload whose final reads must be right as soon as
// nodes answer, or that repeats them while they lag. It does not suit watch: a replica that still catches up may answer the last watches.
func (w Workload) withoutLag() Workload {
	w.noLag = true
	return w
}

// withReaders returns the workload of registers w, in which the first n clients only read, if as
// many others remain. Otherwise all clients of a cut-off node would soon wait for writes, and none
// would see its stale reads.
func (w Workload) withReaders(n int) Workload {
	ops := w.Ops
	w.Ops = func(p Params) gen.Generator {
		byReader := func(op gen.Op) bool { return p.Clients >= 2*n && int(op.Process)%p.Clients < n }
		if p.has(variant.WriteOnce) { // the key of a write has nothing to read yet
			return gen.OnlyReads(byReader, ops(p))
		}
		return gen.Map(func(op gen.Op) gen.Op {
			if byReader(op) {
				op.F, op.Value = "read", nil
			}
			return op
		}, ops(p))
	}
	return w
}

// refusable returns w with an error that counts as an answer in the final phase.
func (w Workload) refusable(refusal system.NoEffect) Workload {
	final := w.Final
	w.Final = func(p Params, node string) []FinalOp {
		ops := final(p, node)
		for i := range ops {
			ops[i].Refusal = string(refusal)
		}
		return ops
	}
	return w
}

// Amended returns t with a change to each declaration of its System. change may modify the
// elements of System.Nodes.
func (t Target) Amended(change func(*system.System)) Target {
	declare := t.System
	t.System = func(p Params) system.System {
		s := declare(p)
		s.Nodes = slices.Clone(s.Nodes)
		change(&s)
		return s
	}
	return t
}

// Declare returns the declaration of t's System for p, or its mistakes.
func (t Target) Declare(p Params) (system.System, error) {
	s := t.System(p)
	if !slices.EqualFunc(s.Nodes, p.Cast, func(n system.Node, p Part) bool { return n.Role == p.Role }) {
		return s, fmt.Errorf("target %s declares %d containers: want one for each of the nodes %v, with its role", t.Name, len(s.Nodes), p.Cast)
	}
	return s, s.Validate()
}
