package nemesis

import (
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/faultkind"
)

// Clients stands for all parties other than nodes. A fault of connections can name it as the caller of a link.
const Clients = faultkind.Clients

// Silent is the shape of a lost reply after which the caller hears nothing more. Without a shape, its connection is reset.
const Silent = "silent"

// BrokenConnections counts the connections that a fault has broken between two ends. From has opened
// them, and To has accepted them. Each is a node or Clients.
type BrokenConnections struct {
	From  string `json:"from"`
	To    string `json:"to"`
	Count int64  `json:"count"`
	// At has the times at which they first lost data, in ascending order. It lacks the later ones of a large Count.
	At []histories.Time `json:"at,omitempty"`
}

// Sent is the message that a crash with the trigger send has waited for.
type Sent struct {
	// Node is the victim that sent first, and To the receiver. Both are empty if no victim has sent in
	// time, so that the victims crashed elsewhere.
	Node   string             `json:"node,omitempty"`
	To     string             `json:"to,omitempty"`
	Waited histories.Duration `json:"waited"`
}

// connectionAims are the default aims of faults of connections. A fault at all nodes meets every link,
// and so finds the one that matters among many.
var connectionAims = []string{"one", "minority", "all"}

// The range of the drawn probabilities. A request takes several messages, so a higher chance would
// seldom let it reach its later ones.
const breakChanceMin, breakChanceMax = 0.02, 0.3

var (
	resetTraits = traits{
		params: []string{"from", "probability", "to"}, aims: connectionAims,
		validate: func(p Params) []string { return p.checkBreakChance(Reset) },
		draw:     func(r *rand.Rand) Params { return Params{Probability: logUniform(r, breakChanceMin, breakChanceMax)} },
	}
	replyLossTraits = traits{
		params: []string{"from", "probability", "shape", "to"}, aims: connectionAims,
		validate: func(p Params) []string {
			all := p.checkBreakChance(ReplyLoss)
			if p.Shape != "" && p.Shape != Silent {
				all = append(all, fmt.Sprintf("reply-loss has no shape %q: want silent, or no shape to reset the connection", p.Shape))
			}
			return all
		},
		draw: func(r *rand.Rand) Params {
			p := Params{Probability: logUniform(r, breakChanceMin, breakChanceMax)}
			if r.IntN(2) == 0 {
				p.Shape = Silent
			}
			return p
		},
	}
	blackholeTraits = traits{params: []string{"from", "to"}, aims: connectionAims}
)

// checkBreakChance is like checkProbability, but accepts a missing probability, which stands for 1.
func (p Params) checkBreakChance(k Kind) []string {
	if p.Probability == 0 {
		return nil
	}
	return p.checkProbability(k)
}

// breaksConnections reports whether faults of kind k act on single TCP connections.
func (k Kind) breaksConnections() bool { return faultkind.Of(k).Connections }

// namesClients reports whether a group of t has Clients.
func (t term) namesClients() bool {
	return slices.ContainsFunc(t.groups, func(o side) bool { return slices.Contains(o.nodes, Clients) })
}
