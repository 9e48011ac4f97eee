package compose

import (
	"slices"

	"github.com/torture-harness/torture/internal/blackbox/treat"
)

// isApplication reports whether the services are an application: code of its own with an entry for clients,
// and stores or workers behind it. In doubt, they are a cluster, all of whose members take clients.
func (r *reader) isApplication(services []*service) bool {
	stores, own := withPart(services, partStore), withPart(services, partServer, partWorker, partSupport, partFrontend)
	hasReadOnly := slices.ContainsFunc(services, func(s *service) bool { return s.kind == treat.ReadOnly })
	guessed := filter(services, func(s *service) bool { return !s.stated && s.kind.Serves() })
	switch {
	case len(own) == 0 || hasReadOnly || slices.ContainsFunc(stores, (*service).isStatedEntry):
		return false
	case slices.ContainsFunc(own, (*service).isChosenEntry) && len(guessed) > 0 && !slices.ContainsFunc(guessed, r.hasAskedPort):
		return true
	case r.portChoosesStore(services):
		return false
	case !slices.ContainsFunc(stores, (*service).keepsOwnData):
		return hasWorkersOrGateway(own)
	}
	inUse := slices.ContainsFunc(own, func(s *service) bool { return s.usesAny(stores) })
	reachable := slices.ContainsFunc(slices.Concat(own, withPart(services, partProxy)), func(s *service) bool { return s.published() != nil })
	onlyServeStores := len(withPart(own, partSupport)) == len(own) && slices.ContainsFunc(stores, func(s *service) bool { return formOneCluster(filter(stores, s.sameTier), services) })
	isDemo := onlyServeStores || formOneCluster(stores, services) && containers(stores) > containers(own)
	return (inUse || reachable) && !isDemo
}

func (s *service) isStatedEntry() bool { return s.stated && s.kind.Serves() }

// keepsOwnData reports whether the store s is more than the coordinator of an unknown cluster, as etcd often is.
func (s *service) keepsOwnData() bool {
	return s.kind != treat.Internal || s.product == nil || !listedIn(s.product.under, "*")
}

// hasAskedPort reports whether s may take clients at a port that --port gives without a name.
func (r *reader) hasAskedPort(s *service) bool {
	return len(common(s.possiblePorts(), r.askedPorts())) > 0
}

// isChosenEntry reports whether the user has made a node of s, which is one by default. Such a request
// chooses s as the only entry.
func (s *service) isChosenEntry() bool {
	return s.kind == treat.Node && s.why.namesKind() && !s.seemsHelper
}

// portChoosesStore reports whether --port names a port of a store, which no other service has.
func (r *reader) portChoosesStore(services []*service) bool {
	return slices.ContainsFunc(r.askedPorts(), func(port uint16) bool {
		offering := filter(services, func(s *service) bool { return s.part != partNone && slices.Contains(s.possiblePorts(), port) })
		return len(offering) > 0 && len(withPart(offering, partStore)) == len(offering)
	})
}

// hasWorkersOrGateway reports whether services without a store are an application, and not a cluster of an unknown system.
func hasWorkersOrGateway(own []*service) bool {
	const smallestCluster = 3
	servers := withPart(own, partServer)
	for _, s := range servers {
		if size := containers(filter(own, s.sameTask)); size >= smallestCluster && 2*size > containers(own) {
			return false
		}
	}
	return len(servers) > 0 && slices.ContainsFunc(own, func(s *service) bool {
		isOther := func(other *service) bool { return !other.sameTier(s) }
		portlessWorker := s.part == partWorker && s.declaredPorts() == nil
		gateway := s.isGateway(own) && slices.ContainsFunc(servers, isOther)
		return portlessWorker || gateway || s.part == partFrontend
	})
}

// memberWords are the words that tell the members of one cluster apart.
const memberWords = "node master primary leader replica standby slave secondary follower shard"

// formOneCluster reports whether the stores are several members of one system, and the tiers that support them.
func formOneCluster(stores, all []*service) bool {
	members := filter(stores, func(s *service) bool { return s.kind.Serves() })
	if len(members) == 0 || slices.ContainsFunc(members, func(s *service) bool { return !s.sameTier(members[0]) }) {
		return false
	}
	return havePeers(stores) || containers(members) > 2 && !seemSeparate(members, all)
}

// membersAmong returns the servers of a cluster that one of the described services belongs to, or nil. The cluster must
// have most containers of the file's own code. Unlike the replicas of an application's server, its members know each other,
// have names such as primary, or have replicationKeys.
func membersAmong(described, all []*service) []*service {
	own := withPart(all, partServer, partWorker)
	for _, s := range withPart(described, partServer) {
		members := filter(withPart(own, partServer), func(other *service) bool { return s.sameTier(other) && !s.hasOtherPorts(other) })
		isMember := func(m *service) bool {
			knows := func(other *service) bool {
				return other != m && m.mentions(other) && (m.sameTask(other) || other.mentions(m))
			}
			listsPeers := m.words["n1"] && m.words["n2"] || hasWord("peers join seeds raft gossip", m.description())
			return m.hasKey(replicationKeys) || hasWord(memberWords, m.Name) || listsPeers || slices.ContainsFunc(members, knows)
		}
		if size := containers(members); size > 1 && 2*size > containers(own) && slices.ContainsFunc(members, isMember) {
			return members
		}
	}
	return nil
}

