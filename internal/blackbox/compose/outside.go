package compose

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/torture-harness/torture/internal/blackbox/egress"
	"github.com/torture-harness/torture/internal/blackbox/outside"
	"github.com/torture-harness/torture/internal/blackbox/treat"
	"github.com/torture-harness/torture/internal/histories/secret"
	"github.com/torture-harness/torture/system"
)

// outsideMax is the number of addresses outside the run that the error about one service lists.
const outsideMax = 10

// A pointer is the mention of an address outside the run.
type pointer struct {
	at      *entry
	where   string // the key, the variable or the file that has it
	address string
}

// addresses returns the valid elements of x-torture.allow-egress or x-torture.deny-egress.
func (v setting) addresses() (all []string) {
	for _, text := range v.list() {
		_, err := egress.Parse(text)
		if err != nil {
			v.want(false, err.Error())
			continue
		}
		all = append(all, text)
	}
	return all
}

// egress returns system.System.Egress for all, the system of the services. It reports each service that has an address
// outside the run, and neither allows nor denies it.
func (r *reader) egress(all system.System, services []*service) map[string][]string {
	if r.excess != nil {
		return nil
	}
	services = filter(services, func(s *service) bool { return s.kind != treat.Off && len(s.nodes) > 0 })
	u, secrets := outside.SurroundingsOf(all), secretsOf(all, services)
	allowed := map[string][]string{}
	for _, s := range services {
		r.checkPointers(s, s.undecided(pointersOf(s, u, secrets)))
		if len(s.allowed) > 0 {
			allowed[s.role] = s.allowed
			r.note(s.at(extension, egress.AllowKey), "service %s may connect to %s, so the run can change real data there", s.Name, strings.Join(s.allowed, ", "))
		}
	}
	if len(allowed) == 0 {
		return nil
	}
	return allowed
}

// pointersOf returns the addresses outside the run that s has. Those of extra_hosts come last, since they have no port.
func pointersOf(s *service, u outside.Surroundings, secrets func() *secret.Set) (all []pointer) {
	search := func(p outside.Passage, at func() *entry) {
		for _, address := range u.Find(p, s.ExtraHosts) {
			all = append(all, pointer{at(), p.Where, address})
		}
	}
	for _, variable := range s.env {
		if strings.Contains(variable, ".") {
			p := outside.Variable(variable, secrets)
			search(p, func() *entry { return s.variableAt(p.Where) })
		}
	}
	searchCommand := func(key string, args []string) {
		search(outside.Command(key, args, secrets), func() *entry { return s.at(key) })
	}
	searchCommand("entrypoint", s.Entrypoint)
	searchCommand("command", s.Command)
	if s.HealthCheck != nil {
		searchCommand("healthcheck", s.HealthCheck.Test)
	}
	for _, f := range configurationsOf(s) {
		search(outside.File("its file "+f.Path, string(f.Content), comment), func() *entry { return s.at() })
	}
	for _, name := range slices.Sorted(maps.Keys(s.ExtraHosts)) {
		if slices.ContainsFunc(s.ExtraHosts[name], u.Excludes) {
			all = append(all, pointer{s.at("extra_hosts"), "extra_hosts", name})
		}
	}
	return all
}

// configurationsOf returns the small files that s mounts singly or below /etc.
func configurationsOf(s *service) []system.File {
	single := map[string]bool{}
	for _, v := range s.Volumes {
		single[v.Target] = true
	}
	for _, c := range s.Configs {
		single[cmp.Or(c.Target, "/"+c.Source)] = true
	}
	return slices.DeleteFunc(slices.Clone(s.node.Files), func(f system.File) bool {
		return !single[f.Path] && !strings.HasPrefix(f.Path, "/etc/") || len(f.Content) > secret.ConfigMax
	})
}

// undecided returns those pointers of s whose address neither its x-torture nor an earlier pointer covers. It stops
// when it has more than outsideMax.
func (s *service) undecided(pointers []pointer) (open []pointer) {
	var decided []egress.Address
	for _, text := range slices.Concat(s.allowed, s.denied) {
		a, _ := egress.Parse(text) // setting.addresses has checked it
		decided = append(decided, a)
	}
	isDecided := func(a egress.Address) bool {
		return slices.ContainsFunc(decided, func(d egress.Address) bool { return d.Covers(a) })
	}
	for _, p := range pointers {
		a, err := egress.Parse(p.address)
		if err != nil || isDecided(a) || slices.ContainsFunc(s.mapped(a), isDecided) {
			continue
		}
		open, decided = append(open, p), append(decided, a)
		if len(open) > outsideMax {
			break
		}
	}
	return open
}

// mapped returns the addresses that the extra_hosts of s give to the name of a.
func (s *service) mapped(a egress.Address) (all []egress.Address) {
	for _, text := range s.ExtraHosts[a.Name] {
		target, err := egress.Parse(text)
		if err == nil {
			target.Port = a.Port
			all = append(all, target)
		}
	}
	return all
}

// checkPointers reports the undecided pointers of s, with one line of x-torture that decides them.
func (r *reader) checkPointers(s *service, open []pointer) {
	if len(open) == 0 {
		return
	}
	var mentions []string
	addresses := slices.Clone(s.allowed)
	for _, p := range open[:min(len(open), outsideMax)] {
		mentions, addresses = append(mentions, p.address+" in "+p.where), append(addresses, p.address)
	}
	if len(open) > outsideMax {
		mentions = append(mentions, "and further addresses")
	}
	place, line := "the service", egress.Setting(egress.AllowKey, addresses)
	if s.get(extension) != nil {
		place = "its " + extension
	} else {
		line = fmt.Sprintf("%s: {%s}", extension, line)
	}
	// The message has no secret, and reader.wrong would mask the addresses of a secret variable.
	r.mistakes = append(r.mistakes, remark{open[0].at.file, open[0].at.line, fmt.Sprintf(
		"service %s points outside the run: %s. Containers cannot connect there, since a test could change real data. "+
			"Use a service of this file instead, or list what should stay blocked under %s. To allow the connections, give %s this line:\n  %s",
		s.Name, strings.Join(mentions, ", "), extension+"."+egress.DenyKey, place, line)})
}

// variableAt returns the entry that gives s a variable.
func (s *service) variableAt(name string) *entry {
	if _, own := s.Environment[name]; !own {
		return s.at("env_file")
	}
	for _, layer := range s.layers {
		for _, e := range layer.get("environment").all() {
			if e.key == name || e.key == "" && strings.HasPrefix(e.node.Value, name+"=") {
				return e
			}
		}
	}
	return s.at("environment")
}

// secretsOf returns a function for the secrets of the services. It finds them at its first call, which most files never need.
func secretsOf(all system.System, services []*service) func() *secret.Set {
	return sync.OnceValue(func() *secret.Set {
		from := secret.Sources{Values: all.Secrets}
		for _, s := range services {
			from.Variables, from.Args = append(from.Variables, s.env...), append(from.Args, slices.Concat(s.Entrypoint, s.Command))
		}
		from.Variables = distinct(from.Variables)
		return secret.New(from)
	})
}
