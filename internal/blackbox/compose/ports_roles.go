package compose

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/torture-harness/torture/internal/blackbox/treat"
)

// correctPorts revises the results of choosePorts, which assumes that the services of one image are
// members of a cluster. It leaves the ports that the user has stated. all includes the helpers.
func (r *reader) correctPorts(members, all []*service) {
	for _, s := range members {
		declared := s.port.all
		switch {
		case s.statesNoPort():
			s.port = choice{none: true, why: byExtension, source: fromUser}
		case s.port.source == fromUser:
			continue
		case s.product != nil:
			if r.application {
				s.port = s.storePort(all)
			}
		case r.application && s.kind == treat.Internal && s.inheritsExpose(all) && !r.probesPort(s):
			s.port = choice{none: true, why: "expose is that of a server"}
		case r.application:
			s.port = s.applicationPort(all)
		case s.kind == treat.Internal && s.port.source == fromMembers && !s.hasLender(members) && !r.probesPort(s):
			s.port = choice{none: true}
		}
		lacksPort := s.port.port == 0 && declared == nil
		if lacksPort && s.kind == treat.Internal && !r.probesPort(s) && r.listensNowhere(s, all) {
			s.port = choice{none: true}
		}
		s.port.all = declared
	}
}

// statesNoPort reports whether x-torture.port says that s has no port.
func (s *service) statesNoPort() bool {
	keys, _ := s.Extensions[extension].(map[string]any)
	return keys["port"] == treat.NoPort
}

// inheritsExpose reports whether s is a worker whose only ports come from an anchor or a service that a server uses too.
func (s *service) inheritsExpose(all []*service) bool {
	own := s.get("expose")
	return s.part == partWorker && own != nil && len(s.Ports) == 0 && slices.ContainsFunc(withPart(all, partServer), func(server *service) bool {
		return server.get("expose") != nil && server.get("expose").node == own.node
	})
}

// storePort returns the port of s, a well-known store of an application. Such a store often publishes only its
// web page, and then has its usual port. The declared port stays if a caller or a variable names it, or if s
// may run another program. A variable about the web page, such as MANAGEMENT_PORT, does not count.
func (s *service) storePort(all []*service) choice {
	const kafkaPort = 9092 // the ports of this protocol depend on settings that inferPort has considered
	const anyVariable, pageVariable = `^\w*PORT\w*=(\d+)$`, `^\w*(?:MANAGEMENT|CONSOLE|ADMIN|METRICS|_UI|WEB)\w*=(\d+)$`
	c, called := s.port, s.calledPorts(all)
	if s.product.ports == nil || s.product.ports[0] == kafkaPort || c.port != 0 && c.usual == 0 {
		return c
	}
	usual := cmp.Or(s.configured(), s.product.ports[0])
	named := slices.Concat(called, without(numbers(anyVariable, s.description()), numbers(pageVariable, s.description())...))
	switch {
	case slices.Contains(named, c.port):
		c.usual = 0
	case s.surelyRunsProduct() || slices.Contains(called, usual):
		c = choice{port: usual, why: "usual for " + s.product.name}
	}
	return c
}

// hasLender reports whether a member with the task of s declares the port that s has borrowed.
func (s *service) hasLender(members []*service) bool {
	return slices.ContainsFunc(members, func(other *service) bool {
		return other.port.port == s.port.port && other.port.source != fromMembers && s.sameTask(other)
	})
}

// probesPort reports whether the user has given s a probe that may need its port.
func (r *reader) probesPort(s *service) bool {
	return s.hasKey("alive ready leader replica") || slices.ContainsFunc(s.nodes, func(node string) bool { return r.settings.Alive.Named(node, s.handles()...) != "" })
}

