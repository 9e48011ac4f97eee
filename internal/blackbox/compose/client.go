package compose

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/internal/blackbox/database/dburl"
	"github.com/torture-harness/torture/internal/blackbox/treat"
	"github.com/torture-harness/torture/system"
)

// A client is the choice of a built-in client.
type client struct {
	given   *dburl.URL    // nil: the files must show the protocol
	chosen  *deployment   // nil: see refusal
	refusal string        // the reason why there is no client, and the remedy
	offers  []*deployment // those whose URLs the refusal lacks so far
	advice  []string
}

// newClient returns the client that Options.Database asks for, or nil for a program.
func newClient(text string) (*client, error) {
	switch text {
	case "":
		return nil, nil
	case "auto":
		return &client{}, nil
	}
	u, err := dburl.Parse(text)
	if err != nil {
		return nil, fmt.Errorf("--client: %w", err)
	}
	return &client{given: &u}, nil
}

// lines returns the lines of the summary about c, which may be nil.
func (c *client) lines() []string {
	if c == nil {
		return nil
	}
	return c.advice
}

// arrangeDatabase gives the requests to a database, or to the proxy in front of it. It reports whether it
// has found one. If not, it has changed no service.
func (r *reader) arrangeDatabase(services []*service) bool {
	c := r.client
	if c.given == nil {
		r.chooseDatabase(services)
	} else {
		r.followURL(services)
	}
	d := c.chosen
	if d == nil || d.takers == nil {
		return false
	}
	if sure, _ := replication(d.servers, services); !sure {
		d.doubts = append(d.doubts, "Nothing shows that the nodes of "+joinNames(d.servers, "", ", ")+" have the same data. Separate databases would show false anomalies: name only one in --client")
	}
	var spared []*service
	for _, s := range filter(services, func(s *service) bool { return s.why.basis != onTreatFlag && s.why.basis != onNoPort }) {
		isNeeded := d.has(s) || s.usedByAny(slices.Concat(d.takers, d.servers))
		switch isTaker := slices.Contains(d.takers, s); {
		case isTaker && slices.Contains(d.proxies, s):
			s.kind, s.why = treat.Node, because("in front of the database, so clients connect here")
		case isTaker && !s.kind.Serves() && c.given != nil:
			s.kind, s.why = treat.Node, because("--client")
		case isTaker || s.stated && !s.kind.Serves() || !s.kind.IsNode() && !slices.Contains(d.proxies, s):
		case isNeeded && s.kind == treat.Internal:
		case isNeeded:
			s.kind, s.why = treat.Internal, because("clients connect to "+d.takers[0].Name+" instead")
		case s.isAddOn() && s.addOnImage() != "":
			r.makeBystander(s, "it runs "+s.addOnImage())
		case s.isAddOn():
			r.makeHelper(s)
		default:
			r.makeBystander(s, "no part of the database of --client")
			spared = append(spared, s)
		}
	}
	if spared != nil {
		d.doubts = append(d.doubts, fmt.Sprintf("This run tests only the database, and not %s. To leave that out, pass --treat %s", joinNames(spared, "", ", "), joinNames(spared, "=off", ",")))
	}
	return true
}

