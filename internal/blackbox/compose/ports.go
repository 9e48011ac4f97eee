package compose

import (
	"cmp"
	"fmt"
	"os"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/torture-harness/torture/internal/blackbox/treat"
	"github.com/torture-harness/torture/system"
)

// portsMax is the number of ports of a node that clients can reach besides the main one.
const portsMax = 32

// Reasons for a choice.
const (
	borrowed    = "the other members have it"
	byPurpose   = "the others seem to have other purposes"
	byPortFlag  = "--port"
	byExtension = extension
)

// A portSource says where a choice comes from.
type portSource int

const (
	fromService portSource = iota // the service's own declaration, or its product
	fromUser                      // --port or x-torture
	fromMembers                   // another member has the port
)

// A choice is the port for the clients of a service.
type choice struct {
	port   uint16 // 0: unknown
	why    string // for users
	source portSource
	// guess means that the file does not declare the port. If the image exposes only one, that one prevails.
	guess bool
	none  bool     // the service has no port, even if its image exposes one
	usual uint16   // the product's usual port, if the file declares only another one
	all   []uint16 // all ports that the file declares for the service
}

// apply returns Port and Ports of a node. stated is its port by x-torture or by name in --port, or 0.
func (c choice) apply(stated uint16) (port uint16, further []uint16) {
	if stated == 0 && c.guess {
		return 0, []uint16{c.port}
	}
	port = cmp.Or(stated, c.port)
	further = without(c.all, port)
	return port, further[:min(len(further), portsMax)]
}

// common returns the ports of a that b has too.
func common(a, b []uint16) (both []uint16) {
	var inB [1 << 16]bool
	for _, port := range b {
		inB[port] = true
	}
	return slices.DeleteFunc(slices.Clone(a), func(port uint16) bool { return !inB[port] })
}

func without(ports []uint16, these ...uint16) []uint16 {
	return slices.DeleteFunc(slices.Clone(ports), func(port uint16) bool { return slices.Contains(these, port) })
}

// askedPorts returns the ports in --port that have no name.
func (r *reader) askedPorts() (all []uint16) {
	for _, text := range r.settings.Port.All("") {
		all = append(all, treat.Number(text))
	}
	return distinct(all)
}

// published returns the container's TCP ports in the key ports.
func (s *service) published() (all []uint16) {
	for _, p := range s.Ports {
		if cmp.Or(p.Protocol, "tcp") == "tcp" {
			all = append(all, uint16(p.Target))
		}
	}
	return distinct(all)
}

// exposed returns the TCP ports in the key expose, and an invalid element of it. A long range is cut short.
func (s *service) exposed() (all []uint16, invalid string) {
	for _, spec := range s.Expose {
		numbers, protocol, _ := strings.Cut(spec, "/")
		first, last, _ := strings.Cut(numbers[strings.LastIndex(numbers, ":")+1:], "-")
		from, to := int(treat.Number(first)), int(treat.Number(cmp.Or(last, first)))
		if from == 0 || to < from {
			invalid = spec
		}
		for port := from; port <= min(to, from+portsMax) && cmp.Or(protocol, "tcp") == "tcp"; port++ {
			all = append(all, uint16(port))
		}
	}
	return distinct(all), invalid
}

func (s *service) declaredPorts() []uint16 {
	exposed, _ := s.exposed()
	return distinct(slices.Concat(s.published(), exposed))
}

// possiblePorts returns the ports at which s may take clients.
func (s *service) possiblePorts() []uint16 {
	all := slices.Concat(s.declaredPorts(), s.advertised())
	if s.product != nil {
		all = slices.Concat(all, s.product.ports, []uint16{s.configured()})
	}
	return distinct(all)
}

// numbers returns the ports in the groups of all matches of a regular expression. Those of an earlier group come first.
func numbers(pattern, text string) (all []uint16) {
	re := regexp.MustCompile("(?m)" + pattern)
	matches := re.FindAllStringSubmatch(text, portsMax)
	for group := range re.NumSubexp() {
		for _, m := range matches {
			all = append(all, treat.Number(m[group+1]))
		}
	}
	return distinct(all)
}

