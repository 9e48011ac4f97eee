package timeline

import (
	"encoding/json"

	"github.com/torture-harness/torture/histories"
)

// A Reign is a range of indices in which a node was recorded as a leader. To is the first index after it.
type Reign struct {
	Node     string
	From, To int
}

// Reigns are in the order of their beginning.
type Reigns []Reign

// ReignsIn returns the times in which nodes had the named role of a leader. It returns nil if that name is "".
func ReignsIn(h histories.History, leader string) (all Reigns) {
	if leader == "" {
		return nil
	}
	current := map[string]int{} // index in all, by node
	for i := range h.Len() {
		f := h.F(i)
		changesRole := f == histories.RoleRecord || f == histories.SeenRoleRecord || f == histories.CrashRecord
		if !changesRole || h.Process(i).Client() {
			continue
		}
		var now histories.Role
		_ = json.Unmarshal(h.Value(i), &now) // a crash has no role
		node := h.Process(i).String()
		switch at, led := current[node]; {
		case now.Role == leader && !led:
			current[node] = len(all)
			all = append(all, Reign{node, i, h.Len()})
		case now.Role != leader && led:
			all[at].To = i
			delete(current, node)
		}
	}
	return all
}

// LeadersAt returns the nodes that were last recorded as leaders before the op with index i.
func (all Reigns) LeadersAt(i int) (nodes []string) {
	for _, r := range all {
		if r.From <= i && i < r.To {
			nodes = append(nodes, r.Node)
		}
	}
	return nodes
}
