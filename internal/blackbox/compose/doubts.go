package compose

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/torture-harness/torture/internal/blackbox/treat"
)

// doubts returns a line for each sign that a guess may be wrong, with the flag that corrects it.
func (r *reader) doubts(services []*service) (lines []string) {
	doubt := func(about []*service, text, kind string) {
		if len(about) > 0 {
			lines = append(lines, text+", pass --treat "+joinNames(about, "="+kind, ","))
		}
	}
	serving := filter(services, func(s *service) bool { return s.kind.Serves() })
	guessed := filter(serving, func(s *service) bool { return !s.stated })
	lines = distinct([]string{r.tierDoubt(serving, services), r.entryDoubt})
	if balancers := r.askedBalancers(services); len(balancers) > 0 && len(guessed) > 0 && !slices.ContainsFunc(serving, r.hasAskedPort) {
		lines = append(lines, fmt.Sprintf("Only %s declares the port of --port. To send the clients there, pass --treat %[1]s=node,%s", balancers[0].Name, joinNames(guessed, "=internal", ",")))
	}
	members := filter(services, func(s *service) bool {
		return slices.Contains(guessed, s) || r.client != nil && !s.stated && s.kind.IsNode() && s.protocol() != ""
	})
	doubt(filter(members, func(s *service) bool { return s.runsAfterMembers(services) }), "A service runs its own program after the members. If it only sets them up", "job")
	doubt(filter(members, func(s *service) bool { return s.mayLackServer(members) && !s.runsAfterMembers(services) }), "A service has another program than the servers. If it is no server", "bystander")
	doubt(filter(services, func(s *service) bool { return s.why.basis == onLookalike && !r.application }), "A service seems to lack the data or the server of a member. If it has both", "node")
	if replicas := filter(guessed, (*service).seemsReplica); len(replicas) < len(serving) && r.client == nil { // a built-in client finds the primary
		doubt(replicas, "Some services seem to be replicas. If they never take writes", "read-only")
	}
	doubt(filter(services, func(s *service) bool { return s.isBystanderByName(services) }), "A service that uses a store is a bystander only by its name. If it should get faults", "internal")
	doubt(filter(services, func(s *service) bool { return s.isUnconnected(services) }), "Nothing connects a service to the others. If it is only a tool", "off")
	if i := slices.IndexFunc(serving, func(s *service) bool { return s.port.usual != 0 }); i >= 0 && r.settings.Port == nil {
		s := serving[i]
		lines = append(lines, fmt.Sprintf("Clients of %s usually use port %d. If %d is that of a web page, pass --port %[2]d", s.product.name, s.port.usual, s.port.port))
	}
	for _, s := range filter(services, func(s *service) bool { return r.application && s.kind == treat.Internal && s.port.usual != 0 }) {
		if r.settings.Port.Named("", s.handles()...) == "" {
			lines = append(lines, fmt.Sprintf("%s usually has port %d. If %d is that of a web page, pass --port %s=%[2]d", s.product.name, s.port.usual, s.port.port, s.Name))
		}
	}
	return lines
}

// tierDoubt returns a line if the services that take clients run different programs, or "". It has a flag for
// each of the first few tiers that may take the clients alone.
// It prefers tiers that the user has made nodes, and then those with a known port or several containers.
func (r *reader) tierDoubt(serving, all []*service) string {
	const few = 4
	var tiers []*service
	for _, s := range serving {
		if !slices.ContainsFunc(tiers, s.mayShareRole) {
			tiers = append(tiers, s)
		}
	}
	if len(tiers) < 2 || !slices.ContainsFunc(tiers, func(s *service) bool { return !s.stated }) {
		return ""
	}
	line := "These services seem to run different programs, but all serve clients: " + joinNames(tiers, "", ", ")
	tiers = prefer(tiers, func(s *service) bool {
		return slices.ContainsFunc(filter(serving, s.mayShareRole), (*service).isChosenEntry)
	})
	tiers = prefer(tiers, func(s *service) bool {
		return s.possiblePorts() != nil || containers(filter(serving, s.mayShareRole)) > 1
	})
	for _, first := range tiers[:min(len(tiers), few)] {
		tier := filter(serving, first.mayShareRole)
		line += fmt.Sprintf(". For only %s, pass --treat %s", joinNames(tier, "", ", "), r.onlyTier(tier, all))
	}
	return line
}

