package realsystem

import (
	"fmt"
	"os"
	"path"
	"strings"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/system/upgrade"
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

// ImageRole is the role of all nodes of OfImage.
const ImageRole = "node"

// OfImage returns a system of n nodes with the settings of each. It is named after image, which
// Amended must still give to the nodes.
func OfImage(image string, n int, each system.Node) system.System {
	s := system.System{Name: path.Base(image)}
	if i := strings.IndexAny(s.Name, ":@"); i >= 0 {
		s.Name = s.Name[:i]
	}
	for i := range min(n, store.NodesMax) {
		each.Name, each.Role = fmt.Sprintf("n%d", i+1), ImageRole
		s.Nodes = append(s.Nodes, each)
	}
	return s
}

// Amended returns t with a client program, and with one image for all nodes. client is a shell
// command for the working directory. Each of the two is left as it is if the argument is "".
func Amended(t targets.Target, client, image string) (targets.Target, error) {
	if client == "" && image == "" {
		return t, nil
	}
	dir, err := os.Getwd()
	return t.Amended(func(s *system.System) {
		if client != "" {
			s.Client = &system.Program{Command: client, Dir: dir}
			for i, n := range s.Nodes {
				if n.Replica != nil && n.Replica.Op != "" { // only the replaced client knows this operation
					s.Nodes[i].Replica = nil
				}
			}
		}
		if image != "" {
			for i := range s.Nodes {
				s.Nodes[i].Image = system.Image{Ref: image}
			}
		}
	}), err
}

// WithUpgrades returns t with the next versions that the values of --upgrade name.
func WithUpgrades(t targets.Target, values []string) (targets.Target, error) {
	if len(values) == 0 {
		return t, nil
	}
	cast, err := t.Cast(t.Size())
	if err != nil {
		return t, err
	}
	usual := t.System(targets.Params{Options: node.Options{Flags: t.Defaults()}, Nodes: cast.Names(), Cast: cast})
	_, err = upgrade.WithFlags(usual, values)
	return t.Amended(func(s *system.System) {
		for _, value := range values {
			*s, _ = upgrade.WithFlags(*s, []string{value}) // a smaller cluster than usual may lack the service
		}
	}), err
}
