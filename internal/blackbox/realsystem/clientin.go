package realsystem

import (
	"errors"
	"fmt"
	"slices"

	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

// WithClientIn returns t with its client program in a container. If place names a node, a job or a
// bystander, the container is like that one. Otherwise place names an image. "" changes nothing.
func WithClientIn(t targets.Target, place, command string) (targets.Target, error) {
	if place == "" {
		return t, nil
	}
	if command == "" {
		return t, errors.New(`--client-in needs a client program: pass --client "COMMAND"`)
	}
	return t.Amended(func(s *system.System) {
		p := *s.Client
		p.In = clientContainer(*s, place)
		s.Client = &p
	}), nil
}

// clientContainer returns the container for the clients of s. Of a service it has what a client may
// need, such as certificates, and none of its names, data or limits.
func clientContainer(s system.System, place string) *system.Node {
	n, found := containerNamed(s, place)
	if !found {
		return &system.Node{Role: place, Image: system.Image{Ref: place}}
	}
	in := &system.Node{Role: n.Role, Image: n.Image, Env: n.Env, WorkingDir: n.WorkingDir, User: n.User, Files: n.Files, Shared: n.Shared, Inherits: n.Inherits}
	if len(n.Shared) > 0 { // the images of its dependencies must fill these volumes first
		in.After = n.After
	}
	return in
}

// CheckClientIn returns an error if place is one of the services of a compose file, but s has no
// container of it. WithClientIn would take that name for an image, which anybody may have published.
func CheckClientIn(s system.System, services []string, place string) error {
	if _, found := containerNamed(s, place); found || !slices.Contains(services, place) {
		return nil
	}
	return fmt.Errorf("--client-in %s: this service is not part of the run, since it is off, has no replicas, or its profile is not active. "+
		`Pass --treat %[1]s=bystander, and give it a command that stays, such as "sleep infinity". For an image of that name, add its tag`, place)
}

// containerNamed returns the first node, job or bystander of s that has this role or name.
func containerNamed(s system.System, name string) (_ system.Node, found bool) {
	for _, n := range slices.Concat(s.Nodes, s.Jobs, s.Bystanders) {
		if n.Role == name || slices.Contains(n.Names(), name) {
			return n, true
		}
	}
	return system.Node{}, false
}
