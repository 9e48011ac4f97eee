package maelstrom

import (
	"encoding/json"
	"math"

	"github.com/torture-harness/torture/node"
)

// Body is the body of a message, without msg_id.
type Body = map[string]any

// Setup returns the bodies that a node gets after init_ok and before any client's request.
func Setup(workload string, o node.Options, nodes []string) []Body {
	if workload != broadcast {
		return nil
	}
	return []Body{{"type": "topology", "topology": topology(o.Flag(topologyFlag), nodes)}}
}

// topology returns the neighbors of each node.
func topology(shape string, nodes []string) map[string][]string {
	side := int(math.Ceil(math.Sqrt(float64(len(nodes)))))
	children := map[string]int{"line": 1, "tree": 2, "tree2": 2, "tree3": 3, "tree4": 4}[shape]
	linked := func(low, high int) bool {
		switch {
		case children > 0:
			return (high-1)/children == low
		case shape == "total":
			return true
		}
		return high == low+side || high == low+1 && high%side != 0
	}
	neighbors := map[string][]string{}
	for i, name := range nodes {
		neighbors[name] = []string{}
		for k, other := range nodes {
			if k != i && linked(min(i, k), max(i, k)) {
				neighbors[name] = append(neighbors[name], other)
			}
		}
	}
	return neighbors
}

// Request returns the body for a client's operation.
func Request(workload string, r node.Request) Body {
	b := Body{"type": r.F}
	if r.Key != nil {
		b["key"] = r.Key
	}
	switch r.F {
	case "add":
		switch workload {
		case broadcast:
			b["type"], b["message"] = "broadcast", r.Value
		case gSet:
			b["element"] = r.Value
		default:
			b["delta"] = r.Value
		}
	case "echo", "txn":
		b[r.F] = r.Value
	case "write":
		b["value"] = r.Value
	case "cas":
		var pair [2]json.RawMessage
		r.Decode(&pair)
		b["from"], b["to"] = pair[0], pair[1]
	case "send":
		for _, s := range stepsOf(r) {
			b["key"], b["msg"] = string(s[1]), s[2]
		}
	case "poll":
		offsets := map[string]json.RawMessage{}
		for _, s := range stepsOf(r) {
			offsets[string(s[1])] = s[2]
		}
		b["offsets"] = offsets
	case commitOffsets:
		b["offsets"] = r.Value
	case listOffsets:
		b["keys"] = r.Value
	}
	return b
}

// stepsOf returns the steps of a transaction, a send or a poll. Each has a name, a key and a value.
func stepsOf(r node.Request) (steps [][3]json.RawMessage) {
	r.Decode(&steps)
	return steps
}
