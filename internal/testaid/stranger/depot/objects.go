package main

import (
	"cmp"
	"encoding/json"
)

// The defects of sets.
const (
	oneSet      = "one-set"      // all keys name the same set, as for a client that ignores them
	droppedAdds = "dropped-adds" // every tenth add is acknowledged, but has no effect
	fillsUp     = "fills-up"     // adds are refused, except to keys that differ from the first one only in their last bytes
)

// cutValues is the defect of registers that keep only valueMax bytes of a string.
const cutValues, valueMax = "cut-values", 100

func init() {
	services["set"] = service{startSets, []string{oneSet, droppedAdds, fillsUp}}
	services["eventual-set"] = services["set"]
	services["register"], services["cas"] = service{startRegisters, []string{cutValues}}, service{start: startRegisters}
}

func startRegisters() machine {
	values := map[string]json.RawMessage{}
	return func(r request) answer {
		key := string(r.Key)
		switch r.F {
		case "write":
			values[key] = r.Value
			if *defect == cutValues && len(r.Value) > valueMax {
				values[key] = append(r.Value[:valueMax:valueMax], '"')
			}
		case "delete":
			delete(values, key)
		case "cas":
			var pair [2]json.RawMessage
			check(json.Unmarshal(r.Value, &pair))
			if string(values[key]) != string(pair[0]) {
				return fail("mismatch")
			}
			values[key] = pair[1]
		}
		return ok(values[key])
	}
}

func startSets() machine {
	sets, adds := map[string][]json.RawMessage{}, 0
	roomy := "" // the prefix of the keys that have room
	return func(r request) answer {
		key := string(r.Key)
		if *defect == oneSet {
			key = ""
		}
		if r.F == "read" {
			return ok(append([]json.RawMessage{}, sets[key]...))
		}
		if *defect == fillsUp {
			prefix := key[:max(0, len(key)-4)]
			if roomy = cmp.Or(roomy, prefix); prefix != roomy {
				return fail("no space left")
			}
		}
		if adds++; *defect != droppedAdds || adds%10 != 0 {
			sets[key] = append(sets[key], r.Value)
		}
		return ok(nil)
	}
}
