package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/image"
	"github.com/docker/go-connections/nat"

	"github.com/torture-harness/torture/docker/internal/debian"
	"github.com/torture-harness/torture/docker/internal/images"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/blackbox/pinned"
	"github.com/torture-harness/torture/system"
)

// Resolve implements docker.Resolve, which documents it.
func Resolve(ctx context.Context, s system.System, say func(string)) (system.System, error) {
	declared := s
	s.Nodes, s.Jobs, s.Bystanders = slices.Clone(s.Nodes), slices.Clone(s.Jobs), slices.Clone(s.Bystanders)
	var built, others []*system.Node
	errs := []error{checkNetworks(s)}
	var clientIn []system.Node
	if s.Client != nil && s.Client.In != nil {
		p := *s.Client
		clientIn = []system.Node{*p.In}
		s.Client, p.In = &p, &clientIn[0]
	}
	for _, group := range [][]system.Node{s.Nodes, s.Jobs, s.Bystanders, clientIn} {
		for i, n := range group {
			if err := ApplySettings(new(container.HostConfig), n.Engine); err != nil {
				errs = append(errs, fmt.Errorf("%s: %w", title(s, n), err))
			}
			if n.Image.Build != nil {
				built = append(built, &group[i])
			} else {
				others = append(others, &group[i])
			}
		}
	}
	if err := errors.Join(errs...); err != nil {
		return s, err
	}
	// A container may name the image that another one builds.
	needed, gone := Needed(s), map[string]bool{}
	missing := func(n system.Node, err error) error {
		dispensable := !needed[n.Name] && slices.ContainsFunc(s.Bystanders, func(b system.Node) bool { return b.Name == n.Name })
		if err = fmt.Errorf("%s: %w", title(s, n), err); !dispensable || ctx.Err() != nil {
			return err
		}
		say("the run goes on without " + err.Error())
		gone[n.Name] = true
		return nil
	}
	if err := adoptImages(ctx, slices.Concat(built, others), say, missing); err != nil {
		return s, Condense(err)
	}
	if err := resolveUpgrades(ctx, s, declared, say); err != nil {
		return s, err
	}
	s.Bystanders = withoutBystanders(s.Bystanders, gone)
	return s, requirePorts(s)
}

// title returns the name of n, a container of s, in messages.
func title(s system.System, n system.Node) string {
	named := func(other system.Node) bool { return other.Name == n.Name }
	switch {
	case s.Client != nil && s.Client.In != nil && named(*s.Client.In):
		return "--client-in " + n.Role
	case slices.ContainsFunc(s.Jobs, named):
		return "job " + n.Name
	case slices.ContainsFunc(s.Bystanders, named):
		return "bystander " + n.Name
	}
	return fmt.Sprintf("node %s (%s)", n.Name, n.Role)
}

// adoptImages gets the image of each container in turn, and calls adopt. For a container without
// an image it calls missing, and goes on if that returns nil.
func adoptImages(ctx context.Context, containers []*system.Node, say func(string), missing func(system.Node, error) error) error {
	cli, err := Connect()
	if err != nil {
		return err
	}
	defer cli.Close()
	info, err := Inspect(ctx, cli)
	if err != nil {
		return err
	}
	found := map[string]image.InspectResponse{}
	for _, n := range containers {
		key := string(histories.Encode(n.Image))
		if _, ok := found[key]; !ok {
			id, err := images.Ensure(ctx, cli, info.Arch, pinned.Image(ctx, n.Image), say)
			if err == nil {
				pinned.Add(ctx, n.Image, id)
				found[key], err = cli.ImageInspect(ctx, id)
			}
			if err != nil {
				delete(found, key)
				if err := missing(*n, err); err != nil {
					return err
				}
				continue
			}
		}
		adopt(n, found[key])
	}
	return nil
}

