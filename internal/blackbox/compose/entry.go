package compose

import "fmt"

// chooseEntry returns the services of an application that take its clients, and the reason. Their
// replicas take clients too. It returns none if the application has only workers and stores.
//
// The user's choice comes first, then a service with the port of --port, then the outermost proxy, and then
// the likeliest server. If that proxy or server publishes no port, a published frontend that uses it
// takes its place. Among equally likely servers, the first in the file wins.
func (r *reader) chooseEntry(all []*service) (entries []*service, why string) {
	if stated := filter(all, (*service).isStatedEntry); len(stated) > 0 {
		return stated, "it has the role of " + stated[0].Name
	}
	open := filter(all, func(s *service) bool { return !s.stated && s.part != partStore })
	asked := r.askedPorts()
	offering := filter(open, func(s *service) bool { return len(common(append(s.declaredPorts(), s.listensAt(all)), asked)) > 0 })
	switch {
	case len(offering) > 0 && len(asked) > 1:
		return offering, "it has a port of --port"
	case len(offering) > 0:
		entry, _ := r.bestEntry(offering, all)
		if entry == nil {
			entry = offering[0]
		}
		return []*service{entry}, "it has the port of --port"
	case asked != nil:
		open = prefer(open, func(s *service) bool { return s.part == partServer && s.declaredPorts() == nil })
	}
	entry, why := r.bestEntry(open, all)
	if entry == nil {
		return nil, ""
	}
	return []*service{entry}, why
}

// bestEntry returns the likeliest entry among the candidates and the reason, or nil. It records a doubt if
// other services could be meant.
func (r *reader) bestEntry(candidates, all []*service) (*service, string) {
	own := withPart(all, partServer, partWorker, partSupport)
	candidates = filter(candidates, func(s *service) bool { return !endsIn(storeProxies, s.imageName()) && !endsIn(storeProxies, s.Name) })
	if proxy := frontProxy(candidates, all); proxy != nil {
		if outer := onlyWayTo(proxy, withPart(candidates, partFrontend), all); outer != nil {
			return outer, "it publishes the only way to " + proxy.Name
		}
		return proxy, "a proxy, so clients connect here"
	}
	servers := filter(candidates, func(s *service) bool { return s.part == partServer || s.part == partWorker && s.published() != nil })
	if len(servers) == 0 {
		servers = withPart(candidates, partSupport)
	}
	if len(servers) == 0 {
		return nil, ""
	}
	best := r.likeliestServers(servers, all)
	entry := best[0]
	if outer := onlyWayTo(entry, withPart(candidates, partFrontend, partProxy), all); outer != nil {
		return outer, "it publishes the only way to " + entry.Name
	}
	sameRole := roleTest(all)
	isRival := func(s *service) bool { return !sameRole(s, entry) }
	if equals := filter(best, isRival); len(equals) > 0 {
		r.entryDoubt = fmt.Sprintf("The file does not show which service takes the clients, so %s gets them. For another one (%s), pass --treat %s=node",
			entry.Name, joinNames(filter(servers, isRival), "", ", "), equals[0].Name)
		return entry, "the first of several servers"
	}
	rivals := filter(servers, func(s *service) bool { return isRival(s) && s.part == partServer && s.published() != nil })
	if len(rivals) > 0 {
		r.entryDoubt = fmt.Sprintf("Other servers publish a port too (%s). To send the clients to one of them instead, pass --treat %s=node", joinNames(rivals, "", ", "), rivals[0].Name)
	}
	if entry.isGateway(own) {
		return entry, "the application's gateway"
	}
	return entry, "the application's server"
}

// onlyWayTo returns the first of the candidates that publishes a port and may forward to inner, if inner
// publishes none. Otherwise it returns nil.
func onlyWayTo(inner *service, candidates, all []*service) *service {
	for _, s := range candidates {
		mayForward := s.uses(inner) || s.part == partProxy && !s.usesAny(withPart(all, partStore))
		if mayForward && s.published() != nil && inner.published() == nil {
			return s
		}
	}
	return nil
}

// frontProxy returns the outermost of the candidates that is a proxy with a port in front of the application's code, or nil.
func frontProxy(candidates, all []*service) *service {
	proxies := filter(withPart(candidates, partProxy), func(s *service) bool {
		targetsUnknown := !s.usesAny(all) && !s.usedByAny(all) && s.published() != nil && (s.Build != nil || len(s.Volumes)+len(s.Configs) > 0)
		return s.declaredPorts() != nil && (s.usesAny(withPart(all, partServer, partProxy)) || targetsUnknown)
	})
	proxies = prefer(proxies, func(s *service) bool { return s.published() != nil })
	proxies = prefer(proxies, func(s *service) bool { return !s.usedByAny(withPart(all, partProxy)) })
	if len(proxies) == 0 {
		return nil
	}
	// A proxy that only the application's own services can reach balances their calls.
	if inner := proxies[0].published() == nil && proxies[0].usedByAny(withPart(all, partServer)); inner {
		return nil
	}
	return proxies[0]
}

// likeliestServers returns those of the servers that have the most signs of an entry. An earlier sign outweighs all later ones.
// The strongest sign is a gateway's name, followed by the use of a store or a name such as orders-api.
// Later signs include a declared port, a published port, a plain name such as api, and that no server uses it.
func (r *reader) likeliestServers(servers, all []*service) []*service {
	own, stores := withPart(all, partServer, partWorker, partSupport), withPart(all, partStore)
	storing := filter(own, func(s *service) bool { return s.usesAny(stores) })
	hasPort := func(s *service) bool { return s.declaredPorts() != nil || s.routedByLabels() }
	for _, sign := range []func(*service) bool{
		func(s *service) bool { return s.isGateway(own) },
		func(s *service) bool { return s.usesAny(stores) || s.usesAny(storing) || hasWord(serverWords, s.Name) },
		hasPort,
		func(s *service) bool { return s.part != partWorker },
		func(s *service) bool { return s.published() != nil || s.routedByLabels() },
		func(s *service) bool { return r.settings.Port.Named("", s.handles()...) != "" },
		func(s *service) bool { return len(tokens(s.Name)) == 1 && hasWord(serverWords, s.Name) },
		func(s *service) bool { return s.usesAny(stores) },
		func(s *service) bool { return !s.usedByAny(servers) },
		func(s *service) bool { return hasWord("api backend web app server", s.Name) },
		func(s *service) bool { return s.Build != nil },
	} {
		servers = prefer(servers, sign)
	}
	return servers
}

// isGateway reports whether s has the name of a gateway and a port, and takes no calls from the other
// services. A payment gateway does take them.
func (s *service) isGateway(own []*service) bool {
	named := hasWord(gatewayWords, s.Name) || s.Build == nil && endsIn(gatewayWords, s.imageName())
	callers := filter(withPart(own, partServer, partWorker), func(other *service) bool { return other.uses(s) && !s.uses(other) })
	return named && s.declaredPorts() != nil && len(callers) == 0
}

// prefer returns the services that have the sign, or all if none has it.
func prefer(services []*service, sign func(*service) bool) []*service {
	if some := filter(services, sign); len(some) > 0 {
		return some
	}
	return services
}
