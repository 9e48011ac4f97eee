package host

import (
	"testing"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/node"
)

// quiet announces no role.
type quiet struct{}

func (quiet) Start(*node.Env)                 {}
func (quiet) Request(*node.Env, node.Request) {}
func (quiet) Receive(*node.Env, node.ID, any) {}
func (quiet) Timer(*node.Env, string)         {}

// A node that announces no role plays the one that it is declared to have.
func TestDeclaredRole(t *testing.T) {
	c := newCluster(t, 2, func(cfg *Config) {
		cfg.Roles, cfg.New = []string{"coordinator", "participant"}, func() node.Node { return quiet{} }
	})
	for id, want := range map[node.ID]string{"n1": "coordinator", "n2": "participant"} {
		m := c.nodes[id]
		eventually(t, "its role", func() bool {
			var r histories.Role
			m.do("GET", "/role", "", &r)
			return r == histories.Role{Role: want}
		})
	}
}