// adopt completes n with the settings of its image.
func adopt(n *system.Node, i image.InspectResponse) {
	n.Image.ID, n.Image.Packages = i.ID, ""
	dirs := n.Data
	var exposed []uint16
	if c := i.Config; c != nil {
		n.Image.Packages = debian.Packages(c.Labels)
		n.StopSignal = cmp.Or(n.StopSignal, c.StopSignal)
		dirs = slices.Concat(dirs, slices.Sorted(maps.Keys(c.Volumes)))
		for name := range c.ExposedPorts {
			if p := nat.Port(name); p.Proto() == "tcp" {
				exposed = append(exposed, uint16(p.Int()))
			}
		}
		if n.Healthcheck && c.Healthcheck != nil {
			adoptHealthcheck(n, *c.Healthcheck, c.Shell)
		}
	}
	n.Data = nil
	for _, dir := range dirs {
		if dir = path.Join("/", dir); !slices.Contains(n.Data, dir) && !slices.Contains(n.Scratch, dir) && !n.Shares(dir) {
			n.Data = append(n.Data, dir)
		}
	}
	if !n.Portless {
		adoptPorts(n, exposed)
	}
}

// adoptHealthcheck makes an image's health check the probe Ready of n. shell is that of the image.
func adoptHealthcheck(n *system.Node, h container.HealthConfig, shell []string) {
	if n.Ready != nil || len(h.Test) < 2 {
		return
	}
	command := h.Test[1:]
	if h.Test[0] == "CMD-SHELL" {
		if len(shell) == 0 {
			shell = []string{"/bin/sh", "-c"}
		}
		command = slices.Concat(shell, command)
	}
	n.Ready = &system.Probe{Exec: command}
	const defaultInterval, defaultRetries = 30 * time.Second, 3 // of the engine
	allowed := h.StartPeriod + cmp.Or(h.Interval, defaultInterval)*time.Duration(cmp.Or(h.Retries, defaultRetries))
	n.Boot = cmp.Or(n.Boot, histories.Duration(max(allowed, system.DefaultBoot)))
}

// adoptPorts adds the ports that the image exposes to n.Ports. It sets n.Port if only one port fits.
func adoptPorts(n *system.Node, exposed []uint16) {
	all := slices.Compact(slices.Sorted(slices.Values(slices.Concat(n.Ports, exposed))))
	both := slices.DeleteFunc(slices.Clone(exposed), func(p uint16) bool { return !slices.Contains(n.Ports, p) })
	switch {
	case n.Port != 0:
	case len(exposed) == 1 && len(n.Ports) <= 1:
		n.Port = exposed[0]
	case len(n.Ports) == 1:
		n.Port = n.Ports[0]
	case len(both) == 1:
		n.Port = both[0]
	case n.Internal:
		n.Port = n.Alive.Port
	}
	if n.Ports = slices.DeleteFunc(all, func(p uint16) bool { return p == n.Port }); len(n.Ports) == 0 {
		n.Ports = nil
	}
}

// requirePorts returns one error for all nodes that need a port and have none.
func requirePorts(s system.System) error {
	var lines []string
	for _, n := range s.Nodes {
		lacksPort := func(p *system.Probe) bool { return p != nil && p.Exec == nil && p.Port == 0 }
		needsPort := !n.Internal || n.Alive.Speaks() || lacksPort(n.Ready) || lacksPort(n.Leader)
		needsPort = needsPort || n.Replica != nil && lacksPort(&n.Replica.Probe)
		switch {
		case n.Port != 0 || !needsPort:
		case n.Portless:
			lines = append(lines, title(s, n)+" has no port, but one of its probes needs one: give the node a port, or use a probe with exec")
		case len(n.Ports) == 0:
			lines = append(lines, title(s, n)+" has no TCP port, and its image exposes none")
		default:
			lines = append(lines, fmt.Sprintf("%s has the TCP ports %v", title(s, n), n.Ports))
		}
	}
	if lines == nil {
		return nil
	}
	return fmt.Errorf("the port for clients is unknown. Name it with --port N, or with x-torture: {port: N} in a compose file:\n  %s", strings.Join(lines, "\n  "))
}
