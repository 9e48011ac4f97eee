package hunt

import (
	"fmt"

	"github.com/torture-harness/torture/internal/sim"
)

// Gaps counts the crash points of a hunt with kills or power losses. A crash point lies
// between two effects of a node's handler. Crash points with the same handler and
// neighbouring effects form a class.
type Gaps struct {
	Occurred int       `json:"occurred"` // classes that occurred
	Crashed  int       `json:"crashed"`  // classes with at least one crash
	Sharp    int       `json:"sharp"`    // classes next to a write, a sync or a message
	SharpHit int       `json:"sharp-crashed"`
	Classes  []sim.Gap `json:"classes"`
}

// add adds the classes of one seed.
func (g *Gaps) add(seed []sim.Gap) {
	g.Classes = sim.AddGaps(g.Classes, seed)
	g.Occurred, g.Crashed, g.Sharp, g.SharpHit = len(g.Classes), 0, 0, 0
	for _, c := range g.Classes {
		if c.Crashed > 0 {
			g.Crashed++
		}
		if c.Sharp {
			g.Sharp++
			if c.Crashed > 0 {
				g.SharpHit++
			}
		}
	}
}

func (g *Gaps) String() string {
	return fmt.Sprintf("crash coverage: nodes passed through %d distinct crash points, and the hunt crashed them at %d of these\n"+
		"  (a crash point lies between two actions of a node, such as a disk write and a reply; each such pair of actions in a handler counts once)\n"+
		"  crashes matter most next to a disk write, fsync or send: the hunt crashed nodes at %d of %d such points",
		g.Occurred, g.Crashed, g.SharpHit, g.Sharp)
}
