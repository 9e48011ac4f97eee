package external

import (
	"encoding/json"
	"maps"
	"slices"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/kinds"
)

// showsData reports whether done, the first read of a workload, has returned something that a client
// has written. A checker would blame the system for that value.
func showsData(done histories.Op) bool {
	var steps [][3]any
	if done.F == "txn" && json.Unmarshal(done.Value, &steps) == nil {
		return slices.ContainsFunc(steps, func(step [3]any) bool { return isData(step[2]) })
	}
	var result any
	return kinds.Reads(done.F) && json.Unmarshal(done.Value, &result) == nil && isData(result)
}

// isData reports whether v is a list with elements, a number other than 0, or an object with one of them.
func isData(v any) bool {
	switch v := v.(type) {
	case []any:
		return len(v) > 0
	case float64:
		return v != 0
	case map[string]any:
		return slices.ContainsFunc(slices.Collect(maps.Values(v)), isData)
	}
	return false
}
