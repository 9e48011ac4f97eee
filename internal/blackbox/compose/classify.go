package compose

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/torture-harness/torture/internal/blackbox/treat"
)

// classify sets the kind of each service. --treat decides first, then x-torture, and then guesses. A
// service without any sign of another kind is a node, so that no member escapes the faults.
//
// A service that another one awaits with service_completed_successfully is a job, unless treat names a kind.
func (r *reader) classify(services []*service) {
	assignRoles(services)
	link(services)
	r.borrowVolumes(services)
	for _, s := range services {
		if s.kind, s.why = s.statedKind(); s.why.basis != onTreatKey && waitsUntil(services, s, types.ServiceConditionCompletedSuccessfully) {
			s.kind, s.why = treat.Job, because("another service waits for it to complete")
		}
		if portless := treat.MeansNoPort(r.settings.Port.Named("", s.handles()...)); portless && s.kind != treat.Job && s.why.basis != onTreatKey {
			s.kind, s.why = treat.Internal, hasNoPort
		}
		if kind := r.settings.Treat.Named("", s.handles()...); kind != "" {
			s.kind, s.why = treat.Kind(kind), byTreatFlag
		}
		if s.stated = s.kind != ""; s.kind != treat.Off && r.excess == nil {
			s.env, s.script = r.variables(s), r.readScript(s)
			s.words, s.product = s.hostWords(), s.identify()
			if s.isNamedAfterProduct() {
				s.product = nil
			}
			if r.client != nil {
				r.identifyDatabase(s)
			}
		}
	}
	if r.excess != nil {
		return
	}
	for _, s := range filter(services, func(s *service) bool { return r.client != nil && s.isNamedAfterServer(services) }) {
		s.product = nil
	}
	described := filter(services, func(s *service) bool { return !s.stated && s.hasKey(nodeKeys) })
	undo := r.checkpoint(services)
	if r.arrange(services); len(described) > 0 {
		r.followNodeKeys(described, services, undo)
	}
}

// checkpoint returns a function that undoes the later calls of arrange.
func (r *reader) checkpoint(services []*service) (undo func()) {
	var saved []service
	for _, s := range services {
		saved = append(saved, *s)
	}
	return func() {
		for i, s := range services {
			*s = saved[i]
		}
		if r.application, r.entryDoubt = false, ""; r.client != nil {
			r.client = &client{given: r.client.given}
		}
	}
}

// followNodeKeys revises a result of arrange for the described services, which have nodeKeys but no stated kind.
// In a cluster, such a key makes a node that takes clients. In an application, it changes no kind.
func (r *reader) followNodeKeys(described, services []*service, undo func()) {
	members := membersAmong(described, services)
	if r.application && members == nil {
		for _, s := range filter(described, func(s *service) bool { return s.kind == treat.Bystander && s.part == partNone }) {
			r.note(s.at(extension), "service %s gets no faults, although x-torture describes it as a node. If it should get them, pass --treat %[1]s=internal", s.Name)
		}
		return
	}
	entries := filter(services, func(s *service) bool {
		return r.application && s.kind.Serves() && !s.stated && !slices.Contains(members, s)
	})
	undo()
	for _, s := range described {
		s.kind, s.why, s.stated = treat.Node, byNodeKeys, true
	}
	if r.arrange(services); len(entries) > 0 && !entries[0].kind.Serves() {
		r.entryDoubt = fmt.Sprintf("x-torture describes the members of a cluster, so they take the clients. If %s should take them, pass --treat %[1]s=node,%s",
			entries[0].Name, joinNames(filter(described, func(s *service) bool { return s != entries[0] }), "=internal", ","))
	}
}

// arrange guesses the kinds that the user has not stated, and chooses the services that take clients.
func (r *reader) arrange(services []*service) {
	r.guessCluster(services)
	r.spareAddOns(services)
	r.assignParts(services)
	if r.client != nil && r.arrangeDatabase(services) {
		return
	}
	r.application = r.isApplication(services) && r.arrangeApplication(services)
	if !r.application {
		r.followPorts(services)
	}
}

// guessCluster sets the kinds that the services have if they are a cluster.
func (r *reader) guessCluster(services []*service) {
	for _, s := range services {
		kind, why := r.guess(s, services)
		s.seemsHelper = kind != ""
		onlyImplied := !s.why.namesKind() && s.why.basis != onNoPort
		if !s.stated {
			s.kind, s.why = cmp.Or(kind, treat.Node), why
		} else if kind != "" && s.kind.IsNode() && onlyImplied {
			r.note(s.at(), "x-torture makes %s a node, although %s. If it is no member of the cluster, pass --treat %[1]s=%[3]s", s.Name, why.text, kind)
		}
	}
	keepClients(services)
	members := filter(services, func(s *service) bool { return s.kind.IsNode() })
	findWitnesses(members)
	findTiers(members)
}