// configuration returns the small configuration files that s mounts, if they have been read.
func (s *service) configuration() string {
	const small = 256 << 10
	var b strings.Builder
	for _, f := range s.node.Files {
		if listedIn(".conf .cnf .cfg .properties .yaml .yml .toml .xml", path.Ext(f.Path)) && b.Len()+len(f.Content) < small {
			b.WriteString(string(f.Content) + "\n")
		}
	}
	return b.String()
}

// configured returns the port for clients in the command, the variables or the files of a well-known
// system, or 0. A mounted directory may have the files of all members, so these must not be ambiguous.
// The patterns see no quotes, and the values of the variables that a shell would expand.
func (s *service) configured() uint16 {
	if s.product == nil || s.product.setting == "" {
		return 0
	}
	unquote := strings.NewReplacer(`"`, "", "'", "").Replace
	value := func(reference string) string {
		name, fallback, _ := strings.Cut(reference, ":-")
		return cmp.Or(s.variable(name), fallback)
	}
	if ports := numbers(s.product.setting, unquote(os.Expand(s.description(), value))); ports != nil {
		return ports[0]
	}
	ports := numbers(s.product.setting, unquote(s.configuration()))
	if declared := s.declaredPorts(); len(ports) > 1 {
		ports = common(ports, declared)
	}
	if len(ports) != 1 {
		return 0
	}
	return ports[0]
}

var (
	listeners = regexp.MustCompile(`(?i)(?:advertised[._]listeners *=|--advertise-kafka-addr[= ]) *(\S+(?:, +\S+)*)`)
	listener  = regexp.MustCompile(`([\w.-]+):(\d+)`)
)

// advertised returns the ports that a Kafka broker announces under a name or an address of its own. Its
// other listeners lead to ports of the host, which torture does not publish.
func (s *service) advertised() (all []uint16) {
	m := listeners.FindStringSubmatch(s.description() + "\n" + s.configuration())
	if m == nil {
		return nil
	}
	own := s.names()
	for network := range s.Networks {
		own = append(own, s.address(network))
	}
	for text := range strings.SplitSeq(m[1], ",") {
		if l := listener.FindStringSubmatch(text); l != nil && slices.Contains(own, l[1]) && !strings.Contains(text, "CONTROLLER") {
			all = append(all, treat.Number(l[2]))
		}
	}
	return distinct(all)
}

// choosePorts sets the port of each member.
func (r *reader) choosePorts(members []*service) {
	asked, serving := r.askedPorts(), filter(members, func(s *service) bool { return s.kind.Serves() })
	for _, s := range members {
		if _, invalid := s.exposed(); invalid != "" {
			r.wrong(s.at("expose"), "expose has the port %q: want a number from 1 to 65535", invalid)
		}
		s.port = s.inferPort(filter(members, func(other *service) bool { return s.sameTier(other) && s.kind.Serves() == other.kind.Serves() }))
		if s.node.Port != 0 {
			s.port = choice{port: s.node.Port, why: byExtension, source: fromUser}
		}
		if i := slices.Index(serving, s); i >= 0 && asked != nil {
			s.port, s.node.Port = choice{why: byPortFlag, source: fromUser}, 0
			switch own := common(asked, s.possiblePorts()); {
			case len(asked) == 1:
				s.port.port = asked[0]
			case len(own) == 1 || len(own) > 1 && len(asked) != len(serving):
				s.port.port = own[0]
			case len(asked) == len(serving):
				s.port.port = asked[i]
			case r.settings.Port.Named("", s.handles()...) == "":
				r.wrong(s.at(), "service %s has none of the ports in --port. Add %[1]s=PORT to that flag", s.Name)
			}
			r.noteHostPort(s)
		}
		s.port.all = distinct(slices.Concat(s.advertised(), s.declaredPorts()))
		if len(s.port.all) > portsMax+1 {
			r.note(s.at(), "service %s has many ports. Clients reach only the first %d besides their own", s.Name, portsMax)
		}
	}
	for _, s := range filter(members, func(s *service) bool { return s.port.all == nil && (s.port.port == 0 || s.port.guess) }) {
		s.borrowPort(members)
	}
	if asked == nil {
		agreeOnProtocol(serving)
	}
}

