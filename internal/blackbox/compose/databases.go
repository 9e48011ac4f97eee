package compose

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/torture-harness/torture/internal/blackbox/database/dburl"
	"github.com/torture-harness/torture/internal/blackbox/treat"
)

// This file recognizes the databases of a file, and the services around them.

// A deployment is a database with the services that stand between it and the clients.
type deployment struct {
	url       dburl.URL  // as the user has given it, or only its scheme
	servers   []*service // they run the database itself
	tiers     []*service // below the servers, or awaited by the database
	proxies   []*service // in front of the servers
	sentinels []*service // they run a Sentinel, perhaps beside a server
	takers    []*service // they take the requests
	ports     map[*service]choice
	doubts    []string
}

// databaseTools matches the name, the images or the mounts of a tool that looks after a database. An
// application may have an orchestrator too, so that word alone does not count.
const databaseTools = `pgbadger|barman|pgbackrest|(openark|percona)\S*orchestrator|orchestrator\.conf\.json`

// identifyDatabase corrects the product of s with evidence that counts only for a built-in client.
func (r *reader) identifyDatabase(s *service) {
	base, ports := s.baseImage(), s.declaredPorts()
	_, isBystander := s.knownBystander()
	if p := s.product; p != nil && p.protocol != "" && s.server() == nil && productIn(s.imageName()) == nil && productIn(base) == nil {
		if !endsIn(p.words+" server db "+memberWords, s.Name) && len(common(p.ports, ports)) == 0 && !matches(p.sign, s.description()) {
			s.product = nil // a name such as redis-shop may be that of an application
		}
	}
	s.isTool = s.product == nil && matches(databaseTools, fmt.Sprintln(s.Name, s.Image, base, s.Volumes))
	if s.product == nil && !isBystander && !s.isTool && !s.isWorker() && s.addOnName() == "" {
		if productIn(base) != nil {
			s.product = productIn(base + "-" + s.Name)
		} else if s.isStore() && len(ports) == 1 {
			s.product = findProduct(func(p *product) bool { return p.protocol != "" && p.ports[0] == ports[0] })
		}
	}
	names := append([]string{s.imageName(), base}, s.script.programs...)
	if productIn(s.imageName()) == nil {
		names = append(names, s.Name)
	}
	for _, p := range databaseProducts {
		isNamed := s.server() == nil && slices.ContainsFunc(names, func(name string) bool { return endsIn(p.words, name) })
		isTier := s.product != nil && s.product.name == p.of && matches(p.sign, s.description()) && (p.of != "PostgreSQL" || r.showsPostgresTiers(s))
		switch {
		case !isNamed && !isTier:
		case p.protocol != "":
			s.product, s.pooler = nil, p
		default:
			s.product = cmp.Or(findProduct(func(known *product) bool { return known.name == p.name }), p)
		}
	}
	if s.protocol() != "" || s.isSentinel() || s.pooler != nil || s.isBalancer() {
		s.settings = strings.Join(slices.Concat([]string{s.description()}, s.Entrypoint, s.Command, r.configurationFiles(s, databaseFiles)), "\n")
	}
	if s.isSentinel() && s.hasSentinelBeside() {
		s.product = serverOf("redis-server")
	}
}

// showsPostgresTiers reports whether s or another service mentions pg_auto_failover or Citus.
func (r *reader) showsPostgresTiers(s *service) bool {
	text := s.description() + s.baseImage()
	for _, other := range r.project.Services {
		text += fmt.Sprintln(other.Name, other.Image, other.Entrypoint, other.Command)
	}
	return matches(`(?i)auto.?(ctl|failover)|citus`, text)
}