// guess returns the kind of s and the reason, if s seems to be no node. Otherwise the kind is "".
// A bystander is off if it needs the engine's socket, or the host's network, processes or files. So is a
// single unknown service that mounts the socket, if no service depends on it.
func (r *reader) guess(s *service, all []*service) (treat.Kind, reason) {
	kind, why := r.guessHelper(s, all)
	need := r.needsMachine(s)
	if kind == treat.Bystander && need != "" {
		return treat.Off, because(why.text + ", and it needs " + need)
	}
	related := func(other *service) bool { return other != s && (other.sameTier(s) || r.awaits(other.Name, s.Name)) }
	if kind == "" && need == "the engine's socket" && s.product == nil && s.GetScale() == 1 && !slices.ContainsFunc(all, related) {
		return treat.Off, because("it needs " + need)
	}
	return kind, why
}

// keepClients turns guessed helpers into nodes if no service would take clients otherwise. It tries the
// balancers first, then all bystanders, and then all guessed services. A file may test Grafana itself.
func keepClients(services []*service) {
	isBalancer := func(s *service) bool { return s.kind == treat.Bystander && s.isBalancer() }
	isBystander := func(s *service) bool { return s.kind == treat.Bystander }
	for _, fits := range []func(*service) bool{isBalancer, isBystander, func(*service) bool { return true }} {
		if slices.ContainsFunc(services, func(s *service) bool { return s.kind.Serves() }) {
			return
		}
		for _, s := range filter(services, fits) {
			if !s.stated {
				s.kind, s.why = treat.Node, because("no other service serves clients")
			}
		}
	}
}

// findTiers makes a member internal if it only supports other members, as ZooKeeper supports Kafka.
// Other examples are etcd behind Patroni, and shards behind mongos.
func findTiers(members []*service) {
	serving := filter(members, func(s *service) bool { return s.kind.Serves() })
	for _, s := range filter(members, func(s *service) bool { return !s.stated && s.product != nil }) {
		for _, above := range serving {
			if above.product != nil && listedIn(s.product.under, above.product.name) {
				s.kind, s.why = treat.Internal, because(fmt.Sprintf("%s behind %s", s.product.name, above.product.name))
				break
			}
			// A single unknown service is more likely an application that uses the cluster.
			isCluster := containers(filter(serving, above.sameTier)) >= max(2, containers(filter(members, s.sameTier)))
			if above.product == nil && listedIn(s.product.under, "*") && isCluster {
				s.kind, s.why = treat.Internal, because(fmt.Sprintf("%s behind %s", s.product.name, above.Name))
				break
			}
		}
	}
}

// askedBalancers returns the balancers that are guessed to be bystanders, and declare a port of --port.
func (r *reader) askedBalancers(services []*service) []*service {
	return filter(withPart(services, partProxy), func(s *service) bool { return s.kind == treat.Bystander && r.hasAskedPort(s) })
}

// followPorts lets --port choose the tiers that take clients. If some tiers have such a port, a guessed
// node that has only other ports becomes internal. A balancer takes the clients if no member can have the port.
// A member can have the port if it declares none, or if another service calls it at that port.
func (r *reader) followPorts(services []*service) {
	members := filter(services, func(s *service) bool { return s.kind.IsNode() })
	having := filter(members, r.hasAskedPort)
	mayHave := func(s *service) bool { // without declaring it
		return s.kind.Serves() && (s.stated || s.possiblePorts() == nil || len(common(s.calledPorts(services), r.askedPorts())) > 0)
	}
	if len(having) == 0 && !slices.ContainsFunc(members, mayHave) {
		having = r.askedBalancers(services)
		members = append(members, having...)
	}
	offering := filter(members, func(s *service) bool { return slices.ContainsFunc(having, s.mayShareRole) })
	promote := !slices.ContainsFunc(offering, func(s *service) bool { return s.kind.Serves() })
	if promote {
		for _, s := range filter(offering, func(s *service) bool { return !s.stated }) {
			s.kind, s.why = treat.Node, because("it has the port of --port")
		}
	}
	if !slices.ContainsFunc(offering, func(s *service) bool { return s.kind.Serves() }) {
		return
	}
	for _, s := range members {
		hasOthers := len(s.possiblePorts()) > 0 && !slices.Contains(offering, s)
		if hasOthers && !s.stated && s.kind.Serves() && r.settings.Port.Named("", s.handles()...) == "" {
			s.kind, s.why = treat.Internal, because("it lacks the port of --port")
		}
	}
}