// havePeers reports whether one of the stores has replicas, or knows another one of its product.
// Two brokers that use one ZooKeeper know each other.
func havePeers(stores []*service) bool {
	return slices.ContainsFunc(stores, func(s *service) bool {
		return s.GetScale() > 1 || slices.ContainsFunc(stores, func(other *service) bool {
			knows := s.sameStem(other) || s.uses(other) || hasWord(memberWords, s.Name)
			return other != s && s.sameTier(other) && (knows || other.usesAny(filter(stores, s.uses)))
		})
	})
}

// seemSeparate reports whether the stores have different purposes: each has a user that uses no other one, or
// one has a name such as orders-db.
func seemSeparate(stores, all []*service) bool {
	hasOwnUser := func(s *service) bool {
		return slices.ContainsFunc(all, func(user *service) bool { return slices.Equal(filter(stores, user.uses), []*service{s}) })
	}
	return len(filter(stores, hasOwnUser)) == len(stores) || slices.ContainsFunc(stores, func(s *service) bool { return endsIn(storeNames, s.Name) })
}

// arrangeApplication gives the clients to the entry of an application, and makes the services behind it
// internal. It reports whether the result is an application. If not, it has changed nothing.
func (r *reader) arrangeApplication(services []*service) bool {
	serving := filter(services, func(s *service) bool { return s.kind.Serves() })
	sameRole := roleTest(services)
	hasOtherRole := func(s *service) bool { return s.part != partServer || !sameRole(s, serving[0]) }
	if len(serving) > 0 && !slices.ContainsFunc(serving, hasOtherRole) {
		// The kinds need no correction. One role in front of its store may well be a cluster.
		return slices.ContainsFunc(withPart(services, partServer, partWorker), hasOtherRole)
	}
	if !slices.ContainsFunc(services, func(s *service) bool { return s.kind.IsNode() && !s.isStatedEntry() }) {
		return false
	}
	isHelper := func(s *service) bool {
		hasTwin := slices.ContainsFunc(serving, func(other *service) bool { return other.isStatedEntry() && sameRole(s, other) })
		switch {
		case s.stated || !s.kind.IsNode() || hasTwin:
			return false
		case s.setUpStep() != "":
			hasOwnPort := slices.ContainsFunc(r.settings.Port, func(rule treat.Rule) bool { return rule.Name == s.Name }) // a pattern may match by accident
			return !hasOwnPort && !s.isContacted(services)
		}
		return s.product == nil && s.addOnName() != "" && !r.portChooses(s, services)
	}
	helpers := filter(services, isHelper)
	rest := filter(services, func(s *service) bool { return s.part != partNone && !slices.Contains(helpers, s) })
	entries, why := r.chooseEntry(rest)
	if len(entries) == 0 {
		return false
	}
	for _, s := range helpers {
		r.makeHelper(s)
	}
	for _, s := range filter(rest, func(s *service) bool { return !s.stated }) {
		if slices.ContainsFunc(entries, func(entry *service) bool { return sameRole(s, entry) || s.mayBePeerOf(entry) }) {
			s.kind, s.why = treat.Node, because(why)
		} else {
			r.placeBehind(s, entries[0], rest)
		}
	}
	return true
}

// isContacted reports whether another service calls s at a port, or runs the same program and names s. The
// seed node of a cluster is contacted in these ways, and a step that seeds a database is not.
func (s *service) isContacted(all []*service) bool {
	joins := func(other *service) bool { return other != s && other.sameTask(s) && other.mentions(s) }
	return s.calledPorts(all) != nil || slices.ContainsFunc(all, joins)
}

// mayBePeerOf reports whether s may belong to one cluster with entry, which only a port or nodeKeys in
// its x-torture have made a node. Such a setting does not take the clients from the other members.
func (s *service) mayBePeerOf(entry *service) bool {
	onlyImplied := entry.why.basis == onNodeKeys
	mayListen := s.declaredPorts() != nil || entry.declaredPorts() == nil
	return onlyImplied && mayListen && s.part == partServer && s.sameTier(entry) && !s.hasOtherPorts(entry)
}

// roleTest returns the test for replicas of one role. Without a store, the services may be a cluster whose
// members have different commands, so the test is lenient.
func roleTest(services []*service) func(a, b *service) bool {
	if slices.ContainsFunc(withPart(services, partStore), (*service).keepsOwnData) {
		return (*service).sameRole
	}
	return func(a, b *service) bool { return a.mayShareRole(b) && a.part == b.part }
}

// makeHelper makes a job of a set-up step, and a bystander of an add-on.
func (r *reader) makeHelper(s *service) {
	switch why := s.setUpStep(); {
	case why == "":
		r.makeBystander(s, "its name suggests "+s.addOnName())
	case s.neverEnds():
		r.makeBystander(s, why+", but it never ends")
	default:
		s.kind, s.why, s.part = treat.Job, because(why), partNone
	}
}

// placeBehind sets the kind of s, a part of the application that takes no clients.
func (r *reader) placeBehind(s, entry *service, all []*service) {
	switch s.part {
	case partFrontend:
		if !s.usedByAny(withPart(all, partServer, partWorker)) {
			r.makeBystander(s, "a frontend")
			return
		}
	case partProxy:
		// A proxy in front of the entry is not on the path of any request.
		if !s.usedByAny(append(withPart(all, partServer, partWorker), entry)) {
			s.kind = treat.Bystander
			return
		}
	}
	what := map[part]string{partWorker: "a worker; ", partProxy: "a proxy; ", partStore: "a store; "}[s.part]
	if s.product != nil {
		what = s.product.name + "; "
	}
	s.kind, s.why = treat.Internal, because(what+"clients connect to "+entry.Name+" instead")
}
