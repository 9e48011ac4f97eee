package cluster

import (
	"slices"
	"sync"

	"github.com/torture-harness/torture/histories"
)

// A Roster has the role and the condition of each node. It is safe for concurrent use.
type Roster struct {
	nodes   []string
	primary string // see Config.Primary

	mu      sync.Mutex
	players []histories.Player // replaced, never modified, since generators may still use the old slice
	led     bool               // some node has been a leader
}

func newRoster(cfg Config) Roster {
	players := make([]histories.Player, len(cfg.Nodes))
	for i, name := range cfg.Nodes {
		players[i].Node = name
		if cfg.Roles != nil {
			players[i].Declared = cfg.Roles[i]
		}
	}
	return Roster{nodes: cfg.Nodes, primary: cfg.Primary, players: players}
}

// Players returns the entries of all nodes. Later changes do not affect the result.
func (r *Roster) Players() []histories.Player {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.players
}

// Player returns the entry of the named node.
func (r *Roster) Player(name string) histories.Player {
	return r.Players()[slices.Index(r.nodes, name)]
}

func (r *Roster) update(name string, change func(*histories.Player)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.players = slices.Clone(r.players)
	change(&r.players[slices.Index(r.nodes, name)])
}

// setRole stores the role that a node has reported. The zero Role means none. The result
// reports whether the node has become a leader, and is not the first one of the run.
func (r *Roster) setRole(name string, role histories.Role) (newLeader bool) {
	r.update(name, func(p *histories.Player) {
		elected := role.Role != "" && role.Role == r.primary && p.Plays != role.Role
		newLeader, r.led = elected && r.led, elected || r.led
		p.Plays, p.Term = role.Role, role.Term
	})
	return newLeader
}

// SetFailed stores whether a node is not expected to serve again.
func (r *Roster) SetFailed(name string, failed bool) {
	r.update(name, func(p *histories.Player) { p.Failed = failed })
}

// SetUnsteady stores whether a node may be in a crash loop after its step of an upgrade.
func (r *Roster) SetUnsteady(name string, unsteady bool) {
	r.update(name, func(p *histories.Player) { p.Unsteady = unsteady })
}

// SetDamaged stores whether a node has a damaged file.
func (r *Roster) SetDamaged(name string, damaged bool) {
	r.update(name, func(p *histories.Player) { p.Damaged = damaged })
}