// agreeOnProtocol gives all members of a tier the same port, if their product has a port for each of several
// protocols. The client speaks only one of them.
func agreeOnProtocol(serving []*service) {
	speakers := filter(serving, func(s *service) bool {
		return s.product != nil && s.node.Port == 0 && slices.Contains(s.product.ports, s.port.port) && s.configured() == 0
	})
	for _, s := range speakers {
		tier := filter(speakers, s.sameTier)
		var chosen []uint16
		for _, other := range tier {
			chosen = append(chosen, other.port.port)
		}
		chosen = common(s.product.ports, chosen)
		if port := append(common(chosen, sharedPorts(tier)), chosen...)[0]; port != s.port.port {
			s.port.port, s.port.why, s.port.source = port, borrowed, fromMembers
		}
	}
}

// noteHostPort notes if --port seems to name the host's side of a published port.
func (r *reader) noteHostPort(s *service) {
	for _, p := range s.Ports {
		if treat.Number(p.Published) == s.port.port && !slices.Contains(s.possiblePorts(), s.port.port) {
			r.note(s.at("ports"), "%d is a port of the host, but --port wants that of the container, such as %d", s.port.port, p.Target)
		}
	}
}

// borrowPort guesses the port of s, which declares none, if the other members of its tier all have the same one.
func (s *service) borrowPort(members []*service) {
	var ports []uint16
	for _, peer := range filter(members, s.sameTier) {
		if !peer.port.guess && peer.configured() == 0 && peer.kind.Serves() == s.kind.Serves() {
			ports = append(ports, peer.port.port)
		}
	}
	if ports = distinct(ports); len(ports) == 1 && s.port.port == 0 {
		s.port = choice{port: ports[0], why: borrowed, source: fromMembers, guess: true}
	}
}

// Names of options and variables that tell the purpose of a port.
const (
	anyPort    = `(?:--port[= ]|^PORT=)(\d+)`
	clientPort = `(?i)(?:client|http|api|rest)[\w.-]*[= ](?:\S*:)?(\d+)\b`
	otherPort  = `(?i)(?:raft|peer|gossip|cluster|join|seed|metric|admin|debug|jmx|prom|(?:status|health|monitor|web|\bws)[_.-]http|status[_.-]port)[\w.-]*[= ](?:[^\s,]*:)?(\d+)\b`
)

// inferPort returns the port for clients that the file suggests for s. tier has the members of its tier, including s.
// The first of these counts:
//
//  1. The listener that a Kafka broker advertises under its own name.
//  2. The only port in ports, or else in expose. If only some members declare it, later rules may prevail.
//  3. The configured port of a well-known system, or else its usual port.
//  4. The only port that all members declare, or the only one that is not for peers or metrics.
func (s *service) inferPort(tier []*service) choice {
	declared, shared := s.declaredPorts(), sharedPorts(tier)
	if own := s.advertised(); own != nil {
		return choice{port: append(common(own, declared), own...)[0], why: "it is advertised under the node's name"}
	}
	// A port that only some members publish is often that of a web page.
	main := s.mainPorts()
	publishAlike := !slices.ContainsFunc(tier, func(other *service) bool { return len(other.Ports) > 0 != (len(s.Ports) > 0) })
	unanimous := !slices.ContainsFunc(tier, func(other *service) bool { return !slices.Equal(other.mainPorts(), main) })
	uncontested := s.product == nil && (len(shared) == 0 || slices.Equal(shared, main))
	if len(main) == 1 && (publishAlike || unanimous || uncontested) {
		return s.onlyPort(main[0])
	}
	if port := s.configured(); port != 0 {
		return choice{port: port, why: "its configuration sets it"}
	}
	if p := s.product; p != nil && p.ports != nil {
		// Members with different ports are configured by other means than the file shows.
		isUsual := declared == nil || len(tier) > 1 && len(shared) > 0
		if known := common(p.ports, declared); len(known) > 0 || isUsual {
			// The port that an image exposes is not that of its other tiers and programs.
			ofOther := p.of != "" || cmp.Or(productIn(s.imageName()), p) != p
			return choice{port: append(known, p.ports...)[0], why: "usual for " + p.name, guess: declared == nil && !ofOther}
		}
	}
	switch ports := numbers(anyPort, s.description()); {
	case declared == nil && len(ports) == 1:
		return choice{port: ports[0], why: "its configuration sets it", guess: true}
	case len(declared) == 1:
		return s.onlyPort(declared[0])
	case len(shared) == 1 && declared != nil:
		return choice{port: shared[0], why: "the members share it"}
	case len(shared) > 1 && declared != nil:
		return s.portByPurpose(shared)
	}
	return s.portByPurpose(declared)
}