// chooseDatabase chooses the only database of the services. It refuses if any other service may take requests.
func (r *reader) chooseDatabase(services []*service) {
	c, nodes := r.client, filter(services, func(s *service) bool { return s.kind.IsNode() })
	servers := filter(nodes, func(s *service) bool {
		return s.protocol() != "" && (s.isStatedEntry() || !s.supportsAny(nodes) && (s.stated || s.kind.Serves()))
	})
	for _, s := range prefer(servers, func(s *service) bool { return s.kind.Serves() }) {
		if slices.ContainsFunc(c.offers, func(d *deployment) bool { return d.has(s) }) {
			continue
		}
		u := dburl.New(s.protocol(), false)
		d := r.deployment(u, nil, services)
		if len(d.servers) > 1 && areSeparate(d.servers, services) {
			d = r.deployment(u, []*service{s}, services)
		}
		d.url.Sentinel = len(d.sentinels) > 0 && d.proxies == nil
		c.offers = append(c.offers, d)
	}
	if c.offers == nil {
		c.refusal = "no service clearly speaks the protocol of PostgreSQL, MySQL, Redis or etcd, for which torture has clients. " +
			"Pass a client program as --client COMMAND. If a service does speak one, pass a URL such as --client postgres://USER@SERVICE/DATABASE"
		return
	}
	d := c.offers[0]
	applications := filter(services, func(s *service) bool { return s.seemsApplication(services) && !d.has(s) })
	others := filter(nodes, func(s *service) bool { return s.kind.Serves() && !d.has(s) && !s.isAddOn() })
	switch {
	case len(applications) > 0:
		c.refusal = fmt.Sprintf("the file seems to have an application (%s), which needs a client program: pass --client COMMAND. To test only its database, pass", joinNames(applications, "", ", "))
	case len(others) > 0 && others[0].protocol() == d.url.Protocol:
		c.refusal = fmt.Sprintf("nothing shows that %s and %s have the same data. If they do, pass --client %s://. Otherwise pass", d.servers[0].Name, others[0].Name, d.url.Protocol)
	case len(others) > 0:
		c.refusal = fmt.Sprintf("%s and %s seem to be separate systems, and a client tests only one. Pass a program as --client COMMAND, or", d.servers[0].Name, others[0].Name)
	default:
		c.chosen, c.offers = d, nil
	}
}

// followURL chooses the services that the given URL names, or else those that speak its protocol.
func (r *reader) followURL(services []*service) {
	c, u := r.client, *r.client.given
	running := filter(services, func(s *service) bool { return s.kind != treat.Off && s.kind != treat.Job })
	var named []*service
	ports := map[*service]uint16{} // nil stands for all services that the URL reaches
	for _, host := range u.Hosts {
		name, port := dburl.Split(host)
		fitting := filter(running, func(s *service) bool { return slices.Contains(s.names(), name) })
		if name == "" {
			ports[nil] = treat.Number(port)
		} else if len(fitting) == 0 && !(u.Sentinel && matches(`^n\d+$`, name)) { // the summary shows Sentinels as nodes
			c.refusal = fmt.Sprintf("the host %s in --client is no service that runs. Leave it out, or name one of these: %s", name, joinNames(running, "", ", "))
			return
		}
		for _, s := range fitting {
			named, ports[s] = append(named, s), treat.Number(port)
		}
	}
	d := r.deployment(u, distinct(named), services)
	reached := d.takers
	speaksOther := func(s *service) bool { return s.kind.Serves() && s.protocol() != "" && s.protocol() != u.Protocol }
	if others := filter(running, speaksOther); reached == nil && len(others) > 0 {
		c.refusal = fmt.Sprintf("--client asks for %s://, but %s seems to speak %s://. Pass --client %[3]s://, or name the service that speaks the protocol, as in %[1]s://SERVICE", u.Protocol, others[0].Name, others[0].protocol())
		return
	} else if others = filter(reached, speaksOther); len(others) > 0 {
		d.doubts = append(d.doubts, fmt.Sprintf("%s seems to speak another protocol. If it does, pass --client %s://%[1]s", others[0].Name, others[0].protocol()))
	}
	if u.Sentinel {
		if reached = d.sentinels; len(reached) == 0 {
			c.refusal = "--client asks for Sentinels, but no service seems to run one. Name them, as in redis+sentinel://SERVICE:26379, or pass --client redis://"
			return
		}
	}
	for _, s := range reached {
		if port := cmp.Or(ports[s], ports[nil]); port != 0 {
			d.ports[s] = choice{port: port, why: "--client", source: fromUser}
		}
	}
	c.chosen = d
}