// isNamedAfterServer reports whether s seems to be an application with its database in its name, as pdns-mysql is.
// It uses a server with another image, and has no sign of being a server itself.
func (s *service) isNamedAfterServer(all []*service) bool {
	if s.protocol() == "" || s.server() != nil || productIn(s.baseImage()) != nil || hasWord(memberWords, s.Name) || matches(replicates, s.settings) {
		return false
	}
	name := s.imageName()
	if productIn(name) == nil {
		name = s.Name
	}
	isForeign := func(word string) bool {
		return len(word) > 1 && !listedIn(s.product.words+" server db "+memberWords, word)
	}
	isServer := func(other *service) bool {
		return other.product == s.product && other.imageName() != s.imageName() && (s.dependsOn(other) || s.mentions(other))
	}
	return slices.ContainsFunc(tokens(name), isForeign) && len(common(s.product.ports, s.declaredPorts())) == 0 && slices.ContainsFunc(all, isServer)
}

var fromLine = regexp.MustCompile(`(?im)^\s*FROM\s+(?:--\S+\s+)?(\S+)`)

// baseImage returns the short name of the image on which the last stage of the build of s rests, or "".
func (s *service) baseImage() (name string) {
	if s.Build == nil {
		return ""
	}
	text := s.Build.DockerfileInline
	if file := cmp.Or(s.Build.Dockerfile, "Dockerfile"); text == "" {
		if !filepath.IsAbs(file) {
			file = filepath.Join(s.Build.Context, file)
		}
		if info, err := os.Stat(file); err == nil && info.Mode().IsRegular() {
			text, _ = readText(file) // the build reports errors
		}
	}
	for _, m := range fromLine.FindAllStringSubmatch(text, -1) {
		name = shortName(m[1])
	}
	return name
}

// protocol returns the protocol of the database that s runs, or "".
func (s *service) protocol() dburl.Protocol {
	if s.product == nil || s.isWitness {
		return ""
	}
	return s.product.protocol
}

func (s *service) isSentinel() bool { return s.product != nil && s.product.name == "Sentinel" }

// hasSentinelBeside reports whether s starts both a Redis server and a Sentinel, one of them in the background.
func (s *service) hasSentinelBeside() bool {
	_, script, _ := strings.Cut(s.settings, s.description()) // the description has the command on a single line
	starts := regexp.MustCompile(`(?:redis|valkey)-(?:server|sentinel) [^;&|\n]*&*`).FindAllString(script, -1)
	some := func(pattern string, want bool) bool {
		return slices.ContainsFunc(starts, func(start string) bool { return matches(pattern, start) == want })
	}
	return some("sentinel", true) && some("sentinel", false) && some(`[^&]&$|daemonize yes`, true)
}

// supportsAny reports whether s runs a tier below one of the others, as etcd does below Patroni.
func (s *service) supportsAny(others []*service) bool {
	return s.product != nil && slices.ContainsFunc(others, func(other *service) bool {
		return other.product != nil && listedIn(s.product.under, other.product.name)
	})
}

// deployment returns the services of the protocol of u. named are those that its hosts name. It changes no service.
func (r *reader) deployment(u dburl.URL, named, all []*service) *deployment {
	d := &deployment{url: u, ports: map[*service]choice{}}
	nodes := filter(all, func(s *service) bool { return s.kind.IsNode() })
	d.servers = filter(nodes, func(s *service) bool { return s.protocol() == u.Protocol })
	if u.Protocol == dburl.Redis {
		d.sentinels = filter(nodes, func(s *service) bool { return s.isSentinel() || s.hasSentinelBeside() })
	}
	if u.Sentinel && named != nil {
		d.sentinels, named = named, nil
	}
	if areSeparate(d.servers, all) {
		d.servers = prefer(d.servers, func(s *service) bool { return slices.Contains(named, s) || s.usedByAny(withPart(named, partProxy)) })
	}
	below := filter(nodes, func(s *service) bool { return s.supportsAny(d.servers) })
	d.tiers = append(below, filter(nodes, func(s *service) bool { // an application waits for its database, and not the other way
		return s.isWitness || s.product == nil && s.published() == nil && slices.ContainsFunc(slices.Concat(d.servers, below), func(member *service) bool { return member.dependsOn(s) })
	})...)
	if d.takers = named; len(d.servers) == 0 {
		return d
	}
	if named != nil || !u.Sentinel {
		r.findProxies(d, all)
	}
	if d.takers == nil {
		d.takers = prefer(d.servers, func(s *service) bool { return !s.stated || s.kind.Serves() })
	}
	return d
}