// listensNowhere reports whether the internal service s, which declares no port, should not get that of its image
// either. An image exposes the port of its server, even if it runs as a worker.
// So a worker has no port, and neither has a server without callers.
func (r *reader) listensNowhere(s *service, all []*service) bool {
	if s.part == partWorker {
		return true
	}
	callers := withPart(all, partProxy, partFrontend)
	for _, other := range withPart(all, partServer, partWorker) {
		if _, calls := other.calledAt(s); calls || other.part == partServer && !other.sameTier(s) {
			callers = append(callers, other)
		}
	}
	hiddenProxy := slices.ContainsFunc(withPart(all, partProxy), func(p *service) bool { return p.kind.Serves() && !p.usesAny(all) })
	isCalled := s.usedByAny(callers) || hiddenProxy && hasWord(serverWords, s.Name)
	sharesImage := slices.ContainsFunc(withPart(all, partServer), func(other *service) bool { return s.sameTier(other) && !s.sameTask(other) })
	return r.application && s.part == partServer && !isCalled && (!s.stated || sharesImage)
}

// Ports of web applications.
var (
	// sidePorts are those of TLS, debuggers, mail, metrics and the reloading of pages.
	sidePorts = []uint16{22, 25, 443, 2019, 2345, 5005, 5173, 5678, 6060, 8404, 8443, 9003, 9090, 9100, 9229, 9464, 9901, 35729, 40000}
	webPorts  = []uint16{80, 8080, 8000, 3000, 5000, 4000}
)

// applicationPort returns the port of s, a service of an application that is no well-known store. Only
// the replicas of its own role lend it a port.
// It takes the only declared port, or else that of listensAt. sidePorts come last.
func (s *service) applicationPort(all []*service) choice {
	declared, listens := s.declaredPorts(), s.listensAt(all)
	main := without(s.mainPorts(), sidePorts...)
	switch {
	case len(declared) == 1 && (len(main) == 1 || listens == 0 || s.kind.Serves()):
		return choice{port: declared[0]}
	case listens != 0 && (len(main) == 0 || slices.Contains(declared, listens)):
		return choice{port: listens, why: "its settings or its callers name it"}
	case len(main) == 1:
		return choice{port: main[0], why: byPurpose}
	case len(common(webPorts, main)) > 0:
		return choice{port: common(webPorts, main)[0], why: "usual for HTTP"}
	case declared != nil && s.kind.Serves():
		return choice{port: append(main, declared...)[0], why: "the first of its ports"}
	case declared != nil:
		return choice{}
	}
	for _, other := range filter(all, s.sameRole) {
		if ports := other.mainPorts(); len(ports) == 1 {
			return choice{port: ports[0], why: borrowed, source: fromMembers, guess: true}
		}
	}
	return choice{}
}

// Places in which a server names its own port.
const (
	boundPort   = `^command .*(?:(?:0\.0\.0\.0|\[::\]|[ =]):|--port[= ]|(?:rails|next|flask|serve|server) .*-p ?)(\d+)\b`
	checkedPort = `(?:localhost|127\.0\.0\.1|0\.0\.0\.0):(\d+)`
	portSetting = `^(?:(?:APP_|API_|HTTP_|SERVER_|ASPNETCORE_HTTP_|VIRTUAL_)?PORTS?=|ASPNETCORE_URLS=.*http://[^:]*:)(\d+)`
)

// listensAt returns the port that the command, the health check, the labels, the callers or the variables of s
// name, or 0. A worker often shares its variables and its health check with a server, so they do not count.
func (s *service) listensAt(all []*service) uint16 {
	if s.part == partWorker {
		return 0
	}
	ports := numbers(boundPort, s.description())
	if s.part == partProxy {
		ports = nil // its options name several entry points
	} else if h := s.HealthCheck; h != nil && !h.Disable {
		ports = append(ports, numbers(checkedPort, strings.Join(h.Test, " "))...)
	}
	for _, key := range slices.Sorted(maps.Keys(s.Labels)) {
		if strings.HasSuffix(key, ".loadbalancer.server.port") {
			ports = append(ports, treat.Number(s.Labels[key]))
		}
	}
	ports = append(ports, s.calledPorts(all)...)
	sharesVariables := slices.ContainsFunc(all, func(other *service) bool {
		return s.sameTier(other) && !s.sameTask(other) && other.declaredPorts() != nil
	})
	if s.declaredPorts() != nil || s.kind.Serves() && !sharesVariables {
		ports = append(ports, numbers(portSetting, s.description())...)
	}
	ports = distinct(ports)
	return cmp.Or(slices.Concat(common(without(ports, sidePorts...), s.declaredPorts()), ports)...)
}
