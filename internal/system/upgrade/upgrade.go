// Package upgrade reads and changes the next versions in the declaration of a real system.
package upgrade

import (
	"cmp"
	"slices"
	"strings"

	"github.com/torture-harness/torture/system"
)

// Names returns the names of the containers that have a next version.
func Names(containers []system.Node) (names []string) {
	for _, n := range containers {
		if n.Upgrade != nil {
			names = append(names, n.Name)
		}
	}
	return names
}

// Declared reports whether a node or a job of s has a next version.
func Declared(s system.System) bool { return Names(s.Nodes) != nil || Names(s.Jobs) != nil }

// Next returns n in its next version, or unchanged if it has none. The result has no next version of its own.
func Next(n system.Node) system.Node {
	if u := n.Upgrade; u != nil {
		n = Override(n, u.Command, u.Env)
		n.Image, n.Upgrade = cmp.Or(u.Image, n.Image), nil
	}
	return n
}

// Override returns n with another command, unless that is nil, and with further variables. These replace those of the same name.
func Override(n system.Node, command, env []string) system.Node {
	if command != nil {
		n.Command = command
	}
	n.Env = append(slices.DeleteFunc(slices.Clone(n.Env), func(old string) bool {
		name, _, _ := strings.Cut(old, "=")
		return slices.ContainsFunc(env, func(given string) bool { return strings.HasPrefix(given, name+"=") })
	}), env...)
	return n
}

// Version returns a short name of the image of n, such as store:2, v3.6.0 or Debian trixie.
func Version(n system.Node) string {
	if r := n.Image.Recipe; r != nil && n.Image.Ref == "" {
		return cmp.Or(r.Version, "Debian "+r.Suite)
	}
	return cmp.Or(n.Image.Ref, n.Image.ID)
}

// NextVersion is like Version, for the next version of n. It names neither a command nor variables, which may be secret.
func NextVersion(n system.Node) string {
	name := Version(Next(n))
	if name == Version(n) && len(n.Upgrade.Command)+len(n.Upgrade.Env) > 0 {
		name += " with changed settings"
	}
	return name
}

// Without returns s without any next version.
func Without(s system.System) system.System {
	return changed(s, func(n system.Node) system.Node { n.Upgrade = nil; return n })
}

// Alone returns s for a control run, which has only the old version, or only the next one. The steps of an upgrade
// still replace the containers, so that the control loses the same files. No job runs again.
func Alone(s system.System, next bool) system.System {
	if next {
		s = changed(s, Next)
	}
	s = Without(s)
	for i := range s.Nodes {
		s.Nodes[i].Upgrade = new(system.Upgrade)
	}
	return s
}

// changed returns s with the result of change in place of each node and job.
func changed(s system.System, change func(system.Node) system.Node) system.System {
	s.Nodes, s.Jobs = slices.Clone(s.Nodes), slices.Clone(s.Jobs)
	for _, group := range [][]system.Node{s.Nodes, s.Jobs} {
		for i, n := range group {
			group[i] = change(n)
		}
	}
	return s
}