// onlyTier returns the value for --treat that leaves the clients to one tier.
func (r *reader) onlyTier(tier, all []*service) string {
	first := tier[0]
	if first.part != partStore && first.part != partProxy && !first.seemsHelper && r.askedPorts() == nil && !slices.ContainsFunc(all, (*service).isStatedEntry) {
		return joinNames(tier, "=node", ",") // it becomes the entry of an application
	}
	others := filter(all, func(s *service) bool { return s.kind.Serves() && !slices.Contains(tier, s) })
	if first.part == partStore && len(withPart(others, partStore)) == 0 {
		return joinNames(others, "=bystander", ",") // programs beside a cluster are no part of it
	}
	// A tier that supports one of the others would take the clients in its place.
	supporting := filter(all, func(s *service) bool { return s.kind == treat.Internal && !s.stated })
	return joinNames(slices.Concat(others, supporting), "=internal", ",")
}

// isBystanderByName reports whether only its name makes a bystander of s, which runs the application's code and uses a store.
func (s *service) isBystanderByName(all []*service) bool {
	_, known := s.knownBystander()
	named := (bystanderIn(s.Name) != "" || s.addOnName() != "" && s.addOnName() != aTool) && !known && s.addOnImage() == "" && !s.isBalancer()
	isOwn := s.Build != nil || slices.ContainsFunc(withPart(all, partServer, partWorker), s.sameTier)
	return s.kind == treat.Bystander && !s.stated && named && isOwn && s.usesAny(withPart(all, partStore))
}

// isUnconnected reports whether s is guessed to be an internal server, although it has no port and an image of its
// own. It uses no service, and no service uses it.
func (s *service) isUnconnected(all []*service) bool {
	isPortless := s.kind == treat.Internal && !s.stated && s.part == partServer && s.declaredPorts() == nil
	return isPortless && len(filter(all, s.sameTier)) == 1 && !s.usesAny(all) && !s.usedByAny(all)
}

// seemsReplica reports whether the name or the command of s is that of a follower which refuses writes.
func (s *service) seemsReplica() bool {
	if s.product == nil || !listedIn("PostgreSQL MySQL Redis", s.product.name) {
		return false
	}
	return hasWord("replica standby slave secondary follower", s.Name) || s.words["--replicaof"] || s.words["--slaveof"]
}

func joinNames(services []*service, suffix, separator string) string {
	var names []string
	for _, s := range services {
		names = append(names, s.Name+suffix)
	}
	return strings.Join(names, separator)
}

// monitored matches the line of a Sentinel's configuration with the host of its primary.
var monitored = regexp.MustCompile(`(?i)sentinel monitor \S+ ([\w.-]+) \d`)

// databaseDoubts returns a line for each sign that the run would miss d, or an application in front of it.
func (r *reader) databaseDoubts(d *deployment, all []*service) (lines []string) {
	for _, s := range filter(d.sentinels, (*service).isSentinel) {
		m := monitored.FindStringSubmatch(s.settings)
		if m != nil && !slices.ContainsFunc(all, func(other *service) bool {
			return slices.ContainsFunc(other.hosts(), func(host string) bool { return matches(`(^|[-_])`+regexp.QuoteMeta(host)+`($|[-_.])`, m[1]) })
		}) {
			lines = append(lines, fmt.Sprintf("%s monitors %s, which is no service, so clients may find no primary. Put the name of the primary's service into its configuration", s.Name, m[1]))
			break
		}
	}
	if apart := filter(d.servers, func(s *service) bool { return s.standsApart(d.servers, all) }); len(apart) > 0 && len(apart) < len(d.servers)-1 {
		lines = append(lines, "Nothing ties a server to those that replicate. If it is a separate database, pass --treat "+joinNames(apart, "=bystander", ","))
	}
	var ports []string
	for _, s := range filter(d.takers, func(s *service) bool { return s.port.source != fromUser && r.settings.Port == nil }) {
		var called []uint16
		for _, job := range filter(all, func(job *service) bool { return job.kind == treat.Job }) {
			for _, host := range s.hosts() {
				called = append(called, numbers(`[\s=,@/]`+regexp.QuoteMeta(host)+`:(\d+)`, job.description())...)
			}
		}
		if called = distinct(called); len(called) == 1 && called[0] != s.port.port {
			ports = append(ports, fmt.Sprintf("%s=%d", s.Name, called[0]))
		}
	}
	if ports != nil {
		lines = append(lines, "A job calls the database at other ports. If these are for clients, pass --port "+strings.Join(ports, ","))
	}
	for _, name := range slices.Sorted(maps.Keys(r.project.DisabledServices)) {
		s := &service{ServiceConfig: r.project.DisabledServices[name]}
		_, isActive := r.project.Services[name]
		if _, isKnown := s.knownBystander(); !isActive && !isKnown && r.client.given == nil && (s.Build != nil || slices.ContainsFunc(all, s.dependsOn)) {
			lines = append(lines, fmt.Sprintf("%s is in an inactive profile, so this run tests only the database. If it is your application, pass --treat %[1]s=node and --client COMMAND", name))
		}
	}
	return lines
}
