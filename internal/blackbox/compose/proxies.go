package compose

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// findProxies finds the poolers and balancers in front of the servers of d, and their ports for writes. The
// outermost ones take the requests, unless the user has chosen other services.
func (r *reader) findProxies(d *deployment, all []*service) {
	candidates := filter(all, func(s *service) bool {
		return s.part == partProxy && s.pooler == nil || s.part != partNone && s.pooler != nil && s.pooler.protocol == d.url.Protocol
	})
	var unclear []*service
	for _, s := range candidates {
		port, inFront := s.writePort(d.servers, filter(candidates, func(other *service) bool { return other != s }))
		isChosen := s.isStatedEntry() || r.hasAskedPort(s) || r.settings.Port.Named("", s.handles()...) != ""
		if port.port != 0 || inFront && isChosen {
			d.proxies, d.ports[s] = append(d.proxies, s), port
		} else if inFront && !s.stated {
			unclear = append(unclear, s)
		}
	}
	if d.takers != nil {
		return
	}
	asked := r.askedPorts()
	fronts := filter(d.proxies, func(s *service) bool {
		hasPort := asked == nil || r.hasAskedPort(s) || slices.Contains(asked, d.ports[s].port)
		return s.isStatedEntry() || !s.stated && hasPort && !slices.ContainsFunc(d.servers, (*service).isChosenEntry)
	})
	fronts = prefer(fronts, (*service).isStatedEntry)
	isOutermost := func(s *service) bool { // proxies of one product may wait for each other
		return !s.usedByAny(filter(d.proxies, func(other *service) bool { return !other.sameTier(s) }))
	}
	if fronts = prefer(fronts, isOutermost); len(fronts) > 0 {
		d.takers = filter(fronts, func(s *service) bool { return s.pooler == fronts[0].pooler })
		return
	}
	if d.proxies = nil; unclear != nil {
		d.doubts = append(d.doubts, fmt.Sprintf("The file does not show at which port %s takes writes, so clients bypass it. To test through it, pass --port %[1]s=PORT", unclear[0].Name))
	}
}

// writePort returns the port at which the proxy s takes writes, or the zero choice. It reports whether s
// stands in front of the servers, perhaps by way of other proxies.
func (s *service) writePort(servers, proxies []*service) (_ choice, inFront bool) {
	const patroniPort = 5000 // of the primary, in Patroni's own configuration of HAProxy
	setting, usual := `^\s*(?:bind\s+\S*:|listen\s+(?:\S*:)?)(\d+)`, []uint16{servers[0].product.ports[0]}
	if s.pooler != nil {
		setting, usual = s.pooler.setting, s.pooler.ports
	} else if matches(`(?i)patroni|spilo`, servers[0].settings) {
		usual = append(usual, patroniPort)
	}
	var writing, primary []uint16
	configured := false
	for _, text := range sections(s.settings) {
		ports := numbers(setting, text)
		configured = configured || ports != nil
		if ports == nil || s.pooler == nil && !forwardsTo(text, servers, proxies) {
			continue
		}
		inFront = true
		switch purpose := strings.Join(purposeLine.FindAllString(text, -1), "\n"); {
		case matches(`(?i)primary|master|leader|write|(\b|_)rw\b`, purpose):
			primary = append(primary, ports[0])
		case !matches(`(?i)replica(\b|s)|standby|slave|secondary|read(\b|s|.?only)|(\b|_)ro\b|/a?sync`, purpose):
			writing = append(writing, ports[0])
		}
	}
	declared := s.declaredPorts()
	switch writing = distinct(writing); {
	case primary != nil || len(writing) == 1:
		return choice{port: append(primary, writing...)[0], why: "its configuration sets it for writes"}, true
	case configured:
		return choice{}, inFront
	case len(common(usual, declared)) > 0:
		return choice{port: common(usual, declared)[0], why: "usual for writes"}, true
	case s.pooler != nil && len(without(declared, adminPorts...)) == 0:
		return choice{port: usual[0], why: "usual for " + s.pooler.name, guess: declared == nil}, true
	}
	return choice{}, s.pooler != nil || s.usesAny(servers)
}

// adminPorts are those at which poolers take commands or show metrics.
var adminPorts = []uint16{6032, 6070, 6080, 8443, 8989, 9898, 9930}

var (
	// sectionHead matches the first line of a section of HAProxy, nginx or an INI file. Its group has the name.
	sectionHead = regexp.MustCompile(`(?m)^[ \t]*(?:(?:listen|frontend|backend|upstream)[ \t]+|\[)([A-Za-z_][\w.:-]*)|^[ \t]*server\s*\{`)
	sectionLink = regexp.MustCompile(`(?:default_backend|proxy_pass|service *=)\s*([\w.-]+)`)
	// purposeLine matches the lines of a section that tell a primary from a replica. The names of its servers do not.
	purposeLine = regexp.MustCompile(`\A.*|(?:default_backend|proxy_pass|httpchk|http-check|tcp-check expect|router\w* *=|role=).*`)
)

// sections returns the sections of a configuration, after the text before the first one. Each section
// includes that of the backend to which it forwards.
func sections(text string) (all []string) {
	byName := map[string]string{}
	for _, m := range slices.Backward(sectionHead.FindAllStringSubmatchIndex(text, servicesMax)) {
		if m[2] >= 0 && byName[text[m[2]:m[3]]] == "" {
			byName[text[m[2]:m[3]]] = text[m[0]:]
		}
		all, text = append(all, text[m[0]:]), text[:m[0]]
	}
	for i, section := range all {
		if m := sectionLink.FindStringSubmatch(section); m != nil {
			all[i] += "\n" + byName[m[1]]
		}
	}
	all = append(all, text)
	slices.Reverse(all)
	return all
}

// forwardsTo reports whether a section of a balancer passes TCP connections to the clients' port of one of the
// servers, or to one of the proxies.
func forwardsTo(section string, servers, proxies []*service) bool {
	return !matches(`^\s*mode\s+http|https?://`, section) && slices.ContainsFunc(slices.Concat(servers, proxies), func(s *service) bool {
		port := `\d+`
		if s.product != nil {
			port = fmt.Sprintf("(%d|%d)", s.product.ports[0], s.configured())
		}
		patterns := []string{`n\d+`} // the replicas of a service have no other names than those of their nodes
		for _, host := range s.hosts() {
			patterns = append(patterns, regexp.QuoteMeta(host))
		}
		return matches(`\s(`+strings.Join(patterns, "|")+"):"+port+`\b`, section)
	})
}