const (
	// replicates matches the settings of a server that is one of several with the same data.
	replicates = `(?i)(replica|slave)of\b|cluster.enabled\W+yes|REDIS_NODES=|initial.cluster|etcd.discovery|wsrep|galera|patroni|spilo|autoctl|repmgr|` +
		`basebackup|primary_conninfo|group.replication|REPLICATION_MODE=|--join\b|sentinel monitor`
	// mayReplicate matches settings that a single server may have too.
	mayReplicate = `(?i)repl|primary|master|standby|slave|cluster|join|server.id|log.bin|peer|sentinel`
)

// noSign matches the settings that say nothing about replication: the values of logins, and options that turn something off.
var noSign = regexp.MustCompile(`(?im)(pass(word)?|_user(name)?|_db|_database)[=: ].*?( --|$)|skip[-_]\S+`)

// replication reports whether the servers surely have the same data, and whether they may. Clients that took
// several databases for one would report lost writes.
func replication(servers, all []*service) (sure, possible bool) {
	sure = containers(servers) < 2
	for _, s := range servers {
		text := noSign.ReplaceAllString(s.settings, " ")
		isNamed := func(other *service) bool {
			_, calls := s.calledAt(other)
			return calls || other != s && slices.ContainsFunc(other.hosts(), func(host string) bool {
				isWord := listedIn(s.product.words+" "+memberWords, host) // a file may have it for other reasons
				return isWord && s.uses(other) && s.mentions(other) || !isWord && matches(`[\s=,@"']`+regexp.QuoteMeta(host)+`([\s,:"']|$)`, text)
			})
		}
		isTier := func(other *service) bool { // a coordinator such as etcd may have other users
			return other.kind.IsNode() && other.supportsAny(servers) && (other.product.under != coordinated || s.uses(other))
		}
		sure = sure || matches(replicates, text) || slices.ContainsFunc(servers, isNamed) || slices.ContainsFunc(all, isTier)
		possible = possible || matches(mayReplicate, text) || s.usesAny(servers)
	}
	return sure, sure || possible && (havePeers(servers) || !seemSeparate(servers, all))
}

// areSeparate reports whether the servers seem to be several databases.
func areSeparate(servers, all []*service) bool {
	_, possible := replication(servers, all)
	return !possible
}

// hosts returns the names and the addresses of s, and the names of its nodes once it has some.
func (s *service) hosts() []string {
	all := slices.Concat(s.names(), s.nodes)
	for network := range s.Networks {
		all = append(all, s.address(network))
	}
	return distinct(all)
}

// has reports whether s is a part of d.
func (d *deployment) has(s *service) bool {
	return slices.Contains(slices.Concat(d.servers, d.tiers, d.proxies, d.sentinels, d.takers), s)
}

// isAddOn reports whether s, which is no database, seems to be a set-up step or a developer's tool.
func (s *service) isAddOn() bool {
	return !s.stated && s.product == nil && s.setUpStep()+s.addOnName()+s.addOnImage() != ""
}

// seemsApplication reports whether s may be an application that clients should reach in place of its database.
// The user's word that s takes no requests ends that doubt.
func (s *service) seemsApplication(all []*service) bool {
	_, isBystander := s.knownBystander()
	var base service
	base.Image = s.baseImage()
	switch {
	case s.stated && !s.kind.Serves() || s.pooler != nil || s.isAddOn() && s.setUpStep()+s.addOnImage() != "":
		return false
	case s.kind == treat.Off || s.kind != treat.Job && s.isAddOn(): // only the engine's socket or its name speaks against it
		isKnown := isBystander || bystanderIn(base.Image)+base.addOnImage() != ""
		return !isKnown && (s.Build != nil || s.usesAny(withPart(all, partStore)) || !s.isAddOn() && s.published() != nil)
	}
	return s.part != partNone && s.part != partStore && s.part != partProxy
}
