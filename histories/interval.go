package histories

import (
	"bytes"
	"encoding/json"

	"github.com/torture-harness/torture/internal/jsontext"
)

// Interval is a fault in a history, from its injection to its cure. Inject, InForce, Cure
// and Over are indices of ops, or -1 if the history has no such op.
type Interval struct {
	ID   string // id of the fault, unique in the run
	Kind string // kind of fault: partition, kill, …

	Inject    int  // index of the op that begins the injection: the fault may be in force from here on
	InForce   int  // index of the op that reports the injection's success: the fault is in force from here on
	Cure      int  // index of the op that begins the first cure: the fault may be over from here on
	Over      int  // index of the op that completes the last cure: if that succeeded, the fault is over from here on
	Verified  bool // the fault was observed in force at its victims
	CuredWell bool // the last cure succeeded: after it, the victims were observed to be free of the fault

	Value json.RawMessage // the fault as JSON, from the invocation of its injection
}

// Verified reports whether evidence, the value of a completed injection or cure, has the
// member "verified": true.
func Verified(evidence json.RawMessage) bool {
	if evidence = bytes.TrimSpace(evidence); !jsontext.Valid(evidence) || evidence[0] != '{' {
		return false
	}
	members := evidence[jsontext.SkipSpace(evidence, 1) : len(evidence)-1]
	return string(jsontext.Member(members, "verified")) == "true"
}

// Intervals returns the faults of h in the order of their injection.
//
// A nemesis process injects a fault by the operation Inject, and ends it by Cure. The
// value of the invocation must have the fields of a FaultHead. The value of the
// completion has the member "verified". After an injection, it reports whether the fault
// was observed at its victims. After a cure, it reports whether the victims were observed
// to be free of the fault.
func (h History) Intervals() []Interval {
	var all []Interval
	byID := map[string]int{}
	for _, c := range h.NemesisCalls() {
		var v FaultHead
		if decode(c.Invoke.Value, &v) != nil || v.ID == "" {
			continue
		}
		verified := Verified(c.Complete.Value)
		over := c.Complete.Index
		if over >= h.Len() {
			over = -1
		}
		i, known := byID[v.ID]
		switch {
		case c.Invoke.F == Inject:
			byID[v.ID] = len(all)
			iv := Interval{ID: v.ID, Kind: v.Kind, Inject: c.Invoke.Index, InForce: -1, Cure: -1, Over: -1, Value: c.Invoke.Value}
			if c.Complete.Type == OK && over >= 0 {
				iv.InForce, iv.Verified = over, verified
			}
			all = append(all, iv)
		case c.Invoke.F == Cure && known:
			if all[i].Cure < 0 {
				all[i].Cure = c.Invoke.Index
			}
			all[i].Over = over
			all[i].CuredWell = c.Complete.Type == OK && verified
		}
	}
	return all
}
