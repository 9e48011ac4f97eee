// Package outage decides whether a fault takes a whole service away from an application. No request may
// succeed during such a fault, so the requests during it and the successes after it count instead.
// The schedule and the checker stats both ask this package, and so agree on what a run still lacks.
// It also has the terms of a promise to answer in time during such a fault.
package outage

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/torture-harness/torture/internal/histories/faultkind"
)

// entryName stands for the nodes that take clients, in the result of Application.TakenAway.
const entryName = "the client-facing service"

// An Application is a system with services behind the nodes that take clients. Without such services,
// no fault takes anything away.
type Application struct {
	Entry        []string            // nodes that take clients
	Dependencies map[string][]string // nodes of each other service, by its name
}

// Dependencies returns the nodes of each service that has no node in entry, or nil if there is no such
// service. roles has the role of each of nodes.
func Dependencies(nodes, roles, entry []string) map[string][]string {
	names, services := Services(roles), map[string][]string{}
	for i, name := range names {
		services[name] = append(services[name], nodes[i])
	}
	for i, name := range names {
		if slices.Contains(entry, nodes[i]) {
			delete(services, name)
		}
	}
	if len(services) == 0 {
		return nil
	}
	return services
}

// Services returns the name of the service of each role. Roles that differ only in their digits are one service,
// such as "db*", since compose files declare the members of a cluster as db1, db2 and db3.
func Services(roles []string) []string {
	names := slices.Clone(roles)
	for i, role := range roles {
		if slices.ContainsFunc(roles, func(other string) bool { return other != role && stem(other) == stem(role) }) {
			names[i] = stem(role) + "*"
		}
	}
	return names
}

// stem returns a role without its digits, and without separators at its end.
func stem(role string) string {
	return strings.TrimRight(strings.Join(strings.FieldsFunc(role, unicode.IsDigit), ""), "-_.")
}

// A Fault has the parts of an injected fault that say what it strikes.
type Fault struct {
	Kind    string
	Targets []string
	Params  struct {
		Drop     map[string][]string // by receiver: the senders that it does not hear
		Links    map[string][]string // by sender: the receivers
		From, To string
	}
}

// Decode returns the fault that an injection has as its value. A malformed one strikes nothing.
func Decode(value json.RawMessage) (f Fault) {
	if json.Unmarshal(value, &f) != nil {
		return Fault{}
	}
	return f
}

// Victims returns the targets of f, and the nodes whose link from clients it names.
func (f Fault) Victims() []string {
	victims := slices.Concat(f.Targets, f.Params.Links[faultkind.Clients])
	if f.Params.From == faultkind.Clients {
		victims = append(victims, f.Params.To)
	}
	return victims
}

// onLink reports whether f names the link between two nodes, in either direction. TCP needs both.
func (f Fault) onLink(a, b string) bool {
	names := func(from, to string) bool {
		p := f.Params
		return slices.Contains(p.Drop[to], from) || slices.Contains(p.Links[from], to) || p.From == from && p.To == to
	}
	return names(a, b) || names(b, a)
}

// TakenAway returns the names of the services that f takes away, in order. A fault does so if it
//
//   - halts all nodes of the service, or degrades all their links;
//   - cuts or degrades all links between the service and another one;
//   - cuts the entry off from clients; or
//   - breaks connections of the service, since a single dead connection can block every client.
//
// Of two services that are cut off from each other, the result has those behind the entry. If a service
// is cut off from all others, these others still have each other, so the result leaves them out.
func (a Application) TakenAway(f Fault) (names []string) {
	if len(a.Dependencies) == 0 {
		return nil
	}
	services := slices.Sorted(maps.Keys(a.Dependencies))
	isolated := func(name string) bool { return a.severed(f, name) == len(services) }
	someIsolated := slices.ContainsFunc(services, isolated)
	for _, name := range services {
		cutOff := isolated(name) || !someIsolated && a.severed(f, name) > 0
		if cutOff || f.strikes(a.Dependencies[name]) {
			names = append(names, name)
		}
	}
	if f.strikes(a.Entry) || faultkind.Of(f.Kind).Clients && f.targetsAll(a.Entry) {
		names = append(names, entryName)
	}
	return names
}

// strikes reports whether the victims of f leave the service with these nodes unable to answer.
func (f Fault) strikes(service []string) bool {
	traits := faultkind.Of(f.Kind)
	if traits.Connections {
		return f.Hits(service)
	}
	return (traits.Silences() && !traits.Damages || traits.Degrades) && f.targetsAll(service)
}

func (f Fault) targetsAll(nodes []string) bool {
	return !slices.ContainsFunc(nodes, func(n string) bool { return !slices.Contains(f.Targets, n) })
}

// severed returns the number of other services, including the entry, from which the links of f separate
// the service with that name.
func (a Application) severed(f Fault, name string) (count int) {
	traits, service := faultkind.Of(f.Kind), a.Dependencies[name]
	separates := func(other []string) bool {
		struck := 0
		for _, n := range service {
			for _, peer := range other {
				if n != peer && f.onLink(n, peer) {
					struck++
				}
			}
		}
		return traits.Connections && struck > 0 || (traits.Cuts || traits.Degrades) && struck == len(service)*len(other)
	}
	if separates(a.Entry) {
		count++
	}
	for other, nodes := range a.Dependencies {
		if other != name && separates(nodes) {
			count++
		}
	}
	return count
}
