package engine

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path"
	"slices"

	"github.com/docker/docker/api/types/image"
	"github.com/docker/go-connections/nat"

	"github.com/torture-harness/torture/docker/images"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/system"
)

// Resolve implements docker.Resolve, which documents it.
func Resolve(ctx context.Context, s system.System, say func(string)) (system.System, error) {
	cli, err := Connect()
	if err != nil {
		return s, err
	}
	defer cli.Close()
	info, err := Inspect(ctx, cli)
	if err != nil {
		return s, err
	}
	s.Nodes = slices.Clone(s.Nodes)
	found := map[string]image.InspectResponse{}
	for i := range s.Nodes {
		n := &s.Nodes[i]
		key := string(histories.Encode(n.Image))
		if _, ok := found[key]; !ok {
			var id string
			if id, err = images.Ensure(ctx, cli, info.Arch, n.Image, say); err == nil {
				found[key], err = cli.ImageInspect(ctx, id)
			}
		}
		if err == nil {
			err = adopt(n, found[key])
		}
		if err != nil {
			return s, fmt.Errorf("node %s (%s): %w", n.Name, n.Role, err)
		}
	}
	return s, nil
}

// adopt completes n with the settings of its image.
func adopt(n *system.Node, i image.InspectResponse) error {
	n.Image.ID = i.ID
	dirs := n.Data
	var ports []uint16
	if c := i.Config; c != nil {
		n.StopSignal = cmp.Or(n.StopSignal, c.StopSignal)
		dirs = slices.Concat(dirs, slices.Sorted(maps.Keys(c.Volumes)))
		for _, exposed := range slices.Sorted(maps.Keys(c.ExposedPorts)) {
			if p := nat.Port(exposed); p.Proto() == "tcp" {
				ports = append(ports, uint16(p.Int()))
			}
		}
	}
	n.Data = nil
	for _, dir := range dirs {
		if dir = path.Join("/", dir); !slices.Contains(n.Data, dir) && !slices.Contains(n.Scratch, dir) {
			n.Data = append(n.Data, dir)
		}
	}
	switch {
	case n.Port != 0:
	case len(ports) == 1:
		n.Port = ports[0]
	default:
		return fmt.Errorf("the port for clients is unknown, since the image exposes %d TCP ports %v. Name it: x-torture: {port: N} in a compose file, or --port N", len(ports), ports)
	}
	return nil
}