// onlyPort returns the choice of the file's only port. It records if the system usually has another one.
func (s *service) onlyPort(port uint16) choice {
	if p := s.product; p != nil && p.ports != nil && !slices.Contains(p.ports, port) && s.configured() != port {
		return choice{port: port, why: "the file has no other", usual: cmp.Or(s.configured(), p.ports[0])}
	}
	return choice{port: port}
}

// portByPurpose drops the candidates that the settings of s name as ports for peers, metrics and the like.
// It returns the port for clients among the rest, or the zero choice if that is ambiguous.
func (s *service) portByPurpose(candidates []uint16) choice {
	const bus = 10000 // a cluster's bus or web page often has a port that is this much higher
	text := s.description()
	rest := slices.DeleteFunc(without(candidates, numbers(otherPort, text)...), func(port uint16) bool {
		return s.product != nil && len(candidates) <= portsMax && port > bus && slices.Contains(candidates, port-bus)
	})
	for _, ports := range [][]uint16{common(rest, numbers(clientPort, text)), rest, common(numbers(anyPort, text), s.declaredPorts())} {
		if len(ports) == 1 {
			return choice{port: ports[0], why: byPurpose}
		}
	}
	return choice{}
}

// mainPorts returns the published ports of s, or else the exposed ones.
func (s *service) mainPorts() []uint16 {
	if published := s.published(); published != nil {
		return published
	}
	return s.declaredPorts()
}

// sharedPorts returns the ports that all services declare, except for those that declare none.
func sharedPorts(services []*service) (shared []uint16) {
	for i, s := range filter(services, func(s *service) bool { return s.declaredPorts() != nil }) {
		if i == 0 {
			shared = s.declaredPorts()
		}
		shared = common(shared, s.declaredPorts())
	}
	return shared
}

// checkPorts records a single mistake for all services whose port for clients is still ambiguous.
func (r *reader) checkPorts(nodes []system.Node, members []*service) {
	open := filter(members, func(s *service) bool {
		lacksPort := func(n system.Node) bool {
			ofImage := r.settings.Port.Named(n.Name, s.handles()...) == treat.ImagePort
			return n.Role == s.role && !n.Internal && !n.Portless && n.Port == 0 && !ofImage
		}
		return len(s.port.all) > 1 && s.get(extension, "port") == nil && slices.ContainsFunc(nodes, lacksPort)
	})
	if len(open) == 0 {
		return
	}
	var each []string
	for _, s := range open {
		each = append(each, fmt.Sprintf("%s has %s", s.Name, joinPorts(s.port.all, ", ")))
	}
	r.wrong(cmp.Or(open[0].get("ports"), open[0].at("expose")), "the port for clients is unknown: %s. Pass --port PORT, or --port SERVICE=PORT,…", strings.Join(each, "; "))
}

// joinPorts returns the first few ports as a list.
func joinPorts(ports []uint16, separator string) string {
	const few = 5
	var texts []string
	for _, port := range ports[:min(len(ports), few)] {
		texts = append(texts, strconv.Itoa(int(port)))
	}
	if len(ports) > few {
		texts = append(texts, "…")
	}
	return strings.Join(texts, separator)
}
