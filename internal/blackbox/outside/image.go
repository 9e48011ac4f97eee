package outside

import (
	"fmt"

	"github.com/torture-harness/torture/internal/blackbox/egress"
	"github.com/torture-harness/torture/internal/histories/secret"
	"github.com/torture-harness/torture/system"
)

// CheckImage returns an error if the nodes of --image have an address outside the run. No flag allows one.
func CheckImage(s system.System) error {
	if len(s.Nodes) == 0 {
		return nil
	}
	n := s.Nodes[0] // the others have the same settings
	secrets := func() *secret.Set { return secret.New(secret.Sources{Variables: n.Env, Args: [][]string{n.Command}}) }
	var passages []Passage
	for _, variable := range n.Env {
		p := Variable(variable, secrets)
		p.Where = "--env " + p.Where
		passages = append(passages, p)
	}
	u := SurroundingsOf(s)
	for _, p := range append(passages, Command("the command of --image", n.Command, secrets)) {
		found := u.Find(p, nil)
		if found != nil {
			return fmt.Errorf("%s has the address %s, which is outside the run. Containers cannot reach it, since a test could change real data there. "+
				"Use a compose file in place of --image, and give the service this line: x-torture: {%s}. If the service needs no connection there, write %s for %s",
				p.Where, found[0], egress.Setting(egress.AllowKey, found), egress.DenyKey, egress.AllowKey)
		}
	}
	return nil
}