// correctPorts revises the ports of the members with the knowledge of their protocol. c may be nil.
func (c *client) correctPorts(members, all []*service) {
	if c == nil || c.chosen == nil {
		return
	}
	d := c.chosen
	for _, s := range filter(members, func(s *service) bool { return !s.port.none && s.port.why != byPortFlag }) {
		declared, known := s.port.all, d.ports[s]
		for _, host := range d.url.Hosts {
			if name, port := dburl.Split(host); d.url.Sentinel && port != "" && slices.Contains(s.nodes, name) {
				known = choice{port: treat.Number(port), why: "--client", source: fromUser}
			}
		}
		secure := numbers(`(?i)tls.port(?:_number)?[= ]+(\d+)`, s.settings)
		hasBoth := slices.Contains(d.servers, s) && slices.Contains(d.sentinels, s)
		switch {
		case hasBoth:
			server := cmp.Or(slices.Concat(numbers(`sentinel monitor \S+ \S+ (\d+)`, s.settings), s.product.ports)...)
			if s.port.source != fromUser {
				s.port = choice{port: server, why: "a Sentinel runs beside it"}
			}
			sentinel := cmp.Or(known.port, cmp.Or(without(numbers(`\bport (\d+)`, s.settings), server)...), uint16(dburl.New(dburl.Redis, true).Port()))
			d.ports[s], declared = choice{port: sentinel}, distinct(append([]uint16{sentinel}, declared...))
		case known.source == fromUser:
			s.port, s.node.Port = known, 0
		case s.port.source == fromUser:
		case known.port != 0:
			s.port = known
		case secure != nil && matches(needsTLS, s.settings):
			s.port = choice{port: secure[0], why: "its configuration sets it for TLS"}
		case s.protocol() != "" && slices.Contains(s.product.ports[1:], s.port.port):
			s.port = choice{port: s.product.ports[0], why: "usual for " + string(s.protocol())}
		case s.product != nil:
			s.port = s.storePort(all)
		case s.kind.Serves() && slices.Contains(declared, uint16(d.url.Port())):
			s.port = choice{port: uint16(d.url.Port()), why: "usual for " + string(d.url.Protocol)}
		}
		s.port.all = declared
	}
}

// completeClient gives the system its URL and its probes for the leader, or completes the refusal.
func (r *reader) completeClient(all *system.System, services []*service) {
	c := r.client
	if c == nil || r.excess != nil {
		return
	}
	var offers []string
	for _, d := range c.offers {
		u, _ := d.login()
		hosts := d.takers
		if u.Sentinel {
			hosts = d.sentinels
		}
		offers = append(offers, " --client "+u.WithoutPasswords().At([]string{joinNames(hosts, "", ",")}).String())
	}
	d := c.chosen
	if c.refusal += strings.Join(offers, " or"); d == nil {
		return
	}
	if d.takers == nil { // torture knows none of them
		d.takers = filter(services, func(s *service) bool { return s.kind.Serves() })
	}
	u, origin := d.login()
	u.Hosts = nil
	hasPrimary := containers(d.servers) > 1 && !slices.ContainsFunc(d.servers, func(s *service) bool { return matches(s.product.symmetric, s.settings) })
	for i, n := range all.Nodes {
		s := services[slices.IndexFunc(services, func(s *service) bool { return s.role == n.Role })]
		isServer := slices.Contains(d.servers, s)
		if isServer && hasPrimary && n.Leader == nil && !n.Portless {
			all.Nodes[i].Leader = &system.Probe{Op: database.Leads}
		}
		if u.Sentinel && slices.Contains(d.sentinels, s) {
			port := cmp.Or(n.Port, s.port.port, uint16(u.Port()))
			if isServer {
				port = cmp.Or(d.ports[s].port, uint16(u.Port()))
			}
			u.Hosts = append(u.Hosts, fmt.Sprintf("%s:%d", n.Name, port))
		}
	}
	for _, host := range d.url.Hosts {
		name, _ := dburl.Split(host)
		if u.Sentinel && name != "" && !slices.ContainsFunc(d.sentinels, func(s *service) bool { return slices.Contains(s.hosts(), name) }) {
			c.refusal = fmt.Sprintf("the host %s in --client is no Sentinel. Leave it out, or name one of these: %s", name, joinNames(d.sentinels, "", ", "))
		}
	}
	all.Database = u.String()
	for _, password := range u.Passwords() {
		r.addSecret(password)
	}
	c.advice = append([]string{fmt.Sprintf("client: built-in, %s (%s)", masked(u), origin)}, append(d.doubts, r.databaseDoubts(d, services)...)...)
}

// masked returns the text of u with *** in place of each password.
func masked(u dburl.URL) string {
	const mask = "***"
	shown := u.WithoutPasswords()
	if u.Password != "" {
		shown.Password = mask
	}
	for name := range u.Params {
		if !shown.Params.Has(name) {
			shown.Params.Set(name, mask)
		}
	}
	return strings.ReplaceAll(shown.String(), "%2A%2A%2A", mask)
}
